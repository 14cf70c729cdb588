#include "chunkserver/replica/growth_notifier.h"

#include <fmt/format.h>

#include <utility>
#include <vector>

#include "base/log.h"
#include "bus/messages/events.h"

namespace gfs::chunkserver {

GrowthNotifier::Watch::Watch(GrowthNotifier& notifier, ChunkHandle handle)
    : notifier_(notifier), key_(handle, ++notifier.last_watch_) {
  notifier_.watches_.emplace(key_, this);
}

GrowthNotifier::Watch::~Watch() {
  notifier_.endpoint_.executor().cancel(timer_);
  notifier_.watches_.erase(key_);
}

Task<> GrowthNotifier::Watch::change(Instant until) {
  if (!changed_) {
    woken_.emplace();
    Future<void> woken = woken_->future();
    timer_ = notifier_.endpoint_.executor().at(until, [this] {
      if (std::optional<Promise<void>> waiter = wake()) waiter->set({});
    });
    co_await std::move(woken);
    notifier_.endpoint_.executor().cancel(std::exchange(timer_, 0));
  }
  changed_ = false;
}

std::optional<Promise<void>> GrowthNotifier::Watch::wake() {
  changed_ = true;
  return std::exchange(woken_, std::nullopt);
}

GrowthNotifier::~GrowthNotifier() {
  for (const auto& [handle, notice] : notices_) endpoint_.executor().cancel(notice.timer);
}

Result<> GrowthNotifier::room() const {
  if (watches_.size() < settings_.waiting_max) return {};
  return fail(Code::overloaded, "server {}: {} requests are already waiting for chunks to grow", self_,
              watches_.size());
}

void GrowthNotifier::changed(ChunkHandle handle) {
  std::vector<Promise<void>> woken;
  for (auto one = watches_.lower_bound({handle, 0}); one != watches_.end() && one->first.first == handle; ++one) {
    if (std::optional<Promise<void>> waiter = one->second->wake()) woken.push_back(std::move(*waiter));
  }
  if (endpoint_.bus().heard()) {
    auto [notice, first] = notices_.try_emplace(handle);
    notice->second.again = true;
    if (first) notify(handle);
  }
  for (Promise<void>& waiter : woken) waiter.set({});
}

// Sends the first notice at once. After a pause it sends another one, if there was a change meanwhile.
void GrowthNotifier::notify(ChunkHandle handle) {
  auto notice = notices_.find(handle);
  if (!std::exchange(notice->second.again, false)) {
    notices_.erase(notice);
    return;
  }
  publish(handle);
  notice->second.timer = endpoint_.executor().after(settings_.notice_every, [this, handle] { notify(handle); });
}

void GrowthNotifier::publish(ChunkHandle handle) const {
  const std::optional<ChunkInfo> held = disks_.find(handle);
  if (!held || held->primary != self_) return;
  std::optional<std::uint64_t> length = held->length;
  if (held->appended && !held->sealed) length = marks_.readable(handle, held->version, held->serial, held->length);
  if (!length) return;
  bus::Notice notice;
  notice.event.kind = "chunk.grown";
  notice.event.time_ms = master_.master_now();
  notice.event.handle = handle;
  notice.event.version = held->version;
  notice.event.length = *length;
  notice.event.sealed = held->sealed;
  Result<> published = endpoint_.publish(fmt::format("@chunk/{:016x}", handle.value), notice);
  if (!published) log::write_limited(log::Level::warn, "notice_not_sent", {{"why", published.error().text()}});
}

}  // namespace gfs::chunkserver
