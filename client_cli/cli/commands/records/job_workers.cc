#include "client_cli/cli/commands/records/job_workers.h"

#include <fcntl.h>
#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <thread>
#include <utility>

#include "base/runtime/signals_blocked.h"
#include "client_cli/cli/commands/records/following.h"
#include "client_cli/cli/commands/records/process_tree.h"
#include "client_cli/cli/commands/records/record_output.h"
#include "client_cli/client/cluster/retry_policy.h"
#include "client_cli/transfer/local/local_files.h"

namespace gfs::cli {

namespace {

using client::Job;

constexpr Duration kLeaveWithin = 2s;

std::string name_of_job(const Job& job) {
  return job.path.empty() ? fmt::format("the record at {}", job.offset) : fmt::format("the job for {:?}", job.path);
}

Task<Job> next_of(client::JobFeed& feed) { co_return co_await feed.next(); }

Task<> leave(std::unique_ptr<client::JobFeed>& feed, Executor& executor) {
  const Instant until = executor.now() + kLeaveWithin;
  Task<> left = with_deadline(executor, until, "give back records", feed->leave());
  (void)co_await std::move(left).outcome();
  feed.reset();
}

}  // namespace

bool awaits_master(const Error& error) {
  return error.code != Code::cancelled && client::master_may_recover(error.code);
}

bool is_worker_failure(Session& session, const Error& error) {
  return error.code != Code::cancelled && !session.out().reader_left();
}

void JobWorkers::on_client(std::function<void()> call) {
  (void)session_.run_to_end<void>([call = std::move(call)](Filesystem&) -> Task<> {
    call();
    co_return;
  });
}

template <class T>
Result<T> JobWorkers::wait_for_master(std::function<Task<T>(Filesystem&)> call) {
  while (true) {
    Result<T> result = session_.run<T>(call);
    const bool waits = !result && awaits_master(result.error());
    if (waits && outage_.note_failure(result.error()))
      session_.warn("the master does not answer; the records wait: " + result.error().message);
    if (result && outage_.note_success()) session_.warn("the master answers again");
    if (!waits) return result;
  }
}

Result<> JobWorkers::run() {
  while (targets_.size() < options_.workers) {
    auto target = DeliveryTarget::create(options_.delivery, session_.out().streams(), options_.group.group);
    if (!target) return fail(std::move(target));
    targets_.push_back(*std::move(target));
  }
  Result<> connected = session_.connect();
  if (!connected) return connected;
  const auto open = [this](Filesystem& filesystem) -> Task<> {
    feed_ = std::make_unique<client::JobFeed>(filesystem, options_.path, options_.group);
    co_return;
  };
  (void)session_.run_to_end<void>(open);
  if (Result<> opened = wait_for_master<void>([this](Filesystem& filesystem) { return open_queue(filesystem); })) {
    run_workers();
  } else {
    stop(std::move(opened).error());
  }
  if (error_ && is_worker_failure(session_, *error_)) on_client([this] { feed_->note_failure(); });
  (void)session_.run_to_end<void>([this](Filesystem&) { return leave(feed_, session_.executor()); });
  if (interrupted()) return fail(Code::cancelled, "interrupted");
  if (error_) return fail(std::move(*error_));
  return {};
}

Task<> JobWorkers::open_queue(Filesystem& filesystem) {
  if (!options_.delivery.retries.dead_letter.empty()) co_await check_dead_letter(filesystem);
  co_await feed_->begin();
  cluster_ = filesystem.cluster();
  service_.ready();
}

Task<> JobWorkers::check_dead_letter(Filesystem& filesystem) {
  const std::string queue = co_await filesystem.real_path(options_.path, true);
  const Result<std::string> real = co_await filesystem.real_path(options_.delivery.retries.dead_letter, true).outcome();
  if (!real && awaits_master(real.error())) co_await fail(Error(real.error()));
  const std::string dead = real.value_or(options_.delivery.retries.dead_letter);
  if (dead == queue) co_await fail(Code::invalid_argument, "--dead: {} is the queue itself", queue);
  co_await client::check_dead_letter(queue, options_.group, dead);

  co_await warn_of_dead_letter_file(session_, filesystem, dead);
}

void JobWorkers::run_workers() {
  std::vector<std::thread> workers;
  working_ = options_.workers;
  for (const auto& target : targets_) {
    const SignalsBlocked blocked;  // signals are for this thread
    workers.emplace_back([this, &target] { work(target.get()); });
  }
  std::unique_lock lock(mutex_);
  const auto ended = [this] { return working_ == 0; };
  while (!changed_.wait_for(lock, 50ms, ended) && !interrupted()) reap_orphans();
  lock.unlock();
  if (interrupted()) on_client([this] { feed_->stop(); });
  for (std::thread& one : workers) one.join();
}

void JobWorkers::work(DeliveryTarget* target) {
  while (claim()) {
    Result<Job> job = wait_for_master<Job>([this](Filesystem&) { return next_of(*feed_); });
    if (!job) {
      stop(std::move(job).error());
      break;
    }
    warn_of_missed(session_, options_.path, job->offset, job->missed);
    if (target != nullptr) {
      attempt(*target, *job);
    } else if (Result<> printed = print(*job); !printed) {
      stop(std::move(printed).error());
      break;
    }
  }
  const std::lock_guard lock(mutex_);
  --working_;
  changed_.notify_all();
}

void JobWorkers::attempt(DeliveryTarget& target, Job& job) {
  if (options_.delivery.retries.is_exhausted(job)) return settle(job, false);
  if (!options_.with_content) return settle(job, deliver(target, job));
  const Result<Spool> content = spool(job);
  if (content) return settle(job, deliver(target, job, content->get()));
  const Code code = content.error().code;
  const bool is_expected = code == Code::conflict || code == Code::cancelled;
  if (!is_expected)
    session_.warn(fmt::format("cannot read the input of {}: {}", name_of_job(job), content.error().message));
  if (!is_expected && !client::is_temporary(code)) return settle(job, false);
  on_client([&job] { job.postpone(); });
  const std::lock_guard lock(mutex_);
  --claimed_;
}

Result<JobWorkers::Spool> JobWorkers::spool(const Job& job) {
  const char* const chosen = std::getenv("TMPDIR");
  const std::string directory = chosen != nullptr && *chosen != 0 ? chosen : "/var/tmp";
  // A failure counts against the job only if its file can never fit.
  const auto failed = [&](int number) {
    std::error_code unknown;
    const bool can_fit = number != EFBIG && job.file.size <= std::filesystem::space(directory, unknown).capacity;
    return fail(can_fit ? Code::unavailable : Code::too_large, "{}: {}; check TMPDIR", directory,
                std::strerror(number));
  };
  std::string name = directory + "/.gfs-job-XXXXXX";
  const int descriptor = ::mkostemp(name.data(), O_CLOEXEC);
  if (descriptor < 0) return failed(errno);
  ::unlink(name.c_str());
  Spool file(::fdopen(descriptor, "r"), std::fclose);
  if (!file) return failed(errno);
  const auto write = [&](const Bytes& piece) -> Result<> {
    const int number = transfer::write_fully(descriptor, piece.view());
    return number == 0 ? Result<>() : failed(number);
  };
  if (Result<> read = session_.run<void>([&](Filesystem&) { return job.read_content(write); }); !read)
    return fail(std::move(read));
  if (::lseek(descriptor, 0, SEEK_SET) != 0) return failed(errno);
  return file;
}

Result<bool> JobWorkers::deliver(DeliveryTarget& target, Job& job, std::FILE* content) {
  const auto since = [&job](Filesystem&) -> Task<std::int64_t> { co_return job.since_ms(); };
  const std::int64_t since_ms = session_.run_to_end<std::int64_t>(since).value_or(0);
  const bool as_json = session_.options().json || options_.delivery.receiver;
  Delivery delivery{.body = job_text(options_.path, job, as_json, options_.length_prefixed),
                    .id = job.id().text(),
                    .tries = job.tries(),
                    .cluster = cluster_,
                    .type = "job",
                    .path = job.path.empty() ? options_.path : job.path,
                    .topic = options_.group.group,
                    .variables = {{"GFS_JOB", job.id().text()}, {"GFS_JOB_SINCE", std::to_string(since_ms)}}};
  if (!job.path.empty()) delivery.variables.emplace_back("GFS_PATH", job.path);
  if (content != nullptr) delivery.content = ::fileno(content);
  const Result<DeliveryOutcome> outcome = target.deliver(delivery);
  if (!outcome) return fail(Error(outcome.error()));
  if (!outcome->is_acknowledged() && !interrupted()) {
    const std::string how =
        outcome->exit_status != 0 ? fmt::format(" with exit status {}", outcome->exit_status) : ": " + outcome->failure;
    session_.warn(fmt::format("attempt {} of {} failed{}", job.tries(), name_of_job(job), how));
  }
  return outcome->is_acknowledged();
}

Result<> JobWorkers::print(Job& job) {
  Output& out = session_.out();
  if (out.json() || options_.length_prefixed) {
    out.data(job_text(options_.path, job, out.json(), options_.length_prefixed));
  } else {
    out.line(out.name(job.path));
  }
  Result<> written = out.flush();
  on_client([&] { written ? job.done() : job.give_back(); });
  return written;
}

void JobWorkers::settle(Job& job, Result<bool> acknowledged) {
  if (!acknowledged) session_.warn(acknowledged.error().message);
  if (acknowledged && *acknowledged) return on_client([&job] { job.done(); });
  // An interruption ends the command, too, so another consumer repeats it at once.
  Duration pause = interrupted() ? 0s : options_.delivery.retries.delay_after(job.tries());
  if (acknowledged && options_.delivery.retries.is_last(job) && !interrupted()) {
    Result<> aside = set_aside(job);
    if (aside) return on_client([&job] { job.give_up(); });
    session_.warn("a record could not be appended to " + options_.delivery.retries.dead_letter +
                  ", and will be redelivered: " + aside.error().message);
  }
  on_client([&job, pause] { job.again(pause); });
  const std::lock_guard lock(mutex_);
  --claimed_;
}

bool JobWorkers::claim() {
  const std::lock_guard lock(mutex_);
  if (claimed_ == options_.count) return false;
  ++claimed_;
  return true;
}

Result<> JobWorkers::set_aside(Job& job) {
  const auto append = [&](Filesystem& filesystem) {
    return client::append_dead_letter(filesystem, options_.delivery.retries.dead_letter, job);
  };
  Result<> appended = session_.run<void>(append);
  if (appended)
    session_.warn(fmt::format("{} failed {} times; it is in {} now", name_of_job(job),
                              std::min(job.tries(), options_.delivery.retries.max_tries),
                              options_.delivery.retries.dead_letter));
  return appended;
}

void JobWorkers::stop(Error error) {
  const std::lock_guard lock(mutex_);
  if (!error_) error_ = std::move(error);
}

}  // namespace gfs::cli
