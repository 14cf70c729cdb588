#include "bus/names/name_service.h"

#include <netdb.h>
#include <pthread.h>
#include <sys/socket.h>

#include <algorithm>
#include <deque>
#include <map>
#include <memory>
#include <mutex>
#include <string_view>
#include <system_error>
#include <thread>
#include <utility>

#include "base/runtime/signals_blocked.h"

namespace gfs::bus {

namespace {

constexpr unsigned kThreadsMax = 32;
constexpr std::size_t kQueriesMax = 4096;
constexpr std::size_t kIpsPerHostMax = 8;

std::unexpected<Error> unknown_host(const std::string& host, int error) {
  switch (error) {
    case EAI_NONAME:
    case EAI_NODATA:
    case EAI_ADDRFAMILY:
      return fail(Code::unreachable, "unknown host {}", host);
    case EAI_AGAIN:
      return fail(Code::unreachable, "unknown host {}: no name server answers", host);
    default:
      return fail(Code::unreachable, "unknown host {}: {}", host, gai_strerror(error));
  }
}

Result<HostNumbers> look_up(const std::string& host) {
  addrinfo* first = nullptr;
  int error = 0;
  // First try only the address families that this machine has. Then try all, because the name may resolve to loopback.
  for (const int flags : {AI_ADDRCONFIG, 0}) {
    addrinfo hints{};
    hints.ai_flags = flags;
    hints.ai_socktype = SOCK_STREAM;
    error = getaddrinfo(host.c_str(), nullptr, &hints, &first);
    if (error != EAI_NONAME && error != EAI_NODATA && error != EAI_ADDRFAMILY) break;
  }
  if (error != 0) return unknown_host(host, error);
  const std::unique_ptr<addrinfo, decltype(&freeaddrinfo)> list(first, &freeaddrinfo);
  HostNumbers numbers;
  for (const int family : {AF_INET, AF_INET6}) {
    for (const addrinfo* one = first; one != nullptr && numbers.size() < kIpsPerHostMax; one = one->ai_next) {
      char text[NI_MAXHOST];
      if (one->ai_family != family) continue;
      if (getnameinfo(one->ai_addr, one->ai_addrlen, text, sizeof text, nullptr, 0, NI_NUMERICHOST) != 0) continue;
      if (std::ranges::find(numbers, std::string_view(text)) == numbers.end()) numbers.emplace_back(text);
    }
  }
  if (numbers.empty()) return unknown_host(host, EAI_NODATA);
  return numbers;
}

// The threads are detached and this object is never destroyed, so that a hanging lookup cannot delay the process's
// exit.
class SystemNames final : public NameService {
 public:
  QueryId ask(const std::string& host, Executor& executor, Answer answer) override {
    std::lock_guard lock(mutex_);
    const QueryId id = ++last_query_;
    Waiting waiting{host, &executor, std::move(answer)};
    if (waiting_.size() >= kQueriesMax) {
      post(waiting, fail(Code::overloaded, "{}: {} name lookups are already in progress", host, waiting_.size()));
      return id;
    }
    const bool asked = std::ranges::any_of(waiting_, [&host](const auto& one) { return one.second.host == host; });
    waiting_.emplace(id, std::move(waiting));
    if (asked) return id;
    queue_.push_back(host);
    if (threads_ < kThreadsMax) start_thread();
    return id;
  }

  void forget(QueryId query) override {
    std::lock_guard lock(mutex_);
    waiting_.erase(query);
  }

 private:
  struct Waiting {
    std::string host;
    Executor* executor;
    Answer answer;
  };

  static void post(const Waiting& waiting, Result<HostNumbers> result) {
    waiting.executor->post_from_any_thread([answer = waiting.answer, result = std::move(result)] { answer(result); });
  }

  void start_thread() {
    const SignalsBlocked blocked;  // signals are for the main thread
    try {
      std::thread([this] { work(); }).detach();
      ++threads_;
    } catch (const std::system_error& error) {
      if (threads_ == 0)
        finish(std::exchange(queue_, {}).front(), fail(Code::overloaded, "no thread: {}", error.what()));
    }
  }

  void work() {
    pthread_setname_np(pthread_self(), "gfs-names");
    std::unique_lock lock(mutex_);
    while (!queue_.empty()) {
      const std::string host = std::move(queue_.front());
      queue_.pop_front();
      lock.unlock();
      Result<HostNumbers> result = look_up(host);
      lock.lock();
      finish(host, result);
    }
    --threads_;
  }

  // The caller must hold the lock, because an executor may be destroyed as soon as its query is cancelled.
  void finish(const std::string& host, const Result<HostNumbers>& result) {
    for (const auto& [id, waiting] : waiting_) {
      if (waiting.host == host) post(waiting, result);
    }
    std::erase_if(waiting_, [&host](const auto& one) { return one.second.host == host; });
  }

  std::mutex mutex_;  // guards everything below
  std::map<QueryId, Waiting> waiting_;
  std::deque<std::string> queue_;  // names that are waiting for a thread
  unsigned threads_ = 0;
  QueryId last_query_ = 0;
};

}  // namespace

NameService& NameService::system() {
  static SystemNames* const names = new SystemNames;
  return *names;
}

}  // namespace gfs::bus
