#include "client_cli/client/cluster/context.h"

#include <algorithm>

#include "base/mutant.h"
#include "client_cli/client/cluster/fragments.h"

namespace gfs::client {

namespace {

constexpr Duration kLongLink = 2ms;  // its round trip
constexpr int kRoundTripsOfCall = 2, kRoundTripsOfFirstCall = 8;

Settings within_bounds(Settings settings) {
  settings.fragment = std::clamp(settings.fragment, kBlockSize, kFragmentMax);
  settings.window = std::max(settings.window, settings.fragment);
  settings.read_ahead = std::max(settings.read_ahead, kFragmentMax);
  return settings;
}

}  // namespace

Context::Context(Executor& executor_given, Random& random_given, bus::Bus& bus, Settings given)
    : settings(within_bounds(std::move(given))),
      executor(executor_given),
      random(random_given),
      endpoint(executor, random, bus, {.role = bus::kClient, .program = "gfs-client " GFS_VERSION, .seeks = true}),
      master(endpoint, settings),
      layouts(MUTANT("layouts_kept") ? Duration(24h) : settings.layout_age, kLayoutsMax),
      replicas(random,
               [&bus](const bus::Address& address) { return on_this_host(address) || bus.is_own_host(address); }) {
  if (!settings.keys) return;
  key_watch.emplace(endpoint, *settings.keys);
  master.on_answer([this, first = true](const bus::Address& address) mutable {
    key_watch->prefer(address);
    // The list names the masters of today, and the first read or write needs it.
    if (std::exchange(first, false)) (void)key_watch->refresh();
  });
}

std::vector<bus::Member> Context::members_for(InodeId file, const bus::ChunkLayout& layout) {
  const bus::Bus& bus = endpoint.bus();
  const auto is_near = [&](const bus::Member& one) { return bus.distance(one.control) < kLongLink; };
  std::vector<bus::Member> members = layout.packed || std::ranges::any_of(layout.members, is_near)
                                         ? replicas.order(layout, executor.now())
                                         : replicas.order_for_file(layout, file, executor.now());
  if (settings.keys && !members.empty()) local_servers.note_use(members.front());
  return members;
}

Task<> Context::until_stalled(std::string_view kind) {
  const Duration timeout = std::min(settings.call_deadline, settings.deadline);
  while (endpoint.last_progress(kind) + timeout > executor.now())
    co_await executor.sleep_until(endpoint.last_progress(kind) + timeout);
}

Duration Context::network_time(const bus::Member& member) {
  const std::optional<Duration> known = endpoint.bus().round_trip_to(member.control);
  return known ? kRoundTripsOfCall * *known : kRoundTripsOfFirstCall * endpoint.bus().round_trip();
}

}  // namespace gfs::client
