// What a power cut may lose and what it must keep; flipped bits, full and failing disks; and a seed repeats all of it.
#include "tests/sim/environment/sim_disk.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <set>

namespace gfs {
namespace {

// A machine with a fresh disk.
class Machine {
 public:
  explicit Machine(std::uint64_t seed) : platter(world, seed) {}
  void run(Task<> body) {
    Result<> result = world.run(std::move(body));
    EXPECT_TRUE(result) << result.error().text();
  }
  SimExecutor world;
  SimDisk platter;
};

Task<> write_synced_then_more(Disk& disk) {
  std::shared_ptr<File> file = co_await disk.open("f", Disk::Mode::create_new);
  co_await file->write(0, Bytes::of(std::string(4096, 's')));
  co_await file->sync();
  co_await disk.sync_directory("");
  co_await file->write(2048, Bytes::of(std::string(4096, 'n')));
}

TEST(SimDiskPowerCut, LosesOnlyUnsyncedBytesSectorBySector) {
  std::set<std::string> outcomes;
  std::set<std::uint64_t> sizes;
  bool torn = false;
  for (std::uint64_t seed = 0; seed < 300; ++seed) {
    Machine machine(seed);
    std::unique_ptr<Disk> disk = machine.platter.mount(machine.world);
    machine.run(write_synced_then_more(*disk));
    std::string boot = disk->boot_id();
    disk.reset();
    machine.platter.power_cut();
    std::optional<std::string> left = machine.platter.read_now("f");
    ASSERT_TRUE(left);
    ASSERT_GE(left->size(), 4096u);
    ASSERT_LE(left->size(), 6144u);
    EXPECT_EQ(left->substr(0, 2048), std::string(2048, 's'));
    EXPECT_EQ(left->substr(2048, 2048).find_first_not_of("sn"), std::string::npos);
    EXPECT_EQ(left->substr(4096).find_first_not_of(std::string_view("n\0", 2)), std::string::npos);
    for (std::size_t sector = 2048; sector < 4096; sector += 512) {
      std::string bytes = left->substr(sector, 512);
      torn |= bytes.find('s') != std::string::npos && bytes.find('n') != std::string::npos;
    }
    outcomes.insert(*left);
    sizes.insert(left->size());
    EXPECT_NE(machine.platter.mount(machine.world)->boot_id(), boot);
  }
  EXPECT_GT(outcomes.size(), 50u);
  EXPECT_TRUE(torn);
  EXPECT_TRUE(sizes.contains(4096) && sizes.contains(6144));
  EXPECT_TRUE(outcomes.contains(std::string(4096, 's')));                           // all lost
  EXPECT_TRUE(outcomes.contains(std::string(2048, 's') + std::string(4096, 'n')));  // all kept
}

Task<> names(Disk& disk) {
  co_await disk.make_directories("d");
  for (std::string name : {"kept", "d/kept"}) {
    std::shared_ptr<File> file = co_await disk.open(name, Disk::Mode::create_new);
    co_await file->write(0, Bytes::of(name));
    co_await file->sync();
  }
  co_await disk.sync_directory("d");
  co_await disk.sync_directory("");
  std::shared_ptr<File> file = co_await disk.open("created", Disk::Mode::create_new);
  co_await file->write(0, Bytes::of("created"));
  co_await file->sync();  // its bytes, not its name
  co_await disk.remove("d/kept");
  co_await disk.rename("kept", "renamed");
}

TEST(SimDiskPowerCut, NamesAreDurableOnlyWithTheirFolder) {
  std::set<std::string> outcomes;
  for (std::uint64_t seed = 0; seed < 200; ++seed) {
    Machine machine(seed);
    std::unique_ptr<Disk> disk = machine.platter.mount(machine.world);
    machine.run(names(*disk));
    disk.reset();
    machine.platter.power_cut();
    std::string outcome;
    for (const std::string& path : machine.platter.files()) outcome += path + " ";
    outcomes.insert(outcome);
    bool old_name = machine.platter.read_now("kept") == "kept";
    bool new_name = machine.platter.read_now("renamed") == "kept";
    EXPECT_NE(old_name, new_name) << outcome;  // a rename is one change
    if (auto created = machine.platter.read_now("created")) EXPECT_EQ(*created, "created");
  }
  EXPECT_EQ(outcomes.size(), 8u);  // each of three changes is kept or lost
}

Task<> synced_names(Disk& disk) {
  co_await names(disk);
  co_await disk.make_directories("e");
  co_await disk.sync_directory("");
  co_await disk.sync_directory("d");
  co_await disk.rename("renamed", "e/moved");
  co_await disk.sync_directory("e");  // the end of the old name is not synced
}

TEST(SimDiskPowerCut, SyncedNamesStay) {
  bool both = false;
  bool gone = false;
  for (std::uint64_t seed = 0; seed < 200; ++seed) {
    Machine machine(seed);
    std::unique_ptr<Disk> disk = machine.platter.mount(machine.world);
    machine.run(synced_names(*disk));
    machine.platter.power_cut();  // under a living mount
    EXPECT_EQ(machine.platter.read_now("created"), "created");
    EXPECT_FALSE(machine.platter.read_now("kept"));
    EXPECT_FALSE(machine.platter.read_now("d/kept"));
    EXPECT_EQ(machine.platter.read_now("e/moved"), "kept");
    std::optional<std::string> old_name = machine.platter.read_now("renamed");
    both |= old_name.has_value();
    gone |= !old_name.has_value();
  }
  EXPECT_TRUE(both);
  EXPECT_TRUE(gone);
}

Task<> cut_short(Disk& disk) {
  std::shared_ptr<File> file = co_await disk.open("f", Disk::Mode::create_new);
  co_await file->write(0, Bytes::of(std::string(40'000, 'x')));
  co_await file->sync();
  co_await disk.sync_directory("");
  co_await file->truncate(100);
}

TEST(SimDiskPowerCut, ALostTruncationRestoresTheOldBytes) {
  std::set<std::uint64_t> sizes;
  for (std::uint64_t seed = 0; seed < 100; ++seed) {
    Machine machine(seed);
    std::unique_ptr<Disk> disk = machine.platter.mount(machine.world);
    machine.run(cut_short(*disk));
    disk.reset();
    machine.platter.power_cut();
    std::string left = *machine.platter.read_now("f");
    EXPECT_EQ(left, std::string(left.size(), 'x'));
    EXPECT_TRUE(left.size() >= 100 && left.size() <= 40'000);
    sizes.insert(left.size());
  }
  EXPECT_TRUE(sizes.contains(100) && sizes.contains(40'000));
}

Task<> clone_unsynced(Disk& disk) {
  std::shared_ptr<File> file = co_await disk.open("f", Disk::Mode::create_new);
  co_await file->write(0, Bytes::of(std::string(40'000, 'x')));
  co_await file->sync();
  std::shared_ptr<File> synced = co_await disk.open("synced", Disk::Mode::create_new);
  co_await disk.clone("f", "synced");
  co_await synced->sync();
  co_await disk.clone("f", "unsynced");
  co_await disk.sync_directory("");
}

TEST(SimDiskPowerCut, AnUnsyncedCloneMayBeLost) {
  std::set<std::size_t> kept;
  for (std::uint64_t seed = 0; seed < 100; ++seed) {
    Machine machine(seed);
    std::unique_ptr<Disk> disk = machine.platter.mount(machine.world);
    machine.run(clone_unsynced(*disk));
    disk.reset();
    machine.platter.power_cut();
    EXPECT_EQ(machine.platter.read_now("f"), std::string(40'000, 'x'));
    EXPECT_EQ(machine.platter.read_now("synced"), std::string(40'000, 'x'));
    std::string left = *machine.platter.read_now("unsynced");
    EXPECT_EQ(left.find_first_not_of(std::string_view("x\0", 2)), std::string::npos);
    kept.insert(static_cast<std::size_t>(std::ranges::count(left, 'x')));
  }
  EXPECT_TRUE(kept.contains(0) && kept.contains(40'000));
  EXPECT_GT(kept.size(), 5u);  // and torn
}

Task<> clone_into_little(Disk& disk) {
  std::shared_ptr<File> file = co_await disk.open("f", Disk::Mode::create_new);
  co_await file->write(0, Bytes::of(std::string(60'000, 'x')));
  Result<> full = co_await disk.clone("f", "g").outcome();
  EXPECT_EQ(full.error().code, Code::no_space);
  EXPECT_NE(full.error().message.find("g"), std::string::npos);
  co_await disk.remove("g");
  Disk::Space space = co_await disk.space();
  EXPECT_GE(space.available, 38'000u);
}

Task<> change_shared_pages(Disk& disk) {
  std::shared_ptr<File> file = co_await disk.open("f", Disk::Mode::create_new);
  co_await file->write(0, Bytes::of(std::string(40'000, 'x')));
  co_await disk.clone("f", "g");
  co_await disk.clone("g", "h");
  co_await file->write(10, Bytes::of("new"));
  std::shared_ptr<File> clone = co_await disk.open("g", Disk::Mode::write);
  co_await clone->truncate(20'000);
  co_await clone->truncate(30'000);  // the cut bytes are zeros now
}

TEST(SimDisk, AChangeOfACloneOrItsSourceIsNotSeenInTheOther) {
  Machine machine(1);
  std::unique_ptr<Disk> disk = machine.platter.mount(machine.world);
  machine.run(change_shared_pages(*disk));
  EXPECT_EQ(machine.platter.read_now("f"), std::string(10, 'x') + "new" + std::string(39'987, 'x'));
  EXPECT_EQ(machine.platter.read_now("g"), std::string(20'000, 'x') + std::string(10'000, '\0'));
  ASSERT_TRUE(machine.platter.flip_bit("f", 39'999, 0));
  EXPECT_EQ(machine.platter.read_now("h"), std::string(40'000, 'x'));
}

TEST(SimDisk, ACloneUsesAsMuchSpaceAsItsSource) {
  Machine machine(1);
  machine.platter.set_capacity(100'000);
  std::unique_ptr<Disk> disk = machine.platter.mount(machine.world);
  machine.run(clone_into_little(*disk));
}

Task<> leave_a_clone(Disk& disk, std::vector<Future<void>>& futures) {
  std::shared_ptr<File> file = co_await disk.open("f", Disk::Mode::create_new);
  co_await file->write(0, Bytes::of(std::string(64'000, 'x')));
  futures.push_back(disk.clone("f", "g"));
}

TEST(SimDisk, ACrashOfTheProcessMayLeaveAPartialClone) {
  std::set<std::uint64_t> sizes;
  bool none = false;
  for (std::uint64_t seed = 0; seed < 100; ++seed) {
    Machine machine(seed);
    std::unique_ptr<Disk> disk = machine.platter.mount(machine.world);
    std::vector<Future<void>> futures;
    machine.run(leave_a_clone(*disk, futures));
    disk.reset();
    std::optional<std::string> left = machine.platter.read_now("g");
    none |= !left;
    if (left) sizes.insert(left->size());
  }
  EXPECT_TRUE(none);
  EXPECT_TRUE(sizes.contains(64'000));
  EXPECT_GT(sizes.size(), 3u);
}

Task<> fly(Disk& disk, std::vector<Future<void>>& futures, std::shared_ptr<File>& file) {
  file = co_await disk.open("f", Disk::Mode::create_new);
  futures.push_back(file->write(0, Bytes::of(std::string(16'384, 'w'))));
}

TEST(SimDisk, AWriteInFlightMayHappenInPartWhenTheProcessDies) {
  std::set<std::uint64_t> sizes;
  for (std::uint64_t seed = 0; seed < 100; ++seed) {
    Machine machine(seed);
    std::unique_ptr<Disk> disk = machine.platter.mount(machine.world);
    std::vector<Future<void>> futures;
    std::shared_ptr<File> file;
    machine.run(fly(*disk, futures, file));
    disk.reset();
    sizes.insert(machine.platter.read_now("f")->size());
    auto late = [](std::shared_ptr<File> dead) -> Task<> { co_await dead->sync(); };
    Result<> after = machine.world.run(late(file));
    ASSERT_FALSE(after);
    EXPECT_EQ(after.error().code, Code::shutting_down);
  }
  EXPECT_TRUE(sizes.contains(0) && sizes.contains(16'384));
  EXPECT_GT(sizes.size(), 2u);  // and parts of it
}

Task<> fill(Disk& disk) {
  std::shared_ptr<File> file = co_await disk.open("f", Disk::Mode::create_new);
  co_await file->write(0, Bytes::of(std::string(60'000, 'x')));
  Result<> full = co_await file->write(60'000, Bytes::of(std::string(100'000, 'x'))).outcome();
  EXPECT_EQ(full.error().code, Code::no_space);
  co_await file->write(100, Bytes::of("in place"));
  co_await file->truncate(0);
  Disk::Space space = co_await disk.space();
  EXPECT_EQ(space.available, space.capacity);
  co_await file->write(0, Bytes::of(std::string(60'000, 'x')));
  co_await disk.remove("f");
  space = co_await disk.space();
  EXPECT_EQ(space.available, space.capacity);
}

TEST(SimDisk, AFullDiskRefusesAndSpaceComesBack) {
  Machine machine(1);
  machine.platter.set_capacity(100'000);
  std::unique_ptr<Disk> disk = machine.platter.mount(machine.world);
  machine.run(fill(*disk));
  EXPECT_EQ(machine.platter.used(), 0u);
}

Task<> flip(SimDisk& platter, Disk& disk) {
  std::shared_ptr<File> file = co_await disk.open("f", Disk::Mode::create_new);
  co_await file->write(0, Bytes::of("abc"));
  co_await file->sync();
  co_await disk.sync_directory("");
  EXPECT_TRUE(platter.flip_bit("f", 1, 0));
  EXPECT_FALSE(platter.flip_bit("f", 3, 0));
  EXPECT_FALSE(platter.flip_bit("g", 0, 0));
  Bytes bytes = co_await file->read(0, 3);
  EXPECT_EQ(bytes.str(), "acc");
}

TEST(SimDisk, FlippedBitsSurviveAPowerCut) {
  Machine machine(1);
  std::unique_ptr<Disk> disk = machine.platter.mount(machine.world);
  machine.run(flip(machine.platter, *disk));
  disk.reset();
  machine.platter.power_cut();
  EXPECT_EQ(machine.platter.read_now("f"), "acc");
}

Task<> rot(SimDisk& platter, Disk& disk) {
  std::shared_ptr<File> file = co_await disk.open("f", Disk::Mode::create_new);
  co_await file->write(0, Bytes::of("abc"));
  co_await file->sync();
  co_await disk.sync_directory("");
  EXPECT_TRUE(platter.rot_bit("f", 1, 0));
  EXPECT_FALSE(platter.rot_bit("f", 3, 0));
  EXPECT_EQ((co_await file->read(0, 3)).str(), "abc");
  EXPECT_EQ((co_await file->read_stored(0, 3)).str(), "acc");
  co_await file->write(0, Bytes::of("abc"));
  EXPECT_EQ((co_await file->read_stored(0, 3)).str(), "abc") << "written again";
  co_await file->sync();
  EXPECT_TRUE(platter.rot_bit("f", 2, 1));
}

Task<> write_directly(Disk& disk, std::string text) {
  std::shared_ptr<File> file = co_await disk.open("f", Disk::Mode::create_new);
  co_await disk.sync_directory("");
  std::vector<Bytes> parts{Bytes::of(std::move(text))};
  co_await file->write_direct(0, std::move(parts));
}

TEST(SimDisk, DirectWritesAreNeitherCachedNorDurable) {
  const std::string text(64 << 10, 'b');
  int lost = 0;
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    Machine machine(seed);
    std::unique_ptr<Disk> disk = machine.platter.mount(machine.world);
    machine.run(write_directly(*disk, text));
    EXPECT_TRUE(machine.platter.rot_bit("f", 1, 0));
    EXPECT_EQ(machine.platter.read_now("f")->substr(0, 3), "bcb");
    disk.reset();
    machine.platter.power_cut();
    lost += machine.platter.read_now("f")->size() < text.size() ? 1 : 0;
  }
  EXPECT_GT(lost, 0);
}

TEST(SimDisk, MemoryHidesRotUntilAPowerCut) {
  Machine machine(1);
  std::unique_ptr<Disk> disk = machine.platter.mount(machine.world);
  machine.run(rot(machine.platter, *disk));
  EXPECT_EQ(machine.platter.read_now("f"), "abc");
  disk.reset();
  machine.platter.power_cut();
  EXPECT_EQ(machine.platter.read_now("f"), "aba");
}

TEST(SimDisk, ARestoredImageIsDurable) {
  Machine machine(1);
  std::unique_ptr<Disk> disk = machine.platter.mount(machine.world);
  machine.run(names(*disk));
  const SimPlatter::Image image = machine.platter.image();
  const std::uint64_t used = machine.platter.used();
  machine.run(write_synced_then_more(*disk));
  disk.reset();
  machine.platter.restore(image);
  for (int cut = 0; cut < 2; ++cut) {
    EXPECT_EQ(machine.platter.files(), (std::vector<std::string>{"created", "renamed"}));
    EXPECT_EQ(machine.platter.read_now("renamed"), "kept");
    EXPECT_EQ(machine.platter.used(), used);
    machine.platter.power_cut();
  }
}

Task<> fail_everything(SimDisk& platter, Disk& disk) {
  std::shared_ptr<File> file = co_await disk.open("f", Disk::Mode::create_new);
  co_await file->write(0, Bytes::of(std::string(3 * SimFileData::kPage, 'a')));
  co_await disk.sync_directory("");
  platter.set_faults({.sync_error = 1.0});
  Result<> sync = co_await file->sync().outcome();
  EXPECT_EQ(sync.error().code, Code::io_error);
  platter.set_faults({.read_error = 1.0, .write_error = 1.0});
  EXPECT_EQ((co_await file->read(0, 1).outcome()).error().code, Code::io_error);
  EXPECT_EQ((co_await file->write(0, Bytes::of("a")).outcome()).error().code, Code::io_error);
  platter.set_faults({.fail_all = true});
  EXPECT_EQ((co_await disk.exists("f").outcome()).error().code, Code::io_error);
  platter.set_faults({});
  co_await file->sync();  // it succeeds, though some bytes are not on the disk
}

TEST(SimDisk, ASyncAfterAFailedOneDoesNotSaveEverything) {
  bool lost = false;
  bool kept = false;
  for (std::uint64_t seed = 0; seed < 50; ++seed) {
    Machine machine(seed);
    std::unique_ptr<Disk> disk = machine.platter.mount(machine.world);
    machine.run(fail_everything(machine.platter, *disk));
    EXPECT_EQ(machine.platter.read_now("f"), std::string(3 * SimFileData::kPage, 'a'));
    disk.reset();
    machine.platter.power_cut();
    bool whole = machine.platter.read_now("f") == std::string(3 * SimFileData::kPage, 'a');
    lost |= !whole;
    kept |= whole;
  }
  EXPECT_TRUE(lost);
  EXPECT_TRUE(kept);
}

std::string outcome_of(std::uint64_t seed) {
  Machine machine(seed);
  std::unique_ptr<Disk> disk = machine.platter.mount(machine.world);
  machine.run(write_synced_then_more(*disk));
  machine.run(names(*disk));
  disk.reset();
  machine.platter.power_cut();
  std::string outcome = fmt::format("{} ", machine.world.now().time_since_epoch().count());
  for (const std::string& path : machine.platter.files()) outcome += path + "=" + *machine.platter.read_now(path) + " ";
  return outcome;
}

TEST(SimDisk, ASeedRepeatsItsOutcome) {
  std::set<std::string> outcomes;
  for (std::uint64_t seed = 0; seed < 10; ++seed) {
    EXPECT_EQ(outcome_of(seed), outcome_of(seed));
    outcomes.insert(outcome_of(seed));
  }
  EXPECT_EQ(outcomes.size(), 10u);
}

}  // namespace
}  // namespace gfs
