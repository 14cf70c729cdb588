#include "tests/sim/run.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/mutant.h"
#include "base/probe.h"
#include "bus/endpoint.h"
#include "tests/sim/checkers/append.h"
#include "tests/sim/checkers/durability.h"
#include "tests/sim/checkers/equal.h"
#include "tests/sim/checkers/linearizable.h"
#include "tests/sim/checkers/liveness.h"
#include "tests/sim/checkers/masters/collection.h"
#include "tests/sim/checkers/masters/group.h"
#include "tests/sim/checkers/masters/membership.h"
#include "tests/sim/checkers/primaries.h"
#include "tests/sim/checkers/replicas.h"
#include "tests/sim/checkers/serials.h"
#include "tests/sim/cluster/cluster.h"
#include "tests/sim/cluster/group_operator.h"
#include "tests/sim/cluster/hardware.h"
#include "tests/sim/cluster/master_log.h"
#include "tests/sim/faults/nemesis.h"
#include "tests/sim/keys/invitations.h"
#include "tests/sim/workload/client.h"
#include "tests/sim/workload/trash_work.h"
#include "tests/sim/workload/watchers.h"

namespace gfs::sim {

namespace {

// Checks everything once more after the faults, as a new client.
class Verifier {
 public:
  Verifier(SimExecutor& world, bus::SimNetwork& network, Shared& shared, const Cluster& cluster)
      : shared_(shared),
        cluster_(cluster),
        node_(world),
        random_(shared.plan.seed + 0x7e57),
        keys_(load_keyring(cluster.admin_key())),
        bus_(network, node_, "verifier"),
        filesystem_(node_, random_, bus_, with_keys(patient(shared.plan), bus_, keys_)),
        direct_bus_(network, node_, "verifier"),
        direct_(node_, random_, direct_bus_, {.role = bus::kClient, .program = "gfs-sim"}) {
    if (keys_) direct_bus_.use_keys(*keys_);
  }

  static client::Settings patient(const Plan& plan) {
    client::Settings settings = client_settings(plan);
    settings.deadline = client::Settings().deadline;
    settings.call_deadline = client::Settings().call_deadline;
    return settings;
  }

  Task<> run() {
    bus::ClusterStatus::Reply status = co_await filesystem_.status();
    direct_.set_cluster(status.cluster);
    co_await check_trash_kept(shared_.history, shared_.plan, filesystem_);
    for (std::size_t file = 0; file < shared_.appends.starts.size(); ++file) {
      co_await check_new_append(shared_.history, shared_.appends, node_, filesystem_, file);
      if (shared_.plan.append_kept > 0) co_await node_.sleep(10s);  // the last old chunks go
      co_await check_equal(shared_.history, node_, filesystem_, direct_, append_path(file));
      co_await check_append_file(shared_.history, shared_.appends, filesystem_, direct_, file,
                                 shared_.plan.append_kept);
    }
    for (std::size_t file = 0; file < shared_.history.by_file.size(); ++file) {
      if (shared_.history.by_file[file].empty()) continue;
      co_await check_new_writes(shared_.history, node_, filesystem_, file);
      co_await check_equal(shared_.history, node_, filesystem_, direct_, data_path(file));
      Result<> read = co_await check_file(file).outcome();
      if (!read) shared_.history.found("durability", data_path(file) + " cannot be read: " + read.error().text());
      co_await check_replicas(shared_.history, filesystem_, direct_, file);
    }
    for (std::size_t group = 0; group < shared_.group_free.size(); ++group) co_await check_group(group, "");
    std::vector<bus::ServerInfo> servers = co_await filesystem_.servers();
    co_await check_garbage(shared_.history, direct_, cluster_.master_logs(), shared_.plan.chunk_size,
                           std::move(servers), node_.now() + kGarbageTime);
    co_await check_trash_purged(shared_.history, shared_.plan, node_, filesystem_);
  }

  // Whether every chunk has all its replicas, none of them in doubt, and nothing has changed for `rest`: a chunk that has
  // got a new version, as by a move, is as young as a written one.
  Task<bool> is_at_rest(Duration rest) {
    std::uint64_t index = 0;
    Instant since = node_.now();
    for (const Instant end = since + 5min; node_.now() < end;) {
      const Result<bus::ClusterStatus::Reply> status = co_await filesystem_.status().outcome();
      const auto of_chunks = [](const std::string& code) { return code.starts_with("GFS_CHUNKS"); };
      if (!status || std::ranges::any_of(status->codes, of_chunks) || status->index != index) since = node_.now();
      if (status) index = status->index;
      if (node_.now() - since >= rest) co_return true;
      co_await node_.sleep(1s);
    }
    co_return false;
  }
  // Everything that was written to data files can be read before `end`.
  Task<> read_until(Instant end) {
    for (std::size_t file = 0; file < shared_.history.by_file.size(); ++file) {
      if (shared_.history.by_file[file].empty()) continue;
      Result<> read = fail(Code::unavailable, "there was no time");
      while (!read && node_.now() < end) {
        read = co_await check_file(file).outcome();
        if (!read) co_await node_.sleep(1s);
      }
      if (!read)
        shared_.history.found("durability",
                              fmt::format("{} cannot be read after a power cut with one server missing: {}",
                                          data_path(file), read.error().text()));
    }
  }

 private:
  // A copy that was begun and never used is kept for ten minutes.
  static constexpr Duration kGarbageTime = 25min;

  Task<> check_file(std::size_t number) {
    History& history = shared_.history;
    std::shared_ptr<client::File> file = co_await filesystem_.open(data_path(number), client::Filesystem::Open::read);
    if (file->size() < history.synced_size[number]) {
      history.found("durability", fmt::format("{} has {} bytes, {} were acknowledged", data_path(number), file->size(),
                                              history.synced_size[number]));
    }
    // Only the written ranges: the holes between them are large.
    std::map<std::uint64_t, std::uint64_t> extents;
    for (std::uint64_t id : history.by_file[number]) {
      const WriteOp& op = history.writes[id - 1];
      extents[op.offset] = std::max(extents[op.offset], op.end());
    }
    std::uint64_t done = 0;
    for (const auto& [begin, to] : extents) {
      for (std::uint64_t from = std::max(begin, done); from < to;) {
        const std::uint64_t size = std::min<std::uint64_t>(to - from, 1 << 20);
        const Instant began = node_.now();
        Bytes got = co_await file->read(from, size);
        check_read(history, number, from, size, got, began);
        from += size;
      }
      done = std::max(done, to);
    }
  }

  Task<> check_group(std::size_t group, std::string below) {
    const std::string root = "/g" + std::to_string(group);
    NameOp op;
    op.kind = NameOp::Kind::list;
    op.path = below;
    Result<std::vector<client::FileInfo>> entries = co_await filesystem_.list(root + below).outcome();
    if (!entries) {
      Result<NameSeen> answer = fail(std::move(entries));
      shared_.names.answered(group, op, answer);
      co_return;
    }
    NameSeen seen;
    for (const client::FileInfo& entry : *entries) {
      seen.entries.push_back(entry.path.substr(root.size()) + (entry.type == client::FileType::directory ? "/" : ""));
    }
    Result<NameSeen> answer = seen;
    shared_.names.answered(group, op, answer);
    for (const client::FileInfo& entry : *entries) {
      if (entry.type == client::FileType::directory) co_await check_group(group, entry.path.substr(root.size()));
    }
  }

  Shared& shared_;
  const Cluster& cluster_;
  NodeExecutor node_;
  Random random_;
  std::shared_ptr<bus::Keyring> keys_;
  bus::SimBus bus_;
  client::Filesystem filesystem_;
  bus::SimBus direct_bus_;
  bus::Endpoint direct_;
};

// Creates the files of the workload and the keys of the clients, before any fault.
class Preparer {
 public:
  Preparer(SimExecutor& world, bus::SimNetwork& network, Shared& shared, const ClientKey& admin)
      : world_(world),
        network_(network),
        shared_(shared),
        process_(world, network, "preparer", shared.plan.seed + 0x9e9a, client_settings(shared.plan), admin) {}

  Task<> run() {
    co_await prepare_files(world_, shared_, process_.filesystem);
    co_await throw_away(process_.filesystem);
    if (!shared_.plan.keys) co_return;
    for (int i = 0; i < kClients; ++i) {
      Invitation invitation{fmt::format("client{}", i), bus::kClient, is_limited(shared_.plan, i) ? "/data" : ""};
      shared_.client_keys[i] = co_await issue(std::move(invitation));
    }
    Invitation invitation{"watchers", bus::kReader};
    watcher_key_ = co_await issue(std::move(invitation));
  }
  const ClientKey& watcher_key() const { return watcher_key_; }

 private:
  Task<bus::KeyFile> issue(Invitation invitation) {
    Random& random = process_.random;
    const bus::Token token = co_await invite(process_.filesystem, random, invitation);
    bus::KeyFile key =
        co_await redeem(network_, process_.node, random, "preparer", token, key_pair(random), invitation.role);
    // Half of the files look as if they had been issued before the other masters joined.
    if (shared_.plan.one_address || random.chance(0.5)) {
      std::erase_if(key.masters, [](const bus::KnownMaster& one) { return one.address != master_address(0); });
      key.version = {};
    }
    co_return key;
  }

  SimExecutor& world_;
  bus::SimNetwork& network_;
  Shared& shared_;
  ClientProcess process_;
  ClientKey watcher_key_;
};

// The time for servers to register, and for earlier operations to end.
Duration recovery_time(const Plan& plan) { return allow_for(plan, kRecovery, 300); }

// The whole site loses power once more, and one server does not come back for a while. The others have everything that
// was written some time before, and know it.
void black_out(SimExecutor& world, bus::SimNetwork& network, Cluster& cluster, Shared& shared) {
  constexpr Duration kRest = 20s, kPatience = 15min;
  constexpr Duration kReadable = 3min;  // a server that may acknowledge alone is waited for
  Verifier verifier(world, network, shared, cluster);
  const Result<bool> at_rest = world.run(verifier.is_at_rest(kRest), kPatience);
  if (!at_rest || !*at_rest) return;
  PROBE("all machines lost power when everything was at rest");
  const int missing = static_cast<int>(Random(shared.plan.seed + 0xb1ac).below(kChunkservers));
  const int masters = shared.plan.masters;
  for (int i = 0; i < masters; ++i) cluster.power_cut_master(i);
  for (int i = 0; i < kChunkservers; ++i) cluster.power_cut_chunkserver(i);
  shared.power_lost(world.now());
  for (int i = 0; i < masters; ++i) cluster.start_master(i);
  for (int i = 0; i < kChunkservers; ++i) {
    if (i != missing) cluster.start_chunkserver(i);
  }
  const Result<> read = world.run(verifier.read_until(world.now() + kReadable), kPatience);
  if (!read) shared.history.found("liveness", "reading after a power cut: " + read.error().text());
  cluster.start_chunkserver(missing);
  if (!world.run_until([&] { return cluster.whole(); }, recovery_time(shared.plan)))
    shared.history.found("liveness", "the cluster is not whole after a power cut");
}

// Checks the whole history of operations on names: by their log indices, and by search where it is small enough.
std::string check_names(Shared& shared, const LogIndex& log) {
  for (const std::string& wrong : check_certificate(shared.name_events, log)) shared.history.found("names", wrong);
  std::size_t searched = 0;
  std::size_t undecided = 0;
  for (std::size_t group = shared.plan.groups; group < shared.plan.groups + shared.plan.shared_groups; ++group) {
    LinearResult result = check_linearizable(first_events(shared.name_events, group));
    ++(result.answer == Linear::undecided ? undecided : searched);
    if (result.answer == Linear::no) {
      shared.history.found("names",
                           fmt::format("no order of the operations explains their answers; after {} of them: {}",
                                       result.explained, result.stuck));
    }
  }
  return fmt::format("{} names, {} searches, {} undecided", shared.name_events.size(), searched, undecided);
}

}  // namespace

RunResult run(const Plan& plan) {
  const ScopedMutant bug(plan.mutant);
  SimExecutor world;
  bus::SimNetwork network(world, plan.seed * 31 + 17);
  network.set_faults(healthy_network(plan));
  network.set_default_speeds(plan.capacity.link, plan.capacity.cpu);
  Shared shared(plan);
  SerialChecker serials(shared.history);
  PrimaryChecker primaries(shared.history);
  Cluster cluster(world, network, plan);
  cluster.on_applied = [&](int server, std::uint64_t life, ChunkHandle handle, Version version, Serial serial,
                           RequestId id) {
    serials.applied(server, life, handle, version, serial, id);
    primaries.applied(handle, version, serial, world.now());
  };
  cluster.on_acknowledged = [&](int server, std::uint64_t life, ChunkHandle handle, Version version, Serial serial,
                                RequestId) {
    primaries.acknowledged(server, life, handle, version, serial, world.now());
  };
  std::vector<Collected> collected;
  cluster.on_collected = [&](ServerId server, ChunkHandle handle, Version version, bool orphan, std::uint64_t index) {
    collected.push_back({server, handle, version, orphan, index});
  };
  Workload workload(world, network, shared);
  Watchers watchers(world, network, plan);
  std::optional<GroupOperator> people;
  TermChecker terms(shared.history);
  cluster.on_lead = [&](const std::string& machine, std::uint64_t term) { terms.leads(machine, term); };
  const auto group_is_whole = [&] {
    return !people || world.run(people->until_whole(), recovery_time(shared.plan)).has_value();
  };

  for (int i = 0; i < plan.masters; ++i) cluster.start_master(i);
  for (int i = 0; i < kChunkservers; ++i) cluster.start_chunkserver(i);
  const bool started = world.run_until([&] { return cluster.whole(); }, recovery_time(plan));
  if (plan.masters > 1) people.emplace(world, network, cluster, plan);
  if (!started || !group_is_whole()) shared.history.found("liveness", "the cluster does not start");
  Nemesis nemesis(world, network, cluster, people ? &*people : nullptr, workload, shared);
  ClientKey watcher_key;
  {
    Preparer preparer(world, network, shared, cluster.admin_key());
    Result<> prepared = world.run(preparer.run(), recovery_time(shared.plan));
    if (!prepared)
      shared.history.found("liveness", "nothing can be written before any fault: " + prepared.error().text());
    watcher_key = preparer.watcher_key();
  }
  for (int i = 0; i < kClients; ++i) workload.start_client(i);
  watchers.start(watcher_key);
  nemesis.start();
  world.run_for(plan.faulty);

  nemesis.calm();
  world.run_for(5s);
  workload.stop();
  if (!world.run_until([&] { return workload.done() && cluster.whole(); }, recovery_time(shared.plan))) {
    shared.history.found(
        "liveness", "after the calm:" + workload.under_way() + (cluster.whole() ? "" : " the cluster is not whole"));
  }
  if (!group_is_whole()) shared.history.found("liveness", "the group of masters is not whole after the calm");
  const std::uint64_t reached = committed_index(cluster.master_logs());
  watchers.stop();
  if (!world.run_until([&] { return watchers.done(); }, recovery_time(shared.plan)))
    shared.history.found("liveness", "a subscriber does not reach the end of the event log:" + watchers.under_way());
  if (plan.has("power_all") && shared.history.violations.empty()) black_out(world, network, cluster, shared);
  for (const std::string& what : cluster.broken()) shared.history.found("recovery", what);
  watchers.check(shared.history, cluster.master_logs());
  if (shared.history.violations.empty()) {
    Verifier verifier(world, network, shared, cluster);
    Result<> verified = world.run(verifier.run(), 2h);
    if (!verified) shared.history.found("liveness", "the final check: " + verified.error().text());
  }
  serials.finish();
  if (spares_servers(plan.faults)) {
    const bool slow = plan.sync > 0s || plan.round_trip > 0s;
    const std::string gone = check_membership(cluster.master_logs(), plan.chunk_size, slow);
    if (!gone.empty()) shared.history.found("membership", gone);
  }
  if (const std::string wrong = check_collected(cluster.master_logs(), plan.chunk_size, collected); !wrong.empty()) {
    shared.history.found("collection", wrong);
  }
  if (const std::string wrong = check_group(cluster.master_logs(), plan.chunk_size, reached); !wrong.empty()) {
    shared.history.found("group", wrong);
  }
  const std::string names = check_names(shared, log_index_of(cluster.master_logs()));

  RunResult result;
  result.violations = shared.history.violations;
  result.trace = network.trace_hash() * 1099511628211ull ^ world.steps();
  result.virtual_seconds = to_seconds(world.now().time_since_epoch());
  result.counts = fmt::format(
      "writes {} ok {} failed {} unknown, {} reads; records {} ok {} failed {} unknown {} repeats, {} seen; {}, at "
      "most {} "
      "possible trees; {} collected; {} events; last term {}; {} messages",
      shared.history.ok, shared.history.failed, shared.history.unknown, shared.history.reads, shared.appends.ok,
      shared.appends.failed, shared.appends.unknown, shared.appends.repeats, shared.appends.seen.size(), names,
      shared.names.most_possible(), collected.size(), watchers.received(), terms.last(), network.counters().delivered);
  return result;
}

}  // namespace gfs::sim
