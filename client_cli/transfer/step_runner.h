// StepRunner: performs steps, many at a time, and reports each failure.
//
// Its functions return an error only if the copy must stop: after an interruption, when the cluster is not available, and
// when the local disk is full.
#pragma once

#include <memory>
#include <set>
#include <string>
#include <vector>

#include "client_cli/transfer/route.h"

namespace gfs::transfer {

class StepRunner {
 public:
  // `label` names the progress bar.
  StepRunner(Host& host, std::string_view verb, std::string label, Route& route)
      : host_(host), verb_(verb), label_(std::move(label)), route_(route) {}

  // Performs steps in an order that respects their dependencies. `top_made` is called as soon as the top exists.
  Result<> run(const std::vector<Step>& batch, const std::function<void()>& top_made = {});
  // Removes the entries that these change_type steps have built, if they still exist. Also works after an interruption.
  Result<> discard(const std::vector<Step>& changes);
  // Accepts a top directory that another client has created since the steps were planned.
  void allow_merge() { merges_ = true; }
  // Reports a failure and counts it.
  void report(const Error& error);
  void end_progress() { progress_.reset(); }

  const JobsDone& done() const { return done_; }  // counts files and links
  std::uint64_t deleted() const { return deleted_; }

 private:
  using Batch = std::vector<const Step*>;

  // Returns the steps with this action, except those below a directory that could not be created.
  Batch select(const std::vector<Step>& batch, Step::Action action) const;
  // Adds the number of steps that succeeded to `count`.
  Result<> run_each(const Batch& batch, std::uint64_t* count = nullptr);
  Result<> make_directories(const Batch& directories, std::function<void()> top_made);
  Result<> send_files(const Batch& files);
  void sync(const std::vector<Step>& batch);
  bool is_in_missing_directory(std::string_view path) const;

  // Performs any step that sends no bytes.
  Task<Moved> perform(Filesystem& filesystem, const Step& step);
  Task<> make_directory(Target& target, const Step& step);

  Host& host_;
  const std::string_view verb_;
  const std::string label_;
  Route& route_;
  bool merges_ = false;
  JobsDone done_;
  std::uint64_t deleted_ = 0;
  std::unique_ptr<ProgressSink> progress_;
  std::set<std::string, std::less<>> missing_directories_;
};

}  // namespace gfs::transfer
