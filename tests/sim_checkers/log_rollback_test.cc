// The rollback of a log to a snapshot, while a program appends to it.
#include "client_cli/transfer/rollback.h"
#include "master/state/op.h"
#include "tests/sim_checkers/mount_fixture.h"

namespace gfs::sim::mounts {
namespace {

struct LogRollback : MountFixture {
  static Plan with_trash() {
    Plan plan = site_plan();
    plan.trash = 72h;
    return plan;
  }
  LogRollback() : MountFixture(with_trash()) {}

  Task<> append_after(Duration delay, std::string record) {
    co_await world.sleep(delay);
    (void)co_await log->append(Bytes::of(std::move(record)));
  }
  Task<> roll_back() {
    transfer::Rollback plan{in_cluster("old"), in_cluster("log"), false, [](const std::string& why) { FAIL() << why; }};
    EXPECT_EQ((co_await transfer::roll_back(scene.client(), std::move(plan))).restored, 1u);
  }
  // Returns the contents of the log and of everything in the trash, and empties the trash.
  std::string all_versions() {
    std::vector<std::string> names{"log"};
    const bus::ListTrash::Reply trash = world.run(scene.client().trash_page(), 60s).value();
    for (const auto& item : trash.items) {
      names.push_back(fmt::format("trashed-{}", item.item.value));
      EXPECT_TRUE(world.run(scene.client().restore_trash(item.item, in_cluster(names.back())), 60s));
    }
    world.run_for(3s);
    std::string all;
    for (const std::string& name : names) all += world.run(calls().read_file(name), 60s).value();
    return all;
  }

  void create_log() {
    log = world.run(scene.client().open_appender(in_cluster("log")), 60s).value();
    ASSERT_TRUE(world.run(append_after(0s, "first"), 60s));
    ASSERT_TRUE(world.run(scene.client().create_snapshot(in_cluster("log"), in_cluster("old")), 60s));
  }
  std::ptrdiff_t noted_cuts() {
    return std::ranges::count_if(master_log(scene.cluster.master_logs()), [](const master::LogRecord& record) {
      const Result<master::Op> op = master::decode_op(record.op);
      return op && std::holds_alternative<master::NoteCutOp>(op->body);
    });
  }

  std::shared_ptr<client::Appender> log;
};

TEST_F(LogRollback, AConcurrentRecordStaysInTheLogOrGoesToTheTrash) {
  create_log();
  for (int round = 0; round < 40; ++round) {
    ASSERT_TRUE(world.run(append_after(0s, "later"), 60s));
    const std::string record = fmt::format("<{}>", round);
    std::vector<Task<>> both;
    both.push_back(roll_back());
    both.push_back(append_after(round * round * 100us, record));
    const std::vector<Result<>> results = world.run(all_of(std::move(both)), 60s).value();
    for (const Result<>& result : results) ASSERT_TRUE(result) << result.error().text();
    EXPECT_NE(all_versions().find(record), std::string::npos) << record;
  }
}

TEST_F(LogRollback, AnInterruptedTruncationLeavesNoCopyInTheTree) {
  create_log();
  ASSERT_TRUE(world.run(append_after(0s, "later"), 60s));
  ASSERT_TRUE(world.run(scene.client().create_snapshot(in_cluster("log"), in_cluster("frozen")), 60s));
  ASSERT_TRUE(scene.cluster.pause("cs1"));
  TaskGroup command;
  command.spawn(roll_back());
  world.run_for(500ms);
  EXPECT_FALSE(command.empty());
  command.cancel();
  scene.cluster.resume("cs1", true);
  world.run_for(20s);
  EXPECT_FALSE(world.run(scene.client().exists(in_cluster("log.rolled-back")), 60s).value());
}

TEST_F(LogRollback, ARecordThatFollowsAnElectionIsNotLost) {
  create_log();
  for (int round = 0; round < 5; ++round) {
    ASSERT_TRUE(world.run(append_after(0s, "later"), 60s));
    ASSERT_TRUE(world.run(log->sync(), 60s));
    const std::ptrdiff_t before = noted_cuts();
    TaskGroup both;
    both.spawn(roll_back());
    ASSERT_TRUE(world.run_until([&] { return noted_cuts() > before; }, 60s));
    world.run_for(round % 4 * 200us);
    const int leader = scene.cluster.leader();
    scene.cluster.kill_master(leader);
    const std::string record = fmt::format("<{}>", round);
    both.spawn(append_after(0s, record), [](const Result<>& done) { EXPECT_TRUE(done); });
    ASSERT_TRUE(world.run_until([&] { return both.empty(); }, 120s));
    scene.cluster.start_master(leader);
    EXPECT_NE(all_versions().find(record), std::string::npos) << record;
  }
}

}  // namespace
}  // namespace gfs::sim::mounts
