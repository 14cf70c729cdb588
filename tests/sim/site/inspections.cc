#include "tests/sim/site/inspections.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>

#include "base/probe.h"
#include "bus/endpoint.h"
#include "tests/sim/cluster/hardware.h"

namespace gfs::sim {

namespace {

using client::Filesystem;

constexpr std::size_t kParallelReads = 32;

// These warnings rightly outlast their cause.
bool may_linger(const std::string& code) {
  return code == "GFS_SERVERS_FLAPPING" || code == "GFS_SERVERS_SLOW" || code == "GFS_DISKS_SLOW";
}

// Every master must have reached `index`, which is the leader's index at the first call.
Task<> expect_whole(Site& site, Filesystem& filesystem, std::uint64_t& index) {
  const bus::ListMasters::Reply group = co_await filesystem.masters();
  std::vector<bus::Address> listed, members = addresses_of(site.members(bus::kMaster));
  for (const bus::ListMasters::Master& master : group.masters) {
    if (master.role == "leader" && index == 0) index = master.index;
  }
  for (const bus::ListMasters::Master& master : group.masters) {
    if (master.role == "learner" || master.index < index)
      co_await fail(Code::unavailable, "the {} {} is at entry {} of {}", master.role, master.address, master.index,
                    index);
    listed.push_back(master.address);
  }
  if (!std::ranges::is_permutation(listed, members))
    co_await fail(Code::unavailable, "the group is {}, not {}", fmt::join(listed, " "), fmt::join(members, " "));
  bus::ClusterStatus::Reply status = co_await filesystem.status();
  // Files expire there within a minute, so an outage rightly lets expiry overtake their mirror or their worker.
  const std::set<std::string> features = site.plan().features();
  if ((features.contains("aging") && !site.plan().ages()) ||
      (features.contains("expiry") && features.contains("mirrors")))
    std::erase(status.codes, "GFS_EXPIRY_OVERTAKES");
  if (!std::ranges::all_of(status.codes, may_linger) || status.up != site.members(bus::kChunkserver).size() ||
      status.lost + status.suspect > 0 || status.masters_spare != (members.size() - 1) / 2) {
    co_await fail(Code::unavailable, "status shows {} [{}], {} servers up, {} suspect, {} lost, {} spare masters",
                  status.health, fmt::join(status.codes, " "), status.up, status.suspect, status.lost,
                  status.masters_spare);
  }
}

Task<> expect_contents(Site& site, const FileLedger& ledger, Filesystem& filesystem,
                       std::vector<FileLedger::Entry> entries) {
  while (!entries.empty()) {
    std::vector<Task<Bytes>> reads;
    for (std::size_t i = 0; i < std::min(entries.size(), kParallelReads); ++i)
      reads.push_back(read_whole_file(filesystem, entries[i].path));
    const std::vector<Result<Bytes>> results = co_await all_of(std::move(reads));
    for (std::size_t i = 0; i < results.size(); ++i) {
      const std::string wrong = ledger.check(entries[i], results[i]);
      if (!wrong.empty()) co_return site.found("durability", wrong);
    }
    entries.erase(entries.begin(), entries.begin() + std::ssize(results));
  }
}

Task<> expect_names(Site& site, const FileLedger& ledger, Filesystem& filesystem,
                    std::vector<FileLedger::Entry> entries) {
  std::set<std::string> paths;
  for (std::vector<std::string> directories{kFilesDirectory}; !directories.empty();) {
    std::string directory = std::move(directories.back());
    directories.pop_back();
    for (const client::FileInfo& info : co_await filesystem.list(std::move(directory))) {
      if (info.type == client::FileType::directory) directories.push_back(info.path);
      paths.insert(info.path);
    }
  }
  for (const FileLedger::Entry& entry : entries) {
    if (paths.contains(entry.path) || !ledger.must_exist(entry)) continue;
    co_return site.found("durability", ledger.check(entry, fail(Code::not_found, "its directory does not list it")));
  }
}

// A client that talks to one master only, and does not follow its hints.
class PinnedClient {
 public:
  PinnedClient(Operator& op, const Daemon& master, bus::KeyFile key)
      : node_(op.site.world()),
        random_(op.random.next()),
        keys_(key_for(master, std::move(key))),
        bus_(op.site.network(), node_, kProbeHost),
        endpoint_(node_, random_, bus_, {.role = bus::kClient, .program = "gfs-sim"}),
        master_(bus::Peer::at(master.address())),
        deadline_(allow_for(op.site.plan(), 1s, 12)) {
    if (keys_) bus_.use_keys(*keys_);
  }

  Task<> stat(std::string path) { return send(bus::Stat{std::move(path)}); }
  Task<> make_directory(std::string path) { return send(bus::MakeDirectory{std::move(path), false}); }

 private:
  static std::shared_ptr<bus::Keyring> key_for(const Daemon& master, bus::KeyFile key) {
    if (!master.keys.own) return nullptr;
    key.masters = {{master.address(), master.keys.own->pair.key}};
    return load_keyring(key);
  }

  template <class Request>
  Task<> send(Request ask) {
    bus::CallOptions options;
    options.deadline = deadline_;
    bus::Hello hello{"gfs-sim"};
    const Result<bus::Hello::Reply> greeted = co_await endpoint_.call(master_, std::move(hello), options).outcome();
    if (greeted) endpoint_.set_cluster(greeted->cluster);
    options.request = {ClientId::random(random_), 1};
    Result<bus::FileInfo> reply = co_await endpoint_.call(master_, std::move(ask), options).outcome();
    co_await node_.sleep(Duration::zero());  // the client must not be destroyed while it delivers the reply
    (void)co_await std::move(reply);
  }

  NodeExecutor node_;
  Random random_;
  std::shared_ptr<bus::Keyring> keys_;
  bus::SimBus bus_;
  bus::Endpoint endpoint_;
  const bus::Peer master_;
  const Duration deadline_;
};

Task<> probe_superseded(Operator& op, Daemon& master, std::string marker, Instant end) {
  for (int attempt = 0; op.site.now() < end; ++attempt) {
    PinnedClient client(op, master, op.admin_key());
    const Result<> read = co_await client.stat(marker).outcome();
    if (!read && read.error().code == Code::not_found)
      co_return op.site.found("cluster", fmt::format("the superseded {} serves a read", master.name()));
    const std::string path = fmt::format("{}-{}-{}", marker, master.name(), attempt);
    const Result<> changed = co_await client.make_directory(path).outcome();
    bool exists = true;
    if (changed) {
      co_await op.command("stat " + path,
                          [&](Filesystem& filesystem) -> Task<> { exists = co_await filesystem.exists(path); });
    }
    if (!exists)
      co_return op.site.found("cluster", fmt::format("the superseded {} acknowledges a change", master.name()));
    co_await op.pause(op.random.jitter(400ms));
  }
}

}  // namespace

Task<> check_whole(Operator& op) {
  std::uint64_t index = 0;
  const Operator::Command status = [&](Filesystem& filesystem) { return expect_whole(op.site, filesystem, index); };
  const Result<> whole = co_await op.command("status", status).outcome();
  if (!whole) op.site.found("health", "nothing is broken, but " + whole.error().message);
}

Task<> check_spare(Operator& op, Daemon& victim) {
  bus::ClusterStatus::Reply status;
  co_await op.command("status", [&status](Filesystem& filesystem) -> Task<> { status = co_await filesystem.status(); });
  if (status.masters_spare == 0) co_return;
  PROBE("a master failed because status called it a spare");
  const bool whole_machine = status.health == "OK";
  whole_machine ? op.site.power_off(victim.machine()) : victim.kill();
  Task<> put = op.users.put(*op.random.pick(op.users.valid_accounts()));
  const Result<> stored = co_await std::move(put).outcome();
  if (!stored) {
    op.site.found("health", fmt::format("status showed {} and a spare master, but a put fails without {}: {}",
                                        status.health, victim.name(), stored.error().text()));
  }
  co_await op.pause(1ms);
  whole_machine ? op.site.power_on(victim.machine()) : victim.start();
}

Task<> check_files(Operator& op, bool contents) {
  const FileLedger& ledger = op.users.ledger();
  co_await op.command(contents ? "get -r" : "ls -R", [&](Filesystem& filesystem) {
    return (contents ? expect_contents : expect_names)(op.site, ledger, filesystem, ledger.entries());
  });
}

Task<> check_superseded(Operator& op, std::vector<Daemon*> masters, std::string marker, Instant end) {
  std::vector<Task<>> probes;
  for (Daemon* master : masters) probes.push_back(probe_superseded(op, *master, marker, end));
  for (Result<>& probed : co_await all_of(std::move(probes))) co_await std::move(probed);
}

Task<> check_revoked(Operator& op, Account account) {
  for (const Daemon* master : op.site.members(bus::kMaster)) {
    PinnedClient client(op, *master, account.file);
    const Result<> read = co_await client.stat(account.directory).outcome();
    if (read || read.error().code == Code::not_leader)
      op.site.found("keys", fmt::format("{} accepts the revoked key of {}", master->name(), account.name));
  }
  co_await op.pause(1ms);
}

Task<> check_not_trusted(Operator& op, Daemon& removed) {
  const bus::PublicKey removed_key = removed.keys.own->pair.key;
  bus::KeyFile key = op.admin_key();
  co_await op.command("learn the masters", [&](Filesystem& filesystem) -> Task<> {
    const bus::ListKeys::Reply listed = co_await filesystem.keys();
    if (std::ranges::count(listed.keys, removed_key, &bus::KeyInfo::key) > 0)
      co_await fail(Code::conflict, "the key of {} is still valid", removed.name());
  });
  // The key file of a daemon has the same list as the state file of a client.
  const Daemon& current = op.site.leader();
  co_await op.wait_until("the leader saves its key list", [&] {
    return std::ranges::count(current.keys.own->masters, removed_key, &bus::KnownMaster::key) == 0;
  });
  key.masters = current.keys.own->masters;
  key.version = current.keys.own->version;
  const auto client =
      start_client(op.site, kProbeHost, op.random.next(), key, {removed.address()}, allow_for(op.site.plan(), 5s, 30));
  bool trusted = false;
  const auto observer = client->keys->on_change([&](bool) { trusted = trusted || client->keys->find(removed_key); });
  (void)co_await client->run(client->filesystem.status()).outcome();
  client->keys->forget(observer);
  if (trusted) op.site.found("keys", fmt::format("a client that has seen the removal of {} trusts it", removed.name()));
  co_await op.pause(1ms);
}

}  // namespace gfs::sim
