#include "bus/zmq/zmq_context.h"

#include <malloc.h>
#include <pthread.h>
#include <sys/resource.h>

#include <algorithm>
#include <atomic>
#include <memory>
#include <mutex>

#include "base/check.h"
#include "base/runtime/cores.h"

namespace gfs::bus {

namespace {

constexpr int kSocketsMax = 8192;  // libzmq's default is 1023; each costs an eventfd

// The I/O threads for each direction of bulk data, besides the one for everything else. Fewer than four cores get none.
unsigned bulk_threads() {
  static const unsigned count = std::min(usable_cores() / 4, 4U);
  return count;
}

zmq::context_t* make_context() {
  const auto io_threads = static_cast<int>(1 + 2 * bulk_threads());
  try {
    return new zmq::context_t(io_threads, kSocketsMax);
  } catch (const zmq::error_t&) {
    return nullptr;
  }
}

// After a fork() the child has none: the threads of its parent's are not there.
std::mutex making;
zmq::context_t* context = nullptr;

void forget_context() {
  std::construct_at(&making);  // another thread of the parent may have held it
  context = nullptr;
}

}  // namespace

void tune_memory() {
  mallopt(M_MMAP_THRESHOLD, 32 << 20);
  mallopt(M_TRIM_THRESHOLD, 1 << 30);
  mallopt(M_TOP_PAD, 16 << 20);
}

unsigned long raise_descriptor_limit(unsigned long wanted) {
  rlimit limit{};
  if (getrlimit(RLIMIT_NOFILE, &limit) != 0) return 0;
  rlim_t target = std::min<rlim_t>(wanted, limit.rlim_max);
  if (limit.rlim_cur < target) {
    rlimit raised{target, limit.rlim_max};
    if (setrlimit(RLIMIT_NOFILE, &raised) == 0) limit = raised;
  }
  return limit.rlim_cur;
}

void* zmq_context() { return shared_context().handle(); }

zmq::context_t& shared_context() {
  static const int watched = pthread_atfork(nullptr, nullptr, forget_context);
  const std::lock_guard lock(making);
  if (context == nullptr) context = make_context();  // never deleted: see the header
  CHECK(context != nullptr && watched == 0, "there is memory for a ZeroMQ context");
  return *context;
}

// Replies to reads travel on control connections, so those may use every thread that does not receive pushed data.
std::uint64_t io_threads_for(int socket_type) {
  if (bulk_threads() == 0) return 1;
  const std::uint64_t receiving = ((std::uint64_t{1} << bulk_threads()) - 1) << 1,
                      sending = receiving << bulk_threads();
  if (socket_type == ZMQ_PULL) return receiving;
  return socket_type == ZMQ_PUSH ? sending : 1 | sending;
}

std::string next_monitor_address() {
  static std::atomic<unsigned long> last = 0;
  return "inproc://gfs.monitor." + std::to_string(++last);
}

}  // namespace gfs::bus
