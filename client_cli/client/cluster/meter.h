// Meter: measures a client's operations, including their retries, for metrics and traces.
//
// Owned by MasterClient; one thread.
#pragma once

#include <array>
#include <map>

#include "base/monitoring/sheet.h"
#include "base/runtime/executor.h"
#include "base/trace/span.h"

namespace gfs::client {

class Meter {
 public:
  // A read or write covers up to 1 MiB, and an append covers one batch. `metadata` is any request to a master.
  enum class Op : std::uint8_t { read, write, append, sync, metadata };

  explicit Meter(Executor& executor) : executor_(executor) {}

  template <class T>
  Task<T> measure(Op op, Task<T> task) {
    trace::Span span = trace::Span::operation(kNames[std::to_underlying(op)]);
    task.frame()->span = span.ref();
    const Instant begun = executor_.now();
    Result<T> result = co_await std::move(task).outcome();
    note(op, begun, span, result ? Code::ok : result.error().code);
    co_return std::move(result);
  }
  void note_retry(Op op, Code reason) { ++retries_[{op, reason}]; }
  void note_hedge(bool won) { ++(won ? hedges_won_ : hedges_lost_); }

  void observe(Sheet& sheet) const;

 private:
  static constexpr std::array<std::string_view, 5> kNames{"read", "write", "append", "sync", "metadata"};

  void note(Op op, Instant begun, trace::Span& span, Code code);

  Executor& executor_;
  std::array<LatenciesByEnd, kNames.size()> times_;
  std::map<std::pair<Op, Code>, std::uint64_t> retries_;
  std::uint64_t hedges_won_ = 0, hedges_lost_ = 0;
};

}  // namespace gfs::client
