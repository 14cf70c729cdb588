#include "client_cli/mirror/fetch/version_choice.h"

#include "base/mutant.h"
#include "client_cli/mirror/migration/log_gaps.h"

namespace gfs::mirror {

namespace {

using Winner = Verdict::Winner;

std::strong_ordering by_mtime(const Entry& copy, const Entry& present) {
  const WallMs mtime = present.attributes.mtime_ms;
  return copy.has_mtime(mtime) ? std::strong_ordering::equal : copy.attributes.mtime_ms <=> mtime;
}

// How far an SQLite database has committed, as its own files record it.
struct DatabaseProgress {
  std::optional<std::uint32_t> log;  // rises by one when the write-ahead log starts over; nothing: there is no log
  std::uint64_t count = 0;           // the committed frames of that log, or else the change counter
  bool is_committed = true;          // no journal would roll the last change back

  // False if the two cannot be compared.
  bool is_ahead_of(const DatabaseProgress& other) const {
    if (log == other.log) return std::pair(count, is_committed) > std::pair(other.count, other.is_committed);
    return log && other.log && *log == *other.log + 1;
  }
};

// Sizes and offsets of SQLite's file formats.
constexpr std::size_t kHeader = 32, kChangeCounterAt = 24, kWalPageSizeAt = 8, kWalSaltsAt = 16;
constexpr std::size_t kFrameHeader = 24, kFrameCommitAt = 4, kFrameSaltsAt = 8, kSaltsSize = 8, kSqlitePageMin = 512;

std::uint32_t big_endian_at(const Bytes& bytes, std::size_t offset) {
  std::uint32_t number = 0;
  for (const char byte : bytes.view().substr(offset, 4)) number = number << 8 | static_cast<unsigned char>(byte);
  return number;
}

// All other kinds of database have the same progress.
Task<DatabaseProgress> progress_of(Target& tree, FileVersion database) {
  std::unique_ptr<Content> file = co_await tree.open(database.name, false);
  Bytes header = co_await file->read(0, kHeader);
  if (header.size() < kHeader || !is_sqlite_database(header.view())) co_return DatabaseProgress{};
  DatabaseProgress progress{.count = big_endian_at(header, kChangeCounterAt)};
  const Entry* log = database.find("-wal");
  const Entry* journal = log != nullptr ? log : database.find("-journal");
  if (journal == nullptr) co_return progress;
  file = co_await tree.open(journal->name, false);
  header = co_await file->read(0, kHeader);
  progress.is_committed = !header.view().starts_with("\xd9\xd5\x05\xf9");
  if (log == nullptr || header.size() < kHeader || big_endian_at(header, kWalPageSizeAt) < kSqlitePageMin)
    co_return progress;
  progress = {big_endian_at(header, kWalSaltsAt)};
  const std::uint64_t frame_size = kFrameHeader + big_endian_at(header, kWalPageSizeAt);
  // Frames with other salts are left over from before the log started over.
  const std::string_view salts = header.view().substr(kWalSaltsAt, kSaltsSize);
  for (std::uint64_t number = 0; kHeader + (number + 1) * frame_size <= file->size(); ++number) {
    const Bytes frame = co_await file->read(kHeader + number * frame_size, kFrameHeader);
    if (frame.size() < kFrameHeader || frame.view().substr(kFrameSaltsAt, kSaltsSize) != salts) break;
    if (big_endian_at(frame, kFrameCommitAt) != 0) progress.count = number + 1;
  }
  co_return progress;
}

}  // namespace

Task<Verdict> VersionChoice::decide(FileVersion copy, FileVersion present) {
  Origin origin = Origin::unknown;
  Overlap overlap = Overlap::same;
  bool has_later_writes = false, is_dated = false;
  for (const Entry& file : copy.files) {
    if (copy.has_data(file) && present.find(copy.suffix_of(file)) == nullptr) overlap = Overlap::none;
  }
  for (const Entry& file : present.files) {
    if (!present.has_data(file)) continue;
    const Entry* copied = copy.find(present.suffix_of(file));
    if (!copy.is_database && looks_unchanged(*copied, file)) co_return Verdict{};
    const Origin of_file = co_await history_.origin_of(file);
    if (&file == &present.main() || of_file == Origin::later_change) origin = of_file;
    const Result<Overlap> found =
        copied == nullptr ? Overlap::none : co_await overlap_of(*copied, file, of_file, copy.is_database).outcome();
    if (!found) {
      co_await fail(found.error().code, "it cannot be compared ({}); if its data is lost, remove it and fetch again",
                    found.error().message);
    }
    if (*found != Overlap::same) overlap = copy.is_database ? Overlap::none : *found;
    is_dated = is_dated || (of_file == Origin::lost_log && co_await history_.last_change(file) == Origin::fetch);
    // A log only grows, so another log with its name is a later file, unless it has the very same size.
    if (of_file == Origin::lost_log && file.size > 0 && *found != Overlap::same && *found != Overlap::source_is_prefix)
      has_later_writes = has_later_writes || !file.log || (copied != nullptr && copied->size == file.size);
  }
  if (overlap == Overlap::same) co_return Verdict{};
  Verdict verdict = co_await choose(copy, present, origin, overlap);
  if (verdict.winner == Winner::copy && has_later_writes) verdict.winner = Winner::undecided;
  if (verdict.winner == Winner::undecided && is_dated && (co_await rank(copy, present, origin)).of_all < 0)
    verdict = {Winner::source, "another mirror has shown it to be newer"};
  verdict.loser_is_prefix = verdict.winner == Winner::source
                                ? overlap == Overlap::copy_is_prefix
                                : overlap == Overlap::source_is_prefix && copy.main().begin <= present.main().begin;
  co_return verdict;
}

// A file in a pack is small enough to compare.
bool VersionChoice::looks_unchanged(const Entry& copy, const Entry& present) const {
  if (present.packed && history_.standing(Origin::backup) == Standing::ahead) return false;
  return transfer::same_content(copy, present) &&
         (copy.log || copy.written_ms == 0 || copy.written_ms == present.written_ms);
}

Task<Verdict> VersionChoice::choose(FileVersion copy, FileVersion present, Origin origin, Overlap overlap) {
  constexpr Verdict kBehind{Winner::source, "the mirror had not got as far"};
  constexpr Verdict kAhead{Winner::copy, "its copy is newer by log position"};
  const Standing standing = history_.standing(origin);
  const std::strong_ordering mtime = by_mtime(copy.main(), present.main());
  if (origin == Origin::later_change) co_return Verdict{Winner::source, "it has changed since the restore"};
  if (copy.files.size() == 1 && predates_writes(copy.main(), present.main(), history_.restored_ms())) co_return kBehind;

  if (overlap == Overlap::source_is_prefix) {
    if ((mtime < 0 || origin == Origin::lost_log) && co_await was_shortened(present.main(), origin)) co_return kBehind;
    co_return Verdict{Winner::copy, mtime > 0 ? "" : "its copy is not newer by mtime, but continues it"};
  }
  if (overlap == Overlap::copy_is_prefix) {
    const bool is_later = standing == Standing::ahead && mtime > 0 && !copy.main().incomplete;
    co_return is_later&& origin != Origin::lost_log ? kAhead : Verdict{Winner::source, "it is longer"};
  }

  const Rank ranked = co_await rank(copy, present, origin);
  // The position that another mirror has recorded can lag behind its copies.
  const bool has_position =
      origin != Origin::fetch || !(ranked.has_order || copy.is_database) || MUTANT("second_fetch_trusts_position");
  // Without orders, nothing shows whether the position or the mtime is misleading.
  const bool is_unordered =
      origin == Origin::fetch && !ranked.has_order && !copy.is_database && copy.main().is_plain_file();
  if (is_unordered && standing == Standing::behind && mtime > 0)
    co_return Verdict{Winner::source, "that is older by log position, but newer by mtime, so compare the two"};
  if (is_unordered && standing == Standing::ahead && mtime < 0)
    co_return Verdict{Winner::undecided, "its copy is newer by log position, but older by mtime"};
  if (has_position && standing == Standing::behind) co_return kBehind;
  if (has_position && standing == Standing::ahead) {
    // A disk has no checksums. The size of an open file can change before its order does.
    const bool was_open = !copy.is_database && (copy.main().incomplete || copy.main().size > present.main().size);
    if (from_.has_chunks() || ranked.of_main != 0 || ranked.of_all > 0 || was_open) co_return kAhead;
    co_return Verdict{Winner::undecided, "its copy differs although the file seems unchanged; it may be damaged"};
  }
  if (ranked.of_all > 0)
    co_return Verdict{Winner::copy, ranked.has_order ? "its copy was written later" : "its copy is newer by mtime"};
  co_return Verdict{Winner::source, ranked.has_order ? "that was not written later" : "that is not newer by mtime"};
}

// Without a restore, a file whose last change was no write may have come from another mirror.
Task<bool> VersionChoice::was_shortened(Entry present, Origin origin) {
  if (origin != Origin::unknown) co_return history_.standing(origin) == Standing::behind;
  const Filesystem::Details details = co_await source_.filesystem().details(source_.path(present.name));
  co_return to_ms(std::chrono::nanoseconds(details.ctime_ns)) <=
      std::max(present.written_ms, present.attributes.mtime_ms);
}

// A mount reports a write a moment after fdatasync(), so two copies of a busy database can have the same order. Without
// an order, their mtimes can even be reversed.
Task<VersionChoice::Rank> VersionChoice::rank(FileVersion copy, FileVersion present, Origin origin) {
  constexpr WallMs kMtimeLagMs = 5000;
  const Entry &theirs = copy.main(), &ours = present.main();
  const WallMs order = history_.order().as_fetched(theirs.written_ms);
  // Orders that both had to be moved before the restore say nothing.
  const bool has_order = theirs.is_plain_file() && !theirs.log && theirs.written_ms != 0 && history_.has_order(ours) &&
                         origin != Origin::lost_log && history_.is_same_cluster() &&
                         (order == theirs.written_ms || order != ours.written_ms);
  std::strong_ordering of_main = has_order ? order <=> ours.written_ms : std::strong_ordering::equal;
  const bool may_lag =
      copy.is_database && std::abs(theirs.attributes.mtime_ms - ours.attributes.mtime_ms) <= kMtimeLagMs;
  if (of_main == 0 && !may_lag) of_main = by_mtime(theirs, ours);
  if (of_main != 0 || !copy.is_database) co_return Rank{of_main, of_main, has_order};
  const DatabaseProgress copied = co_await progress_of(from_, copy), own = co_await progress_of(into_, present);
  std::strong_ordering of_all = copied.is_ahead_of(own) <=> own.is_ahead_of(copied);
  if (of_all == 0) of_all = by_mtime(copy.newest(), present.newest());
  co_return Rank{of_main, of_all, has_order};
}

// A prefix counts only for a file that may have been growing.
Task<VersionChoice::Overlap> VersionChoice::overlap_of(Entry copy, Entry present, Origin origin, bool is_database) {
  if (copy.type == FileType::link) co_return Overlap::none;
  auto opening = present.log ? from_.read_log(copy.name) : from_.open(copy.name, false);
  const std::unique_ptr<Content> content = co_await std::move(opening);
  Positions positions = positions_in(from_);
  // No mirror has converted this copy yet.
  if (present.log && !from_.has_chunks() && co_await has_padded_records(*content, source_.filesystem().chunk_size()))
    positions = Positions::addresses;
  const std::unique_ptr<ClusterFile> file = co_await source_.open(present.name, positions);
  if (!file || (!from_.has_chunks() && content->begin() > file->begin())) co_return Overlap::none;
  Likeness likeness = Likeness::different;
  if (present.log && !is_database) likeness = co_await compare_with_log(from_, copy.name, *file, true);
  if (likeness == Likeness::unknown) co_return Overlap::none;
  if (likeness == Likeness::start) {
    const bus::FileInfo info = co_await source_.filesystem().stat_at_master(source_.path(present.name));
    const std::uint64_t synced = positions == Positions::offsets ? info.size : info.end_address();
    co_return content->size() >= synced || file->size() > synced ? Overlap::same : Overlap::copy_is_prefix;
  }
  const std::uint64_t common = std::min(file->size(), content->size());
  const bool may_grow = common > 0 && (copy.log || copy.incomplete || present.log || origin == Origin::lost_log);
  if ((file->size() != content->size() && !may_grow) ||
      !co_await same_bytes(*file, *content, common, file->chunk_size()))
    co_return Overlap::none;
  if (file->size() > common) co_return Overlap::copy_is_prefix;
  const bool was_closed =
      present.incomplete && !copy.incomplete && !present.log && (!is_database || by_mtime(copy, present) != 0);
  co_return content->size() > common || was_closed ? Overlap::source_is_prefix : Overlap::same;
}

}  // namespace gfs::mirror
