// Task<T>: a Result<T> that arrives later. Future<T>/Promise<T>: the only connection between coroutines and callbacks.
//
//   Task<Written> write(WriteChunk ask) {
//     Bytes data = co_await staging_.take(ask.data);     // the value, or this task ends with the same error
//     co_await check(ask);                               // a plain Result works too
//     if (data.empty()) co_await fail(Code::malformed, "write of nothing");
//     Result<Applied> done = co_await apply(ask).outcome();   // where the failure itself is interesting
//     co_return Written{...};
//   }
//
// Rules
// * A task is lazy: it runs when awaited, or when a TaskGroup (base/runtime/task_group.h) spawns it.
// * An error ends the awaiting task without an exception. Its frame stays suspended until its owner destroys it, and
//   then its locals are destroyed in the usual order.
// * Destroying a task cancels it, with everything that it waits for. A task must never destroy the task that runs it.
// * The depth of the stack depends on how awaits nest in the source, never on how long a loop runs, also at -O0 and
//   with sanitizers. If a child finishes at once, its parent continues without suspending (await_suspend returns bool).
//   Everything that resumes later goes through one queue per thread.
// * A task, its futures and its promises belong to the thread of their executor.
// * There are no exceptions here, and one ends the process. Only threads that run an application's work keep them
//   (keep_exceptions): there the task ends with an error.
// * Coroutine parameters are values, as the caller's temporaries may be gone. Give lambdas and messages a name on a
//   line of their own before awaiting.
#pragma once

#if !defined(__clang__)
#error "These headers need clang 19: GCC miscompiles coroutines. With any other compiler use gfs.h or gfs.hpp."
#endif

#include <coroutine>
#include <exception>
#include <functional>
#include <memory>
#include <optional>
#include <type_traits>
#include <utility>

#include "base/check.h"
#include "base/result.h"
#include "base/runtime/activity.h"

namespace gfs {

// From now on an exception in a task of this thread is the task's error (internal).
void keep_exceptions();

template <class T = void>
class [[nodiscard]] Task;

namespace detail {

// The state of one coroutine.
class Frame {
 public:
  Frame() = default;
  Frame(const Frame&) = delete;
  Frame& operator=(const Frame&) = delete;

  virtual void fail_with(Error error) = 0;
  virtual bool failed() const = 0;
  virtual Error take_error() = 0;

  std::coroutine_handle<> handle;
  trace::Ref span = trace::current;
  Activity activity;
  Frame* waiter = nullptr;  // the frame that awaits this one, and is suspended for it if `armed`
  bool armed = false;       // the waiter is suspended, and must be resumed
  bool propagates = false;  // an error of this frame also ends the waiter
  bool finished = false;
  bool queued = false;                          // is in the thread's ready queue
  std::move_only_function<void()> on_finished;  // of a root (TaskGroup); runs from the ready queue

 protected:
  ~Frame() = default;
};

// Runs the frame (or its on_finished, if it has finished) when no other coroutine of this thread runs.
void schedule(Frame* frame);
// Runs a frame now, within the coroutine that awaits it.
void start(Frame* frame);
// Removes a frame from the ready queue before it is destroyed.
void forget(Frame* frame);
// Called when the frame has its result: resumes the waiter.
void finish(Frame* frame);

// The exception that is being handled, as the error of a task. Ends the process, unless this thread keeps exceptions.
Error exception_error();

// Ends a frame with an error.
void finish_with(Frame* frame, Error&& error) noexcept;
// Starts a child within its parent's co_await. Returns whether the parent must stay suspended.
bool await_child(Frame* parent, Frame* child, bool propagates) noexcept;
// Destroys a coroutine where it is suspended.
void destroy(Frame* frame) noexcept;

// The argument of await_suspend(), which as a template would be compiled for each pair of result types.
struct Suspended {
  template <class P>
  Suspended(std::coroutine_handle<P> handle) noexcept : frame(&handle.promise()) {}
  Frame* frame;
};

struct FinalAwaiter {
  bool await_ready() const noexcept { return false; }
  void await_suspend(Suspended own) const noexcept { finish(own.frame); }
  void await_resume() const noexcept {}
};

template <class T>
class TaskPromise;

template <class T>
struct ResultAwaiter {
  Result<T> result;
  bool await_ready() const noexcept { return result.has_value(); }
  void await_suspend(Suspended own) noexcept { finish_with(own.frame, std::move(result).error()); }
  T await_resume() {
    if constexpr (!std::is_void_v<T>) return std::move(*result);
  }
};

// The error is a temporary of the awaiting expression.
struct FailureAwaiter {
  Error* error;
  bool await_ready() const noexcept { return false; }
  void await_suspend(Suspended own) const noexcept { finish_with(own.frame, std::move(*error)); }
  void await_resume() const noexcept {}
};

template <class T>
concept Passable = !std::is_lvalue_reference_v<T>;

template <class T>
class PromiseBase : public Frame {
 public:
  void fail_with(Error error) override { result.emplace(std::unexpect, std::move(error)); }
  bool failed() const override { return result.has_value() && !result->has_value(); }
  Error take_error() override { return std::move(*result).error(); }

  // The defaults name the coroutine.
  std::suspend_always initial_suspend(const char* name = __builtin_FUNCTION(),
                                      const char* file = __builtin_FILE_NAME()) noexcept {
    activity = {name, file};
    return {};
  }
  FinalAwaiter final_suspend() noexcept { return {}; }
  void unhandled_exception() noexcept { fail_with(exception_error()); }

  template <class U>
  ResultAwaiter<U> await_transform(Result<U> awaited) {
    return {std::move(awaited)};
  }
  FailureAwaiter await_transform(std::unexpected<Error>&& error) noexcept { return {&error.error()}; }
  ResultAwaiter<void> await_transform(const std::unexpected<Error>& error) { return {Result<void>(error)}; }
  template <Passable A>
    requires requires(A& a) { a.await_ready(); }
  A&& await_transform(A&& awaiter) {
    return std::move(awaiter);
  }
  template <Passable A>
    requires requires(A& a) { std::move(a).wait(); }
  auto await_transform(A&& awaited) {
    return std::move(awaited).wait();
  }

  std::optional<Result<T>> result;

 protected:
  ~PromiseBase() = default;
};

template <class T>
class TaskPromise final : public PromiseBase<T> {
 public:
  Task<T> get_return_object();
  template <class U>
    requires std::is_convertible_v<U&&, Result<T>>
  void return_value(U&& value) {
    this->result.emplace(std::forward<U>(value));
  }
};

template <>
class TaskPromise<void> final : public PromiseBase<void> {
 public:
  Task<void> get_return_object();
  void return_void() { result.emplace(); }
};

// Starts the child inside the parent's co_await; suspends the parent only if the child does not finish at once.
template <class T, bool kPropagates>
struct TaskAwaiter {
  Task<T> task;

  bool await_ready() const noexcept { return false; }
  bool await_suspend(Suspended parent) noexcept { return await_child(parent.frame, task.frame(), kPropagates); }
  std::conditional_t<kPropagates, T, Result<T>> await_resume() {
    if constexpr (!kPropagates) {
      return std::move(*task.promise()->result);
    } else if constexpr (!std::is_void_v<T>) {
      return std::move(**task.promise()->result);
    }
  }
};

}  // namespace detail

template <class T>
class [[nodiscard]] Task {
 public:
  using promise_type = detail::TaskPromise<T>;

  Task() = default;
  explicit Task(promise_type* promise) : promise_(promise) {}
  Task(Task&& other) noexcept : promise_(std::exchange(other.promise_, nullptr)) {}
  Task& operator=(Task&& other) noexcept {
    if (this != &other) {
      reset();
      promise_ = std::exchange(other.promise_, nullptr);
    }
    return *this;
  }
  ~Task() { reset(); }

  bool valid() const { return promise_ != nullptr; }
  bool finished() const { return promise_ != nullptr && promise_->finished; }

  // co_await task().outcome() gives the Result<T> itself.
  detail::TaskAwaiter<T, false> outcome() && { return {std::move(*this)}; }

  // For TaskGroup and the awaiters.
  detail::TaskAwaiter<T, true> wait() && { return {std::move(*this)}; }
  detail::Frame* frame() const { return promise_; }
  promise_type* promise() const { return promise_; }
  // Cancels: destroys the coroutine where it is suspended.
  void reset() {
    if (promise_ != nullptr) detail::destroy(std::exchange(promise_, nullptr));
  }

 private:
  promise_type* promise_ = nullptr;
};

namespace detail {

template <class T>
Task<T> TaskPromise<T>::get_return_object() {
  this->handle = std::coroutine_handle<TaskPromise<T>>::from_promise(*this);
  return Task<T>(this);
}

inline Task<void> TaskPromise<void>::get_return_object() {
  this->handle = std::coroutine_handle<TaskPromise<void>>::from_promise(*this);
  return Task<void>(this);
}

template <class T>
struct FutureState {
  std::optional<Result<T>> result;
  Frame* waiter = nullptr;
  bool propagates = false;
};

}  // namespace detail

// The receiving end, awaited at most once. The result is dropped if it (or the task that awaits it) is destroyed.
template <class T>
class [[nodiscard]] Future {
 public:
  explicit Future(std::shared_ptr<detail::FutureState<T>> state) : state_(std::move(state)) {}

  bool ready() const { return state_->result.has_value(); }

  template <bool kPropagates>
  struct Awaiter {
    std::shared_ptr<detail::FutureState<T>> state;
    explicit Awaiter(std::shared_ptr<detail::FutureState<T>> s) : state(std::move(s)) {}
    Awaiter(Awaiter&&) noexcept = default;
    ~Awaiter() {
      if (state) state->waiter = nullptr;
    }
    bool await_ready() const noexcept {
      return state->result.has_value() && (!kPropagates || state->result->has_value());
    }
    template <class P>
    void await_suspend(std::coroutine_handle<P> handle) {
      detail::Frame* frame = &handle.promise();
      if (state->result.has_value()) {  // only an error that ends the waiter
        frame->fail_with(std::move(*state->result).error());
        detail::finish(frame);
        return;
      }
      CHECK(state->waiter == nullptr, "a future is awaited once");
      state->waiter = frame;
      state->propagates = kPropagates;
    }
    auto await_resume() {
      if constexpr (!kPropagates) {
        return Result<T>(std::move(*state->result));
      } else if constexpr (!std::is_void_v<T>) {
        return T(std::move(**state->result));
      }
    }
  };

  Awaiter<false> outcome() && { return Awaiter<false>(std::move(state_)); }
  Awaiter<true> wait() && { return Awaiter<true>(std::move(state_)); }

 private:
  std::shared_ptr<detail::FutureState<T>> state_;
};

// The sending end. The first set() counts, later ones are ignored. A promise destroyed without set() gives
// Code::cancelled.
template <class T>
class Promise {
 public:
  Promise() : state_(std::make_shared<detail::FutureState<T>>()) {}
  Promise(Promise&&) noexcept = default;
  Promise& operator=(Promise&& other) noexcept {
    if (this != &other) {
      drop();
      state_ = std::move(other.state_);
    }
    return *this;
  }
  ~Promise() { drop(); }

  // Once.
  Future<T> future() { return Future<T>(state_); }

  void set(Result<T> result) {
    if (!state_ || state_->result.has_value()) return;
    state_->result.emplace(std::move(result));
    detail::Frame* waiter = std::exchange(state_->waiter, nullptr);
    if (waiter == nullptr) return;
    if (state_->propagates && !state_->result->has_value()) {
      waiter->fail_with(std::move(*state_->result).error());
      detail::finish(waiter);
    } else {
      detail::schedule(waiter);
    }
  }

  // Whether the future is gone.
  bool abandoned() const { return !state_ || state_.use_count() == 1; }
  bool is_set() const { return !state_ || state_->result.has_value(); }

 private:
  void drop() {
    if (state_ && !state_->result.has_value()) set(fail(Code::cancelled, "dropped without an answer"));
  }

  std::shared_ptr<detail::FutureState<T>> state_;
};

}  // namespace gfs
