#include "tests/master/log/consensus/raft/group_fixture.h"

#include <algorithm>
#include <array>
#include <utility>

namespace gfs::master::raft {

Group::Group(std::size_t voters, Settings settings, std::uint64_t seed) : settings_(settings), random_(seed) {
  if (settings == kNoClocks) faults.delay = {};  // messages arrive in their order
  Members members;
  for (std::uint64_t id = 1; id <= voters; ++id) members.voters.push_back({id});
  for (MasterId id : members.voters) {
    seats_.emplace(id.value, Seat{Node(id, members, settings), {}, {}, false});
    start(id.value);
  }
}

void Group::create(std::uint64_t id) {
  seats_.emplace(id, Seat{Node({id}, {}, settings_), {}, {}, false});
  start(id);
}

Instant Group::local(std::uint64_t id) const {
  const Clock& clock = seats_.at(id).clock;
  return Instant(clock.ahead + Duration(static_cast<Duration::rep>(static_cast<double>(now_.count()) * clock.speed)));
}

Duration Group::up_to(Duration most) {
  return Duration(static_cast<Duration::rep>(random_.unit() * static_cast<double>(most.count())));
}

void Group::run(Duration time) {
  const Duration end = now_ + time;
  while (now_ < end && wrong_.empty()) {
    now_ += 500us + up_to(1ms);
    for (auto& [id, seat] : seats_) {
      if (!seat.node.up()) continue;
      const auto before = std::pair(seat.node.raft().role(), seat.node.raft().term());
      seat.node.tick(local(id));
      after(seat, before == std::pair(seat.node.raft().role(), seat.node.raft().term()));
      if (seat.written && !seat.stuck && now_ >= *seat.written) finish_write(id);
      const auto& wanted = seat.node.raft().wanted();
      if (!wanted || !seats_.contains(wanted->from.value) || is_cut(wanted->from, {id})) continue;
      if (random_.chance(0.1) && seat.node.fetch(seats_.at(wanted->from.value).node, local(id))) after(seat);
    }
    while (!network_.empty() && network_.begin()->first <= now_) {
      const Packet packet = network_.extract(network_.begin()).mapped();
      receive(packet);
    }
  }
}

void Group::deliver() {
  for (bool quiet = false; !quiet && wrong_.empty();) {
    quiet = true;
    for (const auto& [arrives, packet] : std::exchange(network_, {})) {
      receive(packet);
      quiet = false;
    }
    for (auto& [id, seat] : seats_) {
      if (!seat.node.up()) continue;
      if (seat.node.writes() && !seat.stuck) {
        finish_write(id);
        quiet = false;
      }
      const auto& wanted = seat.node.raft().wanted();
      if (!wanted || !seats_.contains(wanted->from.value) || is_cut(wanted->from, {id})) continue;
      if (!seat.node.fetch(seats_.at(wanted->from.value).node, local(id))) continue;
      after(seat);
      quiet = false;
    }
  }
}

void Group::receive(const Packet& packet) {
  const auto seat = seats_.find(packet.message.to.value);
  if (seat == seats_.end() || !seat->second.node.up() || is_cut(packet.message.from, packet.message.to)) return;
  seat->second.node.receive(packet, local(seat->first));
  after(seat->second);
}

void Group::inject(const Message& message) { receive({message, {}}); }

// Does the driver's work after each possible change. `quiet` means that only time has passed, which breaks no
// invariant.
void Group::after(Seat& seat, bool quiet) {
  const std::uint64_t id = seat.node.id().value;
  if (!seat.node.writes()) {
    seat.node.begin_write();
    if (seat.node.writes()) seat.written = now_ + up_to(faults.write);
    quiet = quiet && !seat.node.writes();
  }
  for (Packet& packet : seat.node.send(local(id), faults.late > 0 ? random_.between(1, 4) : 1000)) {
    for (int copies = random_.chance(faults.repeated) ? 2 : 1; copies > 0; --copies) {
      if ((loses && loses(packet.message)) || random_.chance(faults.lost)) continue;
      const Duration delay = up_to(random_.chance(faults.late) ? faults.late_by : faults.delay);
      network_.emplace(now_ + delay, packet);
    }
  }
  if (!quiet) check();
}

void Group::check() {
  if (!wrong_.empty()) return;
  std::vector<View> views;
  for (auto& [id, seat] : seats_) {
    if (!seat.node.wrong().empty()) wrong_ = seat.node.wrong();
    const Instant now = local(id);
    views.push_back(seat.node.view(now));
    if (!seat.node.up() || !seat.node.raft().leads()) continue;
    const auto ago = static_cast<double>((now - seat.node.raft().confirmed(now)).count()) / seat.clock.speed;
    views.back().confirmed = Instant(now_ - Duration(static_cast<Duration::rep>(ago)) - 1us);  // rounded
  }
  if (wrong_.empty()) wrong_ = invariants_.check(views, Instant(now_));
}

void Group::campaign(std::uint64_t id) {
  seats_.at(id).node.campaign(local(id));
  after(seats_.at(id));
}

void Group::beat(std::uint64_t id) {
  seats_.at(id).node.tick(local(id));
  after(seats_.at(id));
}

std::uint64_t Group::propose(std::uint64_t id, std::uint64_t value) {
  const Result<std::uint64_t> index = seats_.at(id).node.propose(value);
  after(seats_.at(id));
  return index ? *index : 0;
}

std::uint64_t Group::propose(std::uint64_t id, const Members& members) {
  const Result<std::uint64_t> index = seats_.at(id).node.propose(members);
  after(seats_.at(id));
  return index ? *index : 0;
}

bool Group::hand_over(std::uint64_t from, std::uint64_t to) {
  const bool done = seats_.at(from).node.hand_over({to}, local(from)).has_value();
  after(seats_.at(from));
  return done;
}

void Group::compact(std::uint64_t id, std::uint64_t trailing) {
  seats_.at(id).node.compact(trailing);
  after(seats_.at(id));
}

void Group::step_down(std::uint64_t id) {
  seats_.at(id).node.step_down(local(id));
  after(seats_.at(id));
}

void Group::crash(std::uint64_t id, std::size_t parts) {
  seats_.at(id).node.cut_power(parts);
  seats_.at(id).written.reset();
}

void Group::start(std::uint64_t id, std::uint64_t commit) {
  seats_.at(id).node.start(random_.next(), local(id), commit);
  after(seats_.at(id));
}

void Group::finish_write(std::uint64_t id) {
  Seat& seat = seats_.at(id);
  seat.written.reset();
  seat.node.finish_write(local(id));
  after(seat);
}

bool Group::is_cut(MasterId a, MasterId b) const { return cuts_.contains(std::minmax(a.value, b.value)); }

void Group::cut(std::uint64_t a, std::uint64_t b) { cuts_.insert(std::minmax(a, b)); }

void Group::isolate(std::uint64_t id) {
  for (const auto& [other, seat] : seats_) {
    if (other != id) cut(id, other);
  }
}

std::vector<Packet> Group::take_packets(std::uint64_t to) {
  std::vector<Packet> taken;
  std::erase_if(network_, [&](const auto& one) {
    if (one.second.message.to.value != to) return false;
    taken.push_back(one.second);
    return true;
  });
  return taken;
}

std::uint64_t Group::leader() const {
  std::pair<std::uint64_t, std::uint64_t> latest;
  for (const auto& [id, seat] : seats_) {
    if (seat.node.up() && seat.node.raft().leads()) latest = std::max(latest, {seat.node.raft().term(), id});
  }
  return latest.second;
}

std::string Group::terms(std::uint64_t id) const {
  std::vector<std::uint64_t> out;
  for (const Entry& entry : seats_.at(id).node.log()) out.push_back(entry.term);
  return fmt::format("{}", fmt::join(out, " "));
}

std::string Group::values(std::uint64_t id) const {
  std::vector<std::uint64_t> out;
  for (const Entry& entry : seats_.at(id).node.log()) {
    if (entry.value != 0) out.push_back(entry.value);
  }
  return fmt::format("{}", fmt::join(out, " "));
}

std::string Group::show() const {
  constexpr std::array kRoles{"follower", "trying", "candidate", "leader"};
  std::string out;
  for (const auto& [id, seat] : seats_) {
    if (!seat.node.up()) {
      out += fmt::format("{} down\n", id);
      continue;
    }
    const Raft& raft = seat.node.raft();
    std::vector<std::uint64_t> voters;
    for (MasterId voter : raft.members().voters) voters.push_back(voter.value);
    out += fmt::format("{} {} of term {}, entries {}-{} of terms {}, committed {}, voters {}{}{}\n", id,
                       kRoles[static_cast<std::size_t>(raft.role())], raft.term(), raft.log().base() + 1, raft.last(),
                       terms(id), raft.commit(), fmt::join(voters, " "), raft.wanted() ? ", wants a checkpoint" : "",
                       raft.has_lease(local(id)) ? ", has its lease" : "");
    for (const auto& [to, follower] : raft.progress())
      out += fmt::format("  {} has {}, next {}, state {}\n", to.value, follower.match, follower.next,
                         static_cast<int>(follower.state));
  }
  return out;
}

std::vector<std::uint64_t> Group::ids() const {
  std::vector<std::uint64_t> out;
  for (const auto& [id, seat] : seats_) out.push_back(id);
  return out;
}

}  // namespace gfs::master::raft
