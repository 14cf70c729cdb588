#include "master/log/consensus/group_survey.h"

#include <algorithm>

#include "base/log.h"
#include "base/mutant.h"
#include "base/runtime/chores.h"
#include "bus/dial_errors.h"
#include "bus/embedded_address.h"
#include "bus/messages/cluster/log_seen.h"
#include "bus/protocol.h"
#include "master/log/consensus/machine_name.h"

namespace gfs::master {

namespace {

constexpr Duration kSurveyTick = 200ms, kSurveyEvery = 2s;
// With the handshake, over a long link. A dial that gets no answer fails sooner.
constexpr Duration kSurveyAnswerTime = 6s;
constexpr Duration kRemovalLogged = 60s;
constexpr std::size_t kRumoursMax = 32;

}  // namespace

Task<bus::Introductions::Met> GroupSurvey::Keys::introduce(bus::Address control, bus::Role role) {
  (void)endorser.sign();
  bus::Introductions::Met met = co_await watch.introductions().meet(control, role);
  const std::shared_ptr<const bus::Identity> signer = ring.find(met.node.signer);
  if (!signer || signer->role != role) co_await fail(Code::not_allowed, "the key at {} is not known here", control);
  co_return met;
}

void GroupSurvey::serve() { endpoint_.serve<&GroupSurvey::meet>(*this); }

Task<> GroupSurvey::run() {
  if (!group_.raft().alone()) {
    ask_around(false);
    co_await questions_.idle();
  }
  group_.allow_elections();
  for (std::vector<std::string> passed_on;;) {
    co_await sleep_for_chore(endpoint_.executor(), kSurveyTick);
    const bool keyed = keys_ != nullptr && keys_->ring.used();
    const bool news = keyed && std::exchange(passed_on, keys_->endorser.texts()) != keys_->endorser.texts();
    if (keyed && is_outgrown()) group_.note_outgrown();
    if (group_.raft().alone()) continue;
    if (group_.current()) removed_ = false;
    ask_around(news);
    watch_quorum();
  }
}

bool GroupSurvey::is_outgrown() const {
  const std::uint64_t proven = keys_->watch.introductions().proven_version();
  return group_.leads() && group_.current() && group_.raft().members().voters.size() <= 1 &&
         bus::epoch_of_version(proven) == state_.epoch() &&
         proven > bus::key_version(state_.epoch(), state_.keys().revision());
}

void GroupSurvey::watch_quorum() {
  const std::set<bus::Address> others = other_masters();
  std::erase_if(silent_, [&](const auto& one) { return !others.contains(one.first); });
  const raft::Members& members = group_.raft().members();
  QuorumWatch::View view{group_.current(), members.voters.size(), {}};
  for (const bus::MasterInfo& one : state_.masters()) {
    const bus::Address address = group_.address_of(one.id);
    if (removed_ || !members.votes(one.id) || !silent_.contains(address)) continue;
    const std::string name = machine_name(state_, one);
    const Silence why = silent_.at(address);
    std::vector<std::string>& names = why == Silence::older   ? view.older
                                      : why == Silence::newer ? view.newer
                                                              : view.silent;
    names.push_back(name.empty() ? address : name);
  }
  const QuorumWatch::News news = quorum_.observe(view, now());
  if (news == QuorumWatch::News::restored) log::info("quorum_restored", {{"leader", group_.leader()}});
  if (news == QuorumWatch::News::lost) {
    const char* then = view.silent.empty()
                           ? "finish the upgrade; this master waits, and has changed nothing"
                           : "start them; if they are permanently lost, see docs/operations/recovery.md";
    log::error("quorum_lost", {{"why", quorum_.loss()}, {"then", then}});
  }
}

std::set<bus::Address> GroupSurvey::other_masters() const {
  std::set<bus::Address> all;
  for (const bus::MasterInfo& one : state_.masters()) all.insert(group_.address_of(one.id));
  if (!group_.current() && !MUTANT("masters_ignore_hints")) {
    all.insert(hint_);
    all.insert(rumoured_.begin(), rumoured_.end());
  }
  all.erase(group_.address_of(group_.raft().self()));
  all.erase(bus::Address());
  return all;
}

void GroupSurvey::ask_around(bool soon) {
  std::erase_if(asked_, [&](const auto& one) { return !one.second.running && one.second.next <= now(); });
  for (const bus::Address& address : other_masters()) spawn_if_due(address, soon, ask_master(address));
  for (const auto& [id, known] : state_.servers()) {
    const bool inside = bus::is_embedded(known.control);
    if (!inside && !group_.witnesses().hears(id, now()))
      spawn_if_due(known.control, false, ask_server(id, known.control));
  }
}

void GroupSurvey::spawn_if_due(const bus::Address& address, bool soon, Task<> question) {
  const auto [at, fresh] = asked_.try_emplace(address);
  Asked& asked = at->second;
  if (asked.running || (!fresh && !soon)) return;
  asked = {true, now() + kSurveyEvery};
  questions_.spawn(std::move(question), [&asked](const Result<>& /*answered*/) { asked.running = false; });
}

Task<> GroupSurvey::ask_server(ServerId server, bus::Address address) {
  // A server whose own masters have all moved learns from this where one of them is.
  const bus::AskLogSeen question{endpoint_.program(),
                                 group_.leads() ? group_.address_of(group_.raft().self()) : bus::Address()};
  const bus::CallOptions options{kSurveyAnswerTime};
  const Result<bus::AskLogSeen::Reply> said =
      co_await endpoint_.call(bus::Peer::at(address), question, options).outcome();
  if (!said) co_return co_await ask_for_introduction(address, bus::kChunkserver, said.error());
  if (said->server == server) group_.note_witness(server, said->seen);
}

Task<> GroupSurvey::ask_master(bus::Address address) {
  const MasterId self = group_.raft().self();
  bus::MeetMaster question{self, group_.address_of(self), group_.epoch(), {}};
  if (keys_ != nullptr && keys_->ring.used()) {
    question.endorsements = keys_->endorser.texts();
    if (!MUTANT("own_key_list_only")) {
      keys_->ring.expect_master(address);
      if (!group_.current()) (void)keys_->watch.refresh();
    }
  }
  const bus::CallOptions options{kSurveyAnswerTime};
  const Result<bus::MeetMaster::Reply> said =
      co_await endpoint_.call(bus::Peer::at(address), question, options).outcome();
  if (!said && said.error().cause == Cause::other_protocol) {
    silent_[address] = bus::peer_is_newer(said.error()) ? Silence::newer : Silence::older;
  } else if (said || said.error().reported) {
    silent_.erase(address);
  } else {
    silent_[address] = Silence::no_answer;
  }
  if (!said) co_return co_await ask_for_introduction(address, bus::kMaster, said.error());
  group_.note_epoch(said->epoch, "the master at " + address);
  if (said->epoch != group_.epoch() || said->id == self) co_return;
  if (keys_ != nullptr) keys_->endorser.merge(said->endorsements);
  if (rumoured_.size() >= kRumoursMax) rumoured_.clear();
  for (const bus::MasterInfo& one : said->masters) {
    if (one.id == said->id) group_.note_address(one.id, one.address);
    if (one.id != self && one.address != group_.address_of(one.id)) rumoured_.insert(one.address);
  }
  if (said->leads && std::ranges::count(said->masters, self, &bus::MasterInfo::id) == 0) note_removed(address);
}

Task<> GroupSurvey::ask_for_introduction(bus::Address address, bus::Role role, Error failure) {
  if (keys_ == nullptr || !bus::is_key_failure(failure)) co_await fail(Error(failure));
  const bus::Introductions::Met met = co_await keys_->introduce(address, role);
  group_.note_epoch(bus::epoch_of_version(met.node.version), "the node at " + address);
  const bool knows_better = role == bus::kMaster && met.node.version >= keys_->ring.version();
  if (knows_better && bus::is_key_refused(failure)) note_removed(address);
}

void GroupSurvey::note_removed(const bus::Address& by) {
  if (group_.current() || (std::exchange(removed_, true) && now() < removal_logged_ + kRemovalLogged)) return;
  removal_logged_ = now();
  log::error(
      "removed_from_group",
      {{"says", by}, {"then", "stop this master; to add it again, start it with --join and an empty directory"}});
}

Task<bus::MeetMaster::Reply> GroupSurvey::meet(bus::MeetMaster ask, bus::Caller) {
  bus::MeetMaster::Reply reply{
      group_.raft().self(), group_.epoch(), group_.leads() && group_.current(), state_.masters(), {}};
  if (ask.epoch == group_.epoch()) group_.note_address(ask.id, ask.address);
  if (!group_.raft().alone()) group_.note_epoch(ask.epoch, "the master at " + ask.address.substr(0, 256));
  for (bus::MasterInfo& one : reply.masters) one.address = group_.address_of(one.id);
  if (keys_ != nullptr && keys_->ring.used()) {
    keys_->endorser.merge(ask.endorsements);
    reply.endorsements = keys_->endorser.texts();
  }
  co_return reply;
}

}  // namespace gfs::master
