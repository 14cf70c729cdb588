#include "client_cli/client/operations/machine_removal.h"

#include <fmt/ranges.h>

#include <algorithm>

#include "base/units.h"

namespace gfs::client {

namespace {

constexpr Duration kRemovalPoll = 500ms, kProgressEvery = 5s;
constexpr Duration kSuspectMax = 30s;  // by then a suspect server is up or lost
constexpr Duration kStalledMax = 10min;

bus::Roles granted(const bus::KeyInfo& key) { return key.role == bus::kGuest ? key.grants : key.role; }

bool is_running(const bus::ServerInfo& server) {
  constexpr std::int64_t kLostMs = 10'000;  // the state "maint" hides whether it runs
  if (server.state == "maint") return server.last_seen_ms >= 0 && server.last_seen_ms < kLostMs;
  return server.state == "up" || server.state == "drain";
}

bool runs_node(const bus::Machine& machine, const std::string& node) {
  return (machine.master && hex(machine.master->id) == node) ||
         (machine.server && machine.server->server.text() == node);
}

std::string describe_shortfall(const std::string& machine, const bus::AskStop::Reply& left) {
  return fmt::format(
      "without {}, the other machines have to take {} of replicas, but have only {} of usable disk space", machine,
      format_size(left.needed_bytes), format_size(left.needed_bytes - std::min(left.needed_bytes, left.missing_bytes)));
}

Error does_not_fit(const std::string& machine, const bus::AskStop::Reply& left) {
  return {Code::refused,
          fmt::format("{}; add or free {} first, use `machine replace {}`, or accept fewer replicas with --force",
                      describe_shortfall(machine, left), format_size(left.missing_bytes), machine),
          {}};
}

// What is gone already counts as removed.
Result<> unless_gone(Result<> done) { return !done && done.error().code == Code::not_found ? Result<>() : done; }

}  // namespace

Task<std::vector<bus::Machine>> list_machines(Admin& admin) {
  const bus::ListMasters::Reply group = co_await admin.masters();
  const std::vector<bus::ServerInfo> servers = co_await admin.servers();
  co_return bus::machines_of(group.masters, servers);
}

std::string machine_of_key(const bus::KeyInfo& key) {
  if (granted(key) == bus::kChunkserver) return key.name;
  if (granted(key) != bus::kMaster) return {};
  return key.name.substr(
      0, key.name.size() - (key.name.ends_with(bus::kMasterKeySuffix) ? bus::kMasterKeySuffix.size() : 0));
}

Task<> MachineRemoval::remove() {
  co_await find();
  co_await check_quorum();
  co_await move_chunks(options_.force);
  co_await leave();
}

Task<bus::MachineToken> MachineRemoval::replace(MachineInvitation successor) {
  co_await find();
  if (!check_machine_name(options_.name))
    co_await fail(Code::invalid_argument,
                  "{0} cannot be the name of a new machine; use `machine remove {0}`, then `machine invite`",
                  options_.name);
  co_await check_quorum();
  co_await move_chunks(true);
  // Before the master leaves: after an interruption, only this invitation shows that the machine had one.
  successor.name = options_.name;
  successor.master = successor.master || machine_.master ||
                     std::ranges::any_of(keys_, [](const bus::KeyInfo& key) { return granted(key) == bus::kMaster; });
  bus::MachineToken token = co_await invite_machine(admin_, std::move(successor));
  co_await leave();
  co_return token;
}

bool MachineRemoval::owns(const bus::KeyInfo& key, const std::vector<bus::Machine>& all) const {
  if (runs_node(machine_, key.node)) return true;
  return machine_of_key(key) == options_.name &&
         std::ranges::none_of(all, [&](const bus::Machine& other) { return runs_node(other, key.node); });
}

Task<> MachineRemoval::find() {
  std::vector<bus::Machine> all;
  for (const Instant end = executor_.now() + kSuspectMax;; co_await executor_.sleep(kRemovalPoll)) {
    all = co_await list_machines(admin_);
    const auto found = std::ranges::find(all, options_.name, &bus::Machine::name);
    machine_ = found == all.end() ? bus::Machine{options_.name, {}, {}} : *found;
    if (!machine_.server || machine_.server->state != "suspect" || executor_.now() >= end) break;
  }
  other_servers_ = static_cast<std::size_t>(std::ranges::count_if(all, [&](const bus::Machine& one) {
    return one.name != options_.name && one.server && is_running(*one.server);
  }));
  Result<bus::ListKeys::Reply> listed = co_await admin_.keys().outcome();
  const bool keyless = !listed && listed.error().code == Code::refused;
  if (!keyless) keys_ = (co_await std::move(listed)).keys;
  // A server with a new disk gets a numbered name while its predecessor is still known.
  for (const bus::Machine& other : all) {
    const auto is_ours = [&](const bus::KeyInfo& key) {
      return machine_of_key(key) == options_.name && runs_node(other, key.node);
    };
    if (!other.master && other.name.starts_with(options_.name + "-") && std::ranges::any_of(keys_, is_ours))
      co_await fail(Code::refused,
                    "the chunkserver of {0} is listed as {1}; first run `gfs-cli machine remove {1}`, or remove only "
                    "its old disk with `server forget`",
                    options_.name, other.name);
  }
  std::erase_if(keys_, [&](const bus::KeyInfo& key) { return !owns(key, all); });
  if (machine_.master || machine_.server || !keys_.empty()) co_return;
  std::vector<std::string> names;
  for (const bus::Machine& one : all) names.push_back(one.name);
  co_await fail(Code::not_found, "there is no machine {}; the machines are {}", options_.name.substr(0, 100),
                fmt::join(names, ", "));
}

// The leader checks this again. Here it comes before a drain that may take hours.
Task<> MachineRemoval::check_quorum() {
  if (!machine_.master) co_return;
  const bus::ListMasters::Reply group = co_await admin_.masters();
  std::size_t voters = 0;
  std::vector<std::string> away;
  for (const bus::ListMasters::Master& one : group.masters) {
    if (one.id == machine_.master->id || one.role == "learner") continue;
    ++voters;
    if (bus::is_away(one)) away.push_back(bus::name_of(one));
  }
  if (voters == 0)
    co_await fail(Code::refused, "{} runs the only master; first add one with `gfs-cli machine invite NAME --master`",
                  machine_.name);
  if (voters - away.size() <= voters / 2)
    co_await fail(Code::refused, "the master on {} does not answer, so the cluster would stop without {}",
                  fmt::join(away, " and "), machine_.name);
}

Task<bus::AskStop::Reply> MachineRemoval::chunks_left() {
  return admin_.ask_stop({machine_.server.value_or(bus::ServerInfo()).server});
}

Task<> MachineRemoval::move_chunks(bool accept_fewer) {
  if (!machine_.server) co_return;
  const bool running = is_running(*machine_.server);
  bus::AskStop::Reply left = co_await chunks_left();
  if (running && left.unplaceable > 0 && !accept_fewer)
    co_await fail(Code::refused,
                  "too few other chunkservers are up to take {0} chunks of {1}; add a machine first, use `machine "
                  "replace {1}`, or accept fewer replicas with --force",
                  left.unplaceable, machine_.name);
  if (running && left.unplaceable > 0 && other_servers_ == 1 && !options_.force)
    co_await fail(
        Code::refused,
        "without {}, {} chunks would have only one replica; start or add another machine first, or add --force",
        machine_.name, left.unplaceable);
  if (left.missing_bytes > 0 && running && !accept_fewer) co_await fail(does_not_fit(machine_.name, left));
  if (left.missing_bytes > 0) {
    options_.progress(fmt::format("warning: {}, so some chunks will lack a replica until there is more space",
                                  describe_shortfall(machine_.name, left)));
  }
  if (running && left.chunks > left.unplaceable) {
    co_await drain(std::move(left), accept_fewer);
    left = co_await chunks_left();
  }
  if (left.unreadable > 0 && running)
    co_await fail(Code::refused, "{} has the only reachable replica of {} chunks; start or add another machine first",
                  machine_.name, left.unreadable);
  if (left.unreadable > 0 && !options_.give_up)
    co_await fail(Code::refused,
                  "{} is down, and {} of its chunks have no reachable replica; start the machines that are down, or "
                  "accept the loss with --give-up",
                  machine_.name, left.unreadable);
  if (left.unwritable > 0 && running && !options_.force)
    co_await fail(Code::refused,
                  "without {}, {} chunks would have too few replicas for writing; start the machines that are down, "
                  "or add --force",
                  machine_.name, left.unwritable);
  if (running) co_await mark_draining();  // it must get no new chunks
}

Task<> MachineRemoval::mark_draining() {
  return admin_.mark_server(
      {.server = machine_.server.value_or(bus::ServerInfo()).server, .mark = bus::ServerMark::drain});
}

// A chunk may have been written since the last count. Once the key is revoked, nothing can be copied any more.
Task<> MachineRemoval::wait_for_last_replicas() {
  if (!machine_.server || !is_running(*machine_.server)) co_return;
  for (const Instant end = executor_.now() + kStalledMax;; co_await executor_.sleep(kRemovalPoll)) {
    const bus::AskStop::Reply left = co_await chunks_left();
    if (left.unreadable == 0) co_return;
    if (executor_.now() >= end)
      co_await fail(Code::unavailable, "{} still has the only reachable replica of {} chunks", machine_.name,
                    left.unreadable);
  }
}

Task<> MachineRemoval::drain(bus::AskStop::Reply left, bool accept_fewer) {
  co_await mark_draining();
  std::uint64_t fewest = left.chunks;
  Instant moved = executor_.now(), report = moved;
  // Chunks also become unplaceable when another server fails. Those that could move at first must move.
  for (const std::uint64_t staying = left.unplaceable; left.chunks > staying; left = co_await chunks_left()) {
    const Instant now = executor_.now();
    if (left.chunks < fewest) moved = now;
    fewest = std::min(fewest, left.chunks);
    const bool is_stalled = now >= moved + kStalledMax;
    // Purging may still make room, unless the forecast or a long wait shows that it will not.
    if (left.chunks <= staying + left.without_room && (left.missing_bytes > 0 || is_stalled)) {
      if (accept_fewer) co_return;
      if (left.missing_bytes > 0)
        co_await fail(Code::refused, "{}; its chunkserver keeps draining until `server undrain`",
                      does_not_fit(machine_.name, left).message);
    }
    if (is_stalled)
      co_await fail(Code::unavailable, "no chunk has left {} for {}; `gfs-cli why not-replicating` shows the reason",
                    machine_.name, format_duration(kStalledMax));
    if (now >= report) {
      options_.progress(fmt::format("draining {}: {} chunks left", machine_.name, left.chunks - staying));
      report = now + kProgressEvery;
    }
    co_await executor_.sleep(kRemovalPoll);
  }
}

// The server goes last, because a master whose key has no name is known by the name of the server beside it.
Task<> MachineRemoval::leave() {
  co_await leave_group();
  co_await wait_for_last_replicas();
  if (!keys_.empty()) options_.progress(fmt::format("revoking the keys of {}", machine_.name));
  for (const bus::KeyInfo& key : keys_) {
    Result<bus::RevokeKeys::Reply> done = co_await admin_.revoke_keys(key.key.text()).outcome();
    co_await unless_gone(done ? Result<>() : fail(std::move(done)));
    if (key.role != bus::kGuest) ++revoked_;
  }
  co_await forget_server();
}

Task<> MachineRemoval::leave_group() {
  if (!machine_.master) co_return;
  const MasterId id = machine_.master->id;
  options_.progress(fmt::format("removing the master on {} from the group", machine_.name));
  const bus::ListMasters::Reply group = co_await admin_.masters();
  const auto found = std::ranges::find(group.masters, id, &bus::ListMasters::Master::id);
  if (found != group.masters.end() && found->role == "leader") (void)co_await admin_.transfer_lead("");
  // A new leader refuses until it has heard from the others.
  for (const Instant end = executor_.now() + kSuspectMax;; co_await executor_.sleep(kRemovalPoll)) {
    Result<> done = unless_gone(co_await admin_.remove_master(hex(id)).outcome());
    const bool may_pass = !done && (done.error().code == Code::refused || done.error().code == Code::conflict);
    if (!may_pass || executor_.now() >= end) co_return co_await std::move(done);
  }
}

// The leader forgets only a server that it has given up, which takes ten seconds after its key has ended.
Task<> MachineRemoval::forget_server() {
  if (!machine_.server) co_return;
  const ServerId id = machine_.server->server;
  const bool must_be_stopped = keys_.empty() && is_running(*machine_.server);
  options_.progress(must_be_stopped ? fmt::format("waiting for you to stop the chunkserver on {}", machine_.name)
                                    : fmt::format("forgetting the chunkserver on {}", machine_.name));
  for (const Instant end = executor_.now() + (must_be_stopped ? kStalledMax : 2 * kSuspectMax);;
       co_await executor_.sleep(kRemovalPoll)) {
    Result<> done = unless_gone(co_await admin_.forget_server(id, options_.give_up).outcome());
    if (done || done.error().code != Code::conflict || executor_.now() >= end) co_return co_await std::move(done);
  }
}

}  // namespace gfs::client
