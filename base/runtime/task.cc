#include "base/runtime/task.h"

#include <deque>

namespace gfs::detail {

namespace {

// The thread's coroutines that are ready to run. While one runs, others are only queued; the call that finds the queue
// idle runs them all. So a resumed coroutine never runs on the stack of another one.
struct ReadyQueue {
  std::deque<Frame*> frames;  // nullptr where a frame was destroyed while it waited here
  bool running = false;
};

ReadyQueue& ready_queue() {
  thread_local ReadyQueue queue;
  return queue;
}

thread_local bool keeps_exceptions = false;

}  // namespace

Error exception_error() {
  if (!keeps_exceptions) std::terminate();
  try {
    throw;
  } catch (const std::exception& thrown) {
    return {Code::internal, fmt::format("an exception: {}", thrown.what()), {}};
  } catch (...) {
    return {Code::internal, "an exception that is no std::exception", {}};
  }
}

void schedule(Frame* frame) {
  CHECK(!frame->queued, "a coroutine is resumed once at a time");
  ReadyQueue& queue = ready_queue();
  frame->queued = true;
  queue.frames.push_back(frame);
  if (queue.running) return;
  queue.running = true;
  const trace::Scope outer({});
  const Activity before = switch_activity(frame->activity);
  while (!queue.frames.empty()) {
    Frame* next = queue.frames.front();
    queue.frames.pop_front();
    if (next == nullptr) continue;
    next->queued = false;
    trace::current = next->span;
    switch_activity(next->activity);
    if (next->finished) {
      std::move_only_function<void()> done = std::move(next->on_finished);
      done();  // usually destroys the frame
    } else {
      next->handle.resume();
    }
  }
  switch_activity(before);
  queue.running = false;
}

void start(Frame* frame) {
  const trace::Scope scope(frame->span);
  frame->handle.resume();
}

void forget(Frame* frame) {
  for (Frame*& queued : ready_queue().frames) {
    if (queued == frame) queued = nullptr;
  }
}

void finish(Frame* frame) {
  frame->finished = true;
  while (true) {
    if (frame->on_finished) {
      schedule(frame);
      return;
    }
    if (!frame->armed) return;  // the parent checks the result in its co_await, or there is none
    Frame* parent = frame->waiter;
    frame->armed = false;
    if (!frame->propagates || !frame->failed()) {
      schedule(parent);
      return;
    }
    parent->fail_with(frame->take_error());
    parent->finished = true;
    frame = parent;
  }
}

void finish_with(Frame* frame, Error&& error) noexcept {
  frame->fail_with(std::move(error));
  finish(frame);
}

bool await_child(Frame* parent, Frame* child, bool propagates) noexcept {
  child->waiter = parent;
  child->propagates = propagates;
  start(child);
  if (!child->finished) {
    child->armed = true;
    return true;
  }
  if (!propagates || !child->failed()) return false;
  finish_with(parent, child->take_error());
  return true;
}

void destroy(Frame* frame) noexcept {
  if (frame->queued) forget(frame);
  frame->handle.destroy();
}

}  // namespace gfs::detail

void gfs::keep_exceptions() { detail::keeps_exceptions = true; }
