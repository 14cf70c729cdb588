#include "master/cluster/masters/lost_group_check.h"

#include <algorithm>

#include "base/mutant.h"
#include "bus/dial_errors.h"
#include "master/cluster/servers/probes/takeover_check.h"
#include "master/log/consensus/recovery_error.h"

namespace gfs::master {

namespace {

constexpr Duration kLostAnswerTime = 6s;  // with the handshake, over a long link

// A node that fails the handshake is running. Either its list of keys is outdated, and the introduction corrects that,
// or this master is no longer on the list.
Task<> check_accepted(bus::Endpoint& endpoint, GroupSurvey::Keys& keys, bus::Address node, bus::Role role) {
  const bus::Hello hello{endpoint.program()};
  const bus::CallOptions options{kLostAnswerTime};
  const Result<bus::Hello::Reply> said = co_await endpoint.call(bus::Peer::at(node), hello, options).outcome();
  if (said || !bus::is_key_failure(said.error())) co_return;
  const Result<bus::Introductions::Met> met = co_await keys.introduce(node, role).outcome();
  if (!met || met->node.version <= keys.ring.version()) co_return;
  if (!bus::is_key_refused(said.error()) && met->masters && met->masters->lists(keys.ring.own().key)) co_return;
  co_await fail(recovery_error(
      "--recover-alone: the node at {} is running and has a newer list of keys, without this master; nothing "
      "was changed. This master was removed or superseded. Empty its directory and let it join again",
      node));
}

Task<> check_accepted_by_all(bus::Endpoint& endpoint, const MasterState& state, MasterId self,
                             GroupSurvey::Keys& keys) {
  std::vector<Task<>> checks;
  for (const bus::MasterInfo& one : state.masters()) {
    if (one.id != self) checks.push_back(check_accepted(endpoint, keys, one.address, bus::kMaster));
  }
  for (const auto& [id, known] : state.servers())
    checks.push_back(check_accepted(endpoint, keys, known.control, bus::kChunkserver));
  std::vector<Result<>> results = co_await all_of(std::move(checks));
  for (Result<>& result : results) co_await std::move(result);
}

Task<> check_no_quorum(bus::Endpoint& endpoint, const MasterState& state, MasterId self) {
  std::vector<bus::Address> voters;
  std::vector<Task<bus::Hello::Reply>> questions;
  for (const bus::MasterInfo& one : state.masters()) {
    if (one.id == self || one.learner) continue;
    voters.push_back(one.address);
    questions.push_back(endpoint.call(bus::Peer::at(one.address), bus::Hello{endpoint.program()}, {kLostAnswerTime}));
  }
  const std::vector<Result<bus::Hello::Reply>> answers = co_await all_of(std::move(questions));
  const auto running = static_cast<std::size_t>(std::ranges::count_if(answers, [](const auto& one) { return !!one; }));
  for (std::size_t i = 0; i < answers.size(); ++i) {
    if (!answers[i] && answers[i].error().cause == Cause::other_protocol) {
      co_await fail(recovery_error(
          "--recover-alone: the master at {} is running another version of gfs, so the group is not lost; nothing was "
          "changed. Run the same version on all masters, and start this one without --recover-alone",
          voters[i]));
    }
    if (!answers[i] || (answers[i]->term == 0 && 2 * (running + 1) <= voters.size() + 1)) continue;
    co_await fail(recovery_error(
        "--recover-alone: the master at {} is running, so the group is not lost; nothing was changed. Start "
        "this master without --recover-alone, or stop all other masters first",
        voters[i]));
  }
}

}  // namespace

Task<std::uint64_t> check_group_is_lost(bus::Endpoint& endpoint, const MasterState& state, MasterId self,
                                        GroupSurvey::Keys* keys) {
  if (MUTANT("recover_alone_unchecked")) co_return state.epoch() + 1;
  if (keys != nullptr && keys->ring.used()) co_await check_accepted_by_all(endpoint, state, self, *keys);
  co_await check_no_quorum(endpoint, state, self);
  const TakeoverCheck check = co_await check_takeover(endpoint, state, state.epoch());
  co_return check.epoch;
}

}  // namespace gfs::master
