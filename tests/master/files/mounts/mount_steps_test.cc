// The steps of mounts, applied to a state: names by directory, hard links, lingering files, packs and locks. Each test ends
// with a checkpoint, which must load to the same state.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "master/state/event_builder.h"
#include "master/state/mounts/inode_records.h"
#include "master/state/namespace/consistency.h"
#include "master/state/namespace/path.h"
#include "master/state/namespace/removal.h"
#include "master/state/namespace/xattrs.h"
#include "tests/master/random_ops.h"
#include "tests/master/through_checkpoint.h"

namespace gfs::master {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

class MountStepsTest : public testing::Test {
 protected:
  using Step = bus::MountStep;
  using Kind = Step::Kind;
  static constexpr InodeId kTop = Namespace::kRoot;
  static constexpr WallMs kTrashMs = 3'600'000;

  MountStepsTest() { EXPECT_TRUE(run(OpenMountOp{1}).ok()); }
  void TearDown() override {
    const Result<MasterState> loaded = through_checkpoint(state);
    ASSERT_TRUE(loaded) << loaded.error().text();
    EXPECT_EQ(loaded->dump(), state.dump());
    EXPECT_EQ(trash_totals(loaded->names()).items, trash_totals(state.names()).items);
  }

  Decision run(OpBody body) {
    const Decision decision = state.apply({{{}, 0, ++time}, std::move(body)});
    events.clear();
    for (const bus::Event& event : builder.take()) events.push_back(event.kind + " " + event.path);
    return decision;
  }
  MountBatchOp batch(std::vector<Step> steps, std::uint64_t mount = 1) {
    const MountSession& session = *state.mounts().find(mount);
    return {mount, session.term, session.number + 1, std::move(steps), {}, limit, 3, kTrashMs};
  }
  Code apply(Step step, std::uint64_t mount = 1) {
    result = run(batch({std::move(step)}, mount)).batch->results.at(0);
    return static_cast<Code>(result.code);
  }
  InodeId make(InodeId directory, std::string name, FileType type = FileType::file) {
    EXPECT_EQ(apply({.kind = Kind::create, .entry = {directory, std::move(name)}, .type = type}), Code::ok)
        << result.text;
    return result.inode;
  }
  InodeId make_directory(InodeId directory, std::string name) {
    return make(directory, std::move(name), FileType::directory);
  }
  Code link(InodeId file, InodeId directory, std::string name) {
    return apply({.kind = Kind::link, .inode = file, .entry = {directory, std::move(name)}});
  }
  Code rename(bus::DirectoryEntry from, bus::DirectoryEntry to, std::uint32_t flags = 0) {
    return apply({.kind = Kind::rename, .flags = flags, .entry = std::move(from), .to = std::move(to)});
  }
  Code lock(std::uint64_t mount, InodeId file, std::vector<bus::FileLock> locks, std::uint32_t flags = 0) {
    return apply({.kind = Kind::lock, .flags = flags, .inode = file, .locks = std::move(locks)}, mount);
  }
  Code store(InodeId file, InodeId pack, std::uint64_t offset, std::uint64_t size) {
    const bus::InodeRecord base = record(file);
    return apply({.kind = Kind::store,
                  .inode = file,
                  .pack = pack,
                  .offset = offset,
                  .size = size,
                  .base_pack = base.pack,
                  .base_offset = base.offset,
                  .base_size = base.size});
  }
  ChunkHandle give_chunk(InodeId file, std::uint32_t index = 0) {
    const ServerId server{.bytes = {1}};
    const ChunkHandle handle = state.last_handle().next();
    EXPECT_TRUE(run(AllocateChunkOp{file, index, handle, {server}, server}).ok());
    run(ActivateOp{handle, {1}});
    return handle;
  }
  InodeId make_pack() {
    const InodeId pack = run(BeginFileOp{"/pack", 3}).info.inode;
    give_chunk(pack);
    return pack;
  }
  void purge_after(WallMs wait) {
    time += wait;
    run(PurgeOp{1000});
  }
  bool exists(InodeId id) const { return state.names().inode(id) != nullptr; }
  InodeId find(std::string_view path) const { return state.names().find(path).value_or(InodeId{}); }
  bus::InodeRecord record(InodeId id) const { return record_of(state, id); }

  MasterState state{1000};
  EventBuilder builder{state};
  WallMs time = 1'000'000;
  std::string limit;
  bus::MountApply::StepResult result;
  std::vector<std::string> events;
};

TEST_F(MountStepsTest, ARepeatedBatchGetsItsResultsAndChangesNothing) {
  const MountBatchOp first =
      batch({{.kind = Kind::create, .entry = {kTop, "f"}}, {.kind = Kind::create, .entry = {kTop, "f"}}});
  const StepResults results = run(first).batch->results;
  EXPECT_EQ(static_cast<Code>(results.at(1).code), Code::already_exists);
  run(RevokeLocksOp{1});
  EXPECT_EQ(run(first).batch->results.at(0).inode, results.at(0).inode) << "even after a fence";
  EXPECT_THAT(events, IsEmpty());
  MountBatchOp other = batch({});
  other.term = 1;
  EXPECT_EQ(run(other).code, Code::lease_lost);
  other.key = "stranger";
  EXPECT_EQ(run(other).code, Code::not_allowed);
  make(kTop, "g");
  EXPECT_EQ(run(first).code, Code::record_expired);
  run(BeginEpochOp{2});
  EXPECT_EQ(run(first).code, Code::not_found);
}

TEST_F(MountStepsTest, StepsFailAsOnALocalDisk) {
  const InodeId directory = make_directory(kTop, "d"), inner = make_directory(directory, "e"), file = make(kTop, "f");
  const InodeId snapshot = run(SnapshotOp{"/d", "s", true}).info.inode;
  const auto removal = [](std::string name, FileType type) {
    return Step{.kind = Kind::remove, .entry = {kTop, std::move(name)}, .type = type};
  };
  const std::string before = dump_names(state.names());
  EXPECT_EQ(apply(removal("d", FileType::file)), Code::is_a_directory);
  EXPECT_EQ(apply(removal("d", FileType::directory)), Code::not_empty);
  EXPECT_EQ(apply(removal("f", FileType::directory)), Code::not_a_directory);
  EXPECT_EQ(apply(removal("x", FileType::file)), Code::not_found);
  EXPECT_EQ(apply(removal(".snapshots", FileType::directory)), Code::read_only);
  EXPECT_EQ(rename({kTop, "d"}, {inner, "x"}), Code::invalid_argument);
  EXPECT_EQ(rename({directory, "e"}, {kTop, "d"}, Step::kExchange), Code::invalid_argument);
  EXPECT_EQ(rename({directory, "e"}, {kTop, "d"}), Code::not_empty);
  EXPECT_EQ(rename({kTop, "f"}, {directory, "e"}), Code::is_a_directory);
  EXPECT_EQ(rename({kTop, "d"}, {kTop, "f"}), Code::not_a_directory);
  EXPECT_EQ(rename({kTop, "f"}, {kTop, "f"}, Step::kNoReplace), Code::already_exists);
  EXPECT_EQ(rename({kTop, "f"}, {kTop, "x"}, Step::kExchange), Code::not_found);
  EXPECT_EQ(link(directory, kTop, "x"), Code::is_a_directory);
  EXPECT_EQ(link(file, file, "x"), Code::not_a_directory);
  EXPECT_EQ(link(file, snapshot, "x"), Code::read_only);
  EXPECT_EQ(link(file, {999}, "x"), Code::stale_version);
  EXPECT_EQ(link(file, kTop, "a/b"), Code::invalid_argument);
  EXPECT_EQ(link(file, kTop, std::string(256, 'x')), Code::too_large);
  EXPECT_EQ(apply({.kind = static_cast<Kind>(99)}), Code::invalid_argument);
  EXPECT_EQ(dump_names(state.names()), before);
  EXPECT_EQ(apply({.kind = Kind::set, .inode = make_pack()}), Code::stale_version);
  run(RemoveOp{"/d", true, kTrashMs});
  EXPECT_EQ(link(file, inner, "x"), Code::stale_version) << "the directory is in the trash";
}

TEST_F(MountStepsTest, CtimesRiseEvenIfTheClockDoesNot) {
  const std::int64_t then = time * kNsPerMs + 7;
  ASSERT_EQ(apply({.kind = Kind::create, .time_ns = then, .entry = {kTop, "f"}}), Code::ok);
  const InodeId file = result.inode;
  EXPECT_EQ(record(kTop).attributes.mtime_ns, 7u);
  std::int64_t ctime = record(file).ctime_ns;
  EXPECT_GE(ctime, then);
  for (const Step& step : {Step{.kind = Kind::set, .time_ns = 1, .inode = file, .atime_ns = -5},
                           Step{.kind = Kind::link, .time_ns = 1, .inode = file, .entry = {kTop, "g"}},
                           Step{.kind = Kind::rename, .time_ns = 1, .entry = {kTop, "g"}, .to = {kTop, "h"}},
                           Step{.kind = Kind::remove, .time_ns = INT64_MAX, .entry = {kTop, "h"}}}) {
    ASSERT_EQ(apply(step), Code::ok);
    EXPECT_GT(record(file).ctime_ns, ctime);
    ctime = record(file).ctime_ns;
  }
  EXPECT_LT(ctime, (time + 61'000) * kNsPerMs) << "a wrong clock does not move it far";
  EXPECT_EQ(record(file).atime_ns, -5);
}

TEST_F(MountStepsTest, AFileKeepsItsInodeAndChunksUntilItsLastNameIsGone) {
  const InodeId a = make_directory(kTop, "a"), b = make_directory(kTop, "b"), file = make(a, "f");
  const ChunkHandle chunk = give_chunk(file);
  ASSERT_EQ(link(file, b, "g"), Code::ok);
  ASSERT_EQ(link(file, kTop, "h"), Code::ok);
  run(SetSizeOp{file, 10});
  EXPECT_THAT(events, ElementsAre("file.grown /a/f", "file.grown /b/g", "file.grown /h"));
  EXPECT_EQ(state.names().usage(kTop).bytes, 30u);
  EXPECT_EQ(rename({b, "g"}, {kTop, "h"}), Code::ok);
  EXPECT_EQ(record(file).links, 3u) << "renaming one name onto another does nothing";

  run(RemoveOp{"/a", true, kTrashMs});
  EXPECT_EQ(state.names().path_of(file), "/b/g");
  EXPECT_EQ(run(RemoveOp{"/b/g", false, kTrashMs}).info.inode, InodeId{}) << "it has another live name";
  purge_after(kTrashMs);
  EXPECT_EQ(find("/h"), file);
  EXPECT_EQ(record(file).links, 1u);
  EXPECT_TRUE(state.chunks().has(chunk));

  run(RemoveOp{"/h", false, kTrashMs});
  EXPECT_EQ(link(file, b, "again"), Code::not_found);
  purge_after(kTrashMs);
  EXPECT_FALSE(state.chunks().has(chunk));
  EXPECT_EQ(state.names().inodes().size(), 2u);
}

TEST_F(MountStepsTest, ANameInTheTrashStillHasTheFile) {
  const InodeId directory = make_directory(kTop, "d"), file = make(kTop, "f");
  const ChunkHandle chunk = give_chunk(file);
  link(file, directory, "g");
  run(RemoveOp{"/d", true, kTrashMs});
  run(RemoveOp{"/f", false, 0});
  purge_after(MountSessions::kLingerMs);
  ASSERT_TRUE(run(RestoreOp{directory, "/d"}).ok());
  EXPECT_EQ(state.chunks().at(find("/d/g"), 0), chunk);
}

TEST_F(MountStepsTest, TwoNamesThatAreDueTogetherArePurged) {
  const InodeId directory = make_directory(kTop, "d"), file = make(kTop, "f");
  link(file, directory, "g");
  run(RemoveOp{"/d", true, kTrashMs});
  run(RemoveOp{"/f", false, kTrashMs});
  run(RestoreOp{directory, "/d"});
  run(ExpireOp{{file, run(RemoveOp{"/d/g", false, kTrashMs}).info.inode}});
  for (int i = 0; i < 2; ++i) run(PurgeOp{1});
  EXPECT_EQ(state.names().trash().size(), 0u);
}

TEST_F(MountStepsTest, ALimitedKeyCannotUseUpSessionsOrLocks) {
  const auto open = [&](std::uint64_t mount) { return run(OpenMountOp{.mount = mount, .limited = true}).code; };
  for (std::uint64_t mount = 2; mount <= MountSessions::kLimitedShare.sessions; ++mount)
    ASSERT_EQ(open(mount), Code::ok);
  EXPECT_EQ(open(5000), Code::too_large);
  const InodeId directory = make_directory(kTop, "d");
  limit = "/d";
  const std::vector<bus::FileLock> many(Step::kLocksMax);
  for (std::size_t i = 0; i < MountSessions::kLimitedShare.locks / many.size(); ++i)
    ASSERT_EQ(lock(1, make(directory, std::to_string(i)), many), Code::ok);
  EXPECT_EQ(lock(2, directory, many), Code::too_large);
}

TEST_F(MountStepsTest, EachNameCountsForQuotasAndBecomesAFileInASnapshot) {
  const InodeId directory = make_directory(kTop, "d"), file = make(kTop, "f"), pack = make_pack();
  ASSERT_EQ(store(file, pack, 0, 10), Code::ok);
  run(SetDirectoryPolicyOp{"/d", {.quota_bytes = 25}});
  EXPECT_EQ(link(file, directory, "a"), Code::ok);
  EXPECT_EQ(link(file, directory, "b"), Code::ok);
  EXPECT_EQ(link(file, directory, "c"), Code::quota_exceeded);
  EXPECT_THAT(events, ElementsAre("quota.exceeded /d/c"));
  EXPECT_EQ(store(file, pack, 10, 20), Code::quota_exceeded);
  ASSERT_TRUE(run(SnapshotOp{"/d", "s", true}).ok());
  EXPECT_NE(find("/.snapshots/s/a"), find("/.snapshots/s/b"));
  EXPECT_EQ(record(find("/.snapshots/s/b")).pack, record(file).pack);
}

TEST_F(MountStepsTest, AFileHasAtMostAThousandNames) {
  const InodeId file = make(kTop, "f");
  for (std::uint32_t i = 1; i < Step::kLinksMax; ++i) ASSERT_EQ(link(file, kTop, std::to_string(i)), Code::ok);
  EXPECT_EQ(link(file, kTop, "more"), Code::too_large);
}

TEST_F(MountStepsTest, AShortTrashPeriodLeavesMountsTimeToKeepAFile) {
  const InodeId file = make(kTop, "f");
  ASSERT_TRUE(run(RemoveOp{"/f", false, 1000}).ok());
  purge_after(MountSessions::kLingerMs / 2);
  EXPECT_EQ(apply({.kind = Kind::keep, .inode = file}), Code::ok);
}

TEST_F(MountStepsTest, AFileThatSkipsTheTrashLingersUntilNobodyKeepsIt) {
  const InodeId kept = make(kTop, "kept"), other = make(kTop, "other");
  EXPECT_EQ(run(RemoveOp{"/kept", false, 0}).info.inode, InodeId{});
  apply({.kind = Kind::remove, .flags = Step::kTemporary, .inode = other, .entry = {kTop, "other"}});
  EXPECT_TRUE(exists(other));
  EXPECT_EQ(trash_totals(state.names()).items, 0u);
  EXPECT_EQ(trash_totals(state.names()).usage, Usage());
  EXPECT_EQ(run(RestoreOp{kept, "/kept"}).code, Code::not_found);
  EXPECT_EQ(apply({.kind = Kind::keep, .inode = kept}), Code::ok);
  purge_after(MountSessions::kLingerMs);
  EXPECT_FALSE(exists(other));
  EXPECT_TRUE(run(TruncateOp{.inode = kept, .size = 1000}).ok());
  EXPECT_EQ(record(kept).size, 1000u);
  run(ExpireOp{{kept}});
  EXPECT_EQ(apply({.kind = Kind::keep, .inode = kept}), Code::stale_version);
}

TEST_F(MountStepsTest, FlagsForAnotherInodeDoNotSkipTheTrash) {
  const InodeId own = make(kTop, "own");
  run(CreateFileOp{"/foreign", 3});
  apply({.kind = Kind::remove, .flags = Step::kTemporary, .inode = own, .entry = {kTop, "foreign"}});
  EXPECT_EQ(trash_totals(state.names()).items, 1u);
}

TEST_F(MountStepsTest, AnExchangeSwapsNamesWithinQuotas) {
  const InodeId directory = make_directory(kTop, "d"), file = make(directory, "f"), tree = make_directory(kTop, "t");
  make(tree, "x");
  run(SetDirectoryPolicyOp{"/d", {.quota_files = 1}});
  EXPECT_EQ(rename({directory, "f"}, {kTop, "t"}, Step::kExchange), Code::quota_exceeded);
  run(SetDirectoryPolicyOp{"/d", {.quota_files = 2}});
  EXPECT_EQ(rename({directory, "f"}, {kTop, "t"}, Step::kExchange), Code::ok);
  EXPECT_THAT(events, ElementsAre("file.removed /d/f", "dir.removed /t", "file.restored /t", "dir.restored /d/f"));
  EXPECT_EQ(find("/t"), file);
  EXPECT_EQ(find("/d/f"), tree);
}

TEST_F(MountStepsTest, ANewNameAnnouncesOnlyAFinishedFile) {
  const InodeId file = make(kTop, "a");
  ASSERT_EQ(rename({kTop, "a"}, {kTop, "b"}, Step::kNoReplace | Step::kFinished), Code::ok);
  EXPECT_THAT(events, ElementsAre("file.renamed /a")) << "a log below level 7 is replayed as it was applied";
  ASSERT_TRUE(run(SetLevelOp{7}).ok());
  const std::vector<std::pair<std::uint32_t, bool>> cases = {
      {0, true}, {Step::kNoReplace, false}, {Step::kNoReplace | Step::kFinished, true}, {Step::kUnfinished, false}};
  for (const auto& [flags, announced] : cases) {
    ASSERT_EQ(rename({kTop, "b"}, {kTop, "c"}, flags), Code::ok);
    EXPECT_EQ(events.back() == "file.complete /c", announced) << flags;
    ASSERT_EQ(rename({kTop, "c"}, {kTop, "b"}), Code::ok);
  }
  ASSERT_EQ(apply({.kind = Kind::link, .flags = Step::kUnfinished, .inode = file, .entry = {kTop, "d"}}), Code::ok);
  EXPECT_THAT(events, ElementsAre("file.created /d"));
}

TEST_F(MountStepsTest, PathsStayWithinTheirLimits) {
  const std::string name(255, 'n');
  InodeId deepest = make_directory(kTop, "d");
  for (int i = 0; i < 63; ++i) deepest = make_directory(deepest, name);
  EXPECT_EQ(apply({.kind = Kind::create, .entry = {deepest, name}}), Code::too_large);
  make(deepest, "f");
  EXPECT_LE(events.at(0).size(), kPathMax + std::string_view("file.created ").size());
  EXPECT_EQ(rename({kTop, "d"}, {kTop, name}), Code::too_large);
  ASSERT_EQ(apply({.kind = Kind::remove, .entry = {deepest, "f"}}), Code::ok);
  EXPECT_THAT(state.names().trash().first()->path, testing::EndsWith("/.../f"));
}

TEST_F(MountStepsTest, ALimitedKeyReachesOnlyItsDirectory) {
  const InodeId inside = make_directory(kTop, "in"), secret = make(kTop, "secret"), shared = make(kTop, "shared");
  link(shared, inside, "shared");
  limit = "/in";
  const InodeId own = make(inside, "own");
  EXPECT_EQ(link(secret, inside, "x"), Code::not_allowed);
  EXPECT_EQ(link(own, kTop, "x"), Code::not_allowed);
  EXPECT_EQ(rename({inside, "own"}, {kTop, "x"}), Code::not_allowed);
  EXPECT_EQ(rename({kTop, "in"}, {inside, "x"}), Code::not_allowed);
  for (const Kind kind : {Kind::set, Kind::store, Kind::keep, Kind::lock, Kind::xattr})
    EXPECT_EQ(apply({.kind = kind, .flags = Step::kToken, .inode = secret}), Code::not_allowed);
  EXPECT_EQ(apply({.kind = Kind::set, .inode = shared}), Code::ok);
  apply({.kind = Kind::remove, .entry = {inside, "own"}});
  EXPECT_EQ(apply({.kind = Kind::keep, .inode = own}), Code::ok);
}

TEST_F(MountStepsTest, AStoreReplacesOnlyTheContentThatWasRead) {
  const InodeId file = make(kTop, "f"), first = make_pack(), second = make_pack();
  ASSERT_EQ(store(file, first, 0, 10), Code::ok);
  EXPECT_EQ(apply({.kind = Kind::store, .inode = file, .pack = first, .offset = 10, .size = 5}), Code::conflict);
  ASSERT_EQ(store(file, first, 10, 20), Code::ok) << "the pack survives although this was its only file";
  EXPECT_THAT(events, ElementsAre("file.changed /f", "file.grown /f"));
  EXPECT_EQ(record(file).offset, 10u);
  EXPECT_EQ(store(file, {}, 0, 5), Code::sealed);
  ASSERT_EQ(store(file, second, 0, 5), Code::ok);
  EXPECT_FALSE(exists(first));
  ASSERT_EQ(store(file, {}, 0, 0), Code::ok);
  EXPECT_EQ(state.chunks().size(), 0u);
  run(MarkAppendOp{file});
  EXPECT_EQ(store(file, make_pack(), 0, 5), Code::conflict);
}

TEST_F(MountStepsTest, AnOvertakenReportLeavesTheMtimeThatAStepHasSet) {
  const InodeId file = make(kTop, "f");
  const SetSizeOp report{
      .inode = file, .size = 10, .evidence = WriteEvidence::primary_report(record(file).ctime_ns + 1)};
  apply({.kind = Kind::set, .flags = Step::kWritten, .inode = file, .attributes = {.mtime_ms = 5}, .size = 10});
  run(report);
  EXPECT_EQ(record(file).attributes.mtime_ms, 5);
  run(SetSizeOp{.inode = file, .size = 11, .evidence = report.evidence});
  EXPECT_EQ(record(file).attributes.mtime_ms, time);
}

TEST_F(MountStepsTest, ASpecialFileHasNoContent) {
  apply({.kind = Kind::create, .entry = {kTop, "tty"}, .special = bus::SpecialFile::character_device, .device = 1025});
  const InodeId device = result.inode;
  EXPECT_EQ(record(device).device, 1025u);
  EXPECT_EQ(state.info(device, {}).size, 0u);
  EXPECT_EQ(state.names().usage(kTop).bytes, 0u);
  EXPECT_EQ(run(SetSizeOp{device, 5}).code, Code::invalid_argument);
  EXPECT_EQ(store(device, make_pack(), 0, 5), Code::invalid_argument);
}

TEST_F(MountStepsTest, ExtendedAttributesFollowTheirFlagsAndLimit) {
  const InodeId file = make(kTop, "f");
  const auto set = [&](std::string name, std::string value, std::uint32_t flags) {
    return apply({.kind = Kind::xattr,
                  .flags = flags,
                  .inode = file,
                  .entry = {{}, std::move(name)},
                  .target = std::move(value)});
  };
  const std::string binary(3000, '\0');
  EXPECT_EQ(set("user.a", "", Step::kMustExist), Code::missing_data);
  EXPECT_EQ(set("user.a", binary, Step::kNoReplace), Code::ok);
  EXPECT_EQ(set("user.a", "", Step::kNoReplace), Code::already_exists);
  EXPECT_EQ(set("user.b", binary, 0), Code::no_space);
  const InodeId copy = run(SnapshotOp{"/f", "/copy"}).info.inode;
  EXPECT_EQ(set("user.a", "", Step::kRemove), Code::ok);
  EXPECT_FALSE(record(file).xattrs);
  EXPECT_EQ(read_xattrs(state.names(), copy).value(), (Xattrs{{"user.a", binary}}));
}

TEST_F(MountStepsTest, TheSizeLeavesOutGapsEvenAfterTheyExpire) {
  const InodeId log = make(kTop, "log");
  run(MarkAppendOp{log});
  for (std::uint32_t index = 0; index < 3; ++index) run(SealChunkOp{give_chunk(log, index), {1}, 600});
  EXPECT_EQ(record(log).size, 1800u);
  ASSERT_TRUE(run(TrimHeadOp{log, 1}).ok());
  EXPECT_EQ(record(log).size, 1800u);
  EXPECT_THAT(state.names().gaps().of(log).gaps_from(0, 10), ElementsAre(1600, 2600));
  run(SetSizeOp{log, 2800});
  EXPECT_EQ(record(log).size, 1800u) << "the end is inside a gap";
}

TEST_F(MountStepsTest, ATokenHidesLocksUntilItIsReturned) {
  const InodeId file = make(kTop, "f");
  const bus::FileLock low{0, 10, true}, high{10, 20, true};
  run(OpenMountOp{2});
  EXPECT_EQ(lock(1, file, {low}, Step::kToken), Code::ok);
  EXPECT_TRUE(result.token);
  EXPECT_EQ(lock(2, file, {high}, Step::kToken), Code::conflict);
  EXPECT_EQ(lock(1, file, {low}), Code::ok);
  EXPECT_EQ(lock(2, file, {high}, Step::kToken), Code::ok);
  EXPECT_FALSE(result.token);
  EXPECT_EQ(lock(2, file, {high, low}), Code::conflict);

  run(RevokeLocksOp{1});
  EXPECT_EQ(lock(1, file, {}), Code::ok);
  EXPECT_EQ(lock(2, file, {low}), Code::conflict) << "revoked locks count until the fence is complete";
  EXPECT_EQ(lock(1, kTop, {low}), Code::conflict);
  EXPECT_EQ(run(CloseMountOp{1}).code, Code::conflict);
  ASSERT_TRUE(run(ReleaseLocksOp{1, 2}).ok());
  EXPECT_THAT(events, ElementsAre("file.changed /f"));
  EXPECT_EQ(lock(2, file, {low}), Code::ok);
  run(RemoveOp{"/f", false, 0});
  purge_after(MountSessions::kLingerMs);
  EXPECT_EQ(state.mounts().locked_files(), 1u) << "the checkpoint has a lock on a deleted file";
}

TEST(MountSteps, RandomOpsLeaveNothingBehind) {
  std::size_t linked = 0;
  for (std::uint64_t seed = 1; seed <= 12; ++seed) {
    MasterState state;
    const EventBuilder builder(state);
    RandomOps ops(seed, 3);
    ops.with_mounts();
    for (int i = 1; i <= 1500 && state.names().inodes().size() < 1000; ++i) {
      state.apply(ops.next(state));
      if (i % 100 != 0) continue;
      linked += state.names().further_names().all().size();
      const Result<MasterState> loaded = through_checkpoint(state);
      ASSERT_TRUE(loaded) << "seed " << seed << ": " << loaded.error().text();
      ASSERT_EQ(loaded->dump(), state.dump()) << "seed " << seed;
    }
    for (const std::string path : {"/n0", "/n1", "/n2"}) state.apply({{}, RemoveOp{path, true, 0}});
    state.apply({{{}, 0, state.last_time() + MasterState::kKeptMax + 1}, PurgeOp{UINT32_MAX}});
    EXPECT_TRUE(state.names().further_names().empty()) << "seed " << seed;
    EXPECT_EQ(state.names().trashed(), Usage()) << "seed " << seed;
    EXPECT_TRUE(through_checkpoint(state)) << "seed " << seed;
  }
  EXPECT_GT(linked, 50u);
}

}  // namespace
}  // namespace gfs::master
