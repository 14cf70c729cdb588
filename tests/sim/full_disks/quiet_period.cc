#include "tests/sim/full_disks/quiet_period.h"

#include <algorithm>
#include <deque>
#include <utility>

#include "base/probe.h"
#include "client_cli/client/filesystem_parts.h"

namespace gfs::sim::full_disks {

namespace {

constexpr Duration kSampleEvery = 500ms;
constexpr Duration kShownWithin = 5s;  // a write or a copy has reached the master's figures

struct Sample {
  Instant at{};
  std::uint64_t free = 0;
  std::uint64_t bookkeeping = 0;  // by how much it has grown so far, in bytes of files
};

Task<std::uint64_t> free_space_of_mount(client::Filesystem& filesystem) {
  client::Context& context = filesystem.parts().context;
  bus::MountLook ask;
  ask.path = "/";
  ask.wants = bus::MountLook::kSpace;
  const bus::MountLook::Reply reply =
      co_await context.master.ask(std::move(ask), "df", context.deadline(), client::MasterClient::AnswerFrom::master);
  co_return reply.space.free;
}

// The servers also write journals, indexes and metadata files while they collect garbage.
std::uint64_t bookkeeping_bytes(const Site& site) {
  std::uint64_t bytes = 0;
  for (Daemon* server : site.members(bus::kChunkserver)) {
    for (const SimDisk* disk : server->disks()) {
      for (const auto& [path, data] : disk->image()) bytes += path.ends_with(".data") ? 0 : data.allocated();
    }
  }
  return bytes;
}

Task<> purge_trash(client::Filesystem& filesystem) {
  std::vector<InodeId> items;
  for (const bus::ListTrash::Item& item : (co_await filesystem.trash_page()).items) items.push_back(item.item);
  if (!items.empty()) (void)co_await filesystem.purge_trash(std::move(items));
}

// A copy takes space before the log shows it, so a sample is judged only some seconds later.
Task<> watch_free_space(Operator& op, const ChunkWatch& watch, client::Filesystem& filesystem, Duration time) {
  Site& site = op.site;
  std::deque<Sample> pending;
  Sample highest;
  std::uint64_t bookkeeping = bookkeeping_bytes(site), grown = 0;
  for (const Instant end = site.now() + time + kShownWithin; site.now() < end; co_await op.pause(kSampleEvery)) {
    const std::uint64_t free = co_await free_space_of_mount(filesystem);
    const std::uint64_t before = std::exchange(bookkeeping, bookkeeping_bytes(site));
    pending.push_back({site.now(), free, grown});
    grown += (bookkeeping - std::min(bookkeeping, before)) / 3;
    if (site.now() < pending.front().at + kShownWithin) continue;
    const Sample sample = pending.front();
    pending.pop_front();
    if (sample.at < watch.copied_at() + kShownWithin) {
      highest = {};
      continue;
    }
    PROBE("df was judged in a quiet period");
    if (sample.free >= highest.free) highest = sample;
    if (sample.free + kChunk + (grown - highest.bookkeeping) > highest.free) continue;
    co_return site.found("df", fmt::format("nothing is written, but the free space fell from {} KiB at {:.1f} s to {} "
                                           "KiB at {:.1f} s",
                                           highest.free >> 10, to_seconds(highest.at.time_since_epoch()),
                                           sample.free >> 10, to_seconds(sample.at.time_since_epoch())));
  }
}

Task<> delete_data(Operator& op, Writers& writers) {
  co_await op.pause(2s);
  co_await writers.remove_clips();
  co_await op.pause(op.random.jitter(10s));
  if (op.random.chance(0.7)) co_await op.command("trash purge", purge_trash);
}

}  // namespace

Task<> check_quiet_period(Operator& op, Writers& writers, const ChunkWatch& watch) {
  co_await op.pause(kShownWithin);
  const Duration time = 20s + op.site.plan().collect_after * 3 / 2;
  const Operator::Command df = [&](client::Filesystem& filesystem) {
    return watch_free_space(op, watch, filesystem, time);
  };
  std::vector<Task<>> both;
  both.push_back(op.command("df", df));
  both.push_back(delete_data(op, writers));
  for (Result<>& done : co_await all_of(std::move(both))) co_await std::move(done);
}

}  // namespace gfs::sim::full_disks
