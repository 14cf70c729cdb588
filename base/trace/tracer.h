// Tracer: keeps the spans of one thread, and decides which of them are exported.
//
// Whether a trace is sampled is decided where it begins. The spans of other traces stay in a ring for a moment. If one
// of them is slow or fails, its trace counts as sampled from then on, with what the ring still has of it. Its callers are
// then slow or fail, too, so each node on the way exports its part.
//
// It has its own random numbers, and sets no timer: a simulated run is the same with it and without.
//
// At most one for each thread, which makes and destroys it.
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
  static constexpr std::size_t kKeptMax = 100;  // slow or failed traces a second: under overload all are
  static constexpr Duration kInspectedKept = 10min;

  // `sink`: null: nothing is exported, and no trace begins here by itself.
  Tracer(Executor& executor, std::uint64_t seed, Origin origin, const Settings& settings = {},
         std::unique_ptr<Sink> sink = nullptr);
  Tracer(const Tracer&) = delete;
  Tracer& operator=(const Tracer&) = delete;
  ~Tracer();

  // This thread's; null: it has none.
  static Tracer* here();

  // Ended spans of a trace that Span::inspected() began, at most so many. Each is given once.
  std::vector<Record> take_inspected(TraceId trace, std::size_t most);
  // Drops those that nobody has fetched in time.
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
  Record dated(Record record) const;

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
  std::int64_t kept_in_ = 0;  // this second
  std::size_t kept_ = 0;
  std::uint64_t dropped_ = 0;
};

}  // namespace gfs::trace
