#include "client_cli/mirror/state/marker.h"

#include <nlohmann/json.hpp>
#include <tuple>

#include "client_cli/client/cluster/retry_policy.h"

namespace gfs::mirror {

namespace {

using nlohmann::ordered_json;

constexpr int kMarkerVersion = 1;
constexpr std::uint64_t kMarkerSizeMax = 4096;
constexpr std::size_t kNoteSizeMax = 1024;
const std::string kPositionKey = "gfs.position";

// Leaves `value` as it is if the field is missing or has another type.
template <class T>
void read_field(const ordered_json& object, const char* name, T& value) {
  const auto found = object.find(name);
  if (found == object.end()) return;
  const bool fits = std::is_same_v<T, bool> ? found->is_boolean()
                    : std::is_integral_v<T> ? found->is_number_integer()
                                            : found->is_string();
  if (fits) value = found->get<T>();
}

// Visits the fields that are stored as they are.
template <class Visit>
void for_each_field(Marker& marker, Visit visit) {
  constexpr std::tuple kFields{std::pair{"id", &Marker::id},
                               std::pair{"cluster", &Marker::cluster},
                               std::pair{"inode", &Marker::inode},
                               std::pair{"source_epoch", &Marker::source_epoch},
                               std::pair{"target_epoch", &Marker::target_epoch},
                               std::pair{"scanned_ms", &Marker::scanned_ms},
                               std::pair{"verified_ms", &Marker::verified_ms},
                               std::pair{"held", &Marker::held},
                               std::pair{"held_ms", &Marker::held_ms},
                               std::pair{"restored", &Marker::restored},
                               std::pair{"has_kept", &Marker::has_kept},
                               std::pair{"emptied_ms", &Marker::emptied_ms},
                               std::pair{"has_offsets", &Marker::has_offsets},
                               std::pair{"process", &Marker::process},
                               std::pair{"name", &Marker::name},
                               std::pair{"reports_ms", &Marker::reports_ms}};
  std::apply([&](const auto&... field) { (visit(field.first, marker.*field.second), ...); }, kFields);
}

std::string json_line(const ordered_json& object) {
  return object.dump(-1, ' ', false, ordered_json::error_handler_t::replace);
}

}  // namespace

Task<bool> MarkerFile::load() {
  seen_ = co_await target_.find(kMarkerName);
  if (!seen_) co_return false;
  Result<> done = co_await read().outcome();
  if (!done && done.error().code == Code::not_found)
    co_await fail(Code::conflict, "{} in the target has changed", kMarkerName);
  co_await std::move(done);
  co_return true;
}

Task<> MarkerFile::read() {
  Bytes text;
  if (seen_->type == FileType::file) {
    const std::unique_ptr<Content> file = co_await target_.open(kMarkerName, false);
    text = co_await file->read(0, kMarkerSizeMax);
  }
  const ordered_json json = ordered_json::parse(text.view(), nullptr, false);
  int version = 0;
  std::string allowed;
  read_field(json, "v", version);
  marker.has_offsets = false;
  for_each_field(marker, [&json](const char* name, auto& value) { read_field(json, name, value); });
  read_field(json, "allowed", allowed);
  marker.allowed = bus::parse_event_position(allowed).value_or(bus::EventPosition());
  if (version != kMarkerVersion || marker.id.empty())
    co_await fail(Code::refused, "{} in the target is damaged, or from a newer version; remove it", kMarkerName);
  const std::string positions = seen_->has_xattrs ? (co_await target_.xattrs(kMarkerName))[kPositionKey] : "";
  const std::size_t space = positions.find(' ');
  marker.done = bus::parse_event_position(positions.substr(0, space)).value_or(bus::EventPosition());
  marker.read = bus::parse_event_position(positions.substr(space + 1)).value_or(bus::EventPosition());
}

Task<> MarkerFile::save() {
  const Semaphore::Held turn = co_await turn_.take(1);
  ordered_json json{{"v", kMarkerVersion}};
  for_each_field(marker, [&json](const char* name, const auto& value) { json[name] = value; });
  json["allowed"] = marker.allowed.text();
  std::vector<Filesystem::SmallFile> files{{kMarkerName, Bytes::of(json_line(json) + "\n"), {.replace = true}}};
  co_await std::move((co_await target_.store(std::move(files))).front());
  co_await save_position();
  co_await target_.sync();
  seen_ = co_await target_.find(kMarkerName);
}

Task<> MarkerFile::save_position() {
  if (marker.read.epoch == 0) co_return;
  Result<> saved =
      co_await target_.set_xattr(kMarkerName, kPositionKey, marker.done.text() + " " + marker.read.text()).outcome();
  if (!saved && client::is_temporary(saved.error().code)) co_await std::move(saved);
}

Task<bool> MarkerFile::unchanged() {
  const Semaphore::Held turn = co_await turn_.take(1);
  const std::optional<Entry> now = co_await target_.find(kMarkerName);
  co_return now&& seen_ && now->inode == seen_->inode&& transfer::same_content(*now, *seen_);
}

Report Report::parse(const std::string& note) {
  const ordered_json json = ordered_json::parse(note, nullptr, false);
  Report report;
  read_field(json, "id", report.id);
  read_field(json, "source", report.source);
  read_field(json, "target", report.target);
  read_field(json, "state", report.state);
  read_field(json, "why", report.why);
  read_field(json, "warning", report.warning);
  read_field(json, "waiting", report.waiting);
  read_field(json, "missed", report.missed);
  read_field(json, "reported_ms", report.reported_ms);
  read_field(json, "allowed_ms", report.allowed_ms);
  read_field(json, "lost_writes", report.lost_writes);
  read_field(json, "removed_old", report.removed.old);
  read_field(json, "removed_recent", report.removed.recent);
  read_field(json, "removed_ms", report.removed_ms);
  report.lag_ms = 0;
  read_field(json, "lag_ms", report.lag_ms);
  return report;
}

std::string Report::note() const {
  for (std::size_t most = kNoteSizeMax;; most = most * 3 / 4) {
    ordered_json json({{"id", id.substr(0, 32)},
                       {"source", source.substr(0, most)},
                       {"target", target.substr(0, most)},
                       {"state", state},
                       {"why", why.substr(0, most)},
                       {"waiting", waiting},
                       {"missed", missed},
                       {"reported_ms", reported_ms},
                       {"allowed_ms", allowed_ms},
                       {"lag_ms", lag_ms}});
    if (removed.total() > 0) {
      json["removed_old"] = removed.old;
      json["removed_recent"] = removed.recent;
      json["removed_ms"] = removed_ms;
    }
    if (lost_writes) json["lost_writes"] = true;
    if (!warning.empty()) json["warning"] = warning.substr(0, std::max<std::size_t>(most, 1));
    std::string text = json_line(json);
    if (text.size() <= kNoteSizeMax || most == 0) return text;
  }
}

}  // namespace gfs::mirror
