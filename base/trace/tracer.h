// Tracer: keeps the spans of one thread, and decides which of them are exported.
//
// The node that starts a trace decides whether it is sampled. Spans of unsampled traces are kept briefly in a ring
// buffer. If a span is slow or fails, its trace becomes sampled, including the spans that are still in the ring. The
// callers are then slow or fail as well, so each node along the path exports its part.
//
// The tracer has its own random generator and sets no timers, so it does not affect a simulation.
//
// A thread has at most one Tracer, and must create and destroy it itself.
#pragma once

#include <deque>
#include <memory>
#include <vector>

#include "base/random.h"
#include "base/runtime/executor.h"
#include "base/trace/record.h"
#include "base/trace/settings.h"

namespace gfs::trace {

struct Counts {
  std::uint64_t exported = 0, dropped = 0;  // spans
};

class Sink {
 public:
  virtual ~Sink() = default;
  // Never waits for a disk or the network.
  virtual void take(Record record) = 0;
  virtual Counts counts() const = 0;
};

class Tracer {
 public:
  static constexpr std::size_t kOpenMax = 4096, kRecentMax = 1024, kInspectedMax = 16384;  // spans
  static constexpr std::size_t kKeptMax = 100;  // slow or failed traces per second; limits exports under overload
  static constexpr Duration kInspectedKept = 10min;

  // If `sink` is null, nothing is exported and no trace starts automatically.
  Tracer(Executor& executor, std::uint64_t seed, Origin origin, const Settings& settings = {},
         std::unique_ptr<Sink> sink = nullptr);
  Tracer(const Tracer&) = delete;
  Tracer& operator=(const Tracer&) = delete;
  ~Tracer();

  // Returns this thread's tracer, or null.
  static Tracer* here();

  // Removes and returns up to `most` finished spans of a trace that Span::inspected() started.
  std::vector<Record> take_inspected(TraceId trace, std::size_t most);
  // Drops inspected spans that were not fetched in time.
  void expire();
  const Origin& origin() const { return origin_; }
  Counts counts() const;

  // For Span.
  bool exports() const { return sink_ != nullptr; }
  Context new_trace();
  Ref begin(Context parent, std::string_view name, Kind kind);
  Record* find(Ref span);
  void end(Ref span, Code code);

 private:
  struct Slot {
    std::uint32_t use = 0;  // 0: free
    Record record;
  };

  void keep(TraceId trace);
  Record with_wall_time(Record record) const;

  // Set once.
  Executor& executor_;
  const Origin origin_;
  const std::uint32_t one_in_;
  const Duration slow_;
  const std::unique_ptr<Sink> sink_;

  // State.
  Random random_;
  std::vector<Slot> open_;
  std::vector<std::uint32_t> free_;
  std::uint32_t last_use_ = 0;
  std::vector<Record> recent_;
  std::size_t next_recent_ = 0;
  std::deque<Record> inspected_;
  std::int64_t kept_second_ = 0;  // the second to which kept_ applies
  std::size_t kept_ = 0;
  std::uint64_t dropped_ = 0;
};

}  // namespace gfs::trace
