// failover_bench BIN [--times N] [--how kill|stop|clean] [--speed SECONDS] [--tasks N] [--calm SECONDS]
//   [--subscribers N] [--directory DIR] [--keys]
//
// Runs three real masters on loopback, with fsync. The leader is repeatedly killed (SIGKILL), paused (SIGSTOP) or
// terminated (SIGTERM) while a client creates files sequentially. Prints the time until another master acknowledges a
// create that started after the signal.
//
// --calm: no master fails, but clients work while other processes saturate the CPUs. Prints the number of leader
// changes.
//
// --speed: creates and lookups per second with N concurrent tasks (256), alternating between one and three masters.
//
// --subscribers: N clients in this process, each with its own connections, wait for events while the leader is killed
// (or as --how says). Exits with status 1 if a subscriber fails or misses the next event, or if the reconnecting
// clients cause a further election.
//
// --keys: the cluster has keys, and all clients use the first admin key, which lists only the first master.
#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cstdio>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "base/log.h"
#include "base/random.h"
#include "base/runtime/task_group.h"
#include "client_cli/client/blocking.h"
#include "client_cli/client/subscriber.h"
#include "tests/bench/master_group.h"

namespace gfs::bench {
namespace {

using Clock = std::chrono::steady_clock;
using Ms = std::chrono::duration<double, std::milli>;

// Creates files sequentially, and records when the latest create started and finished.
class Creator {
 public:
  explicit Creator(client::Settings settings) : client_(std::move(settings)), thread_([this] { run(); }) {}
  ~Creator() {
    ends_ = true;
    thread_.join();
  }

  // Returns the completion time of the first create that started at or after `when`.
  Clock::time_point first_since(Clock::time_point when) {
    while (true) {
      {
        std::lock_guard lock(mutex_);
        for (const auto& [began, done] : all_) {
          if (began >= when) return done;
        }
      }
      std::this_thread::sleep_for(std::chrono::microseconds(200));
    }
  }
  void forget() {
    std::lock_guard lock(mutex_);
    all_.clear();
  }
  std::size_t failed() const { return failed_; }

 private:
  void run() {
    (void)client_.run<void>([](client::Filesystem& fs) {
      bus::Policy no_trash;
      no_trash.trash_ms = 0;
      return fs.set_directory_policy("/", no_trash);
    });
    for (std::uint64_t i = 0; !ends_; ++i) {
      const std::string path = "/f" + std::to_string(i);
      const Clock::time_point began = Clock::now();
      auto made = client_.run<bus::FileInfo>([path](client::Filesystem& fs) { return fs.create(path); });
      failed_ += !made;
      {
        std::lock_guard lock(mutex_);
        if (all_.size() < 100'000) all_.emplace_back(began, Clock::now());
      }
      // Keep the state small, so that a restarted master catches up quickly.
      (void)client_.run<bus::Remove::Reply>([path](client::Filesystem& fs) { return fs.remove(path); });
      std::this_thread::sleep_for(std::chrono::milliseconds(2));
    }
  }

  client::Blocking client_;
  std::atomic<bool> ends_ = false;
  std::atomic<std::size_t> failed_ = 0;
  std::mutex mutex_;
  std::vector<std::pair<Clock::time_point, Clock::time_point>> all_;
  std::thread thread_;
};

double percentile(const std::vector<double>& sorted, double share) {
  const auto at = static_cast<std::size_t>(share * static_cast<double>(sorted.size()));
  return sorted[std::min(at, sorted.size() - 1)];
}

// The leader's number, once all masters have answered for some time.
std::size_t whole_group(client::Blocking& client, const MasterGroup& group) {
  constexpr int kLooks = 5;
  constexpr std::int64_t kHeardMs = 60;
  for (int good = 0;;) {
    std::this_thread::sleep_for(std::chrono::milliseconds(20));
    auto listed = client.run<bus::ListMasters::Reply>([](client::Filesystem& fs) { return fs.masters(); });
    std::size_t leader = 0, there = 0;
    for (const auto& one : listed ? listed->masters : std::vector<bus::ListMasters::Master>()) {
      if (one.role == "leader") leader = group.number_of(one.address);
      there += one.role == "leader" || (one.role == "follower" && one.heard_ms >= 0 && one.heard_ms <= kHeardMs);
    }
    good = there == 3 ? good + 1 : 0;
    if (good == kLooks) return leader;
  }
}

int signal_for(const std::string& how) { return how == "stop" ? SIGSTOP : how == "clean" ? SIGTERM : SIGKILL; }

void measure_failover(const MasterGroup::Options& options, int times, const std::string& how) {
  MasterGroup group(options, 3);
  client::Blocking client(group.client_settings());
  Creator creator(group.client_settings());
  Random random(1);
  std::vector<double> took;
  for (int i = 0; i < times; ++i) {
    const std::size_t leader = whole_group(client, group);
    std::this_thread::sleep_for(std::chrono::microseconds(random.below(60'000)));
    creator.forget();
    const Clock::time_point began = Clock::now();
    group.signal(leader, signal_for(how));
    took.push_back(Ms(creator.first_since(began) - began).count());
    if (how == "stop") {
      group.signal(leader, SIGCONT);
    } else {
      group.wait(leader);
      group.start(leader);
    }
  }
  std::ranges::sort(took);
  std::printf("%-5s %5d times: p50 %.0f ms, p99 %.0f ms, p99.9 %.0f ms, longest %.0f ms; %zu creates failed\n",
              how.c_str(), times, percentile(took, 0.5), percentile(took, 0.99), percentile(took, 0.999), took.back(),
              creator.failed());
}

// Busy processes, two for each processor.
class Load {
 public:
  Load() {
    for (unsigned i = 0; i < 2 * std::thread::hardware_concurrency(); ++i) {
      const pid_t one = fork();
      if (one == 0) {
        prctl(PR_SET_PDEATHSIG, SIGKILL);
        for (volatile std::uint64_t count = 0;; count = count + 1) {
        }
      }
      processes_.push_back(one);
    }
  }
  Load(const Load&) = delete;
  Load& operator=(const Load&) = delete;
  ~Load() {
    for (pid_t one : processes_) {
      kill(one, SIGKILL);
      waitpid(one, nullptr, 0);
    }
  }

 private:
  std::vector<pid_t> processes_;
};

void measure_calm(const MasterGroup::Options& options, int seconds) {
  MasterGroup group(options, 3);
  client::Blocking client(group.client_settings());
  (void)whole_group(client, group);
  const auto term = [&client] {
    auto listed = client.run<bus::ListMasters::Reply>([](client::Filesystem& fs) { return fs.masters(); });
    CHECK(listed, "a leader answers");
    return listed->term;
  };
  const std::uint64_t before = term();
  {
    const Load load;
    Creator creator(group.client_settings());
    std::this_thread::sleep_for(std::chrono::seconds(seconds));
  }
  std::printf("%d s under load: %llu elections\n", seconds, static_cast<unsigned long long>(term() - before));
}

// Clients that each subscribe to the creation of directories.
class Subscribers {
 public:
  Subscribers(const MasterGroup& group, int count) {
    for (int i = 0; i < count; ++i) {
      clients_.push_back(std::make_unique<client::Blocking>(group.client_settings()));
      clients_.back()->start<void>([this](client::Filesystem& fs) { return follow(fs); },
                                   [this](const Result<>& ended) { note_end(ended); });
    }
  }

  // Waits until each subscriber has received so many events. Returns false after a failure, or after a minute.
  bool wait_for_events(std::size_t each) const {
    const Clock::time_point deadline = Clock::now() + std::chrono::minutes(1);
    while (received_ < each * clients_.size() && failed_ == 0 && Clock::now() < deadline)
      std::this_thread::sleep_for(std::chrono::milliseconds(10));
    return received_ == each * clients_.size() && failed_ == 0;
  }
  std::size_t failed() const { return failed_; }

 private:
  Task<> follow(client::Filesystem& fs) {
    client::Subscriber subscriber(fs, {.filter = {}, .from = bus::ReadFrom::beginning});
    while (true) {
      const std::vector<bus::Event> events = co_await subscriber.next();
      for (const bus::Event& event : events) received_ += event.kind == "dir.created";
    }
  }
  void note_end(const Result<>& ended) {
    if (ended || ended.error().code == Code::cancelled) return;
    if (failed_++ == 0) std::fprintf(stderr, "a subscriber failed: %s\n", ended.error().text().c_str());
  }

  std::atomic<std::size_t> received_ = 0, failed_ = 0;
  std::vector<std::unique_ptr<client::Blocking>> clients_;  // last, because their threads use the counters
};

bool check_subscribers(const MasterGroup::Options& options, int count, const std::string& how) {
  constexpr std::chrono::seconds kAftermath(10);  // in which late reconnections could still cause an election
  MasterGroup group(options, 3);
  client::Blocking client(group.client_settings());
  const auto make_directory = [&client](const std::string& path) {
    return bool(client.run<void>([path](client::Filesystem& fs) -> Task<> { (void)co_await fs.make_directory(path); }));
  };
  const Subscribers subscribers(group, count);
  if (!make_directory("/before") || !subscribers.wait_for_events(1))
    return std::fprintf(stderr, "not all subscribers have received the first event\n"), false;

  const std::size_t leader = whole_group(client, group);
  const std::size_t before = group.elections_won();
  const Clock::time_point began = Clock::now();
  group.signal(leader, signal_for(how));
  const bool delivered = make_directory("/after") && subscribers.wait_for_events(2);
  const double took = Ms(Clock::now() - began).count();
  std::this_thread::sleep_for(kAftermath);
  const std::size_t elections = group.elections_won() - before;
  std::printf("%-5s %d subscribers: %s had the next event after %.0f ms; %zu failed; %zu elections (1 is needed)\n",
              how.c_str(), count, delivered ? "all" : "NOT all", took, subscribers.failed(), elections);
  return delivered && subscribers.failed() == 0 && elections == 1;
}

struct Speed {
  double creates = 0, lookups = 0;  // per second
  double create_cpu = 0;            // CPU microseconds of all masters per create
};

Task<> work(client::Filesystem& fs, int worker, bool create, Instant end, std::uint64_t* count) {
  for (std::uint64_t i = 0; fs.executor().now() < end; ++i) {
    const std::string path = "/d" + std::to_string(worker) + "/" + std::to_string(create ? i : i % 100);
    if (create) {
      (void)co_await fs.create(path);
    } else {
      (void)co_await fs.stat(path);
    }
    ++*count;
  }
}

Speed measure_speed(const MasterGroup::Options& options, unsigned masters, int tasks, Duration time) {
  MasterGroup group(options, masters);
  client::Blocking client(group.client_settings());
  Speed speed;
  auto all = [tasks, time](bool create) {
    return [tasks, create, time](client::Filesystem& fs) -> Task<std::uint64_t> {
      std::uint64_t count = 0;
      std::vector<Task<>> workers;
      for (int i = 0; i < tasks; ++i) {
        if (create) (void)co_await fs.make_directory("/d" + std::to_string(i)).outcome();
        workers.push_back(work(fs, i, create, fs.executor().now() + time, &count));
      }
      for (const Result<>& one : co_await all_of(std::move(workers))) {
        if (!one) co_await fail(Error(one.error()));
      }
      co_return count;
    };
  };
  const double before = group.cpu();
  const Result<std::uint64_t> creates = client.run<std::uint64_t>(all(true));
  CHECK(creates, "creates succeed");
  speed.creates = static_cast<double>(*creates) / to_seconds(time);
  speed.create_cpu = (group.cpu() - before) * 1e6 / static_cast<double>(*creates);
  const Result<std::uint64_t> lookups = client.run<std::uint64_t>(all(false));
  CHECK(lookups, "lookups succeed");
  speed.lookups = static_cast<double>(*lookups) / to_seconds(time);
  return speed;
}

int run(int argc, char** argv) {
  log::set_level(log::Level::off);
  std::string how = "kill";
  int times = 100, seconds = 0, calm = 0, tasks = 256, subscribers = 0;
  if (argc < 2) return std::fprintf(stderr, "usage: failover_bench BIN [options]\n"), 2;
  MasterGroup::Options options{.binaries = argv[1]};
  for (int i = 2; i < argc; ++i) {
    const std::string option = argv[i];
    if (option == "--keys") {
      options.keys = true;
      continue;
    }
    if (++i == argc) return std::fprintf(stderr, "%s needs a value\n", option.c_str()), 2;
    if (option == "--times") times = std::stoi(argv[i]);
    if (option == "--how") how = argv[i];
    if (option == "--speed") seconds = std::stoi(argv[i]);
    if (option == "--calm") calm = std::stoi(argv[i]);
    if (option == "--tasks") tasks = std::stoi(argv[i]);
    if (option == "--subscribers") subscribers = std::stoi(argv[i]);
    if (option == "--directory") options.directory = argv[i];
  }
  if (subscribers > 0) return check_subscribers(options, subscribers, how) ? 0 : 1;
  if (calm > 0) {
    measure_calm(options, calm);
    return 0;
  }
  if (seconds == 0) {
    measure_failover(options, times, how);
    return 0;
  }
  for (int round = 0; round < 3; ++round) {
    const Duration time = std::chrono::seconds(seconds);
    const Speed one = measure_speed(options, 1, tasks, time);
    const Speed three = measure_speed(options, 3, tasks, time);
    std::printf(
        "creates/s %.0f and %.0f (%.0f %%), lookups/s %.0f and %.0f (%.0f %%), CPU of a create %.0f and %.0f us\n",
        one.creates, three.creates, 100 * three.creates / one.creates, one.lookups, three.lookups,
        100 * three.lookups / one.lookups, one.create_cpu, three.create_cpu);
    std::fflush(stdout);
  }
  return 0;
}

}  // namespace
}  // namespace gfs::bench

int main(int argc, char** argv) { return gfs::bench::run(argc, argv); }
