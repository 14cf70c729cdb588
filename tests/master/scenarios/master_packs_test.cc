// Packs over the bus: many small files have parts of one chunk. Chunks of the fake servers are 100 bytes long.
#include <string>

#include "bus/messages/backup.h"
#include "bus/messages/client/pack.h"
#include "tests/master/master_fixture.h"

namespace gfs::master {
namespace {

using File = bus::FinishPack::File;

class MasterPacksTest : public ChunksTest {
 protected:
  MasterPacksTest() { add_servers(3); }
  // A pack with a chunk that was written to.
  InodeId make_pack() {
    const InodeId pack = call(bus::BeginFile{"/pack"}).value().inode;
    handle = call_until_ok(bus::LocateForWrite{pack, 0})->handle;
    return pack;
  }
  bus::FinishPack::Reply name(InodeId pack, std::vector<File> files) {
    Result<bus::FinishPack::Reply> named = call(bus::FinishPack{pack, std::move(files)});
    EXPECT_TRUE(named) << named.error().text();
    return named ? *named : bus::FinishPack::Reply{};
  }
  Result<bus::LocateForRead::Reply> read(const std::string& path, bool packs = true) {
    return call(bus::LocateForRead{call(bus::Stat{path}).value().inode, 0, 16, packs});
  }

  ChunkHandle handle;
};

TEST_F(MasterPacksTest, EachFileHasItsPartOfOneChunk) {
  const InodeId pack = make_pack();
  const bus::FinishPack::Reply named = name(pack, {{"/a", 0, 10}, {"/b", 10, 20}, {"/x/c", 30, 5}, {"/d", 35, 5}});
  EXPECT_EQ(named.done, 2u);
  EXPECT_EQ(static_cast<Code>(named.code), Code::not_found) << named.text;
  EXPECT_EQ(name(pack, {{"/d", 35, 5}, {"/empty", 40, 0}}).done, 2u);
  for (bool restarted : {false, true}) {
    if (restarted) {
      ASSERT_TRUE(call(bus::Checkpoint{}));
      restart_master();
    }
    const bus::LocateForRead::Reply b = read("/b").value();
    ASSERT_EQ(b.layout.size(), 1u);
    EXPECT_EQ(b.layout[0].handle, handle);
    EXPECT_TRUE(b.layout[0].packed);
    EXPECT_EQ(b.layout[0].offset, 10u);
    EXPECT_EQ(b.layout[0].length, 20u);
    EXPECT_TRUE(call(bus::Stat{"/b"}).value().packed);
    EXPECT_TRUE(read("/empty").value().layout.empty());
  }
  EXPECT_EQ(call(bus::LocateForWrite{pack, 0}).error().code, Code::refused) << "the bytes belong to the files";
  EXPECT_EQ(call(bus::FinishPack{pack, {{"/far", 90, 20}}}).error().code, Code::invalid_argument);
}

TEST_F(MasterPacksTest, AWriterAndAnOldReaderGetAChunkOfTheirOwn) {
  const InodeId pack = make_pack();
  ASSERT_EQ(name(pack, {{"/a", 0, 10}, {"/b", 10, 20}, {"/c", 30, 5}}).done, 3u);
  const Result<bus::ChunkLayout> own = call_until_ok(bus::LocateForWrite{call(bus::Stat{"/b"}).value().inode, 0});
  ASSERT_TRUE(own) << own.error().text();
  EXPECT_NE(own->handle, handle);
  EXPECT_FALSE(own->packed);
  const bus::CopyChunk copied = servers[0]->copied.back();
  EXPECT_TRUE(copied.part);
  EXPECT_EQ(copied.offset, 10u);
  EXPECT_EQ(copied.size, 20u);
  const bus::LocateForRead::Reply old = read("/c", false).value();
  EXPECT_NE(old.layout[0].handle, handle);
  EXPECT_FALSE(old.layout[0].packed);
  EXPECT_TRUE(read("/a")->layout[0].packed);
  // Removing the last file deletes the pack.
  ASSERT_TRUE(call(bus::Remove{"/a", false, true}));
  EXPECT_EQ(call(bus::FindChunk{handle}).error().code, Code::not_found);
  EXPECT_EQ(call(bus::FinishPack{pack, {{"/d", 0, 1}}}).error().code, Code::not_found);
}

TEST_F(MasterPacksTest, TheLastFilesOfAPackMoveToANewOne) {
  const InodeId pack = make_pack();
  std::vector<File> files;
  for (std::uint64_t i = 0; i < 20; ++i) files.push_back({"/" + std::to_string(i), 5 * i, 5});
  ASSERT_EQ(name(pack, files).done, 20u);
  for (int i = 0; i < 14; ++i) ASSERT_TRUE(call(bus::Remove{"/" + std::to_string(i), false, true}));
  world.clock.run_for(1min);
  EXPECT_TRUE(call(bus::FindChunk{handle})) << "six of twenty are left";
  ASSERT_TRUE(call(bus::Remove{"/14", false, true}));
  EXPECT_TRUE(wait([&] { return !call(bus::FindChunk{handle}); }, 2min));
  EXPECT_TRUE(read("/19")->layout[0].packed);
  EXPECT_EQ(read("/19")->layout[0].handle, read("/15")->layout[0].handle);
  EXPECT_EQ(servers[0]->copied.size(), 1U);
}

TEST_F(MasterPacksTest, AFileLeavesItsPackTogetherWithItsSnapshots) {
  ASSERT_EQ(name(make_pack(), {{"/small", 0, 10}, {"/large", 10, 90}}).done, 2U);
  ASSERT_TRUE(call(bus::CreateSnapshot{"/small", "/copy"}));
  ASSERT_TRUE(call(bus::Remove{"/large", false, true}));
  ASSERT_TRUE(wait([&] { return !call(bus::FindChunk{handle}); }, 1min));
  EXPECT_EQ(read("/small")->layout[0].handle, read("/copy")->layout[0].handle);
}

TEST_F(MasterPacksTest, APackThatABackupNeedsIsKeptUntilTheNextBackup) {
  const auto back_up = [&](bool stored) {
    const bus::BeginBackup::Reply begun = call(bus::BeginBackup{}).value();
    ASSERT_TRUE(begun.ready);
    ASSERT_EQ(call(bus::ReadBackup{begun.backup, 0}).value().payload.size(), begun.size);
    if (stored) ASSERT_TRUE(call(bus::ReadBackup{begun.backup, begun.size}));
  };
  ASSERT_EQ(name(make_pack(), {{"/small", 0, 10}, {"/large", 10, 90}}).done, 2U);
  back_up(true);
  ASSERT_TRUE(call(bus::Remove{"/large", false, true}));
  ASSERT_TRUE(wait([&] { return !call(bus::Stat{"/small"}).value().packed; }, 1min));
  ASSERT_TRUE(call(bus::Checkpoint{}));
  restart_master();
  world.clock.run_for(1min);
  back_up(false);
  EXPECT_TRUE(call(bus::FindChunk{handle}));
  back_up(true);
  EXPECT_FALSE(call(bus::FindChunk{handle}));
}

TEST_F(MasterPacksTest, FullDisksCompactSoonerAndGiveUpTheBackupLast) {
  ASSERT_EQ(name(make_pack(), {{"/a", 0, 30}, {"/b", 30, 30}, {"/gone", 60, 40}}).done, 3U);
  const bus::BeginBackup::Reply begun = call(bus::BeginBackup{}).value();
  ASSERT_TRUE(call(bus::ReadBackup{begun.backup, begun.size}));
  ASSERT_TRUE(call(bus::Remove{"/gone", false, true}));
  world.clock.run_for(1min);
  ASSERT_EQ(read("/a")->layout[0].handle, handle);
  for (const auto& server : servers) server->capacity = std::uint64_t{1000} << 30;
  servers[0]->free = std::uint64_t{70} << 30;
  servers[1]->free = servers[2]->free = std::uint64_t{500} << 30;
  world.clock.run_for(1min);
  EXPECT_NE(read("/a")->layout[0].handle, handle);
  EXPECT_TRUE(call(bus::FindChunk{handle})) << "writers still have room";
  servers[1]->free = servers[0]->free;
  world.clock.run_for(1min);
  EXPECT_TRUE(call(bus::FindChunk{handle})) << "the cluster is not nearly full yet";
  servers[0]->free = servers[1]->free = std::uint64_t{40} << 30;
  EXPECT_TRUE(wait([&] { return !call(bus::FindChunk{handle}); }, 1min));
}

TEST_F(MasterPacksTest, ASnapshotSharesThePartsOfAPack) {
  ASSERT_TRUE(call(bus::MakeDirectory{"/d"}));
  const InodeId pack = make_pack();
  ASSERT_EQ(name(pack, {{"/d/a", 0, 10}, {"/d/b", 10, 20}}).done, 2u);
  ASSERT_TRUE(call(bus::CreateSnapshot{"/d", "/e"}));
  EXPECT_EQ(read("/e/b")->layout[0].offset, 10u);
  EXPECT_EQ(call(bus::Stat{"/d/b"}).value().size, 20u);
  ASSERT_TRUE(call(bus::Remove{"/d", true, true}));
  EXPECT_EQ(read("/e/b")->layout[0].handle, handle);
}

}  // namespace
}  // namespace gfs::master
