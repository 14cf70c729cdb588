// NameService: resolves host names without blocking the calling thread.
//
// The system resolver (DNS, mDNS, /etc/hosts) may take half a minute to time out, so it runs on up to 32 threads, one
// name per thread. Tests use a table instead.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "base/result.h"
#include "base/runtime/executor.h"

namespace gfs::bus {

// IP addresses without brackets, such as "192.168.1.7" or "fe80::1%eth0".
using HostNumbers = std::vector<std::string>;

class NameService {
 public:
  using QueryId = std::uint64_t;  // never 0
  using Answer = std::function<void(const Result<HostNumbers>&)>;

  virtual ~NameService() = default;

  // Posts `answer` to the executor once, with at least one address, IPv4 before IPv6. The errors are unreachable
  // (unknown host) and overloaded.
  virtual QueryId ask(const std::string& host, Executor& executor, Answer answer) = 0;
  // Cancels a query. A callback that was already posted may still run, and must tolerate that.
  virtual void forget(QueryId query) = 0;

  // Returns the system resolver, which is shared by the process and thread-safe.
  static NameService& system();
};

}  // namespace gfs::bus
