// ClientPool: the gateway's clients of the cluster. Each access key has its own, which connects with that key, so the
// cluster enforces its directory, its role and its revocation.
//
// One thread. It must outlive all users of its clients.
#pragma once

#include <map>

#include "base/runtime/event_loop.h"
#include "client_cli/client/filesystem.h"

namespace gfs::s3 {

class ClientPool {
 public:
  // `settings` has the gateway's own key, if the cluster has keys.
  ClientPool(EventLoop& loop, Random& random, client::Settings settings);

  std::shared_ptr<client::Filesystem> own() const { return own_; }
  // overloaded: too many keys have requests in progress.
  Result<std::shared_ptr<client::Filesystem>> connect(const std::string& id, const std::function<bus::KeyPair()>& pair);
  void close_unused();

 private:
  struct Entry {
    std::shared_ptr<client::Filesystem> filesystem;
    Instant used{};
  };

  std::shared_ptr<client::Filesystem> create(client::Settings settings);

  EventLoop& loop_;
  Random& random_;
  const client::Settings settings_;
  const std::shared_ptr<client::Filesystem> own_;
  std::map<std::string, Entry> clients_;
};

}  // namespace gfs::s3
