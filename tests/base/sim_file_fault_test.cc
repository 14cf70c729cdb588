// Faults of single files: they reach open files, survive a power cut, and end when the file is replaced.
#include "tests/sim/environment/sim_file_fault.h"

#include <gtest/gtest.h>

#include <set>

namespace gfs {
namespace {

class SimFileFault : public testing::Test {
 protected:
  SimFileFault() { EXPECT_TRUE(world_.run(replace_file())); }

  Task<> replace_file() {
    file_ = co_await disk_->open("next", Disk::Mode::create_new);
    co_await file_->write(0, Bytes::of(content_));
    co_await file_->sync();
    co_await disk_->rename("next", "f");
    co_await disk_->sync_directory("");
  }
  Task<std::string> failing_calls() {
    std::string calls;
    if (!co_await file_->read(0, 1).outcome()) calls += "read";
    if (!co_await file_->write(0, Bytes::of(content_)).outcome()) calls += "write";
    if (!co_await file_->sync().outcome()) calls += "sync";
    co_await file_->truncate(1);
    co_return calls;
  }
  Task<> reboot() {
    platter_.power_cut();
    disk_ = platter_.mount(world_);
    file_ = co_await disk_->open("f", Disk::Mode::write);
  }

  const std::string content_ = std::string(2000, 'x') + std::string(5000, '\0');
  SimExecutor world_;
  Random random_{1};
  SimDisk platter_{world_, 1};
  std::unique_ptr<Disk> disk_ = platter_.mount(world_);
  std::shared_ptr<File> file_;
};

TEST_F(SimFileFault, ErrorsLastUntilTheFileIsReplaced) {
  for (const auto& [fault, call] :
       {std::pair{FileFault::read_error, "read"}, std::pair{FileFault::write_error, "write"},
        std::pair{FileFault::sync_error, "sync"}}) {
    ASSERT_TRUE(damage_file(platter_, {"f", fault}, random_));
    EXPECT_EQ(world_.run(failing_calls()).value(), call);
    ASSERT_TRUE(world_.run(reboot()));
    EXPECT_EQ(world_.run(failing_calls()).value(), call);
    ASSERT_TRUE(world_.run(replace_file()));
    EXPECT_EQ(world_.run(failing_calls()).value(), "");
  }
}

TEST_F(SimFileFault, ZerosHitFourPlacesOfTheUsedBytes) {
  std::set<std::optional<std::string>> results;
  for (int i = 0; i < 50; ++i) {
    platter_.set_content("f", content_);
    ASSERT_TRUE(damage_file(platter_, {"f", FileFault::zeros}, random_));
    platter_.power_cut();
    results.insert(platter_.read_now("f"));
  }
  EXPECT_EQ(results.size(), 4u);
  EXPECT_FALSE(results.contains(content_));
}

TEST_F(SimFileFault, FaultWithoutEffectIsRefused) {
  EXPECT_FALSE(damage_file(platter_, {"f", FileFault::older}, random_));
  EXPECT_TRUE(damage_file(platter_, {"f", FileFault::emptied}, random_));
  EXPECT_FALSE(damage_file(platter_, {"f", FileFault::junk}, random_));
  EXPECT_TRUE(damage_file(platter_, {"f", FileFault::deleted}, random_));
  platter_.power_cut();
  EXPECT_FALSE(damage_file(platter_, {"f", FileFault::deleted}, random_));
}

}  // namespace
}  // namespace gfs
