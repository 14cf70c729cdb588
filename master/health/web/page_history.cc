#include "master/health/web/page_history.h"

#include "base/map_lookup.h"
#include "bus/monitoring/status_json.h"

namespace gfs::master {

void PageHistory::add_load(const bus::CopyHistory::Load& load, Instant now) {
  if (load.age_ms < 0 || load.age_ms > to_ms(kKept)) return;
  const Instant at = now - std::chrono::milliseconds(load.age_ms);
  if (!points_.empty() && at - points_.back().at < kStep / 2) return;
  points_.push_back({at, load});
  while (now - points_.front().at > kKept) points_.pop_front();
}

std::string PageHistory::load_json(Instant now) const {
  using Json = nlohmann::ordered_json;
  const auto of_time = [](std::int64_t us) { return us < 0 ? Json() : Json(us); };
  const auto of_requests = [&of_time](const bus::CopyHistory::Requests& requests) {
    return Json{{"rate", static_cast<double>(requests.all) / 100},
                {"failed", static_cast<double>(requests.failed) / 100},
                {"p50_us", of_time(requests.median_us)},
                {"p99_us", of_time(requests.p99_us)}};
  };
  Json points = Json::array();
  for (const auto& [at, load] : points_) {
    points.push_back({{"age_ms", to_ms(now - at)},
                      {"master", of_requests(load.master)},
                      {"data", of_requests(load.data)},
                      {"read", load.read},
                      {"written", load.written}});
  }
  return bus::json_line({{"v", 1}, {"step_ms", to_ms(kStep)}, {"points", std::move(points)}});
}

std::string PageHistory::page_of(MasterId master) const { return find_or(pages_, master); }

bus::CopyHistory PageHistory::request(bus::CopyHistory::Page own, Instant now) const {
  return {std::move(own), points_.empty() ? -1 : to_ms(now - points_.back().at)};
}

bus::CopyHistory::Reply PageHistory::reply(const bus::CopyHistory& ask, bus::CopyHistory::Page own,
                                           const MasterState& state, Instant now) {
  constexpr std::size_t kUrlMax = 512;
  pages_[ask.page.master] = ask.page.url.substr(0, kUrlMax);
  pages_[own.master] = std::move(own.url);
  std::erase_if(pages_, [&state](const auto& one) {
    return std::ranges::count(state.masters(), one.first, &bus::MasterInfo::id) == 0;
  });
  bus::CopyHistory::Reply copy;
  for (const auto& [at, load] : points_) {
    if (ask.load_age_ms < 0 || to_ms(now - at) < ask.load_age_ms) copy.load.emplace_back(load).age_ms = to_ms(now - at);
  }
  copy.growth = trends_.growth(now);
  copy.events.assign(events_.of_machines().begin(), events_.of_machines().end());
  copy.events.insert(copy.events.end(), events_.of_files().begin(), events_.of_files().end());
  for (const auto& [master, url] : pages_) copy.pages.push_back({master, url});
  return copy;
}

void PageHistory::take(bus::CopyHistory::Reply copy, Instant now) {
  for (const bus::CopyHistory::Load& one : copy.load) add_load(one, now);
  trends_ = Trends(copy.growth, now);
  for (bus::CopyHistory::Event& one : copy.events) events_.add(std::move(one));
  pages_.clear();
  for (bus::CopyHistory::Page& one : copy.pages) pages_[one.master] = std::move(one.url);
}

}  // namespace gfs::master
