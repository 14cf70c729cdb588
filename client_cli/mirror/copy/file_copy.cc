#include "client_cli/mirror/copy/file_copy.h"

#include <algorithm>

#include "base/mutant.h"
#include "base/probe.h"
#include "client_cli/client/whole/version_reader.h"

namespace gfs::mirror {

Task<> FileCopy::yield_space(Work& work) {
  co_await context_.kept.erase(part_name(work.name), Deletion::working);
  const std::uint64_t free = co_await context_.target.make_room(0);
  work.needs = free == UINT64_MAX ? 0 : free + 1;
  if (!open_copies_.has(work.name)) co_await open_copies_.drop("", Deletion::for_space);
}

Task<bool> FileCopy::can_fit(std::string name, ClusterFile& source, std::uint64_t reusable) {
  std::uint64_t room = co_await context_.target.make_room(0);
  if (source.size() - std::min(source.size(), reusable) <= room || source.begin() > 0) co_return true;
  room += reusable + co_await context_.target.trashed_bytes();
  if (const std::optional<Entry> part = co_await context_.target.find(part_name(name))) room += part->size;
  // Blocks of zeros become holes.
  for (std::uint64_t at = 0; at + room < source.size(); at += source.chunk_size()) {
    const std::vector<std::uint64_t> blocks =
        co_await source.hashes(at, std::min(source.chunk_size(), source.size() - at));
    // The last block may be short.
    const auto used =
        std::ranges::count_if(blocks, [](std::uint64_t hash) { return hash != transfer::hash_of_hole(); });
    const std::uint64_t bytes = static_cast<std::uint64_t>(std::max<std::ptrdiff_t>(used - 1, 0)) * Content::kBlock;
    if (bytes > room) co_return false;
    room -= bytes;
  }
  co_return true;
}

Task<Copied> FileCopy::copy(Work& work) {
  const std::unique_ptr<ClusterFile> source = co_await context_.source.open(work.name);
  if (!source || source->info().appends) co_return Copied::compare_again;
  const bool open = source->info().incomplete;
  const Instant start = context_.executor.now();
  work.not_before = context_.continuous() ? pacer_.due(work.name, open, start) : start;
  if (work.not_before > start) co_return Copied::later;
  client::VersionReader version(context_.source.filesystem(), source->info().path);
  co_await version.open_now({.inode = source->info().inode});
  // One of several writers has closed the file.
  if (!open && context_.continuous() && client::is_about_to_change(version.found().writes)) {
    work.not_before = start + 1s;
    co_return Copied::later;
  }
  std::optional<Entry> there = co_await context_.target.find(work.name);
  if (there && !there->is_plain_file()) co_return Copied::compare_again;
  // A file that did not fit is not sent again before there is more space.
  const std::uint64_t needs = std::min(work.needs, source->size());
  if (!co_await can_fit(work.name, *source, there ? there->size : 0) ||
      (needs > 0 && co_await context_.target.make_room(needs) < needs))
    co_await fail(Code::no_space, "the target has no space for {}", context_.shown(work.name));

  const bool may_be_database = open || work.has_companion || co_await has_database_header(*source);
  const std::uint64_t files = context_.totals.files;
  std::uint64_t rewritten = 0;
  Copied copied = Copied::done;
  if (may_be_database && co_await databases_.is_database(work.name)) {
    copied = co_await databases_.copy(work, &rewritten);
    if (copied == Copied::done) co_await open_copies_.drop(work.name);
  } else {
    copied = co_await copy_ordinary(work, *source, there, &rewritten);
  }
  (void)co_await version.confirm().outcome();  // Staging has compared the blocks, so this only ends the hold
  const Instant now = context_.executor.now();
  const bool was_update = there && (open || context_.totals.files != files);
  if (copied == Copied::done)
    pacer_.note_copied(work.name, open, {was_update ? now - start : Duration(), rewritten}, now);
  co_return copied;
}

Task<Copied> FileCopy::copy_ordinary(const Work& work, ClusterFile& source, std::optional<Entry> there,
                                     std::uint64_t* rewritten) {
  const bool open = source.info().incomplete;
  // After a restore of the source, the target may have the only copy of the newer version.
  if (context_.marker.held && there && there->attributes.mtime_ms > source.info().mtime_ms) co_return Copied::held;
  if (co_await context_.is_from_lost_log(there)) co_return Copied::held;
  const std::string place = co_await choose_place(work, source, there);
  const std::optional<Entry> at_place = place == work.name ? there : co_await context_.target.find(place);
  std::optional<Entry> base = at_place ? at_place : there;
  if (base && co_await staging_.finds_damage(base->name, work)) base.reset();
  if (!base || base->name != place || !co_await update_in_place(work, source, *base)) {
    if (!open && open_copies_.has(work.name)) co_await staging_.reuse(OpenCopies::place_of(work.name), work.name, true);
    const std::optional<Staged> staged = co_await stage(work.name, base, open);
    if (!staged || staged->entry.incomplete != open || staged->entry.log) co_return Copied::compare_again;
    if (staged->is_new()) {
      if (at_place) co_await context_.kept.before_replacing({place});
      Result<> replaced = co_await context_.target.replace(staged->copy, place, {open, staged->similar}).outcome();
      if (place != work.name) open_copies_.note(work.name);
      co_await std::move(replaced);
      if (!there) context_.totals.turnover.note_created();
      ++context_.totals.files;
      *rewritten += staged->rewritten;
    } else if (staged->copy == work.name) {
      co_await context_.update_attributes(staged->entry, base, staged->description);
    } else {
      co_await staging_.finish(*staged);
    }
  }
  if (place == work.name) co_await open_copies_.drop(work.name);
  co_return Copied::done;
}

Task<std::string> FileCopy::choose_place(const Work& work, ClusterFile& source, std::optional<Entry> there) {
  const bool has_whole_version = there && !there->incomplete && there->size > 0 && !MUTANT("open_file_replaces_whole");
  const bool copies_moment = context_.options.every > Duration::zero();
  const bool is_unchanged =
      there && work.doubt == Doubt::none && there->size == source.size() && there->has_mtime(source.info().mtime_ms);
  if (!source.info().incomplete || !has_whole_version || copies_moment || is_unchanged) co_return work.name;
  PROBE("a mirror copied an open file beside its whole version");
  co_return co_await open_copies_.prepare(work.name);
}

Task<bool> FileCopy::update_in_place(const Work& work, ClusterFile& source, const Entry& there) {
  Entry wanted = entry_of(work.name, source.info());
  wanted.size = source.size();
  wanted.attributes = context_.target.storable(wanted);
  const bool is_equal = context_.is_current(wanted, there, work.doubt) && (wanted.incomplete || !there.incomplete);
  if (wanted.has_xattrs && co_await context_.lacks_description(wanted, there)) co_return false;
  if (is_equal) {
    if (there.name == work.name) co_await context_.update_unread(std::move(wanted), there);
    co_return true;
  }
  const bool may_extend = there.incomplete && !there.log;
  if (!may_extend || !co_await staging_.extend(source, there, work.doubt != Doubt::none || !wanted.incomplete))
    co_return false;
  const Staged extended{source.info().path, wanted, there.name};
  if (!wanted.incomplete && !co_await staging_.verify(extended, true)) co_return false;
  ++context_.totals.files;
  Entry known = there;
  known.attributes.mtime_ms = bus::Attributes::kKeepTime;  // the writes have changed it
  wanted.name = there.name;
  co_await (there.name == work.name ? context_.update_attributes(wanted, known)
                                    : context_.target.set_attributes(wanted));
  co_return true;
}

Task<std::optional<Staged>> FileCopy::stage(std::string name, std::optional<Entry> base, bool open) {
  std::optional<Staged> staged = co_await staging_.fill(context_.source.path(name), name, base, open);
  if (!staged || !staged->is_new() || co_await staging_.finish_if_verified(*staged, !open)) co_return staged;
  const std::optional<Entry> now = co_await context_.source.find(name);
  if (!now || !now->is_plain_file() || now->incomplete != open) co_return std::nullopt;
  const std::uint64_t rewritten = staged->rewritten;
  const auto fill_again = [&](std::string snapshot) -> Task<bool> {
    staged = co_await staging_.fill(std::move(snapshot), name, base, open);
    co_return staged&& co_await staging_.finish_if_verified(*staged, true);
  };
  co_await staging_.from_snapshot(name, {}, fill_again);
  staged->rewritten = std::max(staged->rewritten, rewritten);
  co_return staged;
}

}  // namespace gfs::mirror
