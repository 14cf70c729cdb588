#include "tests/sim/workload/watchers.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "base/mutant.h"
#include "master/state/event_builder.h"
#include "master/state/state.h"
#include "tests/sim/cluster/clocks.h"
#include "tests/sim/cluster/master_log.h"
#include "tests/sim/workload/client.h"

namespace gfs::sim {

namespace {

constexpr std::string_view kDirectory = "/g4/d";  // all clients use and rename it

std::string text(const bus::Event& event) {
  return fmt::format("{} {} {} {}", event.position().text(), event.kind, event.path, event.target);
}

// Follows the rule in docs/guide/events.md, independently of the master's code.
bool wanted(const bus::EventFilter& filter, const bus::Event& event) {
  if (event.kind == "epoch.began") return true;
  if (!filter.kinds.empty()) return event.kind.starts_with(filter.kinds[0]);
  if (filter.path.empty()) return true;
  const bool of_tree =
      event.kind != "dir.created" &&
      (event.kind.starts_with("dir.") || event.kind.starts_with("snapshot.") || event.kind == "policy.changed");
  for (const std::string& path : {event.path, event.target}) {
    if (path == filter.path || path.starts_with(filter.path + "/")) return true;
    if (of_tree && !path.empty() && (path == "/" || filter.path.starts_with(path + "/"))) return true;
  }
  return false;
}

std::vector<bus::Event> events_of_log(const MasterLogs& logs, std::uint64_t chunk_size) {
  const ScopedMutant sound("");
  master::MasterState state(chunk_size);
  master::EventBuilder events(state);
  for (const master::LogRecord& record : master_log(logs)) {
    Result<master::Op> op = master::decode_op(record.op);
    if (op) state.apply(*op, record.header.index);
  }
  return events.take();
}

}  // namespace

struct Watchers::Life : ClientProcess {
  using ClientProcess::ClientProcess;
  TaskGroup tasks;
};

Watchers::Watchers(SimExecutor& world, bus::SimNetwork& network, const Plan& plan)
    : world_(world), network_(network), plan_(plan), random_(plan.seed * 31 + 0xe7e), watchers_(3) {
  for (std::size_t i = 0; i < watchers_.size(); ++i) {
    watchers_[i].host = "watcher" + std::to_string(i);
    watchers_[i].subscription.from = bus::ReadFrom::beginning;
    watchers_[i].subscription.bytes =
        random_.chance(0.5) ? 1 << 20 : 300;  // 300: the events of one log entry need several answers
  }
  watchers_[1].subscription.filter.path = kDirectory;
  watchers_[2].subscription.filter.kinds = {"chunk."};
}

Watchers::~Watchers() = default;

void Watchers::start(ClientKey key) {
  key_ = std::move(key);
  for (Watcher& watcher : watchers_) begin(watcher);
}

void Watchers::begin(Watcher& watcher) {
  const std::uint64_t seed = plan_.seed * 6151 + ++watcher.lives * 1299721;
  watcher.life = std::make_unique<Life>(world_, network_, watcher.host, seed, client_settings(plan_), key_);
  start_clock(watcher.life->node, clock_of(plan_, watcher.host));
  watcher.life->tasks.spawn(watch(watcher), [&watcher](Result<> ended) {
    if (!ended) watcher.wrong = "it got the error " + ended.error().text();
    watcher.finished = true;
  });
  const Duration lives = std::chrono::milliseconds(random_.between(1000, 40'000));
  world_.after(lives, [this, &watcher, number = watcher.lives] {
    if (stopping_ || watcher.finished || watcher.lives != number) return;
    watcher.life.reset();
    begin(watcher);
  });
}

Task<> Watchers::watch(Watcher& watcher) {
  std::optional<client::Subscriber> subscriber;
  while (true) {
    // At the end a single empty answer is enough: the log still grows while chunks are copied.
    if (stopping_ && std::exchange(watcher.subscription.wait, 0s) > 0s) subscriber.reset();
    // Over a long link, small answers would take longer than the time allowed for catching up.
    if (stopping_ && plan_.round_trip > 0s) watcher.subscription.bytes = 1 << 20;
    if (!subscriber) subscriber.emplace(watcher.life->filesystem, watcher.subscription);
    Result<std::vector<bus::Event>> events = co_await subscriber->next().outcome();
    if (!events && events.error().outcome() == Outcome::did_not_happen) {
      const Code code = events.error().code;
      const bool away = code == Code::unreachable || code == Code::unavailable || code == Code::overloaded ||
                        code == Code::shutting_down || code == Code::expired;
      if (!away) co_await std::move(events);
    }
    if (!events) {
      co_await watcher.life->node.sleep(100ms);
      continue;
    }
    take(watcher, *events);
    // Saved together with the effect of the events, as a consumer should.
    watcher.subscription.from = bus::ReadFrom::position;
    watcher.subscription.after = subscriber->at();
    if (stopping_ && events->empty()) co_return;
    if (!stopping_ && random_.chance(0.1))
      co_await watcher.life->node.sleep(std::chrono::seconds(random_.between(1, 8)));
  }
}

void Watchers::take(Watcher& watcher, const std::vector<bus::Event>& events) {
  for (const bus::Event& event : events) {
    if (event.position() <= watcher.last && !watcher.received.empty() && watcher.wrong.empty())
      watcher.wrong = text(event) + " came after " + watcher.last.text();
    watcher.last = event.position();
    watcher.received.push_back(text(event));
  }
}

bool Watchers::done() const {
  return std::ranges::all_of(watchers_, [](const Watcher& watcher) { return watcher.finished; });
}

std::string Watchers::under_way() const {
  std::string out;
  for (const Watcher& one : watchers_) {
    if (one.finished) continue;
    out += fmt::format(" {} is at {}, its last event is {};", one.host, one.subscription.after.text(),
                       one.received.empty() ? "nothing" : one.received.back());
  }
  return out;
}

std::size_t Watchers::received() const {
  std::size_t count = 0;
  for (const Watcher& watcher : watchers_) count += watcher.received.size();
  return count;
}

void Watchers::check(History& history, const MasterLogs& logs) const {
  const std::vector<bus::Event> all = events_of_log(logs, plan_.chunk_size);
  for (const Watcher& watcher : watchers_) {
    if (!watcher.wrong.empty()) history.found("events", watcher.host + ": " + watcher.wrong);
    std::vector<std::string> expected;
    for (const bus::Event& event : all) {
      if (event.position() <= watcher.subscription.after && wanted(watcher.subscription.filter, event))
        expected.push_back(text(event));
    }
    const auto [should, was] = std::ranges::mismatch(expected, watcher.received);
    if (should == expected.end() && was == watcher.received.end()) continue;
    history.found("events", fmt::format("{}: event {} of {} should be '{}', and is '{}'", watcher.host,
                                        should - expected.begin() + 1, expected.size(),
                                        should == expected.end() ? "none" : *should,
                                        was == watcher.received.end() ? "none" : *was));
  }
}

}  // namespace gfs::sim
