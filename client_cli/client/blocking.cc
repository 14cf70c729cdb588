#include "client_cli/client/blocking.h"

#include <unistd.h>

#include <future>
#include <thread>

#include "base/random.h"
#include "base/runtime/event_loop.h"
#include "base/runtime/signals_blocked.h"
#include "base/trace/exporter.h"
#include "bus/zmq/zmq_bus.h"
#include "client_cli/client/cluster/idle_pace.h"

namespace gfs::client {

struct Blocking::Parts {
  EventLoop loop;
  Random random{Random::seed_from_machine()};
  // Created and destroyed on the loop's thread.
  std::shared_ptr<bus::Keyring> keys;  // outlives the bus
  std::optional<bus::ZmqBus> bus;
  std::optional<Filesystem> filesystem;
  std::optional<TaskGroup> group;
  std::thread thread;
  const pid_t process = ::getpid();

  void live(Settings settings, std::promise<void>& ready) {
    keep_exceptions();
    const trace::Origin origin{"gfs-client"};
    trace::Tracer tracer(loop, random.next(), origin, settings.trace, trace::make_exporter(settings.trace.to, origin));
    keys = settings.keys;
    bus.emplace(loop, random, bus_limits(settings));
    if (keys) bus->use_keys(*keys);
    filesystem.emplace(loop, random, *bus, std::move(settings));
    group.emplace();
    ready.set_value();
    loop.run();
    group.reset();
    filesystem.reset();
    bus.reset();
  }
};

Blocking::Blocking(Settings settings) : parts_(std::make_unique<Parts>()) {
  std::promise<void> ready;
  std::future<void> is_ready = ready.get_future();
  Parts* parts = parts_.get();
  const SignalsBlocked blocked;  // also in the threads that are started here
  parts->thread = std::thread(
      [parts, settings = std::move(settings), &ready]() mutable { parts->live(std::move(settings), ready); });
  is_ready.wait();
}

Blocking::~Blocking() {
  if (parts_->process != ::getpid()) {
    static_cast<void>(parts_.release());  // its thread is not in this process
    return;
  }
  EventLoop& loop = parts_->loop;
  loop.post_from_any_thread([&loop] { loop.stop(); });
  parts_->thread.join();
}

Result<> Blocking::check_use() const {
  if (parts_->process != ::getpid())
    return fail(Code::refused, "this client was made before fork(): the child needs one of its own");
  if (is_on_its_thread())
    return fail(Code::invalid_argument, "the client's own work cannot wait for it: co_await the other call there");
  return {};
}

bool Blocking::is_on_its_thread() const { return parts_->thread.get_id() == std::this_thread::get_id(); }

Filesystem& Blocking::filesystem() { return *parts_->filesystem; }
Executor& Blocking::executor() { return parts_->loop; }
EventLoop& Blocking::loop() { return parts_->loop; }
TaskGroup& Blocking::group() { return *parts_->group; }
void Blocking::post(Callback callback) { parts_->loop.post_from_any_thread(std::move(callback)); }

}  // namespace gfs::client
