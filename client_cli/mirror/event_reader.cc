#include "client_cli/mirror/event_reader.h"

#include <algorithm>
#include <set>

#include "client_cli/client/subscriber.h"
#include "client_cli/transfer/paths.h"

namespace gfs::mirror {

namespace {

constexpr std::size_t kWaitingRenamesMax = 1000;
constexpr std::uint32_t kEventBatchBytes = 256 << 10;

// After these events a name may hold other bytes with the same size and time.
bool raises_doubt(std::string_view kind) {
  return kind == "file.changed" || kind == "file.truncated" || kind.ends_with(".removed") || kind.ends_with(".renamed");
}

}  // namespace

Task<> EventReader::run(bus::EventPosition end) {
  Backlog& backlog = context_.backlog;
  bus::ReadEvents ask{.bytes = kEventBatchBytes};
  ask.filter.path = context_.options.source;
  ask.filter.kinds = {"file.", "dir.", "chunk.created", "chunk.version", "snapshot.created"};
  bool at_end = false;
  while (backlog.position() < end) {
    while (renames_.waiting() >= kWaitingRenamesMax) {
      current_ = true;
      co_await backlog.changed();
    }
    ask.after = backlog.position();
    ask.wait_ms = at_end ? static_cast<std::uint32_t>(to_ms(client::kIdlePoll)) : 0;
    Result<bus::ReadEvents::Reply> reply = co_await context_.source.filesystem().read_events(ask).outcome();
    if (!reply) {
      if (!client::is_temporary(reply.error().code)) co_await fail(std::move(reply));
      co_await context_.executor.sleep(1s);
      continue;
    }
    if (reply->last.epoch != ask.after.epoch) co_await fail(Code::conflict, "the source was restored from a backup");
    for (const bus::Event& event : co_await client::events_of(*reply))
      note(event, std::max(ask.after, bus::EventPosition{event.epoch, event.index - 1, bus::EventPosition::kWhole}));
    backlog.advance(reply->next);
    at_end = reply->next >= reply->last;
    current_ = current_ || at_end;
    backlog.wake();
  }
  current_ = true;
}

void EventReader::note(const bus::Event& event, bus::EventPosition since) {
  const std::string& kind = event.kind;
  const bool renamed = kind.ends_with(".renamed");
  const std::optional<std::string> name = kind == "snapshot.created" ? std::nullopt : name_of(event.path);
  const std::optional<std::string> new_name =
      renamed || kind == "snapshot.created" ? name_of(event.target) : std::nullopt;
  Work work{.since = since, .doubt = raises_doubt(kind) ? Doubt::changed : Doubt::none};
  work.deep = !kind.starts_with("file.") && !kind.starts_with("chunk.") && kind != "dir.attributes";
  if (name && new_name) return renames_.add(work.derive(*name), *new_name, event);
  if (!name && !new_name) return;
  work.name = name ? *name : *new_name;
  work.expired = event.reason == bus::kExpiredReason || event.reason == bus::kProcessedReason;
  const bool followed = transfers_.wake(work.name, kind.starts_with("chunk."));
  // A new version of a chunk is not a change, but its log may be about to grow.
  if (kind == "chunk.version" || (kind == "chunk.created" && followed)) return;
  context_.backlog.add(followed && kind == "file.grown" ? Lane::log : Lane::compare, std::move(work));
}

std::optional<std::string> EventReader::name_of(const std::string& path) const {
  const std::string& top = context_.options.source;
  if (!transfer::is_below(path, top)) return std::nullopt;
  const std::string_view name = transfer::below(top, path);
  if (is_reserved(name) || !transfer::stays_below(name)) return std::nullopt;
  return std::string(name);
}

Task<> EventReader::find_active_logs() {
  std::set<std::pair<WallMs, std::string>> latest;
  for (auto pages = pages_of(context_.source); pages.more();) {
    const Result<std::vector<Entry>> page = co_await pages.next().outcome();
    if (!page) {
      co_await context_.executor.sleep(5s);
      continue;
    }
    for (const Entry& entry : *page) {
      if (entry.log && !is_reserved(entry.name)) latest.emplace(entry.attributes.mtime_ms, entry.name);
      if (latest.size() > Transfers::kFollowedMax) latest.erase(latest.begin());
    }
  }
  for (const auto& [time, name] : latest) context_.backlog.add(Lane::compare, {.name = name});
}

}  // namespace gfs::mirror
