#include "tests/raft_check/node.h"

#include <algorithm>
#include <array>
#include <utility>

#include "base/check.h"

namespace gfs::master::raft {

void describe(const Entries& entries, const NameOf& name, Numbers& out) {
  out.push_back(entries.size());
  for (const Entry& entry : entries) {
    out.insert(out.end(), {entry.term, entry.value, entry.members != nullptr});
    if (entry.members) describe(*entry.members, name, out);
  }
}

std::string text(const Message& message) {
  constexpr std::array kKinds{"", "ask_vote", "vote", "append", "appended", "install", "campaign"};
  std::string out = fmt::format("{} of {} in term {}", kKinds[static_cast<std::size_t>(message.kind)],
                                message.from.value, message.term);
  if (message.trial) out += ", a trial";
  if (message.granted) out += ", granted";
  if (message.kind == Message::Kind::campaign || message.kind == Message::Kind::vote) return out;
  out += fmt::format(", entry {} of term {}", message.index, message.log_term);
  if (message.count > 0) out += fmt::format(", then {} of term {}", message.count, message.entries_term);
  return out;
}

Node::Node(MasterId self, Members members, Settings settings) : self_(self), settings_(settings) {
  disk_.first_members = std::move(members);
}

void Node::blame(std::string wrong) {
  if (wrong_.empty() && !wrong.empty()) wrong_ = fmt::format("{}: {}", self_.value, wrong);
}

Members Node::members_at(std::uint64_t index) const {
  for (; index > 0; --index) {
    if (log_[index - 1].members) return *log_[index - 1].members;
  }
  return disk_.first_members;
}

void Node::start(std::uint64_t seed, Instant now, std::uint64_t commit) {
  CHECK(!raft_, "it is down");
  log_ = disk_.log;
  Raft::Kept kept;
  kept.vote = disk_.vote;
  const std::uint64_t begin = disk_.begin;
  kept.log = TermLog(begin, begin == 0 ? 0 : log_[begin - 1].term);
  kept.members = {{begin, members_at(begin)}};
  kept.alone = disk_.first_members.lone(self_);
  for (std::uint64_t index = 1; index <= log_.size(); ++index) {
    const Entry& entry = log_[index - 1];
    if (entry.members) kept.alone = false;
    if (index <= begin) continue;
    kept.log.append(entry.term, 1);
    if (entry.members) kept.members.push_back({index, *entry.members});
  }
  kept.commit = std::max(commit, disk_.checkpoint);
  raft_.emplace(self_, std::move(kept), settings_, seed, now);
}

std::size_t Node::parts() const {
  if (!write_) return 0;
  return (write_->parts.vote ? 1U : 0U) + (write_->parts.keep ? 1U : 0U) + write_->entries.size();
}

void Node::cut_power(std::size_t parts) {
  if (write_) {
    Write& write = *write_;
    if (write.parts.vote && parts > 0) {
      blame(Invariants::voted(disk_.vote, *write.parts.vote));
      disk_.vote = *write.parts.vote;
      --parts;
    }
    if (write.parts.keep && parts > 0) {
      disk_.log.resize(std::min<std::size_t>(disk_.log.size(), *write.parts.keep));
      --parts;
    }
    if (parts > 0 && disk_.log.size() + 1 != write.parts.first) blame("a write does not go on where the disk ends");
    for (std::size_t i = 0; i < std::min(parts, write.entries.size()); ++i) add(disk_.log, write.entries[i]);
  }
  write_.reset();
  raft_.reset();
  log_.clear();
}

// Runs a step, adds the empty entry if it won an election, and checks that a leader's existing entries are unchanged.
void Node::step(const std::function<void()>& change) {
  const Before before = Before::of(*raft_, log_);
  change();
  while (log_.size() < raft_->last()) add(log_, {.term = raft_->log().term_at(log_.size() + 1)});
  if (log_.size() != raft_->last()) blame("entries are gone, and the driver does not know it");
  blame(Invariants::step(before, *raft_, log_));
  if (raft_->members() != members_at(log_.size())) blame("its members are not those of its log");
}

void Node::tick(Instant now) {
  step([&] { raft_->tick(now); });
}

void Node::campaign(Instant now) {
  step([&] { raft_->campaign(false, now); });
}

void Node::receive(const Packet& packet, Instant now) {
  step([&] {
    const Raft::Range taken = raft_->receive(packet.message, now);
    if (taken.empty()) return;
    log_.resize(taken.first - 1);
    for (std::uint64_t index = taken.first; index <= taken.last; ++index) {
      const std::uint64_t at = index - packet.message.index - 1;
      add(log_, at < packet.entries.size() ? packet.entries[at] : Entry{.term = packet.message.entries_term});
    }
  });
}

Result<std::uint64_t> Node::propose(std::uint64_t value) {
  Result<std::uint64_t> index = fail(Code::unavailable, "down");
  step([&] {
    index = raft_->propose(1);
    if (index) add(log_, {.term = raft_->term(), .value = value});
  });
  return index;
}

Result<std::uint64_t> Node::propose(Members members) {
  Result<std::uint64_t> index = fail(Code::unavailable, "down");
  step([&] {
    index = raft_->propose(members);
    if (index) add(log_, {.term = raft_->term(), .members = std::make_shared<const Members>(members)});
  });
  return index;
}

Result<> Node::hand_over(MasterId to, Instant now) { return raft_->hand_over(to, now); }

void Node::step_down(Instant now) {
  step([&] { raft_->step_down(now); });
}

void Node::begin_write() {
  if (write_) return;
  std::optional<Raft::Write> parts = raft_->next_write();
  if (!parts) return;
  write_ = Write{*parts, {}};
  for (std::uint64_t index = parts->first; index <= parts->last; ++index) write_->entries.push_back(log_[index - 1]);
}

void Node::finish_write(Instant now) {
  CHECK(write_, "it writes");
  std::optional<Raft> raft = std::move(raft_);
  Entries log = std::move(log_);
  cut_power(parts());
  raft_ = std::move(raft);
  log_ = std::move(log);
  step([&] { raft_->written(now); });
}

std::vector<Packet> Node::send(Instant now, std::uint64_t most) {
  std::vector<Packet> out;
  for (Message& message : raft_->take_messages()) out.push_back({std::move(message), {}});
  std::vector<MasterId> followers;
  for (const auto& [id, progress] : raft_->progress()) followers.push_back(id);
  for (MasterId to : followers) {
    for (Raft::Range due = raft_->due(to); !due.empty(); due = raft_->due(to)) {
      if (due.first <= raft_->log().base()) blame("it sends entries that only its checkpoint has");
      const std::uint64_t last = std::min(due.last, due.first + most - 1);
      Packet packet{raft_->append(to, last, now), {}};
      for (std::uint64_t index = due.first; index <= last; ++index) packet.entries.push_back(log_[index - 1]);
      out.push_back(std::move(packet));
    }
  }
  // A single master does not persist its vote, but it also sends no messages.
  for (const Packet& packet : out) blame(Invariants::sent(packet.message, disk_.vote));
  return out;
}

void Node::compact(std::uint64_t trailing) {
  const std::uint64_t index = raft_->commit();
  const bool durable = disk_.log.size() >= index && chain_at(disk_.log, index) == chain_at(log_, index);
  if (index <= disk_.checkpoint || !durable) return;
  disk_.checkpoint = index;
  disk_.begin = std::max(disk_.begin, index - std::min(index, trailing));
  raft_->note_checkpoint(index, disk_.begin);
}

bool Node::fetch(const Node& source, Instant now) {
  if (write_ || !raft_->wanted() || !source.up()) return false;
  const Raft::Checkpoint wanted = *raft_->wanted();
  if (source.raft().commit() < wanted.index) return false;
  disk_.log.assign(source.log_.begin(), source.log_.begin() + static_cast<std::ptrdiff_t>(wanted.index));
  disk_.begin = disk_.checkpoint = wanted.index;
  disk_.first_members = source.disk_.first_members;
  step([&] {
    log_ = disk_.log;
    raft_->installed(wanted, now);
  });
  return true;
}

View Node::view(Instant now) const {
  return {.id = self_, .raft = up() ? &*raft_ : nullptr, .log = &log_, .disk = &disk_.log, .now = now};
}

void Node::describe(const NameOf& name, Numbers& out) const {
  out.insert(out.end(), {disk_.vote.term, name(disk_.vote.given), disk_.begin, disk_.checkpoint});
  raft::describe(disk_.log, name, out);
  raft::describe(disk_.first_members, name, out);
  raft::describe(log_, name, out);
  out.push_back(write_.has_value());
  if (write_) {
    out.insert(out.end(), {write_->parts.vote ? write_->parts.vote->term + 1 : 0, write_->parts.keep.value_or(~0UL)});
    out.push_back(write_->parts.vote ? name(write_->parts.vote->given) : 0);
    raft::describe(write_->entries, name, out);
  }
  out.push_back(up());
  if (up()) raft_->describe(name, out);
}

}  // namespace gfs::master::raft
