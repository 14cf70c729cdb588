#include "master/cluster/versions/version_watch.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "base/log.h"
#include "base/runtime/chores.h"
#include "bus/embedded_address.h"
#include "bus/messages/client/master.h"
#include "bus/protocol.h"
#include "master/log/consensus/machine_name.h"

namespace gfs::master {

namespace {

constexpr Duration kVersionDialEvery = 2s;
constexpr Duration kVersionAnswerTime = 6s;  // allows for a handshake over a slow link
constexpr Duration kVersionCheckTime = 3s;   // a client waits 5 s for the result
constexpr std::size_t kDifferencesNamed = 20;
constexpr std::size_t kVersionTextMax = 64;
constexpr const char* kSilentNode = "does not answer";

Task<bus::Hello::Reply> ask_for_version(bus::Endpoint& endpoint, bus::Address address,
                                        Duration patience = kVersionAnswerTime) {
  const bus::Hello hello{endpoint.program()};
  const bus::CallOptions options{.deadline = patience};
  const bus::Peer peer = bus::Peer::at(std::move(address));
  co_return co_await endpoint.call(peer, hello, options);
}

std::optional<OtherVersion> other_version_in(const Result<bus::Hello::Reply>& answer, Instant now) {
  if (answer || answer.error().cause != Cause::other_protocol) return std::nullopt;
  return OtherVersion{.is_newer = bus::peer_is_newer(answer.error()), .seen = now};
}

// Returns an empty text if the node runs this version. `server` is nil for a master.
std::string version_difference(const Result<bus::Hello::Reply>& answer, ServerId server) {
  if (const std::optional<OtherVersion> other = other_version_in(answer, {})) return std::string(other->text());
  if (!answer || answer->server != server) return kSilentNode;
  const std::string version = answer->program.substr(answer->program.find(' ') + 1, kVersionTextMax);
  return version == GFS_VERSION ? "" : "runs version " + version;
}

std::string refused_role_name(bus::Role role) {
  if (role == bus::kMaster) return "master";
  if (role == bus::kChunkserver) return "chunkserver";
  return role == bus::kShadow ? "shadow" : "client";
}

}  // namespace

std::string RefusedProgram::name() const {
  return fmt::format("the {}{}{}{}{}", role, key.empty() ? "" : " ", key, host.empty() ? "" : " on ", host);
}

VersionWatch::VersionWatch(const MasterState& state, ServerTable& servers, const RaftDriver& group,
                           bus::Endpoint& endpoint, Duration restart_time)
    : state_(state),
      servers_(servers),
      group_(group),
      endpoint_(endpoint),
      restart_time_(std::max(restart_time, OtherVersion::kRunsFor)) {
  endpoint_.on_other_protocol([this](const bus::OtherProtocol& refused) { note_refused(refused); });
}

VersionWatch::~VersionWatch() { endpoint_.on_other_protocol({}); }

Task<> VersionWatch::run() {
  while (true) {
    dial_silent_nodes();
    co_await sleep_for_chore(endpoint_.executor(), kVersionDialEvery);
  }
}

std::optional<OtherVersion> VersionWatch::of_server(ServerId server) const {
  const Server* known = servers_.find(server);
  if (known == nullptr || !known->other_version || !known->other_version->runs(now())) return std::nullopt;
  return known->other_version;
}

std::optional<OtherVersion> VersionWatch::of_master(MasterId master) const {
  const auto found = masters_.find(master);
  if (found == masters_.end() || !found->second.runs(now()) || group_.followers().answers(master)) return std::nullopt;
  return found->second;
}

std::vector<RefusedProgram> VersionWatch::programs() const {
  std::vector<RefusedProgram> running = programs_;
  std::erase_if(running, [this](const RefusedProgram& one) { return !one.version.runs(now()); });
  return running;
}

Task<> VersionWatch::check_all_equal() {
  std::vector<std::pair<std::string, ServerId>> nodes;
  std::vector<Task<bus::Hello::Reply>> questions;
  for (const bus::MasterInfo& one : state_.masters()) {
    if (one.id == group_.raft().self()) continue;
    const bus::Address address = group_.address_of(one.id);
    const std::string machine = machine_name(state_, one);
    nodes.emplace_back("the master on " + (machine.empty() ? address : machine), ServerId());
    questions.push_back(ask_for_version(endpoint_, address, kVersionCheckTime));
  }
  for (const auto& [id, known] : state_.servers()) {
    if (bus::is_embedded(known.control)) continue;
    nodes.emplace_back("the chunkserver on " + (known.name.empty() ? known.control : known.name), id);
    questions.push_back(ask_for_version(endpoint_, known.control, kVersionCheckTime));
  }
  const std::vector<Result<bus::Hello::Reply>> answers = co_await all_of(std::move(questions));
  std::vector<std::string> differences;
  bool only_silent = true;
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    const std::string difference = version_difference(answers[i], nodes[i].second);
    if (difference.empty()) continue;
    differences.push_back(nodes[i].first + " " + difference);
    only_silent = only_silent && difference == kSilentNode;
  }
  for (const RefusedProgram& one : programs()) {
    if (one.role != "shadow") continue;
    differences.push_back(fmt::format("{} {}", one.name(), one.version.text()));
    only_silent = false;
  }
  if (differences.empty()) co_return;
  if (const std::size_t all = differences.size(); all > kDifferencesNamed) {
    differences.resize(kDifferencesNamed);
    differences.push_back(fmt::format("and {} more", all - kDifferencesNamed));
  }
  const char* const advice = only_silent
                                 ? "Start those services"
                                 : "Install the newest of these versions on every machine, and start its services";
  co_await fail(Code::conflict, "the leader runs gfs {}, but {}. {}", GFS_VERSION, fmt::join(differences, ", "),
                advice);
}

bool VersionWatch::any_server() const {
  return std::ranges::any_of(servers_.all(), [this](const auto& one) { return of_server(one.first).has_value(); });
}

bool VersionWatch::any_master() const {
  return std::ranges::any_of(masters_, [this](const auto& one) { return of_master(one.first).has_value(); });
}

void VersionWatch::dial_silent_nodes() {
  std::erase_if(masters_, [this](const auto& one) {
    return !group_.raft().members().has(one.first) || group_.followers().answers(one.first);
  });
  for (const auto& [id, known] : state_.servers()) {
    if (!servers_.speaks(id, now()) && !bus::is_embedded(known.control))
      spawn_unless_dialling(known.control, dial_server(id, known.control));
  }
  for (const bus::MasterInfo& one : state_.masters()) {
    const bus::Address address = group_.address_of(one.id);
    if (!group_.followers().answers(one.id)) spawn_unless_dialling(address, dial_master(one.id, address));
  }
}

void VersionWatch::spawn_unless_dialling(const bus::Address& address, Task<> dial) {
  if (!dialling_.insert(address).second) return;
  dials_.spawn(std::move(dial), [this, address](const Result<>& /*done*/) { dialling_.erase(address); });
}

Task<> VersionWatch::dial_server(ServerId server, bus::Address address) {
  const Instant asked = now();
  const Result<bus::Hello::Reply> answer = co_await ask_for_version(endpoint_, address).outcome();
  const std::optional<OtherVersion> other = other_version_in(answer, now());
  const Server* known = servers_.find(server);
  // A heartbeat that came meanwhile is newer than the answer.
  if (!other || known == nullptr || known->spoke > asked) co_return;
  if (!of_server(server)) log::warn("server_version_differs", {{"server", server}, {"why", answer.error().message}});
  servers_.note_other_version(server, *other, restart_time_);
  std::erase_if(programs_, [](const RefusedProgram& one) { return one.role == "chunkserver"; });
}

Task<> VersionWatch::dial_master(MasterId master, bus::Address address) {
  const Result<bus::Hello::Reply> answer = co_await ask_for_version(endpoint_, address).outcome();
  const std::optional<OtherVersion> other = other_version_in(answer, now());
  if (!other) co_return;
  if (!of_master(master)) log::warn("master_version_differs", {{"master", master}, {"why", answer.error().message}});
  masters_[master] = *other;
  std::erase_if(programs_, [](const RefusedProgram& one) { return one.role == "master"; });
}

void VersionWatch::note_refused(const bus::OtherProtocol& refused) {
  // It is probably a member that has been named already. A joining daemon is reported once those are upgraded.
  if ((refused.role == bus::kChunkserver && any_server()) || (refused.role == bus::kMaster && any_master())) return;
  RefusedProgram program{.role = refused_role_name(refused.role),
                         .key = refused.sender != nullptr ? refused.sender->name : std::string(),
                         .host = refused.host,
                         .version = {.is_newer = refused.protocol > bus::kProtocolVersion, .seen = now()}};
  const auto same = std::ranges::find_if(programs_, [&program](const RefusedProgram& one) {
    return one.role == program.role && one.key == program.key && one.host == program.host;
  });
  if (same != programs_.end()) {
    same->version = program.version;
    return;
  }
  std::erase_if(programs_, [this](const RefusedProgram& one) { return !one.version.runs(now()); });
  if (programs_.size() < kProgramsMax) programs_.push_back(std::move(program));
}

}  // namespace gfs::master
