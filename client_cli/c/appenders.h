// Appenders: caches the appenders of recently used files, so that gfs_append() need not locate the last chunk each
// time.
//
// The master still resolves the path, because another client may have removed or renamed the file, but concurrent calls
// share one lookup. At most kMost appenders are cached, each for kIdle after its last use.
//
// Used on the client's thread. A timer owns the cache while it is not empty, so it needs no explicit shutdown when the
// client closes or in the child of a fork().
#pragma once

#include <map>
#include <memory>
#include <string>

#include "base/runtime/single_flight.h"
#include "client_cli/client/filesystem.h"

namespace gfs::c {

class Appenders : public std::enable_shared_from_this<Appenders> {
 public:
  static constexpr std::size_t kMost = 64;
  static constexpr Duration kIdle = 10s;

  Task<std::shared_ptr<client::Appender>> open(client::Filesystem& filesystem, std::string path);
  // Appends a record for a writer that keeps its id. The records of one writer are sent one after the other, in the order
  // of the calls. `since_ms`: as in gfs_record.
  Task<client::Appended> append_as(client::Filesystem& filesystem, std::string path, RequestId id,
                                   std::int64_t since_ms, Bytes record);

 private:
  struct Cached {
    std::shared_ptr<client::Appender> appender;
    Instant used;
  };

  Task<std::shared_ptr<client::Appender>> look_up(client::Filesystem& filesystem, std::string path);
  void keep(Executor& executor, ClientId writer, std::shared_ptr<client::Appender> appender);
  void drop_idle(Executor& executor);

  std::map<std::pair<InodeId, ClientId>, Cached> cached_;  // the id is nil for gfs_append()
  std::map<ClientId, std::weak_ptr<Semaphore>> turns_;     // of the writers with calls in progress
  bool timer_ = false;
  SingleFlight<std::string, std::shared_ptr<client::Appender>> lookups_;  // by path
};

}  // namespace gfs::c
