#include "bus/leader_requests.h"

#include <utility>

#include "base/map_lookup.h"

namespace gfs::bus {

void LeaderRequests::end(const Error& why) {
  leads_ = false;
  confirmed_.reset();
  guard_ = {};
  handlers_.clear();
  for (const auto& [task, one] : std::exchange(running_, {})) {
    hooks_.cancel(task, one);
    if (one.id != 0) hooks_.send({one.from, one.id, 0, {}, fail(Error(why))});
  }
  for (const Reply& one : std::exchange(delayed_, {})) hooks_.send({one.to, one.id, 0, {}, fail(Error(why))});
}

void LeaderRequests::release() {
  for (Reply& one : std::exchange(delayed_, {})) hooks_.send(std::move(one));
}

void LeaderRequests::confirm(Instant at) {
  if (at <= confirmed_) return;
  confirmed_ = at;
  if (delayed_.empty()) return;
  for (Reply& one : std::exchange(delayed_, {})) reply(std::move(one));
}

const Handler* LeaderRequests::find(const std::string& kind) const { return find_or_null(handlers_, kind); }

void LeaderRequests::reply(Reply reply) {
  if (!unsure_ || !unsure_() || reply.arrived < confirmed_) return hooks_.send(std::move(reply));
  if (reply.index == 0) reply.index = hooks_.log_index();  // the current one: the state changes while the reply waits
  if (delayed_.size() < delayed_max_) delayed_.push_back(std::move(reply));
}

void LeaderRequests::stop() {
  running_.clear();
  delayed_.clear();
}

}  // namespace gfs::bus
