// The client library in an application's process: its exceptions, signals, threads and forks.
#include "client_cli/client/blocking.h"

#include <gtest/gtest.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <stdexcept>
#include <thread>

#include "base/runtime/event_loop.h"
#include "client_cli/client/io/handles.h"

namespace gfs::client {
namespace {

// Settings with an address at which no master listens.
Settings nobody() { return {.master = "tcp://127.0.0.1:1", .deadline = 300ms, .call_deadline = 300ms}; }

Code stat(Blocking& client) {
  const Result<FileInfo> info = client.run<FileInfo>([](Filesystem& filesystem) { return filesystem.stat("/"); });
  return info ? Code::ok : info.error().code;
}

// Whether the client still sends requests, which then time out.
bool asks(Blocking& client) {
  const Code code = stat(client);
  return code == Code::unreachable || code == Code::deadline || code == Code::expired;
}

TEST(Blocking, AnExceptionInTheWorkIsItsError) {
  Blocking client(nobody());
  const Result<int> thrown = client.run<int>([](Filesystem& filesystem) -> Task<int> {
    co_await filesystem.executor().sleep(1ms);
    throw std::out_of_range("no such camera");
  });
  ASSERT_FALSE(thrown);
  EXPECT_EQ(thrown.error().code, Code::internal);
  EXPECT_NE(thrown.error().message.find("no such camera"), std::string::npos);
  EXPECT_EQ(client.run<int>([](Filesystem&) -> Task<int> { throw 3; }).error().code, Code::internal);
  EXPECT_TRUE(asks(client)) << "it goes on";
}

TEST(Blocking, RunWithinRunIsRefused) {
  Blocking client(nobody());
  const Result<Code> inner = client.run<Code>([&client](Filesystem&) -> Task<Code> { co_return stat(client); });
  EXPECT_EQ(inner.value(), Code::invalid_argument);
}

TEST(Blocking, AChildNeedsAClientOfItsOwn) {
  Blocking client(nobody());
  EXPECT_TRUE(asks(client));
  const pid_t child = ::fork();
  if (child == 0) {
    const bool refused = stat(client) == Code::refused;
    Blocking own(nobody());
    ::_exit(refused && asks(own) ? 0 : 1);
  }
  int status = 0;
  ASSERT_EQ(::waitpid(child, &status, 0), child);
  EXPECT_EQ(status, 0);
}

std::thread::id handled_by;

TEST(Blocking, SignalsStayWithTheApplication) {
  struct sigaction action{}, before{};
  action.sa_handler = [](int) { handled_by = std::this_thread::get_id(); };
  ASSERT_EQ(::sigaction(SIGUSR1, &action, &before), 0);
  const Blocking client(nobody());
  sigset_t blocked, earlier;
  sigemptyset(&blocked);
  sigaddset(&blocked, SIGUSR1);
  pthread_sigmask(SIG_BLOCK, &blocked, &earlier);
  ::kill(::getpid(), SIGUSR1);
  sigset_t pending;
  ASSERT_EQ(sigpending(&pending), 0);
  EXPECT_TRUE(sigismember(&pending, SIGUSR1)) << "only this thread will take it";
  pthread_sigmask(SIG_SETMASK, &earlier, nullptr);
  EXPECT_EQ(handled_by, std::this_thread::get_id());
  ::sigaction(SIGUSR1, &before, nullptr);
}

// Must be destroyed on the loop's thread, whichever thread releases it.
struct Held {
  std::thread::id& ended;
  explicit Held(std::thread::id& by) : ended(by) {}
  ~Held() { ended = std::this_thread::get_id(); }
};

TEST(Handles, EndOnTheirOwnThreadAndWithTheirOwner) {
  EventLoop loop;
  std::thread::id first, second;
  std::optional<Handles> handles(loop);
  std::shared_ptr<Held> early = handles->give(std::make_shared<Held>(first));
  std::shared_ptr<Held> late = handles->give(std::make_shared<Held>(second));
  std::thread([&early] { early.reset(); }).join();
  EXPECT_EQ(first, std::thread::id()) << "not before the loop runs";
  (void)loop.run([](Executor& executor) -> Task<> { co_await executor.sleep(1ms); }(loop));
  EXPECT_EQ(first, std::this_thread::get_id());
  handles.reset();
  EXPECT_EQ(second, std::this_thread::get_id());
  late.reset();
}

}  // namespace
}  // namespace gfs::client
