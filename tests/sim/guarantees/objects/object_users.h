// ObjectUsers: S3 clients that compete for a few keys of one bucket, and the checker `objects` for what they see.
//
// Every body is unique, so an ETag identifies a version. A list or a snapshot counts as a read of each key. A request
// that must have no effect is left out of the history, which then cannot explain its effect.
#pragma once

#include "tests/sim/guarantees/objects/gateways.h"
#include "tests/sim/guarantees/objects/key_history.h"
#include "tests/sim/mount/system_calls.h"

namespace gfs::sim::guarantees {

class ObjectUsers {
 public:
  // `bucket` is "/NAME", and exists.
  ObjectUsers(Stage& stage, Gateways& gateways, mounts::SystemCalls& mount, std::string bucket)
      : stage_(stage),
        site_(stage.site),
        random_(stage.random),
        gateways_(gateways),
        mount_(mount),
        bucket_(std::move(bucket)) {}

  // Performs one random action. Faults make it fail. Several may run concurrently.
  Task<> act();
  // Reads all keys and checks their histories. It can be repeated after an error.
  Task<> check(client::Filesystem& filesystem);
  std::uint64_t events() const;

 private:
  Task<> put(std::string key);
  Task<> remove(std::string key);
  Task<> copy(std::string key);
  Task<> upload(std::string key);
  Task<> upload_part(std::string target, std::string body, TaskGroup& stragglers);
  Task<> list();
  Task<> take_snapshot();
  Task<> edit_with_mount();
  // These return the ETag, and check the body against it. get() also records the read.
  Task<std::string> get(std::string key);
  Task<std::string> fetch(std::string target);
  // Sends a request that gives the key this ETag, often with a condition.
  Task<> change(std::string key, S3Request request, std::string etag);
  // Sends a valid request. Fails unless the status is 2xx, or one of `also`.
  Task<s3::HttpResponse> send(S3Request request, std::set<unsigned> also = {});
  Task<> send_flawed(S3Request request);

  std::string path_of(const std::string& key) const { return bucket_ + "/" + key; }
  std::uint64_t any_size();
  std::string new_body(std::uint64_t size);
  void found(const std::string& what) { site_.found("objects", what); }

  Stage& stage_;
  Site& site_;
  Random& random_;
  Gateways& gateways_;
  mounts::SystemCalls& mount_;
  const std::string bucket_;
  std::map<std::string, std::vector<KeyEvent>> histories_;  // by key
  std::map<std::string, std::string> bodies_;               // by ETag
  std::uint64_t names_ = 0;
};

}  // namespace gfs::sim::guarantees
