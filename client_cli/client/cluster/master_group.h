// MasterGroup: the masters that a client knows, and its current guess of the leader.
//
// One initial address is enough, because each master reports the addresses of the others.
//
// Pure. Owned by MasterClient.
#pragma once

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/text.h"
#include "base/time.h"
#include "bus/messages/client/master.h"
#include "bus/messages/types.h"

namespace gfs::client {

class MasterGroup {
 public:
  static constexpr std::size_t kMost = 32;

  // `list`: addresses with commas between them.
  explicit MasterGroup(std::string_view list) {
    for (const std::string_view address : split_at(list, ',')) add(std::string(address));
    if (all_.empty()) all_.emplace_back();
  }

  // The master to send requests to.
  const bus::Address& leader() const { return all_[at_]; }
  bool several() const { return all_.size() > 1; }
  std::vector<bus::Address> others() const {
    std::vector<bus::Address> out = all_;
    out.erase(out.begin() + static_cast<std::ptrdiff_t>(at_));
    return out;
  }

  // Processes a master's reply. Returns true if the presumed leader has changed.
  bool learn(const bus::Hello::Reply& response) {
    for (const bus::Address& one : response.masters) add(one);
    if (response.term == 0 || response.term < term_ || response.masters.empty()) return false;
    // A reply with the known term is used again, because a follower may have named an older leader in between. However,
    // keep a current address that responds but is not listed, because it may be an alias of this leader.
    if (response.term == term_ && answered_ && std::ranges::find(response.masters, leader()) == response.masters.end())
      return false;
    term_ = response.term;
    const bus::Address before = leader();
    turn_to(response.masters.front(), response.masters);
    return leader() != before;
  }
  // Makes `address` the presumed leader. `group` lists the current members, if they are known.
  void turn_to(const bus::Address& address, const std::vector<bus::Address>& group = {}) {
    if (address.empty() || address == leader()) return;
    if (all_.size() >= kMost && std::ranges::find(all_, address) == all_.end()) forget_one(group);
    add(address);
    at_ = static_cast<std::size_t>(std::ranges::find(all_, address) - all_.begin());
    answered_ = false;
  }
  // Switches to the next master after `from` has failed to reply.
  void move_on(const bus::Address& from) {
    if (from != leader()) return;
    at_ = (at_ + 1) % all_.size();
    answered_ = false;
  }
  void note_answer(const bus::Address& from) { answered_ = answered_ || from == leader(); }
  const std::vector<bus::Address>& all() const { return all_; }

  // The outage that all calls of this client are in. `answered`: a master answered, but not as the leader.
  void note_failure(bool answered, Instant now) {
    if (now - failed_at_ > kOutageOver) note_success();
    failed_at_ = now;
    if (!failing_since_) failing_since_ = now;
    if (!silent_since_) silent_since_ = now;
    if (answered) silent_since_.reset();
  }
  void note_success() { failing_since_ = silent_since_ = std::nullopt; }
  // How long there has been no leader, and how long no master has answered at all.
  Duration failing_for(Instant now) const { return lasted(failing_since_, now); }
  Duration silent_for(Instant now) const { return lasted(silent_since_, now); }

 private:
  static constexpr Duration kOutageOver = 20s;  // without another failure: the client was idle meanwhile

  Duration lasted(std::optional<Instant> since, Instant now) const {
    return since && now - failed_at_ <= kOutageOver ? now - *since : Duration::zero();
  }
  void add(bus::Address address) {
    if (address.empty() || all_.size() >= kMost || std::ranges::find(all_, address) != all_.end()) return;
    all_.push_back(std::move(address));
  }
  // Evicts one address, preferably of a former member. Keeps the first address, which the user configured.
  void forget_one(const std::vector<bus::Address>& group) {
    auto gone = std::find_if(all_.begin() + 1, all_.end(),
                             [&](const bus::Address& one) { return std::ranges::find(group, one) == group.end(); });
    all_.erase(gone == all_.end() ? all_.begin() + 1 : gone);
  }

  std::vector<bus::Address> all_;
  std::size_t at_ = 0;
  bool answered_ = false;  // the presumed leader has replied since it was selected
  std::uint64_t term_ = 0;
  std::optional<Instant> failing_since_, silent_since_;
  Instant failed_at_{};
};

}  // namespace gfs::client
