#include "client_cli/cli/output/interrupt.h"

#include <signal.h>
#include <unistd.h>

#include <atomic>
#include <cstdint>
#include <ctime>

namespace gfs::cli {

namespace {

std::atomic<bool> flag{false};
std::atomic<bool> second_ignored{false};
std::atomic<bool> to_end{false};
static_assert(std::atomic<bool>::is_always_lock_free, "the signal handler uses them");

// timeout(1) sends its signal twice: to the program, and to the process group.
bool repeats_termination(int signal) {
  static std::atomic<std::int64_t> last_ms{0};
  constexpr std::int64_t kSameSignalMs = 100;
  timespec time{};
  if (signal != SIGTERM || ::clock_gettime(CLOCK_MONOTONIC, &time) != 0) return false;
  const std::int64_t now_ms = (std::int64_t{time.tv_sec} * 1000) + (time.tv_nsec / 1'000'000);
  return now_ms - last_ms.exchange(now_ms) < kSameSignalMs;
}

void on_interrupt(int signal) {
  if (repeats_termination(signal)) return;
  const bool ends = signal != SIGINT;
  const bool second = flag.exchange(true) && (!second_ignored || (ends && to_end));
  if (ends) to_end = true;
  if (second) _exit(130);
  if (ends) alarm(1);  // a prompt's editor goes on after the first EINTR
}

void wake(int) {}

}  // namespace

void catch_interrupts() {
  struct sigaction action{};
  action.sa_handler = on_interrupt;
  sigemptyset(&action.sa_mask);
  for (int signal : {SIGINT, SIGTERM, SIGHUP}) {
    struct sigaction before{};
    sigaction(signal, nullptr, &before);
    if (signal == SIGHUP && before.sa_handler == SIG_IGN) continue;  // nohup
    sigaction(signal, &action, nullptr);                             // without SA_RESTART: reads end
  }
  action.sa_handler = wake;
  sigaction(SIGALRM, &action, nullptr);
  signal(SIGPIPE, SIG_IGN);  // writes end with EPIPE
}

TerminationCaught::TerminationCaught() {
  struct sigaction action{};
  action.sa_handler = on_interrupt;
  sigemptyset(&action.sa_mask);
  sigaction(SIGTERM, &action, &before_);
}
TerminationCaught::~TerminationCaught() { sigaction(SIGTERM, &before_, nullptr); }

void ignore_second_interrupt(bool ignore) { second_ignored = ignore; }
bool interrupted() { return flag; }
bool told_to_end() { return to_end; }
void set_interrupted(bool value) { flag = value; }

}  // namespace gfs::cli
