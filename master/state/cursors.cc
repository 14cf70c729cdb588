#include "master/state/cursors.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "base/encoding/little_endian.h"
#include "base/map_lookup.h"
#include "master/state/namespace/path.h"

namespace gfs::master {

namespace {

bool is_name(std::string_view name) {
  const bool control = std::ranges::any_of(name, [](unsigned char c) { return c < ' ' || c == 0x7f; });
  return !name.empty() && name.size() <= Cursors::kNameMax && !control;
}

}  // namespace

std::string CursorStatus::warning() const {
  if (!note.contains("\"warning\"")) return {};
  const nlohmann::json object = nlohmann::json::parse(note, nullptr, false);
  const auto found = object.find("warning");
  return found != object.end() && found->is_string() ? found->get<std::string>() : std::string();
}

bool in_scope(const Cursor& cursor, std::string_view directory) {
  return directory.empty() || is_in(directory, cursor.status.scope);
}

const Cursor* Cursors::find(std::string_view name) const { return find_or_null(cursors_, name); }

Result<> Cursors::check(std::string_view name, bool advance) const {
  if (!is_name(name))
    return fail(Code::invalid_argument, "a cursor's name has 1 to {} bytes and no control characters", kNameMax);
  if (cursors_.contains(name)) return {};
  if (advance) return fail(Code::not_found, "there is no cursor {}", name);
  if (cursors_.size() >= kMost) return fail(Code::too_large, "there are {} cursors already", cursors_.size());
  return {};
}

Result<> Cursors::check_scope(std::string_view name, std::string_view directory) const {
  if (directory.empty()) return {};
  if (const Cursor* cursor = find(name)) {
    if (in_scope(*cursor, directory)) return {};
    return fail(Code::already_exists,
                "cursor {} was created with a key for another directory; choose a different name, or remove it with an "
                "admin key",
                name);
  }
  const auto own =
      std::ranges::count_if(cursors_, [&](const auto& one) { return one.second.status.scope == directory; });
  if (static_cast<std::size_t>(own) < kMostInScope) return {};
  return fail(Code::too_large, "the keys for {} already have {} cursors, which is the limit", directory, own);
}

Result<> Cursors::check_path(std::string_view name, std::string_view path) const {
  const Cursor* cursor = find(name);
  if (path.empty() || cursor == nullptr || cursor->path.empty() || cursor->path == path) return {};
  return fail(Code::already_exists, "cursor {} tracks the events of {}; use a different cursor name for {}", name,
              cursor->path, path);
}

Result<> Cursors::set(std::string_view name, Cursor cursor, bool advance) {
  Result<> possible = check(name, advance);
  if (!possible) return possible;
  auto found = cursors_.find(name);
  if (found == cursors_.end()) found = cursors_.emplace(std::string(name), cursor).first;
  if (advance) cursor.at = std::max(cursor.at, found->second.at);
  found->second = std::move(cursor);
  return {};
}

bool Cursors::remove(std::string_view name) {
  auto found = cursors_.find(name);
  if (found == cursors_.end()) return false;
  cursors_.erase(found);
  return true;
}

std::string Cursors::freeze() const {
  std::string text;
  for (const auto& [name, cursor] : cursors_) {
    put_text(text, name);
    put(text, cursor.at.epoch);
    put(text, cursor.at.index);
    put(text, cursor.at.sub);
    put(text, static_cast<std::uint64_t>(cursor.moved));
  }
  return text;
}

Result<> Cursors::load(std::string_view piece) {
  ByteReader taker(piece);
  while (!taker.done()) {
    const std::string_view name = taker.text();
    Cursor cursor;
    cursor.at.epoch = taker.number<std::uint64_t>();
    cursor.at.index = taker.number<std::uint64_t>();
    cursor.at.sub = taker.number<std::uint32_t>();
    cursor.moved = static_cast<WallMs>(taker.number<std::uint64_t>());
    if (taker.failed() || !is_name(name) || !cursors_.emplace(std::string(name), cursor).second)
      return fail(Code::malformed, "a cursor is damaged, or comes twice");
  }
  return {};
}

std::string Cursors::freeze_statuses() const {
  std::string text;
  for (const auto& [name, cursor] : cursors_) {
    const CursorStatus& status = cursor.status;
    if (status == CursorStatus()) continue;
    put_text(text, name);
    put_text(text, status.scope);
    for (const WallMs time : {status.due, status.caught_up, status.allowed})
      put(text, static_cast<std::uint64_t>(time));
    put_text(text, status.note);
  }
  return text;
}

Result<> Cursors::load_statuses(std::string_view piece) {
  ByteReader taker(piece);
  while (!taker.done()) {
    const auto cursor = cursors_.find(taker.text());
    CursorStatus status;
    status.scope = taker.text();
    for (WallMs* time : {&status.due, &status.caught_up, &status.allowed})
      *time = static_cast<WallMs>(taker.number<std::uint64_t>());
    status.note = taker.text();
    if (taker.failed() || cursor == cursors_.end() || status.due < 0 || status.caught_up < 0)
      return fail(Code::malformed, "the status of a cursor is damaged, or its cursor does not exist");
    cursor->second.status = std::move(status);
  }
  return {};
}

std::string Cursors::freeze_paths() const {
  std::string text;
  for (const auto& [name, cursor] : cursors_) {
    if (cursor.path.empty()) continue;
    put_text(text, name);
    put_text(text, cursor.path);
  }
  return text;
}

Result<> Cursors::load_paths(std::string_view piece) {
  ByteReader taker(piece);
  while (!taker.done()) {
    const auto cursor = cursors_.find(taker.text());
    const std::string_view path = taker.text();
    if (taker.failed() || cursor == cursors_.end() || !path.starts_with('/'))
      return fail(Code::malformed, "the path of a cursor is damaged, or its cursor does not exist");
    cursor->second.path = path;
  }
  return {};
}

std::string Cursors::dump() const {
  std::string text;
  for (const auto& [name, cursor] : cursors_) {
    text += fmt::format("cursor {} {} {}\n", name, cursor.at.text(), cursor.moved);
    if (!cursor.path.empty()) text += fmt::format("  path {}\n", cursor.path);
    const CursorStatus& status = cursor.status;
    if (status == CursorStatus()) continue;
    text += fmt::format("  scope {} due {} caught up {} allowed {} note {}\n", status.scope, status.due,
                        status.caught_up, status.allowed, status.note);
  }
  return text;
}

}  // namespace gfs::master
