#include "client_cli/mirror/copy/log_shipper.h"

#include <algorithm>

#include "base/mutant.h"
#include "base/probe.h"
#include "client_cli/client/cluster/fragments.h"
#include "client_cli/client/io/chunk_reader.h"
#include "client_cli/client/log_copy.h"
#include "client_cli/client/whole/version_reader.h"
#include "client_cli/mirror/migration/log_gaps.h"

namespace gfs::mirror {

namespace {

constexpr std::size_t kBorder = 64;
constexpr std::size_t kComparedMax = 1 << 16;
constexpr std::uint64_t kBurst = 4 << 20;
constexpr std::uint64_t kUnsyncedMax = 256 << 10;  // between bursts, so that many followed logs need little memory
constexpr Duration kSettleEvery = 3s;

}  // namespace

// A second mirror may extend the copy beyond the size at which the source was opened, so a mismatch is checked twice.
Task<std::optional<Likeness>> LogShipper::open_source(std::optional<Entry> there, Doubt doubt) {
  for (int attempt = 0; attempt < 2; ++attempt) {
    source_ = co_await open_log();
    if (!source_ || !source_->info().appends) co_return std::nullopt;
    if (there && attempt == 0 && !context_.target.has_chunks())
      co_await convert_old_copy(context_, staging_, *there, *source_);
    const auto compared = compared_.find(source_->info().inode);
    const std::uint64_t known = revision_ = compared == compared_.end() ? 0 : compared->second;
    revision_ = co_await read_revision();
    if (revision_ != known) doubt = Doubt::changed;
    if (!there) co_return Likeness::start;
    const Likeness likeness = co_await compare_with_log(context_.target, name_, *source_, doubt != Doubt::none);
    if (likeness != Likeness::different) co_return likeness;
  }
  co_return Likeness::different;
}

Task<std::uint64_t> LogShipper::read_revision() {
  constexpr auto kUse = client::VersionReader::Use::attributes;
  client::VersionReader version(context_.source.filesystem(), source_->info().path);
  const bus::MountLook ask{.inode = source_->info().inode};
  co_await version.open_now(ask, kUse);
  const bus::WriteState& writes = version.found().writes;
  if (writes.revision != revision_ && client::is_about_to_change(writes))
    (void)co_await version.open(ask, kUse).outcome();
  co_return writes.revision;
}

Task<Copied> LogShipper::copy(Doubt doubt, bool is_damaged) {
  Target& target = context_.target;
  const std::optional<Entry> there = co_await target.find(name_);
  if (there && !there->is_plain_file()) co_return Copied::compare_again;
  const std::optional<Likeness> opened = co_await open_source(is_damaged ? std::nullopt : there, doubt);
  if (!opened) co_return Copied::compare_again;
  const bool continues = *opened == Likeness::start && !(there && is_damaged);
  if (!continues) {
    PROBE("a mirror copied a log again from its start");
    co_await set_aside(*opened);
  }
  if (compared_.size() >= kComparedMax) compared_.clear();
  if (revision_ != 0) compared_[source_->info().inode] = revision_;
  // The file may have been open for other writes before it became a log.
  if (there && continues && there->incomplete && !target.has_chunks()) co_await target.complete(name_);
  if (!there) context_.totals.turnover.note_created();
  // The mode comes before the data: it may hide the records from other users, or make an old copy writable.
  const bool exists = there && continues;
  if (exists && target.storable(entry_of(name_, source_->info())).mode != there->attributes.mode)
    co_await set_attributes();
  sink_ = co_await target.open_log(name_);
  if (!exists && source_->info().mode != bus::Attributes::kKeep) co_await set_attributes();
  if (const std::uint64_t end = this->end(); end > source_->begin()) {
    const std::uint64_t start = tail_start(*source_, end);
    tail_ = (co_await source_->read(start, end - start)).str();
    const client::Written first = co_await source_->file().read_written(source_->begin());
    border_offset_ = first.offset;
    border_ = first.bytes.view().substr(0, kBorder);
    if (tail_.size() != end - start)
      co_await fail(Code::unavailable, "another process is extending the copy of {}", name_);
  }
  last_active_ = source_->info().mtime_ms;
  if (!exists && source_->info().xattrs) co_await context_.copy_xattrs(co_await context_.source.xattrs(name_), name_);
  if (!co_await settle()) co_return Copied::compare_again;
  co_await set_attributes();
  co_return Copied::done;
}

// The trash is purged, so it is no place for records that have expired at the source or were lost in its restore.
Task<> LogShipper::set_aside(Likeness likeness) {
  const bool is_overtaken = likeness == Likeness::unknown;
  const std::string problem =
      fmt::format("{} {}, and is copied again", context_.shown(name_),
                  is_overtaken ? "retains no byte of its copy" : "no longer continues its copy");
  co_await context_.check_source_unchanged();
  std::uint64_t missed = 0;
  if (is_overtaken) {
    const std::unique_ptr<Content> copy = co_await context_.target.read_log(name_);
    missed = source_->begin() - std::min(source_->begin(), copy->size());
  }
  if (source_->begin() == 0 && !context_.marker.held) {
    context_.options.warn(problem + "; the old copy goes to the trash");
    co_return co_await context_.kept.erase(name_, Deletion::to_trash);
  }
  const std::string kept = co_await context_.kept.keep({name_});
  co_await context_.kept.erase(name_, Deletion::working);
  context_.options.warn(fmt::format("{}; the old copy is now {} in the target", problem, kept));
  if (missed > 0) report_missed(missed);
}

void LogShipper::report_missed(std::uint64_t bytes) {
  context_.totals.missed += bytes;
  context_.options.warn(
      fmt::format("up to {} bytes of {} expired before they were copied", bytes, context_.shown(name_)));
}

Task<> LogShipper::follow() {
  Backlog& backlog = context_.backlog;
  for (Instant settled = context_.executor.now(); !backlog.is_waiting(Lane::file, name_);) {
    if (std::exchange(has_news_, false) && co_await ship()) has_news_ = true;
    if (context_.executor.now() - settled >= kSettleEvery) {
      const std::vector<Work> taken =
          backlog.is_waiting(Lane::log, name_)
              ? backlog.take(Lane::log, 1, [this](const Work& work) { return work.name == name_; })
              : std::vector<Work>();
      if (!taken.empty()) {
        const Result<bool> done = taken[0].doubt == Doubt::none ? co_await settle().outcome() : false;
        if (done != true) co_return context_.pass_on(Lane::log, taken[0]);
        backlog.finish(taken[0]);
      } else if (unsynced_ > 0) {
        co_await sync();
      } else if (time_outdated_) {
        co_await set_attributes();
      }
      settled = context_.executor.now();
    }
    if (has_news_) continue;
    // The next record of a log that has fallen silent is announced by an event.
    const bool is_active = context_.executor.wall_now() - last_active_ < to_ms(context_.idle_pace().poll_log);
    if (is_active && polling_.empty()) polling_.spawn(poll(), [this](const Result<>&) { wake(); });
    const auto wait = [](Future<void> woken) -> Task<> { co_await std::move(woken); };
    (void)co_await with_deadline(context_.executor, settled + kSettleEvery, "", wait(woken_.wait())).outcome();
  }
}

void LogShipper::wake(bool chunk_changed) {
  if (chunk_changed && !MUTANT("mirror_polls_old_chunk")) {
    polling_.cancel();
    polled_at_.reset();
  }
  has_news_ = true;
  woken_.tell();
}

// The pause is for a sealed or missing chunk, for which the wait ends immediately.
Task<> LogShipper::poll() {
  const std::uint64_t end = this->end();
  const bool repeated = std::exchange(polled_at_, end) == end;
  const Instant start = context_.executor.now();
  (void)co_await source_->wait_for_more(end).outcome();
  if (repeated) co_await context_.executor.sleep_until(start + 1s);
}

// A cluster would turn a hole before a later chunk into a gap, which would change the offsets. It gets zeros instead.
Task<client::Written> LogShipper::read_next() {
  const std::uint64_t from = end(), chunk_size = context_.chunk_size();
  client::Written piece = co_await client::read_log(source_->file(), from);
  if (piece.bytes.empty() || piece.offset == 0 || piece.offset % chunk_size != 0) co_return piece;
  if (piece.offset == from || piece.missed > 0 || !context_.target.has_chunks()) co_return piece;
  const client::FileMap gaps = co_await source_->gaps();
  const std::uint64_t hole = gaps.locate(gaps.shown_size(from)).offset;
  if (hole >= piece.offset || hole < gaps.begin()) co_return piece;
  co_return client::Written{hole, client::zeros(std::min(client::kFragmentMax, chunk_size - hole % chunk_size)), 0,
                            gaps.gaps_before(hole)};
}

Task<bool> LogShipper::ship() {
  const Semaphore::Held burst = co_await bursts_.take(1);
  std::uint64_t shipped = 0;
  while (shipped < kBurst) {
    const client::Written piece = co_await read_next();
    if (piece.bytes.empty()) break;
    co_await check_source_has(end() - tail_.size(), tail_);
    co_await check_source_has(border_offset_, border_);
    if (co_await read_revision() != revision_ || piece.offset < end())
      co_await fail(Code::unavailable, "{} was rewritten while it was copied", context_.shown(name_));
    if (piece.missed > 0 && end() > 0) report_missed(piece.missed);
    co_await context_.throttle.pay(Throttle::Traffic::logs, piece.bytes.size());
    if (source_->map().locate(piece.offset).offset % context_.chunk_size() == 0) tail_.clear();
    co_await unless_sealed(sink_->append(piece));
    tail_ += piece.bytes.view().substr(piece.bytes.size() - std::min(piece.bytes.size(), kLogTail));
    tail_.erase(0, tail_.size() - std::min(tail_.size(), kLogTail));
    border_offset_ = piece.offset;
    border_ = piece.bytes.view().substr(0, kBorder);
    shipped += piece.bytes.size();
    context_.totals.bytes += piece.bytes.size();
  }
  if (shipped == 0) co_return false;
  last_active_ = context_.executor.wall_now();
  unsynced_ += shipped;
  if (unsynced_ > kUnsyncedMax) co_await sync();
  co_return true;
}

// A truncation, or a power failure of the whole source, can give the same offsets to other records.
Task<> LogShipper::check_source_has(std::uint64_t start, std::string expected) {
  for (std::string_view rest = expected; !rest.empty();) {
    const std::uint64_t offset = start + expected.size() - rest.size();
    const client::Written found = co_await source_->file().read_written(offset);
    if (found.missed > 0 || (found.offset > offset && transfer::is_zero(rest))) co_return;
    const std::string_view bytes = found.bytes.view().substr(0, rest.size());
    if (found.offset != offset || bytes.empty() || !rest.starts_with(bytes))
      co_await fail(Code::unavailable, "{} was rewritten while it was copied", context_.shown(name_));
    rest.remove_prefix(bytes.size());
  }
}

Task<> LogShipper::sync() {
  co_await unless_sealed(sink_->sync());
  unsynced_ = 0;
  time_outdated_ = true;
}

// The copy has a gap where the source has bytes, so only a new copy can continue.
Task<> LogShipper::unless_sealed(Task<> step) {
  Result<> done = co_await std::move(step).outcome();
  if (!done && done.error().code == Code::sealed) co_await set_aside();
  co_await std::move(done);
}

Task<bool> LogShipper::settle() {
  std::unique_ptr<ClusterFile> now = co_await open_log();
  if (!now || now->info().inode != source_->info().inode || now->size() < end()) co_return false;
  source_ = std::move(now);
  for (bool more = true; more && end() < source_->size();) more = co_await ship();
  co_await sync();
  // The time changes with every record, so it is set only when the log pauses.
  bus::Attributes wanted = context_.target.storable(entry_of(name_, source_->info()));
  wanted.mtime_ms = bus::Attributes::kKeepTime;
  if (attributes_ && !transfer::same_attributes(wanted, *attributes_)) co_await set_attributes();
  co_return true;
}

Task<> LogShipper::set_attributes() {
  Entry entry = entry_of(name_, source_->info());
  entry.attributes = context_.target.storable(entry);
  co_await context_.target.set_attributes(entry);
  attributes_ = entry.attributes;
  time_outdated_ = false;
}

}  // namespace gfs::mirror
