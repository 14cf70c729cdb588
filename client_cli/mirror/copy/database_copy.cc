#include "client_cli/mirror/copy/database_copy.h"

#include <algorithm>
#include <array>
#include <ranges>

#include "base/mutant.h"
#include "base/probe.h"
#include "client_cli/transfer/paths.h"

namespace gfs::mirror {

namespace {

using namespace std::string_view_literals;

constexpr std::uint64_t kDatabaseHeader = 16;  // bytes
constexpr std::size_t kKnownDatabasesMax = 1024;

Task<bool> is_any(std::vector<Task<bool>> checks) {
  bool any = false;
  for (Result<bool>& found : co_await all_of(std::move(checks))) any = co_await std::move(found) || any;
  co_return any;
}

Task<bool> is_file_in(Target& target, std::string name) {
  const std::optional<Entry> there = co_await target.find(std::move(name));
  co_return there && there->is_plain_file();
}

}  // namespace

// An encrypted SQLite database has no header, but its journal and its log do.
bool has_database_header(std::string_view start) {
  constexpr std::array kSqlite{"SQLite format 3\0"sv, "\xd9\xd5\x05\xf9\x20\xa1\x63\xd7"sv, "\x37\x7f\x06\x82"sv,
                               "\x37\x7f\x06\x83"sv};
  const auto begins_it = [start](std::string_view magic) { return start.starts_with(magic); };
  return std::ranges::any_of(kSqlite, begins_it) || (start.size() >= kDatabaseHeader && start.substr(8, 4) == "DUCK");
}

Task<bool> DatabaseCopy::is_database(std::string name) {
  if (MUTANT("database_copied_by_file")) co_return false;
  if (known_.contains(name)) co_return true;
  std::vector<std::string> names = companions_of(name);
  names.push_back(name);
  std::vector<Task<bool>> checks;
  for (const std::string& one : names) {
    checks.push_back(has_header_in_source(one));
    checks.push_back(has_header_in_target(one));
  }
  if (!co_await is_any(std::move(checks))) co_return false;
  if (known_.size() == kKnownDatabasesMax) known_.clear();
  known_.insert(std::move(name));
  co_return true;
}

Task<bool> has_database_header(Content& file) {
  co_return file.begin() == 0 && has_database_header((co_await file.read(0, kDatabaseHeader)).view());
}

// A journal can be gone before it is read.
Task<bool> DatabaseCopy::has_header_in_source(std::string name) {
  const std::unique_ptr<ClusterFile> file = co_await context_.source.open(name);
  if (!file) co_return false;
  Result<bool> found = co_await has_database_header(*file).outcome();
  if (!found && !co_await context_.source.find(name)) co_return false;
  co_return std::move(found);
}

// A damaged copy must not prevent its replacement.
Task<bool> DatabaseCopy::has_header_in_target(std::string name) {
  if (!co_await is_file_in(context_.target, name)) co_return false;
  const Result<std::unique_ptr<Content>> file = co_await context_.target.open(name, false).outcome();
  const Result<Bytes> start = file ? co_await (*file)->read(0, kDatabaseHeader).outcome() : fail(file.error());
  if (!start && start.error().code != Code::not_kept && !co_await staging_.is_damaged(name))
    co_await fail(Error(start.error()));
  co_return start&& has_database_header(start->view());
}

Task<bool> DatabaseCopy::has_companions(std::string name) {
  std::vector<Task<bool>> checks;
  for (const std::string& companion : companions_of(name)) checks.push_back(is_file_in(context_.target, companion));
  co_return co_await is_any(std::move(checks));
}

Task<Copied> DatabaseCopy::copy(Work work, std::uint64_t* rewritten) {
  const std::string& name = work.name;
  {
    const Semaphore::Held turn = co_await context_.names_turn.take(1);
    co_await finish_switch();
  }
  Files files{{name, co_await context_.target.find(name)}};
  for (std::string& companion : companions_of(name)) {
    std::optional<Entry> there = co_await context_.target.find(companion);
    if (!there || there->is_plain_file()) files.push_back({std::move(companion), std::move(there)});
  }
  for (File& file : files) file.is_damaged = co_await staging_.finds_damage(file.name, work);
  if (context_.marker.held && co_await is_newer_in_target(files)) co_return Copied::held;
  if (co_await context_.is_from_lost_log(files.front().there)) co_return Copied::held;
  // A read fails if the writer removes or truncates the file meanwhile.
  Result<bool> captured = co_await capture(files, context_.source.path(parent_name(name))).outcome();
  if (!captured && is_lack_of_space(captured.error().code)) co_await fail(Error(captured.error()));
  if (captured != true) co_await capture_from_snapshot(files);
  if (!files.front().staged) co_return Copied::compare_again;
  co_await install(files);
  for (const File& file : files) *rewritten += file.staged ? file.staged->rewritten : 0;
  co_return Copied::done;
}

Task<bool> DatabaseCopy::is_newer_in_target(const Files& files) {
  WallMs ours = INT64_MIN, theirs = INT64_MIN;
  for (const File& file : files) {
    if (!is_copied_companion(file.name)) continue;
    if (file.there) theirs = std::max(theirs, file.there->attributes.mtime_ms);
    if (const std::optional<Entry> source = co_await context_.source.find(file.name))
      ours = std::max(ours, source->attributes.mtime_ms);
  }
  co_return theirs > ours;
}

// A companion may grow meanwhile: its start covers everything that the unchanged main file has.
Task<bool> DatabaseCopy::capture(Files& files, std::string directory) {
  for (File& file : files) {
    if (!is_copied_companion(file.name)) continue;
    const std::string path = transfer::join(directory, transfer::base_name(file.name));
    file.staged = co_await staging_.fill(path, file.name, file.is_damaged ? std::nullopt : file.there, false);
    if (!file.staged) continue;
    if (file.staged->entry.log && file.staged->entry.size > context_.chunk_size())
      co_await fail(Code::too_large, "{} was appended to beyond one chunk; checkpoint its database", path);
    if (&file != &files.front() && !co_await staging_.verify(*file.staged, false)) co_return false;
    if (file.staged->is_new()) co_await staging_.finish(*file.staged);
  }
  co_return !files.front().staged || MUTANT("database_not_verified") ||
      co_await staging_.verify(*files.front().staged, true);
}

Task<> DatabaseCopy::capture_from_snapshot(Files& files) {
  std::vector<std::string> only;
  for (const File& file : files) {
    if (is_copied_companion(file.name)) only.emplace_back(transfer::base_name(file.name));
  }
  // The first attempt may have had the cost of a clone.
  const std::uint64_t rewritten = files.front().staged ? files.front().staged->rewritten : 0;
  const auto again = [&](std::string snapshot) { return capture(files, std::move(snapshot)); };
  co_await staging_.from_snapshot(files.front().name, std::move(only), again);
  if (files.front().staged) files.front().staged->rewritten = std::max(files.front().staged->rewritten, rewritten);
}

Task<> DatabaseCopy::install(const Files& files) {
  const File& main = files.front();
  std::vector<std::string> names;
  int changes = 0;
  for (const File& file : files) {
    if (!is_copied_companion(file.name)) continue;
    names.push_back(file.name);
    changes += file.changes() ? 1 : 0;
  }
  if (changes > 0) co_await context_.kept.before_replacing(std::move(names), true);
  const Semaphore::Held turn = co_await context_.names_turn.take(1);
  const bool switches = main.there && main.changes() && changes > 1 && !MUTANT("database_switched_in_place");
  if (switches) co_await begin_switch(files);
  if (switches) co_await finish_switch();
  for (const File& file : files) {
    if (!file.staged && file.there) co_await context_.target.retire(file.name, {.incomplete = true});
  }
  // A new database gets its name last.
  for (const File& file : files | std::views::reverse) {
    if (!file.staged) continue;
    const Staged& staged = *file.staged;
    if (!staged.is_new()) co_await context_.update_attributes(staged.entry, file.there, staged.description);
    if (staged.is_new() && !switches)
      co_await context_.target.replace(staged.copy, file.name, {staged.entry.incomplete, staged.similar});
  }
  if (!main.there) context_.totals.turnover.note_created();
  if (changes > 0) ++context_.totals.files;
}

// An empty file stands for a companion that is gone, because a database ignores it.
Task<> DatabaseCopy::begin_switch(const Files& files) {
  PROBE("a mirror switched a database and its companions");
  Target& target = context_.target;
  const std::string building = kPartsName + "/next";
  if (co_await target.find(building)) co_await context_.kept.erase(building, Deletion::working);
  (void)co_await context_.make_directories(parent_name(building + "/" + files.front().name));
  for (const File& file : files) {
    if (!file.changes()) continue;
    const std::string place = building + "/" + file.name;
    if (!file.staged) {
      (void)co_await target.open(place, true);
      continue;
    }
    Entry entry = file.staged->entry;
    co_await target.replace(file.staged->copy, place, {entry.incomplete});
    if (entry.incomplete) continue;
    // A cluster completes a part only when it leaves the hidden directory, and finish_switch() relies on the mark.
    entry.name = place;
    co_await target.complete(place);
    co_await target.set_attributes(std::move(entry));
  }
  may_be_switching_ = true;
  replaces_similar_ = files.front().staged->similar;
  co_await target.rename(building, kNextName);
  co_await target.sync();
}

Task<> DatabaseCopy::finish_switch() {
  Target& target = context_.target;
  if (!may_be_switching_) co_return;
  if (co_await target.find(kNextName)) {
    std::vector<Entry> files = (co_await target.list(kNextName, "")).entries;
    std::erase_if(files, [](const Entry& entry) { return entry.is_directory(); });
    // The main file is listed first, and is moved last.
    const auto name_of = [](const Entry& entry) { return entry.name.substr(kNextName.size() + 1); };
    if (!files.empty() && co_await context_.make_directories(parent_name(name_of(files.front())))) {
      co_await target.retire(name_of(files.front()), {files.front().incomplete, replaces_similar_});
      for (const Entry& file : files | std::views::reverse)
        co_await target.replace(file.name, name_of(file), {file.incomplete});
    }
    co_await context_.kept.erase(kNextName, Deletion::working);
  }
  may_be_switching_ = replaces_similar_ = false;
}

}  // namespace gfs::mirror
