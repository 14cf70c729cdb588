// The health codes and alerts for work that has stopped. Three masters with keys, in virtual time.
#include <gmock/gmock.h>

#include "base/mutant.h"
#include "client_cli/client/job_feed.h"
#include "client_cli/client/record_writer.h"
#include "client_cli/client/subscriber.h"
#include "client_cli/client/whole/upload.h"
#include "master/health/alerts/alert_subject.h"
#include "tests/sim/keys/invitations.h"
#include "tests/sim/workload/client.h"
#include "tests/sim_checkers/mount_fixture.h"

namespace gfs::sim::mounts {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;
using Deliveries = bus::ReportWatcher::Deliveries;

struct WorkAlarms : testing::Test {
  WorkAlarms() {
    scene.cluster.send_alert = [this](master::AlertMessage message) { return receive(std::move(message)); };
    EXPECT_TRUE(run(scene.start()));
    for (const char* directory : {"/a", "/b"}) EXPECT_TRUE(run(admin().make_directory(directory)));
    world.run_for(1min);
  }
  Task<> receive(master::AlertMessage message) {
    const master::Alert& alert = message.alert;
    for (const std::string& one : master::names_in(alert.recovered, master::Listed::subjects))
      alerts.push_back("-" + one);
    for (const std::string& one : master::names_in(alert.machines, master::Listed::subjects)) {
      if (!alert.repeated) alerts.push_back(fmt::format("{} {}", alert.code, one));
    }
    if (alert.firing && !alert.repeated && !master::names_in(alert.machines, master::Listed::subjects).empty())
      summaries.push_back(message.summary);
    co_return;
  }

  template <class T>
  Result<T> run(Task<T> task) {
    return world.run(std::move(task), 200s);
  }
  client::Filesystem& admin() { return scene.client(); }
  client::Filesystem& limited_to(const std::string& path) {
    const Invitation invitation{fmt::format("key{}", others.size()), bus::kClient, path};
    Random& random = scene.client_process->random;
    const bus::Token token = run(invite(admin(), random, invitation)).value();
    const ClientKey key =
        run(redeem(scene.network, world, random, invitation.name, token, key_pair(random), bus::kClient)).value();
    return others
        .emplace_back(world, scene.network, invitation.name, 99 + others.size(), client_settings(scene.plan), key)
        .filesystem;
  }
  static Task<> store(client::Filesystem& by, std::string path, std::size_t size) {
    client::Upload whole(by, std::move(path), {}, 0);
    co_await whole.append(Bytes::of(std::string(size, 'x')));
    (void)co_await whole.finish();
  }
  bool put(const std::string& path, std::size_t size = 10) { return run(store(admin(), path, size)).has_value(); }
  void set_quota(const std::string& path, std::int64_t bytes) {
    ASSERT_TRUE(run(admin().set_directory_policy(path, {.quota_bytes = bytes})));
  }
  void expect_writes(const std::string& path, Duration every) {
    ASSERT_TRUE(run(admin().set_expected({path, to_ms(every)})));
  }
  void elect() {
    const int leader = scene.cluster.leader();
    scene.cluster.kill_master(leader);
    world.run_for(5s);
    scene.cluster.start_master(leader);
  }
  void stop_masters_for(Duration time) {
    for (int i = 0; i < 3; ++i) scene.cluster.kill_master(i);
    world.run_for(time);
    for (int i = 0; i < 3; ++i) scene.cluster.start_master(i);
  }
  std::vector<std::string> alerts_within(Duration time) {
    world.run_for(time);
    return std::exchange(alerts, {});
  }
  // The findings about work.
  std::string findings(client::Filesystem* viewer = nullptr) {
    std::string text;
    const bus::Diagnose::Reply reply = run((viewer != nullptr ? *viewer : admin()).diagnose()).value();
    for (const bus::Diagnose::Finding& one : reply.findings) text += one.subject.empty() ? "" : one.text + "\n";
    return text;
  }
  void start_worker(const std::string& path, Duration due = {}) {
    const std::int64_t due_ms = due == Duration() ? bus::kKeepDue : to_ms(due);
    feed.emplace(admin(), path, client::GroupSettings{.group = "g", .due_ms = due_ms});
    ASSERT_TRUE(run(feed->begin()));
    world.run_for(2s);
  }
  void stop_worker() {
    ASSERT_TRUE(run(feed->leave()));
    feed.reset();
  }
  void finish_job() {
    run(feed->next()).value().done();
    ASSERT_TRUE(run(feed->report()));
  }
  bus::ListCursors::Cursor cursor() { return run(admin().cursors_with_lags()).value().cursors.at(0); }

  SimExecutor world;
  Scene scene{world, MountFixture::site_plan()};
  std::deque<ClientProcess> others;
  std::optional<client::JobFeed> feed;
  std::vector<std::string> alerts, summaries;
};

TEST_F(WorkAlarms, RefusalsRaiseAnAlarmThatOnlyRoomOrANewFileEnds) {
  set_quota("/a", 1000);
  ASSERT_TRUE(put("/a/old", 600));
  const auto refuse = [this](int times) {
    for (int i = 0; i < times; ++i, world.run_for(16s)) ASSERT_FALSE(put("/a/photo", 500));
  };
  refuse(2);
  EXPECT_EQ(findings(), "");
  refuse(1);
  EXPECT_EQ(findings(), "/a refuses writes, because it has 600 B of a quota of 1000 B, and a write needs 500 B\n");
  elect();
  EXPECT_THAT(alerts_within(5min), ElementsAre("GFS_QUOTA_EXCEEDED /a"));
  ASSERT_TRUE(put("/a/small"));
  EXPECT_EQ(findings(), "");
  refuse(3);
  ASSERT_TRUE(run(admin().remove("/a/old")));
  EXPECT_EQ(findings(), "");
}

TEST_F(WorkAlarms, AnAppendDoesNotHideRefusals) {
  set_quota("/a", 1000);
  const std::shared_ptr<client::Appender> log = run(admin().open_appender("/a/log")).value();
  const auto is_reported = [&] {
    for (int i = 0; i < 8; ++i, world.run_for(10s)) {
      EXPECT_FALSE(put("/a/photo", 2000));
      EXPECT_TRUE(run(log->append(Bytes::of(std::string("line")))) && run(log->sync()));
    }
    return !findings().empty();
  };
  EXPECT_TRUE(is_reported());
  const ScopedMutant bug("any_write_ends_refusals");
  EXPECT_FALSE(is_reported());
}

TEST_F(WorkAlarms, AWriterThatRemovesItsPartialFileIsStillRefused) {
  set_quota("/a", 1000);
  const auto is_reported = [this] {
    for (int i = 0; i < 4; ++i, world.run_for(16s)) {
      const std::shared_ptr<client::File> file =
          run(admin().open("/a/.partial", client::Filesystem::Open::create_new)).value();
      EXPECT_TRUE(run(file->write(0, Bytes::of(std::string(2000, 'x')))) && run(file->sync()));
      EXPECT_FALSE(run(file->write(64 << 20, Bytes::of(std::string("x")))) && run(file->sync()));
      (void)run(file->close());
      EXPECT_TRUE(run(admin().remove("/a/.partial")));
    }
    return !findings().empty();
  };
  EXPECT_TRUE(is_reported());
  ASSERT_TRUE(put("/a/small"));
  EXPECT_EQ(findings(), "");
  const ScopedMutant bug("cleanup_ends_refusals");
  EXPECT_FALSE(is_reported());
}

TEST_F(WorkAlarms, EachKeyUnderASharedQuotaHasItsOwnAlarm) {
  set_quota("/", 1000);
  client::Filesystem &a = limited_to("/a"), &b = limited_to("/b");
  for (int i = 0; i < 4; ++i, world.run_for(16s)) {
    ASSERT_FALSE(run(store(a, "/a/photo", 2000)));
    ASSERT_TRUE(run(store(b, fmt::format("/b/{}", i), 10)));
  }
  EXPECT_THAT(findings(&a), HasSubstr("/a refuses writes, because / has 40 B"));
  EXPECT_EQ(findings(&b), "");
  EXPECT_EQ(run(a.acknowledge("GFS_QUOTA_EXCEEDED")).error().code, Code::not_allowed);
  ASSERT_TRUE(run(admin().acknowledge("GFS_QUOTA_EXCEEDED")));
  EXPECT_EQ(findings(), "");
}

TEST_F(WorkAlarms, OneSilentSourceDoesNotHideTheNext) {
  expect_writes("/a", 2min);
  expect_writes("/b", 10min);
  EXPECT_THAT(alerts_within(115s), IsEmpty());
  EXPECT_THAT(alerts_within(20s), ElementsAre("GFS_SOURCE_SILENT /a"));
  for (int i = 0; i < 2; ++i, world.run_for(1min)) elect();
  EXPECT_THAT(findings(), HasSubstr("/a has had no write"));
  EXPECT_THAT(alerts_within(3min), IsEmpty());
  EXPECT_THAT(alerts_within(5min), ElementsAre("GFS_SOURCE_SILENT /a", "GFS_SOURCE_SILENT /b"));
  EXPECT_THAT(summaries.back(), testing::StartsWith("/b has had no write for 10 min"));
  ASSERT_TRUE(put("/outside") && run(admin().rename("/outside", "/b/moved")));
  EXPECT_THAT(alerts_within(20s), ElementsAre("-/b"));
  expect_writes("/a", 0s);
  EXPECT_THAT(alerts_within(20s), ElementsAre("-/a"));
}

TEST_F(WorkAlarms, UnsyncedAppendsAndGrowingUploadsAreWrites) {
  const std::shared_ptr<client::Appender> log = run(admin().open_appender("/a/log")).value();
  client::Upload recording(admin(), "/b/recording", {}, 3);
  ASSERT_TRUE(run(recording.begin()));
  for (const char* path : {"/a", "/b"}) expect_writes(path, 15s);
  const auto alarms = [&] {
    std::string all;
    for (int i = 0; i < 70; ++i, world.run_for(2s)) {
      EXPECT_TRUE(run(log->append(Bytes::of(std::string("line")))));
      EXPECT_TRUE(run(recording.append(Bytes::of(std::string(256 << 10, 'x')))));
      all += findings();
    }
    return all;
  };
  EXPECT_EQ(alarms(), "");
  const ScopedMutant bug("growth_is_silence");
  EXPECT_THAT(alarms(), HasSubstr("/a has had no write"));
}

TEST_F(WorkAlarms, TimeWithoutMastersIsNoSilenceAndNoDelay) {
  expect_writes("/a", 10min);
  start_worker("/a", 10min);
  ASSERT_TRUE(put("/a/job"));
  stop_masters_for(1h);
  EXPECT_THAT(alerts_within(8min), IsEmpty());
  EXPECT_THAT(alerts_within(3min),
              testing::UnorderedElementsAre("GFS_SOURCE_SILENT /a", "GFS_GROUP_STALLED group g on /a"));
}

TEST_F(WorkAlarms, ALimitedKeyCannotFloodTheAlertsOrTouchOtherAlarms) {
  client::Filesystem& flooder = limited_to("/a");
  EXPECT_EQ(run(flooder.set_expected({"/b", 1000})).error().code, Code::not_allowed);
  for (int i = 0; i < 30; ++i, world.run_for(3s)) {
    const std::string path = fmt::format("/a/{}\nOK", i);
    ASSERT_TRUE(run(flooder.make_directory(path)) && run(flooder.set_expected({path, 1000})));
  }
  expect_writes("/b", 10s);
  world.run_for(1min);
  EXPECT_EQ(summaries.size(), 6U);
  EXPECT_THAT(summaries.back(), testing::StartsWith("/b "));
  EXPECT_THAT(findings(&flooder), AllOf(HasSubstr("/a/29\\nOK has had"), Not(HasSubstr("/b"))));
  world.run_for(10min);
  EXPECT_EQ(summaries.size(), 7U);
}

TEST_F(WorkAlarms, OnlyAWorkerThatVanishesHasDied) {
  start_worker("/a");
  stop_worker();
  start_worker("/b");
  ASSERT_TRUE(put("/a/job"));
  world.run_for(10min);
  feed.reset();
  for (int i = 0; i < 2; ++i, world.run_for(2min)) elect();
  EXPECT_THAT(alerts_within(30s), IsEmpty());
  EXPECT_THAT(alerts_within(3min), ElementsAre("GFS_SERVICE_DIED group g on /b"));
  elect();
  EXPECT_THAT(alerts_within(10min), IsEmpty());
  ASSERT_TRUE(run(admin().acknowledge("GFS_SERVICE_DIED")));
  EXPECT_THAT(alerts_within(10min), ElementsAre("-group g on /b"));
}

TEST_F(WorkAlarms, AWorkerThatLeavesAfterAFailureHasDied) {
  start_worker("/a");
  feed->note_failure();
  stop_worker();
  start_worker("/b");
  feed->note_failure();
  stop_worker();
  start_worker("/b");  // a restart covers the failure
  stop_worker();
  EXPECT_THAT(alerts_within(7min), ElementsAre("GFS_SERVICE_DIED group g on /a"));
}

TEST_F(WorkAlarms, AFailureIsRecordedOnSlowDisks) {
  start_worker("/a");
  for (int i = 0; i < 3; ++i) scene.cluster.master_disk(i).set_faults({.sync_fixed = 2s});
  feed->note_failure();
  stop_worker();
  EXPECT_THAT(alerts_within(7min), ElementsAre("GFS_SERVICE_DIED group g on /a"));
}

TEST_F(WorkAlarms, AFailureIsRecordedIfTheLinkBreaksAfterTheGoodbye) {
  start_worker("/a");
  std::string cut_off;
  scene.network.set_message_faults([&cut_off](const std::string& from, const std::string&, const bus::Frames& frames) {
    if (from == cut_off) return bus::SimNetwork::Odds{.loss = 1};
    const Result<bus::Envelope> envelope = bus::decode<bus::Envelope>(frames.envelope);
    if (envelope && envelope->kind == bus::WaitForTurn::kind && cut_off.empty()) cut_off = from;
    return bus::SimNetwork::Odds{};
  });
  feed->note_failure();
  stop_worker();
  scene.network.set_message_faults({});
  ASSERT_THAT(cut_off, Not(IsEmpty()));
  EXPECT_THAT(alerts_within(7min), ElementsAre("GFS_SERVICE_DIED group g on /a"));
}

TEST_F(WorkAlarms, ACleanStopCoversAnEarlierWorkerButNotAnotherOne) {
  start_worker("/a");
  start_worker("/a");  // the first one vanishes
  world.run_for(40s);
  stop_worker();
  start_worker("/b");
  {
    client::JobFeed second(admin(), "/b", {.group = "g"});
    ASSERT_TRUE(run(second.begin()));
    world.run_for(1s);
    stop_worker();
  }
  EXPECT_THAT(alerts_within(7min), ElementsAre("GFS_SERVICE_DIED group g on /b"));
}

TEST_F(WorkAlarms, ABriefWorkerDoesNotCoverOneThatVanishesAfterIt) {
  start_worker("/a");
  {
    client::JobFeed brief(admin(), "/a", {.group = "g"});
    ASSERT_TRUE(run(brief.begin()));
    world.run_for(2s);
    ASSERT_TRUE(run(brief.leave()));
  }
  world.run_for(7s);
  feed.reset();
  EXPECT_THAT(alerts_within(7min), ElementsAre("GFS_SERVICE_DIED group g on /a"));
}

TEST_F(WorkAlarms, ACleanStopJustAfterAnElectionDoesNotCoverAnotherWorker) {
  start_worker("/a");
  {
    client::JobFeed other(admin(), "/a", {.group = "g"});
    ASSERT_TRUE(run(other.begin()));
    world.run_for(1s);
    elect();
    stop_worker();
  }
  EXPECT_THAT(alerts_within(7min), ElementsAre("GFS_SERVICE_DIED group g on /a"));
}

TEST_F(WorkAlarms, WorkersThatAllStopCleanlyRaiseNothingAlsoAfterAnElection) {
  std::deque<client::JobFeed> feeds;
  for (std::size_t i = 0; i < master::WorkService::kWorkersMax + 2; ++i)
    ASSERT_TRUE(run(feeds.emplace_back(admin(), "/a", client::GroupSettings{.group = "g"}).begin()));
  world.run_for(1min);
  elect();
  for (client::JobFeed& one : feeds) ASSERT_TRUE(run(one.leave()));
  feeds.clear();
  EXPECT_THAT(alerts_within(7min), IsEmpty());
}

TEST_F(WorkAlarms, OnlyAGatewayThatVanishesHasDied) {
  const auto report = [this](const std::string& address, const std::string& version, bool stopping) {
    const bus::ReportGateway ask{.address = address, .root = "/a", .version = version, .stopping = stopping};
    ASSERT_TRUE(run(scene.ask_master(ask)));
  };
  report("stopped:1", "0.7.0", false);
  report("stopped:1", "0.7.0", true);
  report("dead:1", "0.7.0", false);
  EXPECT_THAT(alerts_within(5min), IsEmpty());
  EXPECT_THAT(alerts_within(1min), ElementsAre("GFS_SERVICE_DIED gateway dead:1"));
  ASSERT_TRUE(run(limited_to("/a").parts().context.master.ask(
      bus::ReportGateway{.address = "dead:1", .root = "/a", .version = "0.7.0", .stopping = true}, "report",
      world.now() + 1h)));
  EXPECT_THAT(alerts_within(1min), IsEmpty());
  report("dead:1", "0.7.0", false);
  EXPECT_THAT(alerts_within(20s), ElementsAre("-gateway dead:1"));
}

TEST_F(WorkAlarms, AJobIsOverdueWithoutAProcess) {
  start_worker("/a", 1min);
  stop_worker();
  EXPECT_THAT(alerts_within(10min), IsEmpty());
  ASSERT_TRUE(put("/a/job"));
  EXPECT_THAT(alerts_within(55s), IsEmpty());
  EXPECT_THAT(alerts_within(20s), ElementsAre("GFS_GROUP_STALLED group g on /a"));
  elect();
  EXPECT_THAT(alerts_within(10min), IsEmpty());
  start_worker("/a");
  finish_job();
  EXPECT_THAT(alerts_within(20s), ElementsAre("-group g on /a"));
  ASSERT_TRUE(put("/a/long"));
  client::Job running = run(feed->next()).value();
  EXPECT_THAT(alerts_within(5min), IsEmpty()) << "a job that runs does not wait";
  running.done();
}

TEST_F(WorkAlarms, AnElectionDoesNotClearTheAlarmOfAQueue) {
  client::RecordWriter writer(run(admin().open_appender("/a/queue")).value());
  ASSERT_TRUE(run(writer.append("first")));
  start_worker("/a/queue", 5min);
  finish_job();
  stop_worker();
  world.run_for(10s);
  ASSERT_TRUE(run(writer.append("second")));
  EXPECT_THAT(alerts_within(6min), ElementsAre("GFS_GROUP_STALLED group g on /a/queue"));
  // The new leader knows only the time of the last append.
  const auto append_and_elect = [&] {
    ASSERT_TRUE(run(writer.append("later")));
    world.run_for(15s);
    elect();
  };
  append_and_elect();
  EXPECT_THAT(alerts_within(10min), IsEmpty());
  const ScopedMutant bug("election_clears_alarm");
  append_and_elect();
  EXPECT_THAT(alerts_within(2min), ElementsAre("-group g on /a/queue"));
}

TEST_F(WorkAlarms, OnlyTheFirstBacklogMayBeLongWhileItShrinks) {
  const auto alerts_of_backlog = [this](const std::string& directory, bool is_first) {
    if (!is_first) start_worker(directory, 1min);
    for (int i = 0; i < 10; ++i) EXPECT_TRUE(put(fmt::format("{}/{}", directory, i)));
    if (is_first) start_worker(directory, 1min);
    for (int i = 0; i < 10; ++i, world.run_for(20s)) finish_job();
    stop_worker();
    return alerts_within(20s).size();
  };
  EXPECT_EQ(alerts_of_backlog("/a", true), 0U);
  EXPECT_EQ(alerts_of_backlog("/b", false), 2U);
  const ScopedMutant bug("first_backlog_is_overdue");
  EXPECT_EQ(alerts_of_backlog(kTop, true), 2U);
}

TEST_F(WorkAlarms, DeadLettersAreReportedUntilTheyAreRetriedOrConfirmed) {
  ASSERT_TRUE(put("/a/job"));
  start_worker("/a");
  run(feed->next()).value().give_up();
  ASSERT_TRUE(run(feed->report()));
  elect();
  EXPECT_THAT(alerts_within(1min), ElementsAre("GFS_DEAD_LETTERS group g on /a"));
  ASSERT_TRUE(run(scene.ask_master(bus::RetryFiles{run(admin().stat("/a"))->inode, "g"})));
  EXPECT_EQ(findings(), "");
  stop_worker();

  client::RecordWriter writer(run(admin().open_appender("/b/queue")).value());
  ASSERT_TRUE(run(writer.append("record")));
  start_worker("/b/queue");
  run(feed->next()).value().give_up();
  ASSERT_TRUE(run(feed->report()));
  EXPECT_EQ(findings(), "the consumer group g on /b/queue has 1 new dead letter\n");
  ASSERT_TRUE(run(admin().acknowledge("GFS_DEAD_LETTERS")));
  EXPECT_EQ(findings(), "");
  EXPECT_EQ(run(admin().acknowledge("GFS_SERVERS_LOST")).error().code, Code::invalid_argument);
}

TEST_F(WorkAlarms, ACursorLagsOnlyByItsOwnEvents) {
  client::Subscriber watcher(admin(), {.filter = {.path = "/a", .kinds = {"file.complete"}},
                                       .cursor = "w",
                                       .patterns = {.match = {"*.jpg"}},
                                       .due_ms = 60'000});
  ASSERT_TRUE(run(watcher.next(0s)));
  ASSERT_TRUE(put("/b/other.jpg") && put("/a/note.txt") && run(admin().make_directory("/a/folder.jpg")));
  EXPECT_THAT(alerts_within(5min), IsEmpty());
  EXPECT_EQ(cursor().waiting, 0);
  ASSERT_TRUE(put("/a/1.jpg") && put("/a/2.jpg"));
  EXPECT_THAT(alerts_within(90s), ElementsAre("GFS_WATCHER_BEHIND cursor w"));
  elect();
  EXPECT_THAT(alerts_within(5min), IsEmpty());
  EXPECT_EQ(cursor().waiting, 2);
  EXPECT_NEAR(cursor().oldest_ms, 395'000, 5000);
  ASSERT_TRUE(run(watcher.next(0s)) && run(watcher.acknowledge(watcher.at())));
  EXPECT_THAT(alerts_within(20s), ElementsAre("-cursor w"));
}

TEST_F(WorkAlarms, AFailingWatcherIsReportedUntilItDeliversOrIsRemoved) {
  client::Subscriber watcher(admin(), {.cursor = "w"});
  ASSERT_TRUE(run(watcher.next(0s)) && put("/a/file") && run(watcher.report(Deliveries::failing)));
  client::Subscriber restarted(admin(), {.cursor = "w"});
  ASSERT_TRUE(run(restarted.next(0s)));
  EXPECT_TRUE(cursor().failing);
  EXPECT_EQ(
      run(limited_to("/a").parts().context.master.ask(bus::ReportWatcher{.name = "w"}, "report", world.now() + 1h))
          .error()
          .code,
      Code::not_allowed);
  ASSERT_TRUE(run(restarted.report(Deliveries::working, 2)));
  EXPECT_EQ(findings(), "the cursor w has 2 new dead letters\n");
  ASSERT_TRUE(run(admin().remove_cursor("w")));
  EXPECT_EQ(findings(), "");
}

TEST_F(WorkAlarms, ACleanStopEndsFailuresOnlyWithoutADueTime) {
  for (const std::int64_t due_ms : {0, 900'000}) {
    client::Subscriber watcher(admin(), {.cursor = "w", .due_ms = due_ms});
    ASSERT_TRUE(run(watcher.next(0s)) && put(fmt::format("/a/{}", due_ms)));
    ASSERT_TRUE(run(watcher.report(Deliveries::failing)) && run(watcher.report(Deliveries::stopped)));
    EXPECT_EQ(cursor().failing, due_ms > 0);
  }
}

TEST_F(WorkAlarms, ACursorNeverCountsTheEventsOfAnotherPath) {
  client::Subscriber spy(limited_to("/a"), {.filter = {.path = "/b"}, .cursor = "w"});
  EXPECT_FALSE(run(spy.next(0s)));
  ASSERT_TRUE(put("/b/secret"));
  EXPECT_EQ(cursor().waiting, 0);
  ASSERT_TRUE(run(admin().remove_cursor("w")));

  client::Subscriber watcher(admin(), {.filter = {.path = "/a"}, .cursor = "w"});
  ASSERT_TRUE(run(watcher.next(0s)));
  ASSERT_TRUE(run(scene.ask_master(bus::SetCursor{.name = "w", .from = bus::ReadFrom::now})));
  ASSERT_TRUE(put("/b/other"));
  EXPECT_EQ(cursor().waiting, 0);
}

TEST_F(WorkAlarms, ARefusedSourceIsNotSilentAndNoNeighbourClearsItsAlarm) {
  set_quota("/", 1000);
  expect_writes("/a", 40s);
  client::Filesystem& neighbour = limited_to("/b");
  for (int i = 0; i < 4; ++i, world.run_for(25s)) {
    ASSERT_FALSE(put("/a/photo", 2000));
    ASSERT_TRUE(run(store(neighbour, fmt::format("/b/{}", i), 1)));
  }
  EXPECT_THAT(alerts_within(0s), ElementsAre("GFS_QUOTA_EXCEEDED /"));
  EXPECT_EQ(run(neighbour.diagnose())->summary,
            "work outside this key's directory needs attention; all data is readable");
  set_quota("/", 10'000);
  EXPECT_EQ(findings(), "");
}

TEST_F(WorkAlarms, ResolutionsCannotFloodTheAlerts) {
  client::Filesystem& flooder = limited_to("/a");
  for (const std::int64_t every_ms : {1000, 0}) {
    for (int i = 0; i < 20; ++i, world.run_for(every_ms > 0 ? 0s : 3s)) {
      const std::string path = fmt::format("/a/{}", i);
      if (every_ms > 0) ASSERT_TRUE(run(flooder.make_directory(path)));
      ASSERT_TRUE(run(flooder.set_expected({path, every_ms})));
    }
    world.run_for(30s);
  }
  EXPECT_EQ(std::ranges::count_if(alerts, [](const std::string& one) { return one.starts_with('-'); }), 5);
}

TEST_F(WorkAlarms, AnIdleSiteWithoutDeadlinesLogsNothing) {
  start_worker("/a", 1min);
  world.run_for(1min);
  const std::uint64_t before = run(admin().status())->index;
  world.run_for(20min);
  EXPECT_EQ(run(admin().status())->index, before);
}

TEST_F(WorkAlarms, ALateClockOnTheLeadersMachineIsNamed) {
  const int leader = scene.cluster.leader();
  scene.cluster.step_wall(master_host(leader), -24h);
  scene.cluster.step_wall("cs0", -24h);
  world.run_for(1min);
  const bus::Diagnose::Reply reply = run(admin().diagnose()).value();
  ASSERT_EQ(reply.findings.size(), 2U);
  for (const bus::Diagnose::Finding& one : reply.findings) EXPECT_THAT(one.text, HasSubstr("behind"));
}

}  // namespace
}  // namespace gfs::sim::mounts
