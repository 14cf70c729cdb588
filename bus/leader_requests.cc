#include "bus/leader_requests.h"

#include <utility>

#include "base/map_lookup.h"

namespace gfs::bus {

void LeaderRequests::end(const Error& why) {
  leads_ = is_held_ = false;
  held_output_.clear();
  confirmed_.reset();
  guard_ = {};
  handlers_.clear();
  for (const auto& [task, one] : std::exchange(running_, {})) {
    hooks_.cancel(task, one);
    if (one.id != 0) hooks_.send({one.from, one.id, 0, {}, fail(Error(why))});
  }
  for (std::deque<Reply>* replies : {&delayed_, &held_}) {
    for (const Reply& one : std::exchange(*replies, {})) hooks_.send({one.to, one.id, 0, {}, fail(Error(why))});
  }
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

void LeaderRequests::resume() {
  is_held_ = false;
  for (Reply& one : std::exchange(held_, {})) reply(std::move(one));
  for (const std::function<void()>& send : std::exchange(held_output_, {})) send();
}

const Handler* LeaderRequests::find(const std::string& kind) const { return find_or_null(handlers_, kind); }

void LeaderRequests::reply(Reply reply) {
  if (!is_held_ && (!unsure_ || !unsure_() || reply.arrived < confirmed_)) return hooks_.send(std::move(reply));
  if (reply.index == 0) reply.index = hooks_.log_index();  // the current one: the state changes while the reply waits
  std::deque<Reply>& waiting = is_held_ ? held_ : delayed_;
  if (waiting.size() < delayed_max_) waiting.push_back(std::move(reply));
}

void LeaderRequests::stop() {
  running_.clear();
  delayed_.clear();
  held_.clear();
  held_output_.clear();
}

}  // namespace gfs::bus
