#include "client_cli/client/mirror/fetch/copy_comparison.h"

#include <algorithm>
#include <map>

#include "client_cli/client/mirror/copy/database_copy.h"
#include "client_cli/client/mirror/copy/log_layout.h"
#include "client_cli/client/mirror/state/surviving_writes.h"
#include "client_cli/client/transfer/comparison.h"
#include "client_cli/client/transfer/transfer.h"

namespace gfs::mirror {

namespace {

// The bytes of an open file are readable before its mtime changes, so times this close do not show which copy is newer.
constexpr WallMs kMtimeLagMs = 5000;

// A file that cannot be read now may have more than its copy, or less.
template <class T>
Task<T> compared(Task<T> comparison) {
  Result<T> result = co_await std::move(comparison).outcome();
  if (result) co_return *std::move(result);
  co_return fail(result.error().code, "it cannot be compared ({}); if its data is lost, remove it and fetch again",
                 result.error().message);
}

bool is_newer(const Entry& copy, const std::optional<Entry>& present) {
  return !present || copy.attributes.mtime_ms > present->attributes.mtime_ms;
}

bool has_similar_time(const Entry& copy, const std::optional<Entry>& present) {
  return present && std::abs(copy.attributes.mtime_ms - present->attributes.mtime_ms) <= kMtimeLagMs;
}

}  // namespace

Task<bool> CopyComparison::replaces(Entry copy, Entry present) {
  const std::optional<bool> longer = co_await compared(continues_source(copy, present));
  // Unlike a file in chunks, a packed one cannot have later bytes than the backup, so any difference counts.
  const bool may_differ = !transfer::same_content(copy, present) || (present.packed && order_.is_ahead());
  if (!longer.value_or(may_differ) || co_await compared(is_contained(copy)))
    co_return copy.size < present.size&& co_await was_shortened(copy, present);
  if (!longer && predates_writes(copy, present, order_.restored_ms()))
    co_return decide(copy.name, Later::source, false);
  const Later later = co_await order_.compare(present);
  const bool is_from_before = later == Later::source && copy.attributes.mtime_ms < present.attributes.mtime_ms;
  if (!longer || later == Later::after_restore || is_from_before)
    co_return decide(copy.name, later, is_newer(copy, present));
  if (!is_newer(copy, present)) warn_of_replacement(copy.name);
  co_return true;
}

// A mirror that is ahead of the backup had all bytes of a file that has not grown since.
Task<bool> CopyComparison::was_shortened(Entry copy, Entry present) {
  if (copy.size >= (co_await source_.filesystem().details(source_.path(copy.name))).gapless_size) co_return false;
  if (!has_surviving_writes(present, order_.restored_ms()) && !order_.has_earlier_restore() && !copy.incomplete &&
      is_newer(copy, present) && co_await order_.compare(present) == Later::copy) {
    const std::unique_ptr<ClusterFile> file = co_await source_.open(copy.name);
    if (file && file->size() == present.size) co_return decide(copy.name, Later::copy, true);
  }
  options_.warn(fmt::format("keeping {}, which differs from its copy: it is longer", source_.path(copy.name)));
  co_return false;
}

Task<bool> CopyComparison::replaces_link(Entry copy, Entry present) {
  co_return present.target !=
      copy.target&& decide(copy.name, co_await order_.compare(present), is_newer(copy, present));
}

Task<bool> CopyComparison::is_database(std::string name) {
  const std::optional<Entry> main = co_await from_.find(name);
  if (!main || !main->is_plain_file() || main->begin > 0) co_return false;
  const std::unique_ptr<Content> content = co_await from_.open(name, false);
  if (has_database_header((co_await content->read(0, kDatabaseHeader)).view())) co_return true;
  if (!main->incomplete) co_return false;
  for (const std::string& companion : companions_of(name)) {
    const std::optional<Entry> there = co_await from_.find(companion);
    if (!there || !there->is_plain_file()) continue;
    const std::unique_ptr<Content> log = co_await from_.open(companion, false);
    if (has_database_header((co_await log->read(0, kDatabaseHeader)).view())) co_return true;
  }
  co_return false;
}

Task<bool> CopyComparison::is_newer_database(const std::vector<Entry>& copies, WallMs newest, Later later) {
  const Entry& main = copies.front();
  WallMs copied = INT64_MIN;
  for (const Entry& copy : copies) copied = std::max(copied, copy.attributes.mtime_ms);
  copied = std::clamp(newest, copied, copied + main.rounding_ms);
  const std::optional<Entry> present = co_await source_.find(main.name);
  if (present && copies.size() == 1 && predates_writes(main, *present, order_.restored_ms()))
    co_return decide(main.name, Later::source, false);
  const bool differs = copied != newest ||
                       (present && present->packed && later == Later::copy && !co_await compared(is_contained(main)));
  const auto by_order = [&] { return differs && decide(main.name, later, copied > newest); };
  // A mirror's copy of a busy database can be newer than any position that the mirror has recorded.
  const bool is_later_copy = present && order_.was_fetched(*present) && newest > copied;
  if (later == Later::after_restore || !(is_later_copy || has_similar_time(main, present))) co_return by_order();
  const auto ours = co_await compared(progress_in_source(main.name));
  const std::optional<DatabaseProgress> theirs = co_await progress_in_target(copies);
  if (!ours || !theirs) co_return by_order();
  if (is_later_copy && ours->is_ahead_of(*theirs)) co_return decide(main.name, Later::source, false);
  if (!has_similar_time(main, present)) co_return by_order();
  if (theirs->is_ahead_of(*ours)) {
    if (co_await was_written_after(main.name, copied) || co_await was_written_after(main.name + "-wal", copied))
      co_return false;
    if (copied <= newest) warn_of_replacement(main.name);
    co_return true;
  }
  // Unless it was fetched from another mirror, it has lost its journal in the restore, perhaps during a commit.
  if (ours->is_ahead_of(*theirs) && !has_surviving_writes(*present, order_.restored_ms()) &&
      co_await has_changed_since(main.name, copied))
    co_return false;
  co_return by_order();
}

Task<bool> CopyComparison::may_have_later_writes(std::string name) {
  return compared(differs_by_surviving_writes(std::move(name)));
}

Task<bool> CopyComparison::differs_by_surviving_writes(std::string name) {
  const std::optional<Entry> present = co_await source_.find(name);
  if (!present) co_return false;
  if (!from_.has_chunks() && co_await may_have_damaged_copy(*present)) {
    options_.warn(
        fmt::format("the copy of {} differs although the file seems unchanged; it may be damaged", source_.path(name)));
    co_return true;
  }
  if (present->packed || present->log) co_return false;
  // Only the findings of the latest restore can be recognized.
  if (!has_surviving_writes(*present, order_.restored_ms()) && !order_.has_earlier_restore()) co_return false;
  const std::unique_ptr<ClusterFile> file = co_await source_.open(name);
  if (!file) co_return false;
  if (!co_await from_.find(versions_.origin(name))) co_return true;
  const std::unique_ptr<Content> copy = co_await from_.open(versions_.origin(name), false);
  co_return file->size() > copy->size() || !co_await same_bytes(*file, *copy, file->size(), file->chunk_size());
}

Task<bool> CopyComparison::may_have_damaged_copy(Entry present) {
  const std::optional<Entry> copy = co_await from_.find(versions_.origin(present.name));
  if (!copy) {  // a database changes before its write-ahead log is removed
    if (!present.name.ends_with("-wal") || present.size == 0) co_return false;
    const std::string main = main_file_of(present.name).value_or("");
    const std::optional<Entry> ours = co_await source_.find(main), theirs = co_await from_.find(main);
    co_return ours&& theirs&& transfer::same_content(*theirs, *ours);
  }
  if (!present.log && !copy->has_mtime(present.attributes.mtime_ms)) co_return false;
  const std::unique_ptr<ClusterFile> file = co_await source_.open(present.name);
  if (!file || copy->size > file->size()) co_return false;
  const bool is_shorter = copy->size < file->size();
  if (present.log) co_return !is_shorter && !co_await is_contained(present);
  // The size of an open file can change before its mtime does.
  if (is_shorter ? present.incomplete || copy->incomplete || has_surviving_writes(present, order_.restored_ms())
                 : !present.packed)
    co_return false;
  const std::unique_ptr<Content> content = co_await from_.open(copy->name, false);
  co_return is_shorter == co_await same_bytes(*file, *content, content->size(), file->chunk_size());
}

bool CopyComparison::decide(const std::string& name, Later later, bool is_newer_by_mtime) const {
  if (!order_.has_restore() && is_newer_by_mtime) return true;
  if (later == Later::copy || (later == Later::unknown && is_newer_by_mtime)) {
    options_.warn(fmt::format("replacing {}: its copy is newer by {}", source_.path(name),
                              later == Later::copy ? "log position" : "mtime"));
    return true;
  }
  const char* why = later == Later::after_restore ? "it has changed since the restore"
                    : later == Later::source      ? "the mirror had not got as far"
                                                  : "that is not newer by mtime";
  options_.warn(fmt::format("keeping {}, which differs from its copy: {}", source_.path(name), why));
  return false;
}

void CopyComparison::warn_of_replacement(const std::string& name) const {
  options_.warn(fmt::format("replacing {}: its copy is not newer by mtime, but continues it", source_.path(name)));
}

Task<std::optional<bool>> CopyComparison::continues_source(Entry copy, std::optional<Entry> present) {
  if (!(has_similar_time(copy, present) || order_.has_restore()) || copy.size == present->size) co_return std::nullopt;
  if (!copy.log && !copy.incomplete && !present->log &&
      (!has_surviving_writes(*present, order_.restored_ms()) || copy.size > present->size))
    co_return std::nullopt;
  const std::unique_ptr<ClusterFile> file = co_await source_.open(copy.name);
  const std::unique_ptr<Content> content = co_await from_.open(versions_.origin(copy.name), false);
  if (!file || file->size() == content->size()) co_return std::nullopt;
  const std::uint64_t common = std::min(file->size(), content->size());
  if (common == 0 || !co_await same_bytes(*file, *content, common, file->chunk_size())) co_return std::nullopt;
  co_return content->size() > common &&
      !co_await was_written_after(copy.name, copy.attributes.mtime_ms + copy.rounding_ms);
}

Task<bool> CopyComparison::is_contained(Entry copy) {
  const std::unique_ptr<ClusterFile> file = co_await source_.open(copy.name);
  if (!file) co_return false;
  if (file->info().appends)
    co_return co_await is_start_of(from_, versions_.origin(copy.name), *file, co_await LogLayout::of(from_, *file),
                                   true);
  const std::unique_ptr<Content> content = co_await from_.open(versions_.origin(copy.name), false);
  if (file->size() != content->size() || file->info().size != content->size()) co_return false;
  co_return !file->info().incomplete && co_await same_bytes(*file, *content, file->size(), file->chunk_size());
}

Task<std::optional<DatabaseProgress>> CopyComparison::progress_in_source(std::string name) {
  const std::unique_ptr<Content> main = co_await source_.open(name);
  const std::unique_ptr<Content> journal = co_await source_.open(name + "-journal");
  const std::unique_ptr<Content> log = co_await source_.open(name + "-wal");
  if (!main) co_return std::nullopt;
  co_return co_await progress_of(*main, journal.get(), log.get());
}

Task<std::optional<DatabaseProgress>> CopyComparison::progress_in_target(const std::vector<Entry>& copies) {
  std::map<std::string, std::unique_ptr<Content>> by_suffix;
  for (const Entry& copy : copies) {
    std::unique_ptr<Content> content = co_await from_.open(versions_.origin(copy.name), false);
    by_suffix[copy.name.substr(copies.front().name.size())] = std::move(content);
  }
  co_return co_await progress_of(*by_suffix[""], by_suffix["-journal"].get(), by_suffix["-wal"].get());
}

Task<bool> CopyComparison::was_written_after(std::string name, WallMs time) {
  constexpr WallMs kLongPastMs = 1000;
  const std::optional<Entry> present = co_await source_.find(name);
  if (!present || present->attributes.mtime_ms <= time || has_surviving_writes(*present, order_.restored_ms()))
    co_return false;
  co_return !co_await has_changed_since(std::move(name), present->attributes.mtime_ms + kLongPastMs);
}

Task<bool> CopyComparison::has_changed_since(std::string name, WallMs time) {
  const Filesystem::Details details = co_await source_.filesystem().details(source_.path(name));
  co_return to_ms(std::chrono::nanoseconds(details.ctime_ns)) > time;
}

}  // namespace gfs::mirror
