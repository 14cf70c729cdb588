// AccessKeys: derives the secrets of S3 access keys from one secret, which all gateways share.
//
// An access key has an S3 secret for signatures, and a key pair that the cluster knows as an ordinary key. So neither
// the gateways nor the master's log store a secret for each key.
#pragma once

#include <string>
#include <string_view>

#include "base/id.h"
#include "bus/security/key.h"

namespace gfs::client {

inline constexpr std::string_view kDefaultS3Root = "/s3";
inline constexpr std::string_view kPublicKeyPrefix = "s3-public-";

class AccessKeys {
 public:
  explicit AccessKeys(const bus::Secret& shared) : shared_(shared) {}

  // s3.secret beside the user's own key. Empty: there is no home.
  static std::string default_path();
  // The errors are those of bus::KeyFile::load().
  static Result<AccessKeys> load(const std::string& path);
  static Result<AccessKeys> load_or_create(const std::string& path);

  // Uses the system's randomness.
  std::string new_id() const;
  // Whether the id was made with this secret.
  bool knows(std::string_view id) const;
  std::string secret_key(std::string_view id) const;
  bus::KeyPair key_pair(std::string_view id) const;
  // Signs a session or a link of the gateways' page.
  std::string page_signature(std::string_view text) const;

  // A new name for the key with which gateways read the public bucket at `path`. Uses the system's randomness.
  std::string new_public_name(std::string_view path, InodeId bucket) const;
  // The id of that key, which signs no request. Empty if the name was made for another directory or with another secret, so
  // a copy of a public bucket is private.
  std::string public_id(std::string_view path, InodeId bucket, std::string_view name) const;

 private:
  std::string public_name(std::string_view path, InodeId bucket, std::string_view nonce) const;
  bus::Secret derive(std::string_view purpose, std::string_view id) const;
  std::string with_check_characters(std::string_view start) const;

  bus::Secret shared_;
};

// invalid_argument: S3 does not allow this name for a new bucket.
Result<> check_bucket_name(std::string_view name);

}  // namespace gfs::client
