#include "client_cli/client/job_feed.h"

#include <algorithm>
#include <utility>

#include "client_cli/client/directory_consumer.h"

namespace gfs::client {

namespace {

constexpr Duration kPrefetchedWork = 200ms;  // one batch holds about this much work
constexpr Duration kPrefetchHoldMax = 1s;    // a prefetched job is released if no worker takes it within this time

}  // namespace

JobFeed::JobFeed(Filesystem& filesystem, std::string path, GroupSettings settings)
    : filesystem_(filesystem),
      executor_(filesystem.executor()),
      path_(std::move(path)),
      settings_(std::move(settings)),
      fetching_(std::in_place) {}

Task<> JobFeed::begin() {
  if (consumer_) co_return;
  const FileInfo info = co_await filesystem_.stat_at_master(co_await filesystem_.real_path(path_, true));
  std::unique_ptr<JobSource> consumer;
  if (info.type == bus::FileType::directory) {
    auto of_directory = std::make_unique<DirectoryConsumer>(filesystem_, path_, settings_);
    co_await of_directory->begin();
    consumer = std::move(of_directory);
  } else if (!settings_.needs_directory()) {
    consumer = std::make_unique<GroupConsumer>(filesystem_, path_, settings_);
  } else {
    co_await fail(
        Code::not_a_directory,
        "{} is not a directory, so its group cannot have a pattern or a start, and cannot settle or remove files",
        path_);
  }
  if (!consumer_) consumer_ = std::move(consumer);
}

Task<> JobFeed::report() {
  if (consumer_) co_await consumer_->report();
}

Task<Job> JobFeed::next() {
  if (!std::exchange(maintaining_, true)) tasks_.spawn(maintain_leases());
  while (waiting_.empty()) {
    Task<> fetched = fetching_->join(0, fetch()).landing;
    co_await std::move(fetched);
  }
  Job job = std::move(waiting_.front());
  waiting_.pop_front();
  co_return job;
}

Task<> JobFeed::fetch() {
  co_await begin();
  std::size_t most = 1;
  if (fetched_ > 0) {
    const auto took = static_cast<std::size_t>(std::max<std::int64_t>(to_ms(executor_.now() - fetched_at_), 1));
    most = std::clamp<std::size_t>(fetched_ * static_cast<std::size_t>(to_ms(kPrefetchedWork)) / took, 1,
                                   settings_.records);
  }
  std::vector<Job> jobs = co_await consumer_->jobs(most);
  fetched_ = jobs.size();
  fetched_at_ = executor_.now();
  for (Job& job : jobs) waiting_.push_back(std::move(job));
  if (stopped_) give_back();
}

void JobFeed::give_back() {
  for (Job& job : std::exchange(waiting_, {})) job.give_back();
}

void JobFeed::stop() {
  stopped_ = true;
  give_back();
}

Task<> JobFeed::maintain_leases() {
  Instant extended = executor_.now();
  while (true) {
    co_await executor_.sleep(std::min<Duration>(settings_.lease / 3, kPrefetchHoldMax));
    if (executor_.now() - fetched_at_ >= kPrefetchHoldMax) give_back();
    if (executor_.now() - extended < settings_.lease / 3) continue;
    extended = executor_.now();
    if (consumer_) consumer_->extend_jobs();
  }
}

void JobFeed::note_failure() {
  if (consumer_ && !stopped_) consumer_->note_failure();
}

Task<> JobFeed::leave() {
  fetching_.emplace();
  give_back();
  if (consumer_) co_await consumer_->leave();
}

}  // namespace gfs::client
