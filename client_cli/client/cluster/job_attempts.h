// JobAttempts: the repeated jobs that this client works on, each with a time before its first attempt.
//
// An append under the id of such a job carries that time. A chunk that no longer remembers so far back then refuses the
// append, instead of storing the result a second time. One thread.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <set>

#include "base/id.h"

namespace gfs::client {

class JobAttempts {
 public:
  // Starts with the job for which `consume --exec` has started this process, if any.
  JobAttempts();

  void note(ClientId job, std::int64_t since_ms);
  std::optional<std::int64_t> since_ms(ClientId job) const;

  // An application works on a job from begin() to end(), and an append under its id needs no time from the caller then.
  void begin(ClientId job) { open_.insert(job); }
  void end(ClientId job) { (void)open_.extract(job); }
  bool can_date(ClientId job) const { return open_.contains(job) || since_.contains(job); }

 private:
  std::map<ClientId, std::int64_t> since_;
  std::deque<ClientId> order_;
  std::multiset<ClientId> open_;
};

}  // namespace gfs::client
