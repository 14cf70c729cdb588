// FileJobs: files arrive in a directory in every way, and workers store the content of each as its result.
//
// `file jobs`: each version of a file that has arrived has exactly one result, and no result is part of a file.
#pragma once

#include <map>
#include <set>

#include "tests/sim/guarantees/feature.h"
#include "tests/sim/guarantees/stage.h"
#include "tests/sim/mount/system_calls.h"

namespace gfs::sim::guarantees {

class FileJobs final : public Feature {
 public:
  // `mount` shows kDirectory.
  FileJobs(Stage& stage, mounts::SystemCalls& mount) : stage_(stage), mount_(mount) {}

  // The writer is added to `tasks`, and ends with the stage. The workers continue.
  Task<> start(TaskGroup& tasks) override;
  // A restore has discarded the changes of this period.
  void note_restore(Instant from, Instant to) override { lost_.emplace_back(from, to); }
  bool may_lack_overwrite(const std::string& path) const override;
  // After the writer has ended.
  Task<> check() override;

 private:
  enum class Way : std::uint8_t { put, in_place, hidden, moved_directory, mount, rewritten, renamed, count };
  using Period = std::pair<Instant, Instant>;

  Task<> deliver(client::Filesystem& filesystem);
  Task<> deliver_by(Way way, client::Filesystem& filesystem, std::string name);
  Task<> write_slowly(client::Filesystem& filesystem, std::string path, std::string content);
  Task<> write_on_mount(std::string name);
  Task<> wait_for_result(std::string content);
  Task<> keep_working();
  Task<> work(client::Filesystem& filesystem);
  // Returns the finding, or an empty text.
  Task<std::string> compare(client::Filesystem& filesystem);

  Stage& stage_;
  mounts::SystemCalls& mount_;
  std::uint64_t names_ = 0;
  std::set<std::string> contents_;         // that a writer has begun to write
  std::map<std::string, Period> arrived_;  // by content, with the period in which its file was changed
  std::set<std::string> awaited_;          // contents whose worker is to sync the result and keep the job for a while
  std::map<std::string, Instant> overwritten_until_;  // by path
  std::vector<Period> lost_;
  TaskGroup tasks_;
};

}  // namespace gfs::sim::guarantees
