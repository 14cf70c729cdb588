// Faults of a single kind of message, or of its answers: they are lost for half a minute, or repeated and late by up to
// 90 s (longer than a lease). Meanwhile a client and a mount work, and one chunkserver after another dies and restarts. In
// the end every acknowledged write is there, and new writes succeed.
#include <fmt/format.h>
#include <gtest/gtest.h>
#include <sys/stat.h>

#include "base/log.h"
#include "base/runtime/task_group.h"
#include "bus/codec/codec.h"
#include "bus/envelope.h"
#include "client_cli/client/filesystem.h"
#include "client_cli/client/io/open_file.h"
#include "tests/sim/cluster/cluster.h"
#include "tests/sim/mount/system_calls.h"
#include "tests/sim/scenarios/liveness.h"
#include "tests/sim/workload/client.h"

namespace gfs::sim {
namespace {

// All kinds of messages of this test by name, so that it notices new and unused ones.
const std::set<std::string> kKinds = {
    "chunk.add_to_pack",
    "chunk.append",
    "chunk.inspect",
    "chunk.length",
    "chunk.push",
    "chunk.read",
    "chunk.sync",
    "chunk.write",
    "chunk.write_batch",
    "events.read",
    "gossip.ack",
    "gossip.exchange",
    "gossip.find_members",
    "gossip.nack",
    "gossip.ping",
    "gossip.probe_for",
    "hello",
    "master.create",
    "master.create_snapshot",
    "master.list",
    "master.locate_for_append",
    "master.locate_for_read",
    "master.locate_for_write",
    "master.open_pack",
    "master.remove",
    "master.set_size",
    "master.stat",
    "master.stat_inode",
    "master.store_file",
    "master.truncate",
    "master.truncate_inode",
    "mount.apply",
    "mount.await_lock",
    "mount.close",
    "mount.list",
    "mount.look",
    "mount.open",
    "mount.wait",
    "replica.adopt",
    "replica.apply",
    "replica.apply_batch",
    "replica.committed",
    "replica.make_equal",
    "replica.prepare",
    "replica.read",
    "replica.sync",
    "server.await_marker",
    "server.clone_chunk",
    "server.collect_chunks",
    "server.configure",
    "server.extend_chunk",
    "server.heartbeat",
    "server.list_held",
    "server.probe_address",
    "server.probe_ports",
    "server.push_marker",
    "server.register",
    "server.report_chunks",
    "server.report_written",
    "server.truncate_chunk",
};
const std::set<std::string> kOnlyAfterFailures = {
    "master.begin_file",    "master.drop_file",    "master.finish_file",    "master.find_chunk",
    "master.make_readable", "server.accuse",       "server.copy_chunk",     "server.exchange_bytes",
    "server.test_link",     "server.log_seen",     "server.read_positions", "server.release_chunk",
    "server.read_origins",  "server.note_dropped", "server.measure_chunks"};

struct MessageMatrix : testing::Test {
  MessageMatrix() {
    log::set_level(log::Level::off);
    plan.deadline = 4s;
    cluster.emplace(world, network, plan);
    cluster->start_master();
    for (int i = 0; i < plan.chunkservers; ++i) cluster->start_chunkserver(i);
    EXPECT_TRUE(world.run_until([this] { return cluster->whole(); }, 60s));
    filesystem.emplace(node, random, bus, client_settings(plan));
    network.set_message_faults([this](const std::string& from, const std::string& to, const bus::Frames& frames) {
      return judge(from, to, frames);
    });
    group.spawn(work());
    group.spawn(mount_repeatedly());
    kill_somebody();
  }
  ~MessageMatrix() override { group.cancel(); }

  // The odds for a message: faults hit only `kind`, or the answers to it.
  bus::SimNetwork::Odds judge(const std::string& from, const std::string& to, const bus::Frames& frames) {
    Result<bus::Envelope> envelope = bus::decode<bus::Envelope>(frames.envelope);
    if (!envelope) return {};
    if (envelope->type == bus::MessageType::reply) {
      const auto asked = of_kind.find({to, from, envelope->id});
      if (asked == of_kind.end() || asked->second != kind) return {};
      ++meant;
      return answers;
    }
    kinds.insert(envelope->kind);
    if (of_kind.size() > 100'000) of_kind.clear();
    of_kind[{from, to, envelope->id}] = envelope->kind;
    if (envelope->kind != kind) return {};
    ++meant;
    return requests;
  }

  Task<> put(std::string path) {
    std::shared_ptr<client::File> file = co_await filesystem->open(path, client::Filesystem::Open::create, 3);
    Bytes bytes = Bytes::of(path);
    co_await file->write(0, std::move(bytes));
    auto& open = static_cast<client::OpenFile&>(*file);
    (void)co_await open.truncate(path.size()).outcome();
    (void)co_await open.stat().outcome();
    co_await file->close();
  }
  Task<> put_small(std::string path) {
    std::vector<client::Filesystem::SmallFile> one{{path, Bytes::of(path), {}}};
    std::vector<Result<>> stored = co_await filesystem->store_small(std::move(one));
    co_await std::move(stored.front());
  }
  Task<std::string> get(std::string path) {
    std::shared_ptr<client::File> file = co_await filesystem->open(path, client::Filesystem::Open::read);
    Bytes bytes = co_await file->next();
    co_return std::string(bytes.view());
  }
  Task<> append() {
    client::AppendOptions options;
    std::shared_ptr<client::Appender> appender = co_await filesystem->open_appender("/records", options);
    Bytes record = Bytes::of("record");
    (void)co_await appender->append(std::move(record));
    co_await appender->close();
  }
  // Failed operations are not repeated.
  Task<> work() {
    for (int number = 0;; ++number) {
      const std::string path = fmt::format("/f{}", number);
      const Result<> written = co_await put(path).outcome();
      if (written) acknowledged.push_back(path);
      if (number % 4 == 0 && co_await put_small(path + "s").outcome()) acknowledged.push_back(path + "s");
      (void)co_await append().outcome();
      (void)co_await filesystem->truncate("/records", 3).outcome();
      (void)co_await filesystem->create_snapshot("/records", fmt::format("/s{}", number)).outcome();
      (void)co_await filesystem->remove_now(fmt::format("/s{}", number)).outcome();
      (void)co_await filesystem->list("/").outcome();
      if (!acknowledged.empty()) (void)co_await get(acknowledged[random.below(acknowledged.size())]).outcome();
      co_await world.sleep(500ms);
    }
  }
  Task<> use_mount(mounts::SimKernel& kernel, mount::Volume& volume, std::string name) {
    mounts::SystemCalls calls(node, kernel, volume);
    const mount::NewInode inode{.mode = S_IFDIR | 0755};
    co_await calls.make(name, inode);
    const std::string path = "/" + name + "/f";
    const mounts::OpenFile file = co_await calls.open(path.substr(1), mounts::Access::create_new);
    const mount::LockRequest request{.lock = {.exclusive = true}};
    EXPECT_FALSE(co_await volume.test_lock(file->handle(), request));
    co_await file->lock(request);
    co_await file->write(0, path);
    co_await file->close();
    closed_on_mounts.push_back(path);
    EXPECT_EQ((co_await calls.list(name, true)).size(), 1u);
    const mounts::OpenFile pages = co_await calls.open(name + "/pages", mounts::Access::create_new);
    for (const char* content : {"old", "new"}) {
      for (const std::uint64_t offset : {0, 300'000}) co_await pages->write(offset, content);
      co_await pages->sync();
    }
    co_await pages->close();
    co_await volume.close();
  }
  // A mount waits for the cluster, so none of its calls may fail.
  Task<> mount_repeatedly() {
    for (int number = 0;; ++number) {
      mounts::SimKernel kernel(node, 1);
      bus::SimBus own_bus(network, node, fmt::format("mount{}", number));
      mount::Volume volume(node, random, own_bus, kernel, {.client = client_settings(plan)});
      const Result<> used = co_await use_mount(kernel, volume, fmt::format("m{}", number)).outcome();
      EXPECT_TRUE(used) << used.error().text();
      co_await world.sleep(10s);
    }
  }
  void kill_somebody() {
    world.after(9s, [this] {
      const int number = static_cast<int>(random.below(static_cast<std::uint64_t>(plan.chunkservers)));
      cluster->kill_chunkserver(number);
      world.after(random.chance(0.5) ? 1s : 14s, [this, number] { cluster->start_chunkserver(number); });
      if (!calm) world.after(9s, [this] { kill_somebody(); });
    });
  }
  void expect_well(std::size_t before) {
    EXPECT_TRUE(world.run_until([&] { return acknowledged.size() > before + 3; }, 90s)) << "no write gets through";
  }
  void expect_all_there() {
    calm = true;
    network.set_message_faults({});
    world.run_for(20s);
    group.cancel();
    EXPECT_TRUE(world.run_until([this] { return cluster->whole(); }, 60s));
    EXPECT_GT(closed_on_mounts.size(), 10u);
    acknowledged.insert(acknowledged.end(), closed_on_mounts.begin(), closed_on_mounts.end());
    for (const std::string& path : acknowledged) {
      const Result<std::string> text = world.run(get(path), 60s);
      ASSERT_TRUE(text) << path << ": " << text.error().text();
      ASSERT_EQ(*text, path);
    }
    EXPECT_TRUE(cluster->broken().empty()) << cluster->broken().front();
  }

  SimExecutor world;
  bus::SimNetwork network{world, 11};
  Plan plan = plan_liveness(11, 5);
  std::optional<Cluster> cluster;
  NodeExecutor node{world};
  Random random{5};
  bus::SimBus bus{network, node, "client0"};
  std::optional<client::Filesystem> filesystem;
  std::vector<std::string> acknowledged, closed_on_mounts;
  std::set<std::string> kinds;  // all kinds seen so far
  std::map<std::tuple<std::string, std::string, std::uint64_t>, std::string> of_kind;
  std::string kind;
  bus::SimNetwork::Odds requests, answers;
  std::uint64_t meant = 0;  // number of messages of `kind` and of answers to them
  bool calm = false;
  TaskGroup group;
};

// In parts, so that they can run in parallel.
constexpr int kShares = 8;
struct LossMatrix : MessageMatrix, testing::WithParamInterface<int> {};
INSTANTIATE_TEST_SUITE_P(Shares, LossMatrix, testing::Range(0, kShares));

TEST_P(LossMatrix, P02_TheLossOfAnyKindOfMessageIsHarmless) {
  world.run_for(90s);
  std::set<std::string> all = kOnlyAfterFailures;
  for (const std::string& one : kKinds) {
    EXPECT_TRUE(kinds.contains(one)) << one << " is not used any more";
    all.insert(one);
  }
  int number = 0;
  for (const std::string& one : all) {
    if (number++ % kShares != GetParam()) continue;
    for (const bool request : {true, false}) {
      SCOPED_TRACE(one + (request ? "" : ", its answers"));
      kind = one;
      meant = 0;
      (request ? requests : answers) = {.loss = 1};
      world.run_for(30s);
      if (kKinds.contains(one)) EXPECT_TRUE(world.run_until([this] { return meant > 0; }, 120s));
      requests = answers = {};
      expect_well(acknowledged.size());
    }
  }
  expect_all_there();
  for (const std::string& one : kinds) EXPECT_TRUE(all.contains(one)) << one << " is used, but not tested";
}

constexpr int kLateShares = 3;
struct LateMatrix : MessageMatrix, testing::WithParamInterface<int> {};
INSTANTIATE_TEST_SUITE_P(Shares, LateMatrix, testing::Range(0, kLateShares));

TEST_P(LateMatrix, P03_RepeatedAndLateMessagesOfAnyKindAreHarmless) {
  bus::SimNetwork::Faults faults;
  faults.late_max = 90s;
  network.set_faults(faults);
  world.run_for(90s);
  const std::set<std::string> all = kinds;
  EXPECT_GE(all.size(), 30u) << "too few kinds of messages";
  int number = 0;
  for (const std::string& one : all) {
    if (number++ % kLateShares != GetParam()) continue;
    SCOPED_TRACE(one);
    kind = one;
    requests = answers = {.repeat = 0.5, .late = 0.3};
    world.run_for(20s);
  }
  requests = answers = {};
  world.run_for(90s);
  expect_well(acknowledged.size());
  expect_all_there();
}

}  // namespace
}  // namespace gfs::sim
