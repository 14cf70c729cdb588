// Span: one timed step of a trace, from its creation to end().
//
//   co_await trace::within(trace::Span::child("store.write"), store_.write(mutation));
//
// A span is empty, and costs nothing, if its thread has no Tracer or the work belongs to no trace. A child can start
// only while its parent is open, so a background loop does not stay in the trace of the request that started it.
//
// Use a span only on the thread that created it.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/runtime/task.h"

namespace gfs::trace {

// As in Zipkin: the two ends of a call, and of a push.
enum class Kind : std::uint8_t { local, client, server, producer, consumer };

class Span {
 public:
  // Starts a child of the current span.
  static Span child(std::string_view name, Kind kind = Kind::local) {
    return current.use == 0 ? Span() : below_current(name, kind);
  }
  // Like child(), but starts a new trace if there is no current span and this thread exports traces.
  static Span operation(std::string_view name, Kind kind = Kind::local);
  // Starts a trace that all nodes keep for a while, so that it can be fetched (Tracer::take_inspected).
  static Span inspected(std::string_view name);
  // Starts a child of a span in another process. Returns an empty span unless `context` has the format of context().
  static Span continued(std::string_view context, std::string_view name, Kind kind);

  Span() = default;
  Span(Span&& other) noexcept : ref_(std::exchange(other.ref_, {})) {}
  Span& operator=(Span&& other) noexcept {
    std::swap(ref_, other.ref_);
    return *this;
  }
  ~Span() { end(Code::cancelled); }

  explicit operator bool() const { return ref_.use != 0; }
  Ref ref() const { return ref_; }
  // Records the peer's address and the size of the data.
  void describe(std::string_view peer, std::uint64_t bytes);
  // Returns the value for Envelope::trace, in B3's single-header format: TRACE-SPAN-FLAG.
  std::string context() const;

  void end(Code code) {
    if (ref_.use != 0) close(code);
  }
  template <class T>
  void end(const Result<T>& result) {
    end(result ? Code::ok : result.error().code);
  }

 private:
  explicit Span(Ref ref) : ref_(ref) {}
  static Span below_current(std::string_view name, Kind kind);
  void close(Code code);

  Ref ref_;
};

// Whether the span is open, and will be exported regardless of its outcome.
bool is_sampled(Ref span);
// Returns the span's trace id in hex, or an empty string if the span is not open.
std::string id_of(Ref span);

template <class T>
Task<T> end_with(Span span, Task<T> task) {
  Result<T> result = co_await std::move(task).outcome();
  span.end(result);
  co_return co_await std::move(result);
}

// Runs the task inside the span, and ends the span with its result. The task must not have started.
template <class T>
Task<T> within(Span span, Task<T> task) {
  if (!span) return task;
  task.frame()->span = span.ref();
  return end_with(std::move(span), std::move(task));
}

}  // namespace gfs::trace
