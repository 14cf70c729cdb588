#include "master/health/work/work_review.h"

#include <algorithm>

#include "base/encoding/crc32c.h"
#include "base/escape.h"
#include "master/state/namespace/path.h"

namespace gfs::master {

namespace {

constexpr WallMs kStartTime = 300'000;
constexpr WallMs kEntryEveryMin = 10'000;
constexpr std::size_t kShownNameMax = 280;

}  // namespace

std::optional<std::int64_t> WorkReview::raised(const WorkAlarm& alarm) const {
  const auto found_alarm = raised_.find(alarm);
  return found_alarm == raised_.end() ? std::nullopt : std::optional(found_alarm->second);
}

bool WorkReview::has_settled(WallMs period) const { return led_ >= std::min(period, kStartTime); }

void WorkReview::add(WorkAlarm alarm, const std::string& what, std::int64_t number) {
  using enum WorkSubject::Type;
  const WorkSubject& subject = alarm.subject;
  if (!subject_exists(state, subject)) return;
  Stoppage one{.alarm = alarm, .number = number, .subject = {}, .path = subject.scope, .text = {}};
  if (subject.type == directory || subject.type == group) {
    one.path = state.names().path_of(subject.inode);
    if (one.path.empty()) return;
    one.subject = shown_name(one.path);
  }
  std::string name = subject.type == cluster ? "the cluster" : one.subject;
  if (subject.type == group) {
    one.subject = fmt::format("group {} on {}", shown_name(subject.name), one.subject);
    name = "the consumer " + one.subject;
  } else if (subject.type == cursor) {
    one.path = state.cursors().find(subject.name)->status.scope;
    one.subject = "cursor " + shown_name(subject.name);
    name = "the " + one.subject;
  } else if (subject.type == gateway) {
    one.subject = "gateway " + shown_name(subject.name) + (one.path.empty() ? "" : " for " + shown_name(one.path));
    name = "the S3 " + one.subject;
  }
  one.text = name + " " + what;
  found.push_back(std::move(one));
}

bool WorkReview::has(const WorkAlarm& alarm) const { return std::ranges::count(found, alarm, &Stoppage::alarm) > 0; }

void WorkReview::time_is_running(WallMs period) {
  if (now - state.last_time() >= std::max(period / 10, kEntryEveryMin)) has_entry_ = false;
}

std::string spoken_time(Duration time) {
  if (time >= 48h) return fmt::format("{} days", time / 24h);
  if (time >= 2h) return fmt::format("{} h", time / 1h);
  if (time >= 2min) return fmt::format("{} min", time / 1min);
  return fmt::format("{} s", std::max<std::int64_t>(time / 1s, 1));
}

std::string_view key_area_of(const MasterState& state, std::string_view path) {
  std::string_view area;
  for (const auto& [key, info] : state.keys().all()) {
    if (info.path.size() > area.size() && is_in(info.path, path)) area = info.path;
  }
  return area;
}

std::string shown_name(std::string_view name) {
  std::string shown = escape_for_terminal(name);
  if (shown.size() <= kShownNameMax) return shown;
  std::size_t end = kShownNameMax - 12;
  while ((shown[end] & 0xc0) == 0x80) --end;  // not within a character
  return fmt::format("{}...~{:08x}", shown.substr(0, end), crc32c(name));
}

}  // namespace gfs::master
