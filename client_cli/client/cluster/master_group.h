// MasterGroup: the masters that a client knows, and which one leads as far as it knows.
//
// One address is enough: each master tells those of the others. With a single one nothing here ever changes.
//
// Pure. Owned by MasterClient.
#pragma once

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/time.h"
#include "bus/messages/client/master.h"
#include "bus/messages/types.h"

namespace gfs::client {

class MasterGroup {
 public:
  static constexpr std::size_t kMost = 32;

  // `list`: addresses with commas between them.
  explicit MasterGroup(std::string_view list) {
    while (!list.empty()) {
      const std::size_t comma = std::min(list.find(','), list.size());
      add(std::string(list.substr(0, comma)));
      list.remove_prefix(std::min(comma + 1, list.size()));
    }
    if (all_.empty()) all_.emplace_back();
  }

  // The one to ask.
  const bus::Address& leader() const { return all_[at_]; }
  bool several() const { return all_.size() > 1; }
  std::vector<bus::Address> others() const {
    std::vector<bus::Address> out = all_;
    out.erase(out.begin() + static_cast<std::ptrdiff_t>(at_));
    return out;
  }

  // The answer of a master. True: another one leads than the one before.
  bool learn(const bus::Hello::Reply& said) {
    for (const bus::Address& one : said.masters) add(one);
    if (said.term == 0 || said.term < term_ || said.masters.empty()) return false;
    // A term that is known counts again: meanwhile a follower may have named an older leader. But if no master has the
    // present address, and it answers, it may be another name of this leader, and stays.
    if (said.term == term_ && answered_ && std::ranges::find(said.masters, leader()) == said.masters.end())
      return false;
    term_ = said.term;
    const bus::Address before = leader();
    turn_to(said.masters.front(), said.masters);
    return leader() != before;
  }
  // `group`: who else is in the group, if that is known.
  void turn_to(const bus::Address& address, const std::vector<bus::Address>& group = {}) {
    if (address.empty() || address == leader()) return;
    if (all_.size() >= kMost && std::ranges::find(all_, address) == all_.end()) forget_one(group);
    add(address);
    at_ = static_cast<std::size_t>(std::ranges::find(all_, address) - all_.begin());
    answered_ = false;
  }
  // The one that was asked did not answer: the next one knows more.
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
  // Masters come and go, and the first address is what people gave.
  void forget_one(const std::vector<bus::Address>& group) {
    auto gone = std::find_if(all_.begin() + 1, all_.end(),
                             [&](const bus::Address& one) { return std::ranges::find(group, one) == group.end(); });
    all_.erase(gone == all_.end() ? all_.begin() + 1 : gone);
  }

  std::vector<bus::Address> all_;
  std::size_t at_ = 0;
  bool answered_ = false;  // the leader has, since it is taken for that
  std::uint64_t term_ = 0;
  std::optional<Instant> failing_since_, silent_since_;
  Instant failed_at_{};
};

}  // namespace gfs::client
