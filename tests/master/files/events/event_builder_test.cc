// Ops give events that say what really happened, with the paths of that moment. An op that changes nothing gives none.
// A filter passes the events that a subscriber wants.
#include "master/state/event_builder.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "master/files/events/event_filter.h"
#include "master/state/state.h"

namespace gfs::master {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

const ServerId kOne{.bytes = {1}}, kTwo{.bytes = {2}}, kThree{.bytes = {3}};

std::string text(const bus::Event& event) {
  std::string text = event.kind;
  if (!event.path.empty()) text += " " + event.path;
  if (!event.target.empty()) text += " -> " + event.target;
  if (!event.server.nil()) text += fmt::format(" {}", event.server.bytes[0]);
  if (event.version.value != 0) text += fmt::format(" v{}", event.version);
  if (!event.reason.empty() && event.kind != "quota.exceeded") text += " (" + event.reason + ")";
  return text;
}

class EventBuilderTest : public testing::Test {
 protected:
  // Applies the op and returns its events as texts.
  std::vector<std::string> events_of(OpBody body, RequestId request = {}) {
    Op op{{request, 0, ++time}, std::move(body)};
    (void)encode_op(op);
    last = state.apply(op);
    events = builder.take();
    std::vector<std::string> texts;
    for (std::size_t i = 0; i < events.size(); ++i) {
      EXPECT_EQ(events[i].position(), (bus::EventPosition{1, state.index(), static_cast<std::uint32_t>(i)}));
      EXPECT_EQ(events[i].time_ms, time);
      texts.push_back(text(events[i]));
    }
    return texts;
  }
  InodeId make(const std::string& path) {
    events_of(CreateFileOp{path, 3});
    return last.info.inode;
  }
  ChunkHandle allocate(InodeId inode, std::uint32_t index = 0) {
    const ChunkHandle handle = state.last_handle().next();
    events_of(AllocateChunkOp{inode, index, handle, {kOne, kTwo}, kOne});
    return handle;
  }

  MasterState state;
  EventBuilder builder{state};
  WallMs time = 1000;
  Decision last;
  std::vector<bus::Event> events;
};

TEST_F(EventBuilderTest, ReportsAChangeOfTheMtimeAlone) {
  make("/f");
  EXPECT_THAT(events_of(SetAttributesOp{"/f", {.mtime_ms = 5}}), ElementsAre("file.attributes /f"));
  EXPECT_THAT(events_of(SetAttributesOp{"/f", {.mtime_ms = 5}}), IsEmpty());
}

TEST_F(EventBuilderTest, NamesTheDirectoriesWhoseEntriesChange) {
  events_of(MakeDirectoryOp{"/a"});
  const InodeId directory = last.info.inode;
  make("/f");
  events_of(RenameOp{"/f", "/a/g"});
  bus::Event renamed = events.at(0);
  EXPECT_EQ(renamed.parent, Namespace::kRoot);
  EXPECT_EQ(renamed.target_parent, directory);
  renamed.machine = "pi1";
  hide_outside("/a", renamed);
  EXPECT_EQ(renamed.machine, "");
  EXPECT_EQ(renamed.parent, InodeId{});
  EXPECT_EQ(renamed.target_parent, directory);
  events_of(SnapshotOp{"/a", "first", true});
  EXPECT_EQ(events.at(0).parent, Namespace::kRoot) << "it has got /.snapshots";
  EXPECT_EQ(events.at(0).target_parent, state.names().snapshots().directory());
}

TEST_F(EventBuilderTest, ReportsCreationRenamingAndRemoval) {
  EXPECT_THAT(events_of(MakeDirectoryOp{"/a/b/c", true}),
              ElementsAre("dir.created /a", "dir.created /a/b", "dir.created /a/b/c"));
  EXPECT_THAT(events_of(MakeDirectoryOp{"/a/b/d", true}), ElementsAre("dir.created /a/b/d")) << "only what was missing";
  EXPECT_THAT(events_of(MakeDirectoryOp{"/a/b", true}), IsEmpty());
  EXPECT_THAT(events_of(CreateFileOp{"/a/f", 3}), ElementsAre("file.created /a/f"));
  EXPECT_THAT(events_of(CreateFileOp{"/a/f", 3}), IsEmpty()) << "it was refused";
  EXPECT_THAT(events_of(RenameOp{"/a/f", "/a/f", true}), IsEmpty()) << "source and target are the same";
  EXPECT_THAT(events_of(RenameOp{"/a/f", "/a/g"}), ElementsAre("file.renamed /a/f -> /a/g"));
  make("/a/f");
  EXPECT_THAT(events_of(RenameOp{"/a/f", "/a/g", true}),
              ElementsAre("file.removed /a/g (replaced)", "file.renamed /a/f -> /a/g", "file.complete /a/g"));
  EXPECT_THAT(events_of(RenameOp{"/a", "/z"}), ElementsAre("dir.renamed /a -> /z"));
  EXPECT_THAT(events_of(RemoveOp{"/z/g", false, 5000}), ElementsAre("file.removed /z/g"));
  const InodeId item = last.info.inode;
  EXPECT_THAT(events_of(RestoreOp{item, "/new/dir/g", true}),
              ElementsAre("dir.created /new", "dir.created /new/dir", "file.restored /new/dir/g"));
  EXPECT_THAT(events_of(RemoveOp{"/z", true, 0}), ElementsAre("dir.removed /z"));
}

TEST_F(EventBuilderTest, AVeryDeepPathGivesAFewEvents) {
  std::string path;
  for (int i = 0; i < 2000; ++i) path += "/d";
  EXPECT_EQ(events_of(MakeDirectoryOp{path, true}).size(), 65u);
  EXPECT_EQ(events.back().path, path);
}

TEST_F(EventBuilderTest, ARepeatedRequestGivesNoEvents) {
  const RequestId request{ClientId{.bytes = {9}}, 1};
  EXPECT_THAT(events_of(CreateFileOp{"/f", 3}, request), ElementsAre("file.created /f"));
  EXPECT_THAT(events_of(CreateFileOp{"/f", 3}, request), IsEmpty());
  EXPECT_TRUE(last.ok()) << "it was answered from the record";
}

TEST_F(EventBuilderTest, ReportsTheChangesOfAChunk) {
  const InodeId file = make("/f");
  const ChunkHandle handle = state.last_handle().next();
  EXPECT_THAT(events_of(AllocateChunkOp{file, 0, handle, {kOne, kTwo}, kOne}),
              ElementsAre("chunk.created /f v1", "lease.granted /f v1"));
  EXPECT_THAT(events_of(AllocateChunkOp{file, 0, handle.next(), {kOne, kTwo}, kOne}), IsEmpty())
      << "the file has a chunk there";
  EXPECT_THAT(events_of(ActivateOp{handle, {1}}), ElementsAre("chunk.version /f v1"));
  EXPECT_THAT(events_of(ActivateOp{handle, {1}}), IsEmpty());
  EXPECT_THAT(events_of(ReconfigureOp{handle, {1}, {kOne, kThree}, kOne, {kThree}}),
              ElementsAre("chunk.replica_lost /f 2 v2", "lease.granted /f v2"));
  EXPECT_THAT(events_of(ReconfigureOp{handle, {1}, {kOne}, kOne}), IsEmpty()) << "a lost race";
  EXPECT_THAT(events_of(ActivateOp{handle, {2}}), ElementsAre("chunk.replica_added /f 3 v2", "chunk.version /f v2"));
  events_of(RenameOp{"/f", "/g"});
  EXPECT_THAT(events_of(SealChunkOp{handle, {2}, 5000}), ElementsAre("chunk.sealed /g v2")) << "with the new name";
  EXPECT_EQ(events[0].length, 5000u);
  EXPECT_TRUE(events[0].sealed);
  EXPECT_THAT(events_of(SealChunkOp{handle, {2}, 5000}), IsEmpty());
  EXPECT_THAT(events_of(SetSizeOp{file, 6000}), ElementsAre("file.grown /g"));
  EXPECT_THAT(events_of(SetSizeOp{file, 10}), IsEmpty()) << "a size only grows";
}

TEST_F(EventBuilderTest, ReportsWhatAWriterDidToTheFile) {
  const InodeId file = make("/f");
  EXPECT_THAT(events_of(SetSizeOp{file, 100, true}), ElementsAre("file.grown /f")) << "there was nothing to change";
  EXPECT_THAT(events_of(SetSizeOp{file, 50, true}), ElementsAre("file.changed /f"));
  EXPECT_EQ(events[0].size, 100u);
  EXPECT_THAT(events_of(SetSizeOp{file, 200, true, true}),
              ElementsAre("file.changed /f", "file.grown /f", "file.complete /f"));
  EXPECT_THAT(events_of(SetSizeOp{file, 0, false, true}), ElementsAre("file.complete /f"));
  EXPECT_EQ(events[0].size, 200u);
  EXPECT_EQ(events[0].inode, file);
}

TEST_F(EventBuilderTest, ReportsServersThatComeAndGo) {
  EXPECT_THAT(events_of(AddServerOp{kOne, "tcp://a", "tcp://b", "r1"}), ElementsAre("server.joined 1"));
  EXPECT_THAT(events_of(AddServerOp{kOne, "tcp://a", "tcp://b", "r1"}), IsEmpty());
  EXPECT_THAT(events_of(NoteServerOp{kOne, Presence::lost}), ElementsAre("server.lost 1"));
  EXPECT_THAT(events_of(NoteServerOp{kOne, Presence::lost}), IsEmpty());
  EXPECT_THAT(events_of(NoteServerOp{kOne, Presence::heard}), ElementsAre("server.back 1"));
  EXPECT_THAT(events_of(NoteServerOp{kOne, Presence::left}), ElementsAre("server.left 1"));
  EXPECT_THAT(events_of(ForgetServerOp{kOne}), ElementsAre("server.forgotten 1"));
  EXPECT_THAT(events_of(NoteServerOp{kOne, Presence::lost}), IsEmpty()) << "the server is unknown now";
}

TEST_F(EventBuilderTest, ReportsPoliciesQuotasAndSnapshots) {
  events_of(MakeDirectoryOp{"/q", true});
  bus::Policy policy;
  policy.quota_files = 1;
  EXPECT_THAT(events_of(SetDirectoryPolicyOp{"/q", policy}), ElementsAre("policy.changed /q"));
  make("/q/1");
  EXPECT_THAT(events_of(CreateFileOp{"/q/2", 3}), ElementsAre("quota.exceeded /q/2"));
  EXPECT_THAT(events_of(SnapshotOp{"/q", "monday", true}), ElementsAre("snapshot.created /q -> /.snapshots/monday"));
  EXPECT_THAT(events_of(RemoveSnapshotOp{"monday"}), ElementsAre("snapshot.removed /.snapshots/monday"));
}

TEST_F(EventBuilderTest, CursorsGiveNoEvents) {
  EXPECT_THAT(events_of(SetCursorOp{"one", {1, 5, 0}}), IsEmpty());
  EXPECT_TRUE(last.ok());
  EXPECT_EQ(state.cursors().find("one")->at, (bus::EventPosition{1, 5, 0}));
  events_of(SetCursorOp{"one", {1, 3, 0}, true});
  EXPECT_EQ(state.cursors().find("one")->at.index, 5u) << "a late repeat does not move it back";
  events_of(SetCursorOp{"two", {1, 3, 0}, true});
  EXPECT_EQ(last.code, Code::not_found);
  events_of(RemoveCursorOp{"one"});
  EXPECT_EQ(state.cursors().find("one"), nullptr);
}

TEST(EventFilter, PassesTheWantedEvents) {
  struct Row {
    const char* name;
    bus::EventFilter filter;
    const char *kind, *path, *target;
    bool passes;
  };
  const Row rows[] = {
      {"an empty filter", {}, "file.created", "/a", "", true},
      {"the path itself", {.path = "/a"}, "file.created", "/a", "", true},
      {"below it", {.path = "/a"}, "file.created", "/a/b", "", true},
      {"beside it", {.path = "/a"}, "file.created", "/ab", "", false},
      {"above it", {.path = "/a/b"}, "file.created", "/a", "", false},
      {"a directory above moves away", {.path = "/a/b"}, "dir.renamed", "/a", "/c", true},
      {"a directory moves above", {.path = "/a/b"}, "dir.renamed", "/c", "/a", true},
      {"I34: a file moves in", {.path = "/a/b"}, "file.renamed", "/c/d", "/a/b/d", true},
      {"and out", {.path = "/a/b"}, "file.renamed", "/a/b/d", "/c/d", true},
      {"a directory above goes", {.path = "/a/b"}, "dir.removed", "/a", "", true},
      {"a directory above is made", {.path = "/a/b"}, "dir.created", "/a", "", false},
      {"without a path", {.path = "/a"}, "server.lost", "", "", false},
      {"one kind", {.kinds = {"chunk.sealed"}}, "chunk.sealed", "/a", "", true},
      {"another kind", {.kinds = {"chunk.sealed"}}, "chunk.sealed_not", "/a", "", false},
      {"a prefix of kinds", {.kinds = {"file.", "chunk."}}, "chunk.created", "/a", "", true},
      {"a new epoch passes every filter", {.path = "/a", .kinds = {"file."}}, "epoch.began", "", "", true},
  };
  for (const Row& row : rows) {
    bus::Event event;
    event.kind = row.kind;
    event.path = row.path;
    event.target = row.target;
    Result<bus::EventFilter> filter = normal(row.filter);
    ASSERT_TRUE(filter) << row.name;
    EXPECT_EQ(matches(*filter, event), row.passes) << row.name;
  }
  bus::Event event{.kind = "chunk.version", .members = {kOne, kTwo}};
  EXPECT_TRUE(matches({.server = kTwo}, event));
  EXPECT_FALSE(matches({.server = kThree}, event));
  EXPECT_EQ(normal({.path = "/a//"}).value().path, "/a");
  EXPECT_EQ(normal({.path = "a"}).error().code, Code::invalid_argument);
}

}  // namespace
}  // namespace gfs::master
