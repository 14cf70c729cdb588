#include "base/trace/exporter.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <condition_variable>
#include <csignal>
#include <filesystem>
#include <future>
#include <mutex>
#include <thread>

#include "base/disk/posix_file.h"
#include "base/log.h"
#include "base/monitoring/http_post.h"

namespace gfs::trace {

namespace {

constexpr std::size_t kSpansWaitingMax = 8192, kSpansAtOnce = 1000;
constexpr off_t kSpanFileMax = 64 << 20;
constexpr Duration kExportEvery = 1s, kCollectorTimeout = 5s, kLastExport = 1s;

// One write, so that the lines of several processes do not mix.
Result<> append_line(const std::string& path, const std::string& line) {
  const Descriptor file(::open(path.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC | O_NONBLOCK, 0666), path);
  if (file.number() < 0) return errno_failure(errno, "open", path);
  const ssize_t written = ::write(file.number(), line.data(), line.size());
  if (written != std::ssize(line)) return errno_failure(written < 0 ? errno : ENOSPC, "write", path);
  struct stat named{};
  const bool full = ::flock(file.number(), LOCK_EX | LOCK_NB) == 0 && ::stat(path.c_str(), &named) == 0 &&
                    named.st_size >= kSpanFileMax;
  if (!full) return {};
  std::error_code unknown;
  const std::string real = std::filesystem::canonical(path, unknown);  // rotate the target of a link
  (void)::rename(real.c_str(), (real + ".1").c_str());
  return {};
}

// The queue between the traced thread and the export thread.
class Outbox {
 public:
  Outbox(std::string to, Origin origin) : to_(std::move(to)), origin_(std::move(origin)) {}

  void close() {
    const std::lock_guard lock(mutex_);
    closing_ = true;
    wake_.notify_one();
  }
  void give_up() { cancelled_ = true; }

  void take(Record record) {
    const std::lock_guard lock(mutex_);
    if (waiting_.size() == kSpansWaitingMax) {
      ++dropped_;
      return;
    }
    waiting_.push_back(std::move(record));
    if (waiting_.size() == kSpansAtOnce) wake_.notify_one();
  }

  Counts counts() const { return {exported_, dropped_}; }

  void run() {
    sigset_t all;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, nullptr);
    for (bool last = false; !last;) {
      std::unique_lock lock(mutex_);
      wake_.wait_for(lock, kExportEvery, [this] { return closing_ || waiting_.size() >= kSpansAtOnce; });
      last = closing_;
      const std::vector<Record> records = std::exchange(waiting_, {});
      lock.unlock();
      for (std::size_t at = 0; at < records.size() && !cancelled_; at += kSpansAtOnce)
        deliver(std::span(records).subspan(at, std::min(kSpansAtOnce, records.size() - at)));
    }
  }

 private:
  void deliver(std::span<const Record> batch) {
    const std::string json = zipkin_json(batch, origin_);
    // A write that failed may have left half a line.
    const Result<> done = is_http_address(to_) ? post_json(to_, json, kCollectorTimeout, cancelled_)
                                               : append_line(to_, (failing_ ? "\n" : "") + json + "\n");
    (done ? exported_ : dropped_) += batch.size();
    const bool failed_before = std::exchange(failing_, !done);
    if (!done && !failed_before) log::warn("spans_dropped", {{"why", done.error().message}});
  }

  const std::string to_;
  const Origin origin_;
  std::atomic<std::uint64_t> exported_ = 0, dropped_ = 0;
  std::atomic<bool> cancelled_ = false;
  bool failing_ = false;  // used only by the export thread

  std::mutex mutex_;  // guards the next two; never held during I/O
  std::vector<Record> waiting_;
  bool closing_ = false;
  std::condition_variable wake_;
};

class Exporter final : public Sink {
 public:
  Exporter(std::string to, Origin origin) : outbox_(std::make_shared<Outbox>(std::move(to), std::move(origin))) {
    std::packaged_task<void()> work([outbox = outbox_] { outbox->run(); });
    ended_ = work.get_future();
    thread_ = std::thread(std::move(work));
  }
  ~Exporter() override {
    outbox_->close();
    ended_.wait_for(kLastExport);
    outbox_->give_up();
    if (ended_.wait_for(2 * kLastExport) == std::future_status::ready) {
      thread_.join();
    } else {
      thread_.detach();  // the thread is stuck in a file system call
    }
  }

  void take(Record record) override { outbox_->take(std::move(record)); }
  Counts counts() const override { return outbox_->counts(); }

 private:
  const std::shared_ptr<Outbox> outbox_;
  std::future<void> ended_;
  std::thread thread_;
};

}  // namespace

std::unique_ptr<Sink> make_exporter(const std::string& to, Origin origin) {
  if (to.empty()) return nullptr;
  if (is_http_address(to)) prepare_posts();
  std::error_code unknown;  // the process may change its directory later
  return std::make_unique<Exporter>(is_http_address(to) ? to : std::filesystem::absolute(to, unknown).native(),
                                    std::move(origin));
}

}  // namespace gfs::trace
