// WriteClaims: the writers that have announced themselves, and have not closed their files (bus::ClaimFile).
//
// Pure: part of the state that the log rebuilds; time is an argument. Owned by MasterState.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "bus/messages/types.h"

namespace gfs::master {

class WriteClaims {
 public:
  static constexpr std::size_t kMax = 250'000;
  // Stands for the writers that have only reported their writes. A writer's close ends this claim.
  static constexpr std::uint64_t kUnnamed = 0;

  // Begins or renews a claim. Returns false if the table is full.
  bool hold(InodeId file, std::uint64_t writer, WallMs now);
  // Records which client has renewed the unnamed claim: a mount, or 0 for a request that is no step of a mount.
  void note_last_writer(InodeId file, std::uint64_t mount);
  bool has_other_last_writer(InodeId file, std::uint64_t mount) const;
  // Returns whether there was such a claim.
  bool release(InodeId file, std::uint64_t writer);
  // Since when the file has been claimed without a break.
  std::optional<WallMs> since(InodeId file) const;
  // Whether existing bytes have changed in that time.
  bool rewrites(InodeId file) const { return since(file) && claims_.lower_bound({file, 0})->second.rewrites; }
  void note_rewrite(InodeId file);
  // This has no effect while a named writer has a claim.
  void end_rewrite(InodeId file);
  std::set<InodeId> rewritten_files() const;
  // Rises when a writer announces a rewrite. It is not part of a checkpoint, so only its changes mean something.
  std::uint64_t rewrites_begun() const { return rewrites_begun_; }

  using Key = std::pair<InodeId, std::uint64_t>;
  std::optional<Key> first_lapsed(WallMs now) const;

  // The writer of this claim may overwrite bytes from now on, without another request to the master.
  void permit_overwrites(Key key) { claims_.at(key).may_overwrite = true; }
  // Returns whether the writer had that permission.
  bool revoke_overwrites(Key key);
  // The claims that have that permission.
  std::vector<Key> overwriting() const;

  // Rows of {inode u64, writer u64, since u64, until u64, flags u8}, and the last writer u64 if there is one.
  std::vector<std::string> freeze() const;
  Result<> load(std::string_view piece);
  std::string dump() const;

 private:
  struct Claim {
    WallMs since = 0, until = 0;
    bool rewrites = false;                          // the same in all claims on a file
    bool may_overwrite = false;                     // see ReplayRules::claims_are_changes
    std::optional<std::uint64_t> last_writer = {};  // of an unnamed claim; see ReplayRules::records_last_writers
  };

  std::map<Key, Claim> claims_;
  std::set<std::pair<WallMs, Key>> by_end_;
  std::uint64_t rewrites_begun_ = 0;
};

}  // namespace gfs::master
