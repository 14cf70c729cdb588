#include "master/health/work/cursor_lags.h"

#include <algorithm>
#include <vector>

#include "bus/codec/codec.h"
#include "master/files/events/event_filter.h"
#include "master/state/namespace/path.h"

namespace gfs::master {

namespace {

constexpr int kLagBlocksAtOnce = 32;  // besides one for each cursor

}  // namespace

std::optional<CursorLags::Lag> CursorLags::lag(const std::string& cursor) const {
  const auto found = searches_.find(cursor);
  const Cursor* logged = state_.cursors().find(cursor);
  if (found == searches_.end() || logged == nullptr || !found->second.is_known) return std::nullopt;
  const Search& search = found->second;
  if (search.events == 0) return Lag{};
  if (logged->at >= search.first) return std::nullopt;
  return Lag{search.events, std::max<WallMs>(executor_.wall_now() - search.first_time, 0)};
}

Task<> CursorLags::search_all(bool counts) {
  std::erase_if(searches_, [this](const auto& one) { return state_.cursors().find(one.first) == nullptr; });
  std::vector<std::string> names;
  for (const auto& [name, cursor] : state_.cursors().all()) {
    const WorkService& service = state_.work().service(WorkSubject::cursor(name));
    if (service.due > 0 || service.failing || (counts && !name.starts_with("mirror:"))) names.push_back(name);
  }
  const std::int64_t most = counts ? bus::ListCursors::kWaitingMax : 1;
  const bus::EventPosition end = events_.last();
  int spare = kLagBlocksAtOnce;
  for (const std::string& name : names) {
    ++spare;
    for (Search* search = update(name); search != nullptr; search = update(name)) {
      search->is_known = search->is_known || search->reached >= end || search->events > 0;
      if (search->reached >= end || search->events >= most || spare == 0) break;
      --spare;
      const bus::EventPosition after = search->reached;
      const Result<std::shared_ptr<const EventBlock>> block = co_await events_.block_after(after).outcome();
      if (!block) break;
      if (search = update(name); search != nullptr && search->reached == after) examine(**block, most, *search);
      if (search != nullptr && search->reached < end) co_await executor_.sleep(Duration::zero());
    }
  }
}

CursorLags::Search* CursorLags::update(const std::string& name) {
  const Cursor* cursor = state_.cursors().find(name);
  if (cursor == nullptr) return nullptr;
  const WorkService& service = state_.work().service(WorkSubject::cursor(name));
  std::string path = cursor->path.empty() ? service.path : cursor->path;
  // A limited key can name any path, but must learn nothing about the events outside its directory.
  if (const std::string& scope = cursor->status.scope; !scope.empty() && !is_in(scope, path)) path = scope;
  const bus::EventFilter filter{.path = path == "/" ? "" : path, .kinds = service.kinds};
  const auto [found, is_new] = searches_.try_emplace(name);
  Search& search = found->second;
  const bool has_passed = search.events > 0 && cursor->at >= search.first;
  if (is_new || has_passed || cursor->at < search.from || filter != search.filter ||
      service.patterns != search.patterns.rules()) {
    search = {.filter = filter, .patterns = EventPatterns::create(service.patterns).value_or(EventPatterns())};
  }
  search.from = cursor->at;
  search.reached = std::max({search.reached, cursor->at, events_.oldest()});
  return &search;
}

void CursorLags::examine(const EventBlock& block, std::int64_t most, Search& search) {
  for (std::size_t next = block.first_after(search.reached); next < block.places.size(); ++next) {
    const std::string_view text = block.event(next);
    const Result<bus::Event> event = bus::decode<bus::Event>(Bytes::borrowed(text.data(), text.size()));
    if (!event || !matches(search.filter, *event) || !search.patterns.selects(search.filter.path, *event)) continue;
    search.reached = block.position(next);
    if (search.events == 0) {
      search.first = search.reached;
      search.first_time = event->time_ms;
    }
    if (++search.events >= most) return;
  }
  search.reached = block.through;
}

}  // namespace gfs::master
