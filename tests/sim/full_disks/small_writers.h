// The programs that run beside the cameras. Their budgets are fixed, and a few chunks each.
//
// One thread.
#pragma once

#include <deque>

#include "tests/sim/full_disks/program.h"

namespace gfs::sim::full_disks {

// Stores tiny files, which share packs, and replaces random ones with new files of the same size.
class Sensor final : public Program {
 public:
  using Program::Program;
  Task<Duration> round() override;
  std::uint64_t budget() const override { return kFiles * kFileMax; }

 private:
  static constexpr std::uint64_t kFiles = 48, kFileMax = 8 << 10;
  std::vector<std::string> stored_;
};

// Rewrites a tiny file by truncation and append, so that each rewrite creates a chunk.
class StatusFile final : public Program {
 public:
  using Program::Program;
  Task<Duration> round() override;
  std::uint64_t budget() const override { return kSize; }
  void begin_burst() { burst_ = random_.between(250, 450); }

 private:
  static constexpr std::uint64_t kSize = 9;
  std::uint64_t burst_ = 0;  // rewrites that are left
  std::uint64_t rounds_ = 0;
};

// Appends synced records to a log. It begins a new file at a certain size and after an error, and removes the oldest.
// Its logs skip the trash, because health rightly reports the purge of a first log that no new data has replaced yet.
class Logger final : public Program {
 public:
  Logger(Operator& op, LiveFiles& files, std::string name) : Program(op, files, std::move(name)) {
    policy_.trash_ms = 0;
  }
  Task<Duration> round() override;
  std::uint64_t budget() const override { return kFiles * kFileMax; }

 private:
  static constexpr std::uint64_t kFiles = 2, kFileMax = 3 * kChunk / 2, kRecordMax = 12 << 10;
  std::deque<std::string> logs_;
  std::shared_ptr<client::Appender> appender_;
};

// Overwrites pages of a file that has a snapshot, so that its chunks are forked.
class Database final : public Program {
 public:
  using Program::Program;
  Task<Duration> round() override;
  std::uint64_t budget() const override { return 2 * kSize; }

 private:
  static constexpr std::uint64_t kSize = 5 * kChunk / 2, kPage = 8 << 10, kRoundsPerSnapshot = 20;

  Task<> write(std::uint64_t offset, std::uint64_t size);
  Task<> renew_snapshot();

  const std::string table_ = directory_ + "/table";
  std::uint64_t rounds_ = 0;
};

}  // namespace gfs::sim::full_disks
