#include "client_cli/client/append/appender.h"

#include <algorithm>

#include "base/after_effects.h"
#include "base/encoding/crc32c.h"
#include "base/mutant.h"
#include "client_cli/client/append/append_flight.h"
#include "client_cli/client/cluster/fragments.h"
#include "client_cli/client/io/file_map.h"

namespace gfs::client {

namespace {

// The primary sends inline bytes to each secondary, so its link would be the limit.
constexpr std::uint64_t kCongestedInlineMax = 16 << 10;
constexpr std::string_view kAppended = "the earlier records were appended";

}  // namespace

FileAppender::FileAppender(Context& context, ChunkWriter& writer, FileInfo info, const AppendOptions& options,
                           std::shared_ptr<UnsyncedWrites> unsynced)
    : context_(context),
      writer_(writer),
      info_(std::move(info)),
      client_(options.client.nil() ? ClientId::random(context.random) : options.client),
      kept_(!options.client.nil()),
      kind_(options.kind),
      in_flight_max_(std::clamp<std::size_t>(options.in_flight, 1, 64)),
      unsynced_(unsynced ? std::move(unsynced) : std::make_shared<UnsyncedWrites>(context, writer, info_, false)),
      repeats_to_(options.repeats_to),
      asked_ms_(options.asked_ms),
      next_sequence_(std::max<std::uint64_t>(options.next_sequence, 1)),
      queue_(std::clamp<std::uint64_t>(options.batch, 1, kFragmentMax)) {}

FileAppender::~FileAppender() { context_.executor.cancel(linger_timer_); }

Task<Appended> FileAppender::append(Bytes record) {
  co_await check(record);
  // The sequence is used up even if the queue is full: the next record must not be taken for a repeat of this one.
  const std::uint64_t sequence = next_sequence_++;
  Future<Appended> done = co_await enqueue(sequence, std::move(record), kept_);
  co_return co_await std::move(done);
}

Task<Appended> FileAppender::append_as(std::uint64_t sequence, Bytes record) {
  co_await check(record);
  if (sequence == 0) co_await fail(Code::invalid_argument, "append to {}: sequence numbers begin with 1", info_.path);
  if (!kept_ && sequence < next_sequence_) {
    co_await fail(Code::record_expired, "append to {}: {} was used; only a writer that keeps its id can repeat it",
                  info_.path, sequence);
  }
  Future<Appended> done = co_await enqueue(sequence, std::move(record), true);
  next_sequence_ = std::max(next_sequence_, sequence + 1);
  co_return co_await std::move(done);
}

Result<Future<Appended>> FileAppender::append_at(std::uint64_t address, Bytes record) {
  if (Result<> valid = check(record); !valid) return fail(std::move(valid));
  Result<Future<Appended>> done = enqueue(next_sequence_++, std::move(record), true);
  if (done) offsets_.push_back(address);
  return done;
}

Task<std::int64_t> FileAppender::now_ms() {
  std::shared_ptr<const Target> last =
      co_await locate_last({}, {}, context_.executor.now() + context_.settings.deadline);
  co_return last->now_ms;
}

Result<> FileAppender::check(const Bytes& record) const {
  if (record.empty()) return fail(Code::invalid_argument, "append to {}: a record has at least one byte", info_.path);
  if (record.size() > kAppendMax || record.size() > context_.master.chunk_size()) {
    return fail(Code::too_large, "append to {}: a record of {} bytes; at most {} are appended at once", info_.path,
                record.size(), std::min(kAppendMax, context_.master.chunk_size()));
  }
  return {};
}

Result<Future<Appended>> FileAppender::enqueue(std::uint64_t sequence, Bytes record, bool alone) {
  Result<Future<Appended>> done = queue_.push(sequence, std::move(record), alone, context_.deadline());
  if (done) {
    ++given_;
    pump_soon();
  }
  return done;
}

void FileAppender::pump_soon() {
  if (std::exchange(pump_posted_, true)) return;
  context_.executor.post([weak = weak_from_this()] {
    if (std::shared_ptr<FileAppender> self = weak.lock()) self->pump();
  });
}

void FileAppender::pump() {
  pump_posted_ = false;
  // After a restore, the servers may still accept appends to a chunk that the file has lost.
  if (std::exchange(losses_, unsynced_->losses()) != unsynced_->losses()) target_.reset();
  while (!queue_.empty() && flights_.size() < in_flight_max_) {
    pace_.resume(context_.executor.now());
    queue_.limit_batches(pace_.piece_of(queue_.bytes()));
    if (!pace_.has_room(queue_.next_size())) return;
    if (!flights_.empty() && batches_ + 1 - flights_.front()->number >= kRememberedBatches) return;
    Instant now = context_.executor.now();
    if (!flights_.empty() && !queue_.full() && now < last_start_ + linger()) {
      return wait_a_little(last_start_ + linger());
    }
    last_start_ = now;
    AppendBatch batch = queue_.take();
    // Those before it may have needed long, but they came through.
    if (landed_at_ + context_.settings.deadline > batch.deadline + context_.settings.deadline / 5) {
      batch.deadline = landed_at_ + context_.settings.deadline;
    }
    std::string records = batch.sizes.size() > 1 ? fmt::format("{} records, ", batch.sizes.size()) : "";
    std::string what = fmt::format("append of {}{} bytes to {}", records, batch.bytes.size(), info_.path);
    auto flight = std::make_shared<Flight>(Flight{.batch = std::move(batch), .attempts = Attempts(std::move(what))});
    flight->id = {client_, flight->batch.first};
    flight->asked_ms = context_.jobs.since_ms(client_);
    if (kept_ && flight->batch.first <= repeats_to_ && asked_ms_ > 0) flight->asked_ms = asked_ms_;
    if (!offsets_.empty()) {
      flight->offset = offsets_.front();
      offsets_.pop_front();
    }
    flight->number = ++batches_;
    flight->from = taken_ + 1;
    flight->started = now;
    context_.master.note_request(flight->id);
    taken_ += flight->batch.sizes.size();
    flight->leg.emplace(pace_, flight->batch.bytes.size());
    flight->along = flight->batch.bytes.size() <= (pace_.is_congested() ? kCongestedInlineMax : kAppendInlineMax);
    flights_.push_back(flight);
    const trace::Scope scope(flight->batch.span);
    group_.spawn(fly(std::move(flight)));
  }
}

void FileAppender::wait_a_little(Instant until) {
  if (linger_timer_ != 0) return;
  linger_timer_ = context_.executor.at(until, [weak = weak_from_this()] {
    std::shared_ptr<FileAppender> self = weak.lock();
    if (!self) return;
    self->linger_timer_ = 0;
    self->pump();
  });
}

Task<> FileAppender::fly(std::shared_ptr<Flight> flight) {
  Result<Landed> landed = co_await context_.meter.measure(Meter::Op::append, tries(flight)).outcome();
  if (may_replay_ && landed && landed->reply.repeat) {
    Result<> stored = co_await check_still_stored(flight, landed->reply).outcome();
    if (!stored) landed = fail(std::move(stored));
  }
  if (landed && landed->reply.index != landed->index && landed->gaps > 0) {
    landed = co_await in_earlier_chunk(flight, *landed).outcome();
    if (!landed) landed = fail(after_effects(std::move(landed).error(), "the record was appended"));
  }
  land(*flight, std::move(landed));
}

Task<FileAppender::Landed> FileAppender::in_earlier_chunk(std::shared_ptr<Flight> flight, Landed landed) {
  if (const auto known = flight->gaps.find(landed.reply.index); known != flight->gaps.end()) {
    landed.gaps = known->second;
    co_return landed;
  }
  const FileMap map = co_await load_map(&context_, info_.inode, info_.path);
  const std::uint64_t chunk = landed.reply.index * context_.master.chunk_size();
  landed.gaps = map.gaps_before(chunk);
  landed.expired = chunk < map.begin();
  co_return landed;
}

Task<> FileAppender::check_still_stored(std::shared_ptr<Flight> flight, bus::AppendChunk::Reply reply) {
  const bool is_other = reply.other_size != 0;
  const std::uint64_t size = is_other ? reply.other_size : flight->batch.bytes.size();
  const std::uint32_t digest = is_other ? reply.other_digest : flight->batch.digest;
  const ChunkAt at{info_.inode, reply.index, info_.path};
  for (const bool is_fresh : {false, true}) {
    if (is_fresh) writer_.reader().forget(at);
    auto stored = co_await writer_.reader().digest(at, reply.offset, size).outcome();
    if (stored ? *stored && (digest == 0 || **stored == digest) : stored.error().code == Code::not_kept) co_return;
    if (!stored) co_await fail(after_effects(std::move(stored).error(), kAppended));
  }
  co_await with_cause(
      Cause::record_removed,
      fail(Code::record_expired,
           "append {} to {}: an overwrite or a truncation has removed it; append it with a new writer id",
           flight->id.text(), info_.path));
}

void FileAppender::land(Flight& flight, Result<Landed> result) {
  AppendBatch& batch = flight.batch;
  flight.leg.reset();
  std::shared_ptr<Flight> kept;
  for (auto at = flights_.begin(); at != flights_.end(); ++at) {
    if (at->get() != &flight) continue;
    kept = std::move(*at);
    flights_.erase(at);
    break;
  }
  flight.landed.tell();
  if (result) {
    landed_at_ = context_.executor.now();
    // A chunk accepts a new record only if it has no later one of this writer, so those are new, too.
    if (!result->reply.repeat) repeats_to_ = std::min(repeats_to_, flight.id.sequence);
    const std::uint32_t index = result->reply.index;
    if (flight.attempts.tries() == 0) usual_ += (context_.executor.now() - flight.started - usual_) / 8;
    const std::uint64_t address = index * context_.master.chunk_size() + result->reply.offset;
    Appended appended{.handle = index == result->index ? result->handle : ChunkHandle{},
                      .offset = MUTANT("append_returns_address") ? address : address - result->gaps,
                      .request = flight.id,
                      .repeat = result->reply.repeat,
                      .address = address,
                      .expired = result->expired};
    const std::uint32_t other_size = result->reply.other_size;
    if (index == result->index && other_size == 0) {
      Acknowledged by = Acknowledged::by(flight.at->layout);
      by.serial = result->reply.synced;
      if (by.serial.value != 0) by.synced_length = result->reply.length;
      unsynced_->note_append(index, by, result->reply.offset, {batch.bytes.size(), crc32c(batch.bytes.span())},
                             appended.repeat);
    } else {
      unsynced_->note_chunk(index);
    }
    for (std::size_t i = 0; i < batch.sizes.size(); ++i) {
      appended.length = other_size != 0 ? other_size : batch.sizes[i];
      batch.promises[i].set(appended);
      appended.offset += batch.sizes[i];
      appended.address += batch.sizes[i];
      ++appended.request.sequence;
    }
  } else {
    context_.master.note_request(flight.id);
    for (Promise<Appended>& promise : batch.promises) promise.set(fail(Error(result.error())));
  }
  landed_.tell();
  pump_soon();
}

Task<> FileAppender::settled(std::uint64_t last) {
  while (true) {
    bool under_way = std::ranges::any_of(flights_, [last](const auto& flight) { return flight->from <= last; });
    if (taken_ >= last && !under_way) co_return;
    co_await landed_.wait();
  }
}

Task<> FileAppender::sync() {
  Instant deadline = context_.deadline();
  co_await settled(given_);  // each batch ends at its deadline unless it makes progress
  deadline = std::max(deadline, landed_at_ + context_.settings.deadline);
  Result<> synced = co_await unsynced_->sync_and_report(deadline).outcome();
  if (!synced) co_await fail(after_effects(std::move(synced).error(), kAppended));
}

Result<> OpenAppender::usable() const {
  if (closed_) return fail(Code::invalid_argument, "{} is closed", info_.path);
  return {};
}

Task<Appended> OpenAppender::append(Bytes record) {
  co_await usable();
  co_return co_await file_->append(std::move(record));
}

Task<Appended> OpenAppender::append_as(std::uint64_t sequence, Bytes record) {
  co_await usable();
  co_return co_await file_->append_as(sequence, std::move(record));
}

Task<> OpenAppender::sync() {
  co_await usable();
  co_await file_->sync();
  co_await file_->unsynced().check(losses_);
  const std::shared_ptr<WriteClaim> claim = claim_;
  if (!claim) co_return;
  if (Result<> claimed = co_await claim->check().outcome(); !claimed)
    co_await fail(after_effects(std::move(claimed).error(), kAppended));
}

Task<> OpenAppender::close() {
  if (closed_) co_return;
  co_await sync();
  closed_ = true;
  const std::shared_ptr<WriteClaim> claim = std::move(claim_);
  if (claim.use_count() == 1) (void)co_await claim->release().outcome();  // or it lapses
}

}  // namespace gfs::client
