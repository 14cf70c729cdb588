#include "tests/sim/mount/mount_process.h"

#include <cerrno>

#include "base/probe.h"
#include "tests/sim/workload/client.h"

namespace gfs::sim::mounts {

namespace {

constexpr double kKilledRounds = 0.1;
const std::string kKilled = "the program is killed";

}  // namespace

MountProcess::MountProcess(Scene& scene, int number_given, std::uint64_t life)
    : number(number_given),
      host(fmt::format("mount{}", number)),
      mountpoint(fmt::format("/mnt/life{}", life)),
      node(scene.world),
      random(scene.plan.seed * 1009 + life),
      scene_(scene),
      keys_(load_keyring(scene.mount_keys[number])),
      bus_(scene.network, node, host),
      kernel(node, random.next()),
      volume(node, random, bus_, kernel, settings()),
      calls(node, kernel, volume) {
  node.set_rate(clock_of(scene.plan, host).rate);
  background_.spawn(volume.connected(), [this](const Result<std::string>& read_only) {
    if (read_only != std::string())
      scene_.found("posix", host + " cannot write: " + (read_only ? *read_only : read_only.error().text()));
  });
  background_.spawn(reclaim_memory());
}

mount::Settings MountProcess::settings() {
  mount::Settings chosen{.client = with_keys(client_settings(scene_.plan), bus_, keys_),
                         .path = kTop,
                         .host = host,
                         .mountpoint = mountpoint,
                         .owner = SystemCalls::kUser};
  if (random.chance(0.2)) chosen.nodes_max = 12;
  if (random.chance(0.2)) chosen.unsent_max = 128 << 10;
  return chosen;
}

void MountProcess::run(std::string checker, Duration pause, std::function<Task<>(MountProcess&)> round) {
  programs_.spawn(repeat(std::move(checker), pause, std::move(round)));
}

Task<> MountProcess::repeat(std::string checker, Duration pause, std::function<Task<>(MountProcess&)> round) {
  while (!scene_.stopping) {
    const Instant began = node.now();
    Task<> work = round(*this);
    if (random.chance(kKilledRounds))
      work = with_deadline(node, began + random.jitter(200us * (1 << random.below(14))), kKilled, std::move(work));
    const Result<> done = co_await std::move(work).outcome();
    if (!done) note(fmt::format("{}: {}", checker, done.error().text()));
    if (!done && !done.error().message.starts_with(kKilled) &&
        !(errno_of(done.error()) == EIO && co_await was_fenced(began)))
      scene_.found(checker, fmt::format("a call on {} fails: {}", host, done.error().text()));
    co_await node.sleep(random.jitter(pause));
  }
}

// The error can come before the mount's next request shows its new term.
Task<bool> MountProcess::was_fenced(Instant since) {
  for (int seconds = 0; seconds < 90; ++seconds) {
    if (fenced_at_ && *fenced_at_ >= since - 1s) co_return true;
    co_await node.sleep(1s);
  }
  co_return false;
}

void MountProcess::saw_term(std::uint64_t term) {
  if (term <= term_) return;
  term_ = term;
  fenced_at_ = node.now();
  PROBE("a simulated mount was fenced");
}

Task<> MountProcess::reclaim_memory() {
  const double share = random.pick(std::vector{0.0, 0.01, 0.2});
  while (true) {
    co_await node.sleep(random.jitter(1s));
    kernel.shrink(volume, scene_.stopping ? 0 : share);
  }
}

Task<> MountProcess::unmount() {
  kept_open.clear();
  removed_file.reset();
  co_await calls.idle();
  background_.cancel();
  co_await volume.close();
  co_await node.sleep(Duration::zero());  // the process must not be destroyed while it delivers a reply
}

void MountProcess::pause() {
  if (node.paused()) return;
  node.pause();
  scene_.network.pause(host);
}

void MountProcess::resume(bool timers_first) {
  if (!node.paused()) return;
  if (timers_first) node.resume();
  scene_.network.resume(host);
  if (!timers_first) node.resume();
}

}  // namespace gfs::sim::mounts
