#include "client_cli/client/group_consumer.h"

#include <algorithm>
#include <utility>

#include "base/encoding/little_endian.h"
#include "base/log.h"
#include "base/probe.h"
#include "client_cli/client/filesystem_parts.h"

namespace gfs::client {

namespace {

// A consumer that stands by looks for records this often, in case the one that watches the file has died.
constexpr Duration kStandbyWait = 3s;

}  // namespace

GroupConsumer::GroupConsumer(Filesystem& filesystem, std::string path, GroupSettings settings)
    : JobSource(filesystem, std::move(path), std::move(settings)) {}

// The consumer keeps one reader for its whole life. The reader follows the file, even if it is renamed.
Task<> GroupConsumer::begin() {
  if (reader_) co_return;
  auto reader = std::make_unique<RecordFollower>(filesystem(), path());
  const UnframedHandler logged = [this](std::uint64_t offset, std::uint64_t size) {
    log::warn("unframed_bytes", {{"path", reader_->path()}, {"offset", offset}, {"size", size}});
  };
  reader->on_unframed(settings().on_unframed ? settings().on_unframed : logged);
  co_await reader->begin();
  reader_ = std::move(reader);
  tasks().spawn(renew());
}

// A report that is sent twice must not hit records that this consumer took again in between.
Task<bus::TakeRecords::Reply> GroupConsumer::ask(bus::RecordRange range, std::uint32_t tries, bool watch) {
  const Semaphore::Held turn = co_await turn_.take(1);
  bus::TakeRecords ask{reader_->inode(), settings().group, member(), {}, range};
  ask.lease_ms = static_cast<std::uint32_t>(to_ms(settings().lease));
  ask.generation = generation_;
  ask.loss_stamp = loss_stamp_;
  ask.tries = tries;
  ask.watch = watch;
  while (true) {
    ask.done.clear();
    for (const bus::RecordRange& one : done_) ask.done.push_back(one.from);
    std::optional<Report> prepared = co_await prepare_report(!ask.done.empty());
    if (!prepared) {
      redeliver_records();
      continue;
    }
    ask.settled = std::move(prepared->settled);
    ask.epoch = prepared->epoch;
    Result<bus::TakeRecords::Reply> reply = co_await filesystem().take_records(ask).outcome();
    if (!reply && co_await must_repeat(reply.error(), ask.epoch)) continue;
    if (reply) {
      done_.erase(done_.begin(), done_.begin() + std::ssize(ask.done));
      ledger().reported(ask.settled);
    }
    co_return std::move(reply);
  }
}

Task<> GroupConsumer::send_report() { (void)co_await ask({}, 0); }

void GroupConsumer::redeliver_records() {
  redone_ = redone_ || !held_.empty() || !done_.empty();
  for (const bus::RecordRange& one : std::exchange(held_, {})) ledger().note({one, bus::Fate::again, 1});
  for (const bus::RecordRange& one : std::exchange(done_, {})) ledger().note({one, bus::Fate::again, 1});
}

Task<bus::TakeRecords::Reply> GroupConsumer::take(bus::RecordRange range, std::uint32_t tries, bool watch) {
  const bool takes = range.from < range.to;
  if (takes) taking_ = {range, bus::Fate::again, tries == 0 ? 1 : tries - 1};
  const bus::TakeRecords::Reply reply = co_await ask(range, tries, watch);
  announce_running(reader_->inode());
  repeats_to_ = reply.repeats_to;
  repeats_since_ms_ = reply.repeats_since_ms;
  const std::uint64_t before = std::exchange(generation_, reply.generation);
  const bool lost = std::exchange(loss_stamp_, reply.loss_stamp) < reply.loss_stamp;
  if (before != 0 && (before != reply.generation || lost)) {
    PROBE("a consumer found its queue cut");
    reader_->forget();
    read_to_.reset();
  }
  if (takes && !reply.taken) taking_.reset();
  if (takes && reply.taken && tries == 0)
    taking_->tries = static_cast<std::uint32_t>(std::max<std::int64_t>(reply.tries, 0));
  co_return reply;
}

Task<std::vector<Record>> GroupConsumer::next(std::size_t most) {
  Taken taken = co_await some(most, As::records);
  held_.push_back(taken.range);
  co_return std::move(taken.records);
}

Task<std::vector<Job>> GroupConsumer::take_jobs(std::size_t most) {
  Taken taken = co_await some(most, As::jobs);
  std::vector<Job> opened;
  bus::RecordRange range = taken.range;
  for (Record& record : taken.records) {
    const bool last = &record == &taken.records.back();
    range.to = last ? taken.range.to : record.addresses.to;
    const ClientId id = job_id(record.addresses.from);
    std::int64_t since_ms = taken.tries > 1 ? taken.since_ms : 0;
    if (record.addresses.from < repeats_to_)
      since_ms = since_ms == 0 ? repeats_since_ms_ : std::min(since_ms, repeats_since_ms_);
    opened.push_back(open_job(std::move(record), range, taken.tries, id, since_ms));
    range.from = range.to;
  }
  co_return opened;
}

// Records that come again and new ones take turns, so that many failing ones do not hold back the others.
Task<GroupConsumer::Taken> GroupConsumer::some(std::size_t most, As as) {
  co_await begin();
  for (bool stood_by = false;;) {
    bus::TakeRecords::Reply seen = co_await take({}, 0, true);
    if (seen.again.to != 0 && !new_first_) {
      std::optional<Taken> left = co_await take_over(seen.again, most, as);
      if (!left) continue;
      if (!left->records.empty()) {
        new_first_ = true;
        taking_.reset();
        co_return std::move(*left);
      }
      seen = co_await take({}, 0, true);
    }
    // The consumer that watches the file takes what is appended. The others help with a backlog that the master knows of.
    std::vector<Record> records;
    if (stood_by) read_to_.reset();
    if (std::exchange(stood_by, false) || !seen.standby || seen.synced > seen.frontier)
      records = co_await read_new(seen.frontier, std::min(settings().records, most));
    const bool again = std::exchange(new_first_, false) && seen.again.to != 0;
    if (records.empty()) {
      stood_by = !again && seen.standby;
      if (!again) co_await (stood_by ? stand_by() : wait(seen.over_ms));
      continue;
    }
    // Synced records need not wait for a sync of later ones, which is impossible while the cluster cannot write.
    if (records.front().addresses.to <= seen.synced)
      std::erase_if(records, [&seen](const Record& one) { return one.addresses.to > seen.synced; });
    const bus::RecordRange range{seen.frontier, records.back().addresses.to};
    const Result<bus::TakeRecords::Reply> taken = co_await take(range, 1).outcome();
    if (!taken && taken.error().code == Code::too_large) {
      PROBE("too many ranges of records are in work");
      taking_.reset();
      co_await wait(seen.over_ms);
      continue;
    }
    if (!taken) co_await fail(taken.error());
    if (!taken->taken) continue;
    taking_.reset();
    co_return Taken{range, 1, std::move(records)};
  }
}

// Takes the range before reading it, so that the other consumers continue meanwhile. The range counts as held only once
// its records are returned: otherwise a caller that cancelled next() would acknowledge records it never got.
//
// Jobs that somebody may have begun are taken one at a time, and the master counts the try before it begins. The rest
// of the range is free at once.
Task<std::optional<GroupConsumer::Taken>> GroupConsumer::take_over(bus::RecordRange range, std::size_t most, As as) {
  const bus::TakeRecords::Reply taken = co_await take(range);
  if (!taken.taken) co_return std::nullopt;
  if (as == As::records) most = SIZE_MAX;
  if (as == As::jobs) most = taken.tries > 0 ? 1 : std::min(most, settings().records);
  Result<std::vector<Record>> records = co_await read(range, most).outcome();
  if (records && !records->empty()) {
    Taken mine{range, 1, std::move(*records), taken.since_ms};
    if (as == As::jobs) {
      const auto tries = static_cast<std::uint32_t>(taken.tries);
      mine.tries = tries + 1;
      mine.range.to = std::min(range.to, mine.records.back().addresses.to);
      if (mine.range.to < range.to) ledger().note({{mine.range.to, range.to}, bus::Fate::again, tries});
    }
    const bus::TakeRecords::Reply still = co_await take(mine.range, as == As::jobs ? mine.tries : 0);
    if (!still.taken) co_return std::nullopt;
    co_return mine;
  }
  taking_.reset();
  if (records) {
    done_.push_back(range);
  } else {
    // No consumer tries this range again for the time of one lease; all continue with records that can be read.
    PROBE("records that cannot be read are set aside");
    log::warn("records_set_aside",
              {{"path", reader_->path()}, {"from", range.from}, {"to", range.to}, {"why", records.error().text()}});
  }
  co_return Taken{range, 0, {}};
}

// The whole range is in the file, so records that are not there at once will come soon.
Task<std::vector<Record>> GroupConsumer::read(bus::RecordRange range, std::size_t most) {
  reader_->seek_address(range.from);
  read_to_.reset();
  const Instant until = filesystem().executor().now() + settings().lease;
  std::vector<Record> records;
  while (records.empty() || (records.back().addresses.to < range.to && records.size() < most)) {
    std::optional<Followed> one = co_await reader_->now();
    if (!one) {
      co_await with_deadline(filesystem().executor(), until, "read the records of another consumer", reader_->wait());
      continue;
    }
    if (one->what == Followed::What::removed) co_await fail(Code::not_found, "{} was removed", reader_->path());
    if (one->what == Followed::What::cut) co_await fail(Code::unavailable, "{} was truncated", reader_->path());
    if (one->missed > 0 && one->addresses.from >= range.to) {
      log::warn("records_not_kept", {{"path", reader_->path()}, {"from", range.from}, {"to", range.to}});
    }
    if (one->addresses.from >= range.to) break;
    records.push_back({one->offset, one->after, std::move(one->bytes), one->missed, one->addresses});
  }
  co_return records;
}

Task<std::vector<Record>> GroupConsumer::read_new(std::uint64_t frontier, std::size_t most) {
  if (read_to_ != frontier) reader_->seek_address(frontier);
  read_to_ = frontier;
  std::vector<Record> records;
  std::size_t bytes = 0;
  while (records.size() < most && bytes < settings().bytes) {
    Result<std::optional<Followed>> one = co_await reader_->now().outcome();
    if (!one && records.empty()) co_await fail(std::move(one));
    if (!one || !*one) break;
    Followed& news = **one;
    if (news.what == Followed::What::removed) co_await fail(Code::not_found, "{} was removed", reader_->path());
    if (news.what == Followed::What::cut) {
      read_to_.reset();
      break;
    }
    bytes += news.bytes.size();
    read_to_ = news.addresses.to;
    records.push_back({news.offset, news.after, std::move(news.bytes), news.missed, news.addresses});
  }
  co_return records;
}

// Waits until records are appended, or another consumer's lease ends. While others have records, it looks every second
// whether they gave some back.
Task<> GroupConsumer::wait(std::uint64_t over_ms) {
  const Duration longest = over_ms == 0 ? settings().lease : std::min<Duration>(1s, over_ms * 1ms + 1ms);
  const Instant until = filesystem().executor().now() + longest;
  Task<> more = with_deadline(filesystem().executor(), until, "wait for records", reader_->wait());
  (void)co_await std::move(more).outcome();
}

// The next request reports an error.
Task<> GroupConsumer::stand_by() {
  const Duration longest = std::min(kStandbyWait, settings().lease);
  const Result<bool> turn = co_await wait_for_turn(reader_->inode(), longest).outcome();
  if (!turn) co_await wait(static_cast<std::uint64_t>(to_ms(longest)));
}

Task<> GroupConsumer::acknowledge() {
  for (const bus::RecordRange& one : std::exchange(held_, {})) done_.push_back(one);
  if (!done_.empty()) (void)co_await take({});
  co_await check_redone(std::exchange(redone_, false));
}

ClientId GroupConsumer::job_id(std::uint64_t address) const {
  std::string text = settings().group;
  for (const std::uint64_t number : {reader_->inode().value, generation_, address}) put(text, number);
  return job_id_of(std::move(text));
}

Task<> GroupConsumer::leave() {
  if (!reader_) co_return;
  for (const bus::RecordRange& one : std::exchange(held_, {})) ledger().note({one, bus::Fate::again, 1});
  if (taking_) ledger().note(*std::exchange(taking_, {}));
  ledger().give_back_all();
  if (!done_.empty() || !ledger().all_reported()) (void)co_await ask({}, 0);
  co_await report_all();
  co_await announce_leaving(reader_->inode());
}

// If a lease cannot be renewed in time, another consumer takes the records: they are processed twice, but never lost.
Task<> GroupConsumer::renew() {
  while (true) {
    co_await filesystem().executor().sleep(settings().lease / 3);
    const std::vector<bus::RecordRange> held = held_;
    for (const bus::RecordRange& one : held) {
      if (std::ranges::find(held_, one) == held_.end()) continue;  // acknowledged meanwhile
      bus::TakeRecords ask{reader_->inode(), settings().group, member(), {}, one};
      ask.lease_ms = static_cast<std::uint32_t>(to_ms(settings().lease));
      (void)co_await filesystem().take_records(std::move(ask)).outcome();
    }
  }
}

}  // namespace gfs::client
