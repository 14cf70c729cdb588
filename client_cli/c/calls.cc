// gfs_calls: the completion queue for asynchronous calls.
#include "client_cli/c/calls.h"

#include <sys/eventfd.h>
#include <unistd.h>

#include <deque>
#include <map>
#include <mutex>
#include <thread>

#include "base/runtime/signals_blocked.h"
#include "base/runtime/unique_fd.h"

using namespace gfs;  // the C API is in the global namespace

namespace {

struct Finished {
  std::uint64_t id = 0;
  Result<c::Returned> returned = c::Returned{};
};

// Filled on the threads of clients, some of which may outlive the gfs_calls.
class Results {
 public:
  void put(Finished one) {
    const std::lock_guard lock(mutex_);
    if (finished_.empty()) (void)::eventfd_write(descriptor_.get(), 1);
    finished_.push_back(std::move(one));
  }
  bool take(Finished& to) {
    const std::lock_guard lock(mutex_);
    if (finished_.empty()) return false;
    to = std::move(finished_.front());
    finished_.pop_front();
    eventfd_t ignored = 0;
    if (finished_.empty()) (void)::eventfd_read(descriptor_.get(), &ignored);
    return true;
  }
  int descriptor() const { return descriptor_.get(); }

 private:
  const UniqueFd descriptor_{::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)};
  std::mutex mutex_;
  std::deque<Finished> finished_;
};

// Runs the calls that block, on a few threads that exist only while there are such calls.
class LongCalls : public std::enable_shared_from_this<LongCalls> {
 public:
  explicit LongCalls(std::shared_ptr<Results> results) : results_(std::move(results)) {}

  void start(std::uint64_t id, c::Call call) {
    const std::lock_guard lock(mutex_);
    if (threads_ < kThreadsMax) start_thread();
    waiting_.push_back({std::move(call), cancelled_.emplace(id, false)});
  }
  void cancel(std::uint64_t id) {
    const std::lock_guard lock(mutex_);
    for (auto [one, end] = cancelled_.equal_range(id); one != end; ++one) one->second = true;
  }

 private:
  static constexpr std::size_t kThreadsMax = 8;

  using Flags = std::multimap<std::uint64_t, std::atomic<bool>>;
  struct Waiting {
    c::Call call;
    Flags::iterator cancelled;
  };

  void start_thread() {
    const SignalsBlocked blocked;
    std::thread([self = shared_from_this()] { self->work(); }).detach();
    ++threads_;
  }

  void work() {
    std::unique_lock lock(mutex_);
    while (!waiting_.empty()) {
      Waiting next = std::move(waiting_.front());
      waiting_.pop_front();
      lock.unlock();
      Finished finished{next.cancelled->first};
      try {
        finished.returned = next.call.long_work(next.cancelled->second);
      } catch (const std::exception& thrown) {
        finished.returned = fail(Code::overloaded, "{}", thrown.what());
      }
      next.call = {};
      results_->put(std::move(finished));
      lock.lock();
      cancelled_.erase(next.cancelled);
    }
    --threads_;
  }

  const std::shared_ptr<Results> results_;
  std::mutex mutex_;
  std::deque<Waiting> waiting_;
  Flags cancelled_;  // of the waiting and running calls, by id
  std::size_t threads_ = 0;
};

Result<c::Call> call_of(const gfs_call& call) {
  if (call.on == nullptr) return fail(Code::invalid_argument, "there is nothing to call");
  for (const auto& made_by : {c::call_of_records, c::call_of_file, c::call_of_stream, c::call_of_names, c::call_of_puts,
                              c::call_of_copies, c::call_of_cluster}) {
    c::Call found = made_by(call);
    if (!found.core) continue;
    if (Result<> here = found.core->check_use(); !here) return fail(std::move(here));
    return found;
  }
  return fail(Code::invalid_argument, "{} is no gfs_function", call.what);
}

std::int64_t value_of(const Result<c::Returned>& returned) {
  if (!returned) return c::note(Error(returned.error()));
  return returned->failure ? c::note(Error(*returned->failure)) : returned->value;
}

std::optional<std::string> copy_of(const char* text) {
  return text == nullptr ? std::nullopt : std::optional<std::string>(text);
}

}  // namespace

namespace gfs::c {

Core make_core(client::Settings settings) {
  return {new client::Blocking(std::move(settings)), [](client::Blocking* last) {
            // The destructor joins the client's thread, so it must run on a different thread.
            if (last->is_on_its_thread()) {
              std::thread([last] { delete last; }).detach();
            } else {
              delete last;
            }
          }};
}

std::int64_t run(const gfs_call& call, Returned* returned) noexcept {
  return guarded([&]() -> std::int64_t {
    Result<Call> made = call_of(call);
    if (!made) return note(std::move(made).error());
    const std::atomic<bool> never = false;
    Result<Returned> done = made->work ? made->core->run<Returned>(std::move(made->work)) : made->long_work(never);
    const std::int64_t value = value_of(done);
    if (done && returned != nullptr) *returned = std::move(*done);
    return value;
  });
}

std::int64_t run_for_structs(const gfs_call& call, const void** structs) noexcept {
  thread_local std::shared_ptr<const void> last;
  Returned returned;
  const std::int64_t value = run(call, &returned);
  last = std::move(returned.structs);
  *structs = last.get();
  return value;
}

Arguments::Arguments(const gfs_call& call, std::size_t from_size)
    : offset(call.offset),
      flags(call.how),
      bytes(call.from == nullptr ? Bytes() : copied(call.from, from_size)),
      shared(static_cast<gfs_client*>(call.on)->shared),
      path_(copy_of(call.path)),
      other_(copy_of(call.other)) {}

Call call_with(Handler handler, const gfs_call& call, std::size_t from_size) {
  return {static_cast<gfs_client*>(call.on)->core,
          [handler, given = Arguments(call, from_size)](client::Filesystem& filesystem) {
            return handler(filesystem, given);
          }};
}

}  // namespace gfs::c

struct gfs_calls {
  // The child of a fork() shares the descriptor, so it could take the parent's wake-ups or cause false ones.
  Result<> check_use() const {
    if (process == ::getpid()) return {};
    return fail(Code::refused, "this completion queue was opened before fork(): the child needs its own");
  }

  const pid_t process = ::getpid();
  std::shared_ptr<Results> results = std::make_shared<Results>();
  std::shared_ptr<LongCalls> long_calls = std::make_shared<LongCalls>(results);
};

gfs_calls* gfs_calls_open(void) {
  return c::guarded([]() -> gfs_calls* {
    auto calls = std::make_unique<gfs_calls>();
    if (calls->results->descriptor() >= 0) return calls.release();
    c::note({Code::overloaded, "this process has too many open files", {}});
    return nullptr;
  });
}

int gfs_calls_start(gfs_calls* calls, const gfs_call* call) {
  return c::guarded([&]() -> int {
    if (Result<> here = calls->check_use(); !here) return c::note(std::move(here).error());
    Result<c::Call> found = call_of(*call);
    if (!found) return c::note(std::move(found).error());
    c::Call& made = *found;
    if (made.long_work) {
      calls->long_calls->start(call->id, std::move(made));
      return 0;
    }
    // The callback keeps the client alive until the call completes.
    made.core->start<c::Returned>(std::move(made.work),
                                  [results = calls->results, id = call->id, core = made.core](
                                      Result<c::Returned> returned) { results->put({id, std::move(returned)}); });
    return 0;
  });
}

void gfs_calls_cancel(gfs_calls* calls, std::uint64_t id) {
  if (calls->check_use()) calls->long_calls->cancel(id);
}

int gfs_calls_next(gfs_calls* calls, gfs_result* result) {
  return c::guarded([&]() -> int {
    // Owns the memory that this thread's latest result points to.
    thread_local Finished last;
    thread_local std::vector<gfs_entry> entries;
    if (Result<> here = calls->check_use(); !here) return c::note(std::move(here).error());
    if (!calls->results->take(last)) return 0;
    *result = {};
    result->id = last.id;
    result->value = value_of(last.returned);
    if (!last.returned) return 1;
    const c::Returned& returned = *last.returned;
    result->opened = returned.opened;
    result->data = returned.structs ? returned.structs.get() : returned.bytes.data();
    entries.clear();
    for (const auto& [name, info] : returned.entries) entries.push_back({name.c_str(), info});
    result->entries = entries.data();
    result->entries_count = entries.size();
    return 1;
  });
}

int gfs_calls_fd(gfs_calls* calls) { return calls->results->descriptor(); }

void gfs_calls_close(gfs_calls* calls) {
  if (calls != nullptr && calls->check_use()) delete calls;
}
