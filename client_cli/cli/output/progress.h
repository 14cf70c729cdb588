// Progress: a bar on stderr during a transfer, only if stderr is a terminal and without --quiet.
//
//   big.bin  ████████████░░░░░░░░  62%  640.0 MiB/1.0 GiB  88.1 MiB/s  eta 4s
//   photos 120/340 files  ███████░░░░░░░░░░░░░  35%  ...
//
// The client's thread may call add() while the calling thread waits; never two threads at once.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/time.h"
#include "client_cli/cli/output/output.h"
#include "client_cli/transfer/host.h"

namespace gfs::cli {

class Progress final : public transfer::ProgressSink {
 public:
  // Without a total, only bytes and rate are shown, without a bar. Several files are counted, too.
  Progress(Output& out, std::string label, std::optional<std::uint64_t> total, std::uint64_t files = 1);
  ~Progress() override { clear(); }

  void add(std::uint64_t bytes) override;
  void add_file() override { ++files_done_; }
  void expect_file(std::uint64_t bytes) override {
    total_ = total_.value_or(0) + bytes;
    ++files_;
  }
  // Removes the bar from the terminal until it is drawn again.
  void clear() override;

 private:
  void draw();

  Output& out_;
  const std::string label_;
  std::optional<std::uint64_t> total_;
  std::uint64_t files_;
  const bool shown_;
  std::uint64_t done_ = 0;
  std::uint64_t files_done_ = 0;
  bool drawn_ = false;
  std::chrono::steady_clock::time_point started_;
  std::chrono::steady_clock::time_point drawn_at_;
};

// The line, without colour. Pure.
std::string progress_line(std::string_view label, std::uint64_t done, std::optional<std::uint64_t> total,
                          double seconds, unsigned width);

}  // namespace gfs::cli
