#include "client_cli/mirror/reconciler.h"

#include <algorithm>

namespace gfs::mirror {

namespace {

using transfer::listed_before;

constexpr std::size_t kNamesPerRound = 512;
constexpr std::size_t kConcurrentLookups = 32;
constexpr std::size_t kWalksPerRound = 4;
constexpr std::size_t kOpenWalksMax = 64;
constexpr Duration kWalkSlice = 2s;
constexpr Duration kAfterDatabase = 200ms;
constexpr std::uint32_t kWaitsForDatabase = 3;

}  // namespace

Task<> Reconciler::round() {
  const Semaphore::Held turn = co_await context_.names_turn.take(1);
  if (!co_await copiers_.databases.finish_switch().outcome()) co_return;  // the next checkpoint reports the error
  co_await renames_.apply();
  co_await compare_names();
  co_await walk_some();
  // A name that looks removed may have been renamed.
  co_await renames_.apply();
  co_await removals_.flush();
  co_await copiers_.small.copy_batch(std::bind_front(&Transfers::recall, &transfers_));
  if (context_.backlog.is_idle()) (void)co_await copiers_.staging.clean_up().outcome();
}

Task<> Reconciler::compare_names() {
  std::vector<Work> batch = context_.backlog.take(Lane::compare, kNamesPerRound);
  std::ranges::sort(batch, listed_before, &Work::name);
  const auto look_up_one = [this](const Work& work) { return look_up(work.name); };
  std::vector<Result<Pair>> pairs = co_await for_all<Pair>(batch, kConcurrentLookups, look_up_one);
  directories_.clear();
  for (std::size_t i = 0; i < batch.size(); ++i) {
    Result<> done = pairs[i] ? Result<>() : fail(pairs[i].error());
    if (done && !context_.online) done = fail(Code::unavailable, "the target does not respond");
    if (done) done = co_await reconcile(*std::move(pairs[i]), batch[i], false).outcome();
    context_.finish(std::move(batch[i]), done);
  }
}

Task<Reconciler::Pair> Reconciler::look_up(std::string name) {
  std::optional<Entry> there = co_await context_.target.find(name);
  co_return Pair{co_await context_.source.find(name), std::move(there)};
}

Task<> Reconciler::walk_some() {
  Backlog& backlog = context_.backlog;
  const auto is_new = [&](const Work& work) { return !backlog.is_waiting(Lane::resume, work.name); };
  for (std::size_t count = 0; count < kWalksPerRound && context_.online && backlog.has_few_copies(); ++count) {
    std::vector<Work> taken;
    if (count + 1 < kWalksPerRound && backlog.waiting(Lane::resume) < kOpenWalksMax)
      taken = backlog.take(Lane::walk, 1, is_new);
    if (taken.empty()) taken = backlog.take(Lane::resume, 1);
    if (taken.empty()) co_return;
    Work& work = taken.front();
    const Result<std::string> next = co_await walk(work).outcome();
    if (next && !next->empty()) {
      work.after = *next;
      work.problem.clear();
      context_.pass_on(Lane::resume, work);
      co_return;
    }
    if (!next && transfer::means_no_entry(next.error().code) && !work.name.empty()) {
      work.deep = true;
      work.after.clear();
      context_.pass_on(Lane::compare, work);
    } else {
      context_.finish(std::move(work), next ? Result<>() : fail(next.error()));
    }
  }
}

Task<std::string> Reconciler::walk(Work work) {
  Page theirs = co_await context_.target.list(work.name, work.after);
  Page ours = co_await context_.source.list(work.name, work.after);
  // Only the names that both pages cover can be compared.
  const bool ours_ends_first = !ours.next.empty() && (theirs.next.empty() || listed_before(ours.next, theirs.next));
  const std::string last = ours_ends_first ? ours.next : theirs.next;
  directories_ = {{work.name, true}};
  const Instant end = context_.executor.now() + kWalkSlice;
  auto source = ours.entries.begin(), there = theirs.entries.begin();
  while (source != ours.entries.end() || there != theirs.entries.end()) {
    const bool source_first =
        there == theirs.entries.end() || (source != ours.entries.end() && listed_before(source->name, there->name));
    const std::string name = source_first ? source->name : there->name;
    if (!last.empty() && listed_before(last, name)) break;
    Pair pair;
    if (source != ours.entries.end() && source->name == name) pair.source = std::move(*source++);
    if (!source_first) pair.there = std::move(*there++);
    if (is_reserved(name)) continue;
    Work entry = work.derive(name);
    const Result<> done = co_await reconcile(std::move(pair), entry, true).outcome();
    entry.deep = true;
    if (!done) context_.finish(std::move(entry), done);
    if (context_.backlog.has_many_copies() || context_.executor.now() > end) co_return name;
  }
  co_return last;
}

Task<> Reconciler::reconcile(Pair pair, Work work, bool listed) {
  auto& [source, there] = pair;
  const std::string parent = parent_name(work.name);
  if (source && !source->special.empty()) {
    context_.options.warn(fmt::format("skipped, {}: {}", source->special, context_.shown(work.name)));
    source.reset();
  }
  if (co_await leave_to_database(pair, work)) co_return;
  const bool has_no_open_copy = !source || source->log || source->type == FileType::link ||
                                (source->is_directory() && copiers_.open_copies.has(work.name));
  if (has_no_open_copy) co_await copiers_.open_copies.drop(work.name, Deletion::to_trash);
  if (!source) {
    transfers_.recall(work.name);
    if (work.size > 0 && copiers_.staging.has_parts())
      co_await context_.kept.erase(part_name(work.name), Deletion::working);
    if (!there || work.name == kLostAndFound) co_return;
    if (there->is_directory()) directories_[work.name] = false;
    const auto known = directories_.find(parent);
    if (known != directories_.end() && !known->second) co_return;
    if (context_.options.remove) removals_.add(work);
    // The restored source may give this name to another file.
    if (!context_.options.remove && context_.marker.restored) context_.backlog.hold(std::move(work));
    co_return;
  }
  // Nothing may be created through a link. The work on the parent covers this name.
  if (!there && !co_await is_shared_directory(parent)) {
    Work above = work.derive(parent);
    above.deep = true;
    co_return context_.backlog.add(Lane::compare, std::move(above));
  }
  if (there && (there->type != source->type || !there->special.empty())) {
    transfers_.recall(work.name);
    directories_[work.name] = false;
    if (!co_await removals_.make_way(*there, work)) co_return;
    there.reset();
  }
  source->attributes = context_.target.storable(*source);
  const bool is_held = context_.marker.restored && co_await context_.awaits_fetch(*source, there);
  if (is_held && !source->is_directory()) co_return context_.backlog.hold(std::move(work));
  if (source->type == FileType::file)
    co_return co_await reconcile_file(*std::move(source), std::move(there), std::move(work), listed);
  if (source->type == FileType::link) {
    if (there && transfer::same_content(*source, *there)) co_return co_await context_.update_attributes(*source, there);
    transfers_.recall(work.name);
    if (there) co_await context_.kept.before_replacing({work.name});
    co_await context_.target.make_link(*source, true);
    if (!there) context_.totals.turnover.note_created();
    ++context_.totals.files;
    co_return;
  }
  if (!there) {
    directories_[work.name] = false;
    co_await context_.target.make_directory({work.name});
  }
  directories_[work.name] = true;
  if (!listed && (work.deep || !there)) context_.backlog.add(Lane::walk, work.derive(work.name));
  if (is_held) co_return context_.backlog.hold(std::move(work));
  source->attributes.mtime_ms = bus::Attributes::kKeepTime;  // it changes with every entry
  source->attributes.mtime_ns = 0;
  co_await context_.update_attributes(*std::move(source), std::move(there));
}

Task<> Reconciler::reconcile_file(Entry source, std::optional<Entry> there, Work work, bool listed) {
  // After a restore, a packed file has its old bytes, so a copy that differs is left to the fetch.
  if (work.doubt == Doubt::routine && source.packed && context_.marker.restored) work.doubt = Doubt::none;
  // The master's size lacks the latest writes. A mirror that ends cannot wait for their event.
  if (there && !source.packed && !context_.continuous()) {
    const Result<bus::FileInfo> now =
        co_await context_.source.filesystem().stat(context_.source.path(work.name)).outcome();
    if (now) source.size = now->size;
  }
  const bool looks_equal = there && transfer::same_content(source, *there);
  if (looks_equal && context_.has_other_order(source, *there)) work.doubt = Doubt::changed;
  if (looks_equal && source.has_xattrs && co_await context_.lacks_description(source, *there))
    work.doubt = Doubt::changed;
  const bool was_closed =
      !source.log && !source.incomplete && ((there && there->incomplete) || copiers_.open_copies.has(work.name));
  const bool equal = looks_equal && work.doubt == Doubt::none && !work.has_companion && !was_closed;
  if (equal && (listed || !source.log)) co_return co_await context_.update_unread(std::move(source), *std::move(there));
  if (source.log && there && (source.has_xattrs || there->has_xattrs))
    co_await context_.copy_xattrs(co_await context_.source.xattrs(work.name), work.name);
  if (there && there->size > 0 && source.size == 0 && !source.log && !source.incomplete)
    co_await removals_.note_emptied(work.name);
  work.size = source.size;
  work.replaces = there.has_value();
  // FileCopy decides whether a held mirror replaces the file.
  const bool needs_care = work.alone || work.has_companion || source.incomplete || looks_equal ||
                          (there && (there->incomplete || context_.marker.held));
  const bool small = source.size <= Filesystem::kSmallFile && !needs_care;
  const Lane lane = source.log ? Lane::log : small ? Lane::small : Lane::file;
  context_.backlog.add(lane, std::move(work));
}

Task<bool> Reconciler::leave_to_database(const Pair& pair, Work work) {
  const auto& [source, there] = pair;
  const std::optional<std::string> main = main_file_of(work.name);
  const bool are_files =
      (source || there) && (!source || source->is_plain_file()) && (!there || there->is_plain_file());
  if (!main || !are_files || !co_await copiers_.databases.is_database(*main)) co_return false;
  const Pair database = co_await look_up(*main);
  if (database.source && database.source->is_plain_file() && !database.source->log) {
    const bool is_equal = source && there && context_.is_current(*source, *there, work.doubt) && !source->incomplete &&
                          !there->incomplete;
    if (is_equal || (!there && !is_copied_companion(work.name))) co_return true;
    Work whole = work.derive(*main);
    whole.has_companion = true;
    context_.backlog.add(Lane::compare, std::move(whole));
    co_return true;
  }
  // The old database keeps its companions for as long as the target has it.
  if (database.source || !database.there || !database.there->is_plain_file()) co_return false;
  if (!context_.options.remove) co_return true;
  if (context_.marker.held) {
    context_.backlog.hold(std::move(work));
  } else {
    if (++work.failures > kWaitsForDatabase) co_await fail(Code::conflict, "its database has not been removed");
    removals_.add(work.derive(*main));
    context_.backlog.postpone(std::move(work), context_.executor.now() + kAfterDatabase);
  }
  co_return true;
}

Task<bool> Reconciler::is_shared_directory(std::string name) {
  if (name.empty()) co_return true;
  if (const auto known = directories_.find(name); known != directories_.end()) co_return known->second;
  const Pair pair = co_await look_up(name);
  co_return directories_[name] = pair.source && pair.source->is_directory() && pair.there && pair.there->is_directory();
}

}  // namespace gfs::mirror
