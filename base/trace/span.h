// Span: one timed step of a trace, from its creation to end().
//
//   co_await trace::within(trace::Span::child("store.write"), store_.write(mutation));
//
// A span is empty, and costs nothing, if its thread has no Tracer or the work belongs to no trace. A child begins only
// while its parent is open: a loop that some request has started does not stay in that request's trace.
//
// Lives on the thread that made it.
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
  // A step of the current span.
  static Span child(std::string_view name, Kind kind = Kind::local) {
    return current.use == 0 ? Span() : below_current(name, kind);
  }
  // The same, or else the beginning of a trace, if this thread exports any.
  static Span operation(std::string_view name, Kind kind = Kind::local);
  // The beginning of a trace that all nodes keep for a while, so that it can be fetched (Tracer::take_inspected).
  static Span inspected(std::string_view name);
  // A step of another process's span. Empty if `context` is not what context() gives.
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
  // The other end's address, and the size of the data.
  void describe(std::string_view peer, std::uint64_t bytes);
  // For Envelope::trace, in B3's single form: TRACE-SPAN-FLAG.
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

// Whether that span is open, and is exported however it ends.
bool is_sampled(Ref span);
// The id of that span's trace in hex; empty: it is not open.
std::string id_of(Ref span);

template <class T>
Task<T> end_with(Span span, Task<T> task) {
  Result<T> result = co_await std::move(task).outcome();
  span.end(result);
  co_return co_await std::move(result);
}

// The task, which has not started, runs within the span and ends it.
template <class T>
Task<T> within(Span span, Task<T> task) {
  if (!span) return task;
  task.frame()->span = span.ref();
  return end_with(std::move(span), std::move(task));
}

}  // namespace gfs::trace
