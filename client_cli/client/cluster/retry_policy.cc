#include "client_cli/client/cluster/retry_policy.h"

#include <algorithm>
#include <utility>

namespace gfs::client {

namespace {

constexpr Rule kGiveUp{Change::give_up, Pause::none, 0};
constexpr Rule kLater{Change::nothing, Pause::growing, 0};
constexpr Rule kApart{Change::nothing, Pause::apart, 0};
constexpr Rule kTimedOut{Change::nothing, Pause::growing, 5};
constexpr Rule kPushAgain{Change::first_hop, Pause::growing, 0};
constexpr Rule kLayoutNow{Change::layout, Pause::first_none, 0};
constexpr Rule kLayout{Change::layout, Pause::growing, 0};
constexpr Rule kLayoutTimedOut{Change::layout, Pause::growing, 5};
constexpr Rule kPrimary{Change::primary, Pause::first_none, 4};
constexpr Rule kSpace{Change::space, Pause::growing, 0};  // see SpaceWait
// A server whose disk has just failed says so until it has ended, for about a second. Then another one takes its place.
constexpr Rule kReadOnly{Change::space, Pause::growing, 12};
constexpr Rule kReplica{Change::replica, Pause::growing, 0};
constexpr Rule kReplicaTimedOut{Change::replica, Pause::growing, 5};
constexpr Rule kReplicaLayout{Change::replica, Pause::first_none, 0};
constexpr Rule kNextChunk{Change::chunk, Pause::first_none, 0};
constexpr Rule kLeader{Change::nothing, Pause::first_none, 0};
constexpr Rule kInOrder{Change::predecessor, Pause::none, 0};

struct Row {
  Code code;
  Rule write, append, read, master;
};

constexpr Row kTable[] = {
    // code                     write            append           read              master
    {Code::invalid_argument, kGiveUp, kGiveUp, kGiveUp, kGiveUp},
    {Code::not_found, kLayoutNow, kLayoutNow, kReplicaLayout, kGiveUp},
    {Code::already_exists, kGiveUp, kGiveUp, kReplica, kGiveUp},
    {Code::not_empty, kGiveUp, kGiveUp, kReplica, kGiveUp},
    {Code::not_a_directory, kGiveUp, kGiveUp, kReplica, kGiveUp},
    {Code::is_a_directory, kGiveUp, kGiveUp, kReplica, kGiveUp},
    {Code::conflict, kGiveUp, kGiveUp, kReplica, kGiveUp},
    {Code::not_allowed, kGiveUp, kGiveUp, kGiveUp, kGiveUp},
    {Code::wrong_cluster, kGiveUp, kGiveUp, kGiveUp, kGiveUp},
    {Code::not_formatted, kGiveUp, kGiveUp, kReplica, kGiveUp},
    {Code::unreachable, kPrimary, kPrimary, kReplica, kApart},
    {Code::lost_link, kLayout, kLayout, kReplica, kApart},
    {Code::deadline, kLayoutTimedOut, kLayoutTimedOut, kReplicaTimedOut, kTimedOut},
    {Code::expired, kLater, kLater, kReplica, kLater},
    {Code::overloaded, kLater, kLater, kReplica, kApart},
    {Code::too_large, kGiveUp, kGiveUp, kGiveUp, kGiveUp},
    {Code::malformed, kGiveUp, kGiveUp, kReplica, kGiveUp},
    {Code::unknown_kind, kGiveUp, kGiveUp, kGiveUp, kGiveUp},
    {Code::wrong_version, kGiveUp, kGiveUp, kGiveUp, kGiveUp},
    {Code::not_primary, kLayoutNow, kLayoutNow, kReplica, kGiveUp},
    {Code::stale_version, kLayoutNow, kLayoutNow, kReplicaLayout, kGiveUp},
    {Code::out_of_order, kLayout, kLayout, kReplica, kGiveUp},
    {Code::lease_lost, kLayoutNow, kLayoutNow, kReplica, kGiveUp},
    {Code::missing_data, kPushAgain, kPushAgain, kReplica, kGiveUp},
    {Code::no_space, kSpace, kSpace, kReplica, kGiveUp},
    {Code::read_only, kReadOnly, kReadOnly, kReplica, kGiveUp},
    {Code::io_error, kLayout, kLayout, kReplica, kGiveUp},
    {Code::corrupt, kGiveUp, kGiveUp, kReplica, kGiveUp},
    {Code::in_use, kGiveUp, kGiveUp, kReplica, kGiveUp},
    {Code::cancelled, kLayout, kLayout, kReplica, kLater},
    {Code::not_enough_servers, kLayout, kLayout, kReplica, kLater},
    {Code::unavailable, kLayout, kLayout, kReplica, kLater},
    {Code::shutting_down, kLayout, kLayout, kReplica, kApart},
    {Code::refused, kGiveUp, kGiveUp, kReplica, kGiveUp},
    {Code::internal, kGiveUp, kGiveUp, kReplica, kGiveUp},
    {Code::replica_failed, kLayout, kLayout, kReplica, kGiveUp},
    {Code::sealed, kGiveUp, kNextChunk, kReplica, kGiveUp},
    {Code::out_of_sequence, kGiveUp, kInOrder, kReplica, kGiveUp},
    {Code::suspect, kLayout, kLayout, kReplica, kLater},
    {Code::record_expired, kGiveUp, kGiveUp, kReplica, kGiveUp},
    {Code::quota_exceeded, kGiveUp, kGiveUp, kReplica, kGiveUp},
    {Code::events_lapsed, kGiveUp, kGiveUp, kReplica, kGiveUp},
    {Code::not_kept, kGiveUp, kGiveUp, kGiveUp, kGiveUp},
    {Code::not_leader, kGiveUp, kGiveUp, kReplica, kLeader},
};

}  // namespace

Rule rule_of(Trying what, Code code) {
  for (const Row& row : kTable) {
    if (row.code != code) continue;
    switch (what) {
      case Trying::write:
        return row.write;
      case Trying::append:
        return row.append;
      case Trying::read:
        return row.read;
      case Trying::master:
        return row.master;
    }
  }
  return kGiveUp;  // an unknown code
}

void Attempts::failed(std::string_view server, const Error& error) {
  ++tries_;
  before_latest_ = std::exchange(latest_, error.code);
  for (const Reason& reason : error.why) note(reason);
  if (error.why.empty()) note(error.as_reason(std::string(server)));
}

void Attempts::failed_with_effect(std::string_view server, const Error& error) {
  failed(server, error);
  if (error.outcome() == Outcome::may_have_happened && !unknown_) unknown_ = error.code;
}

void Attempts::note(Reason reason) {
  for (Reason& step : steps_) {
    if (step.server == reason.server && step.code == reason.code && step.reason == reason.reason) {
      step.times += reason.times;
      return;
    }
  }
  if (steps_.size() == kStepsMax) steps_.erase(steps_.begin() + 1);
  steps_.push_back(std::move(reason));
}

Error Attempts::give_up(const Error& last) const {
  // Without a leader the masters do nothing for anybody.
  Code code = last.code == Code::not_leader ? Code::unavailable : last.code;
  // On a busy machine the last pause can end after the deadline. The try that was then not made does not hide that
  // nobody answers. After any other failure a longer time may help, which is what `expired` says.
  if (code == Code::expired && before_latest_ == Code::unreachable) code = Code::unreachable;
  Error error{
      .code = code, .message = what_ + ": " + last.message, .why = steps_, .cause = last.cause, .advice = last.advice};
  if (tries_ > 1) error.message += fmt::format(" (after {} tries)", tries_);
  if (unknown_ && error.outcome() == Outcome::did_not_happen) {
    error.message += fmt::format("; {} at the end, but an earlier try may have happened", name_of(last.code));
    error.code = *unknown_;
  }
  return error;
}

bool is_temporary(Code code) {
  switch (code) {
    case Code::unreachable:
    case Code::lost_link:
    case Code::deadline:
    case Code::expired:
    case Code::overloaded:
    case Code::not_primary:
    case Code::stale_version:
    case Code::lease_lost:
    case Code::missing_data:
    case Code::in_use:
    case Code::not_enough_servers:
    case Code::unavailable:
    case Code::shutting_down:
    case Code::not_leader:
    case Code::replica_failed:
    case Code::out_of_sequence:
    case Code::suspect:
      return true;
    default:
      return false;
  }
}

}  // namespace gfs::client
