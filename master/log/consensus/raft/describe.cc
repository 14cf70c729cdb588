#include "master/log/consensus/raft/describe.h"

#include <algorithm>
#include <utility>

#include "master/log/consensus/raft/raft.h"

namespace gfs::master::raft {

namespace {

template <class T>
void put(const std::optional<T>& value, Numbers& out) {
  out.push_back(value ? static_cast<std::uint64_t>(*value) + 1 : 0);
}

// Rows in the order of their masters' names.
void put_sorted(std::vector<Numbers> rows, Numbers& out) {
  std::ranges::sort(rows);
  out.push_back(rows.size());
  for (const Numbers& row : rows) {
    out.push_back(row.size());
    out.insert(out.end(), row.begin(), row.end());
  }
}

void put(const std::vector<MembersAt>& all, const NameOf& name, Numbers& out) {
  out.push_back(all.size());
  for (const MembersAt& one : all) {
    out.push_back(one.index);
    describe(one.members, name, out);
  }
}

}  // namespace

void describe(const Members& members, const NameOf& name, Numbers& out) {
  for (const std::vector<MasterId>* some : {&members.voters, &members.learners}) {
    Numbers names;
    for (MasterId id : *some) names.push_back(name(id));
    std::ranges::sort(names);
    out.push_back(names.size());
    out.insert(out.end(), names.begin(), names.end());
  }
}

void describe(const Message& message, const NameOf& name, Numbers& out) {
  const std::uint64_t flags = message.trial | message.handed << 1 | message.granted << 2;
  out.insert(out.end(),
             {static_cast<std::uint64_t>(message.kind), name(message.from), name(message.to), message.term, flags,
              message.index, message.log_term, message.at, message.entries_term, message.count, message.commit});
  put(message.members, name, out);
}

void Raft::describe(const NameOf& name, Numbers& out) const {
  out.insert(out.end(), {name(self_), vote_.term, name(vote_.given), vote_written_.term, name(vote_written_.given)});
  out.insert(out.end(), {log_.base(), log_.last(), log_.term_at(log_.base())});
  for (std::uint64_t index = log_.base() + 1; index <= log_.last(); ++index) out.push_back(log_.term_at(index));
  put(members_, name, out);
  out.insert(out.end(), {alone_, durable_, submitted_, flight_.has_value(), commit_, matched_, ack_pending_});
  put(truncate_after_, out);
  if (flight_) out.insert(out.end(), {flight_->vote.term, name(flight_->vote.given), flight_->last});
  out.insert(out.end(),
             {static_cast<std::uint64_t>(role_), name(leader_), name(transfer_target_), transfer_sent_, checkpoint_});
  out.push_back(wanted_.has_value());
  if (wanted_) {
    out.insert(out.end(), {wanted_->index, wanted_->term, name(wanted_->from)});
    raft::describe(wanted_->members, name, out);
  }
  std::vector<Numbers> rows;
  for (const auto& [id, granted] : votes_) rows.push_back({name(id), granted});
  put_sorted(std::exchange(rows, {}), out);
  for (const auto& [id, follower] : progress_) {
    rows.push_back({name(id), static_cast<std::uint64_t>(follower.state), follower.match, follower.next});
    rows.back().insert(rows.back().end(), follower.flights.begin(), follower.flights.end());
  }
  put_sorted(std::exchange(rows, {}), out);
  for (const Message& message : out_) raft::describe(message, name, rows.emplace_back());
  std::ranges::sort(rows);
  // Duplicates are irrelevant, because the network may duplicate any message.
  rows.erase(std::ranges::unique(rows).begin(), rows.end());
  put_sorted(std::move(rows), out);
}

}  // namespace gfs::master::raft
