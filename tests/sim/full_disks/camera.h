// Camera: uploads clips of one to three chunks, and keeps the newest clips that fit into its budget.
//
// One thread.
#pragma once

#include <deque>

#include "tests/sim/full_disks/program.h"

namespace gfs::sim::full_disks {

class Camera final : public Program {
 public:
  static constexpr std::uint64_t kClipMax = 5 * kChunk / 2;

  struct Options {
    bool trash = true;
    bool expires = false;         // an expiry policy removes its clips
    bool three_replicas = false;  // `setpolicy --min 3`
    Duration turnover = 10min;    // it writes its budget in this time
  };

  Camera(Operator& op, LiveFiles& files, std::string name, Options options);

  Task<Duration> round() override;
  std::uint64_t budget() const override { return budget_; }

  // The camera then records without pauses until it has used the budget.
  void raise_budget(std::uint64_t bytes) { budget_ = std::max(budget_, bytes); }
  bool is_filling() const { return bytes_ + kClipMax <= budget_; }
  // Removes its oldest clip without replacing it, unless expiry does that.
  Task<> remove_oldest();

 private:
  Task<> put(std::string path, Bytes content);

  const Options options_;
  std::uint64_t budget_ = 2 * kClipMax, bytes_ = 0;
  std::uint64_t limit_ = 0;  // of the expiry policy
  std::deque<std::string> clips_;
  std::shared_ptr<client::File> unfinished_;
};

}  // namespace gfs::sim::full_disks
