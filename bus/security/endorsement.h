// Endorsement: a master's signed statement of which keys the masters have, as of one version of the key list.
//
// Endorsements let a process trust masters that joined after its key file was written. It starts from the masters that
// it knows, and follows their endorsements to the masters that they knew. An endorsement that is not newer than the
// version that the process has seen does not count, so a master whose removal it has seen cannot come back.
// docs/design/keys.md has the reasons and the limits.
//
//   text := base64url of  signer 32  version u64  n x key 32  signature 64
//
// The signature is Ed25519, made with the secret scalar of the signer's CURVE key; `signer` is that key in Edwards form.
// Key files therefore need no second kind of key. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/id.h"
#include "bus/security/key.h"

namespace gfs::bus {

// A version orders the key lists of a cluster: by log epoch, then by the log entry that changed the keys. 0: unknown.
inline constexpr unsigned kKeyVersionShift = 48;
constexpr std::uint64_t key_version(std::uint64_t epoch, std::uint64_t index) {
  return epoch << kKeyVersionShift | index;
}
constexpr std::uint64_t epoch_of_version(std::uint64_t version) { return version >> kKeyVersionShift; }

struct Endorsement {
  static constexpr std::size_t kMastersMax = 64;

  PublicKey signer;
  std::uint64_t version = 0;
  std::vector<PublicKey> masters;  // sorted. None: the signer only states that it has seen this version
  std::string text;

  static Endorsement sign(ClusterId cluster, const KeyPair& signer, std::uint64_t version,
                          std::vector<PublicKey> masters);
  // malformed: it is damaged, forged, or of another cluster.
  static Result<Endorsement> parse(ClusterId cluster, std::string_view text);

  bool lists(const PublicKey& key) const;
};

// The newest endorsement of each master. Beyond kMost, the oldest ones are dropped.
class Endorsements {
 public:
  static constexpr std::size_t kMost = 96;  // they fit into the head of a backup

  // These return whether anything was new. Invalid texts are skipped.
  bool add(Endorsement one);
  bool add(ClusterId cluster, const std::vector<std::string>& texts);

  // Null: there is none.
  const Endorsement* of(const PublicKey& signer) const;
  std::vector<std::string> texts() const;
  // The newest endorsement after version `seen` that a chain leads to from one of the `trusted` masters.
  std::optional<Endorsement> newest(const std::vector<PublicKey>& trusted, std::uint64_t seen) const;

 private:
  std::map<PublicKey, Endorsement> by_signer_;
};

}  // namespace gfs::bus
