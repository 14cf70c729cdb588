#include "chunkserver/primary/append_service.h"

#include <algorithm>

#include "base/encoding/crc32c.h"
#include "base/log.h"
#include "base/mutant.h"
#include "base/probe.h"
#include "base/runtime/scoped_timer.h"
#include "base/scope_exit.h"
#include "chunkserver/format/block_checksums.h"
#include "chunkserver/monitoring/counters.h"

namespace gfs::chunkserver {

namespace {

constexpr std::size_t kRecordsMax = 4096;  // in a batch
constexpr Duration kAskTime = 2s;
constexpr Duration kSyncTime = 10s;
constexpr std::int64_t kSkewMaxMs = 60 * 1000;  // a client may know a later time of the master than this server

// The condition of a conditional append. The end includes the mutations that are ordered but not committed yet.
Result<> check_end(const PrimaryChunk& chunk, std::uint64_t chunk_size, std::uint64_t expected) {
  const std::uint64_t end = chunk.configuration.index * chunk_size + chunk.end;
  if (end == expected || MUTANT("append_without_offset")) return {};
  return fail(Code::conflict, "chunk {}: the file ends at byte {}, not at {}", chunk.handle, end, expected);
}

Result<bus::AppendChunk::Reply> answer_repeat(const PrimaryChunk& chunk, const AppendRecord& record,
                                              const AppendRecords::Ask& question) {
  PROBE("a repeated append was answered from its record");
  // Simple clients do not read a repeated record back.
  // The retry of a running append may count as done before the truncation, but a later replay expects its records.
  if (record.index == chunk.configuration.index && record.offset + record.size > chunk.end &&
      question.asked_ms > record.time_ms) {
    return with_cause(
        Cause::record_removed,
        fail(Code::record_expired, "append {}: a truncation has removed it; append it with a new writer id",
             question.id.text()));
  }
  bus::AppendChunk::Reply reply{record.index, record.offset, chunk.end, true};
  if (record.size != question.size || record.digest != question.digest) {
    reply.other_size = record.size;
    reply.other_digest = record.digest;
  }
  return reply;
}

}  // namespace

Result<std::uint64_t> AppendService::size_of(const bus::AppendChunk& ask) {
  if (ask.sizes.empty()) return fail(Code::invalid_argument, "chunk {}: an append of no records", ask.handle);
  if (ask.sizes.size() > kRecordsMax)
    return fail(Code::too_large, "chunk {}: a batch of {} records ({} are allowed)", ask.handle, ask.sizes.size(),
                kRecordsMax);
  std::uint64_t size = 0;
  for (std::uint32_t one : ask.sizes) {
    if (one == 0) return fail(Code::invalid_argument, "chunk {}: an append of an empty record", ask.handle);
    size += one;
  }
  const std::uint64_t most = ask.sizes.size() > 1 ? kFragmentMax : kAppendMax;
  if (size > most) {
    return fail(Code::too_large, "chunk {}: an append of {} bytes in {} records ({} bytes are allowed)", ask.handle,
                size, ask.sizes.size(), most);
  }
  return size;
}

Task<AppendService::Batch> AppendService::gather(bus::AppendChunk ask, RequestId id, std::uint64_t size,
                                                 Instant until) {
  Batch batch;
  batch.size = size;
  if (!ask.payload.empty()) {
    if (ask.payload.size() != size) {
      co_await fail(Code::invalid_argument, "chunk {}: {} bytes came with an append of {}", ask.handle,
                    ask.payload.size(), size);
    }
    co_await verify_wire(0, ask.payload, ask.crcs);
    batch.bytes = std::move(ask.payload);
    batch.wire = std::move(ask.crcs);
  } else {
    StagedBytes staged = co_await pushes_.receive(id, ask.handle, 0, size, until);
    batch.bytes = std::move(staged.bytes);
    batch.wire = std::move(staged.checksums);
  }
  if (digest_of(batch.wire) != ask.digest) {
    co_await fail(Code::invalid_argument, "chunk {}: the bytes under request {} are not those of the append",
                  ask.handle, id);
  }
  co_return batch;
}

Task<bus::AppendChunk::Reply> AppendService::append(bus::AppendChunk ask, bus::Caller caller) {
  if (ask.size > 0) ask.sizes = {ask.size};
  const std::size_t records = ask.sizes.size();
  const RequestId id = caller.request;
  Result<bus::AppendChunk::Reply> reply = co_await append_once(std::move(ask), std::move(caller)).outcome();
  reservations_.note_ended(id, reply ? Code::ok : reply.error().code);
  if (reply) {
    (reply->repeat ? counted.repeated : counted.appended) += records;
    if (reply->repeat) ++counted.replayed_appends;
  } else {
    (reply.error().code == Code::sealed ? counted.next_chunk : counted.not_appended) += records;
    if (reply.error().code == Code::record_expired) ++counted.expired_appends;
  }
  co_return std::move(reply);
}

struct AppendService::Append {
  const bus::AppendChunk& ask;
  AppendRecords::Ask question;
  Instant until;  // of the waits for its bytes and for its writer's previous batch
  DelayedChunks::Request& request;
  std::optional<Batch> batch = std::nullopt;
};

Task<bus::AppendChunk::Reply> AppendService::append_once(bus::AppendChunk ask, bus::Caller caller) {
  const RequestId id = caller.request;
  if (id.client.nil() || id.sequence == 0)
    co_await fail(Code::invalid_argument, "chunk {}: an append without a request id", ask.handle);
  AppendRecords::Ask question;
  question.id = id;
  question.count = static_cast<std::uint32_t>(ask.sizes.size());
  question.size = static_cast<std::uint32_t>(co_await size_of(ask));
  question.digest = ask.digest;
  question.previous = ask.previous;
  question.asked_ms = ask.asked_ms;
  const Instant until = std::min(endpoint_.executor().now() + order_.settings().data_wait, caller.deadline);
  DelayedChunks::Request request(order_.delays(), ask.handle, id);
  Append append{.ask = ask, .question = question, .until = until, .request = request};
  while (true) {
    if (Answer answer = co_await try_append(&append)) co_return std::move(*answer);
  }
}

Task<AppendService::Answer> AppendService::try_append(Append* append) {
  const bus::AppendChunk& ask = append->ask;
  const AppendRecords::Ask& question = append->question;
  const PrimaryOrder::Chunk chunk = co_await order_.primary_of(ask.handle, ask.version);
  // Only now is the master's time known: a server that has not registered yet is not a primary.
  if (ask.asked_ms > std::max(master_.master_now(), master_.append_now()) + kSkewMaxMs) {
    co_await fail(Code::invalid_argument, "chunk {}: an append dated {} ms, but the master's time is {} ms", ask.handle,
                  ask.asked_ms, master_.append_now());
  }
  co_await order_.check_current(chunk);
  co_await import(chunk);
  if (chunk->pending_ids.contains(question.id)) co_return co_await await_ordered(append, chunk);
  const std::uint64_t changes = chunk->changes;
  auto client = chunk->appending.find(question.id.client);
  const std::uint64_t last = client == chunk->appending.end() ? 0 : client->second.last;
  Result<std::optional<AppendRecord>> known =
      co_await disks_.store_of(ask.handle).reads().check_append(ask.handle, question, last).outcome();
  if (!known && known.error().code == Code::record_expired) co_await report_future_records(ask.handle);
  if (chunk->ended || chunk->changes != changes) co_return std::nullopt;
  if (!known && MUTANT("order_ignored") && known.error().code != Code::invalid_argument)
    known = std::optional<AppendRecord>();
  const bool before_its_turn = !known && known.error().code == Code::out_of_sequence;
  const bool news = before_its_turn || (known && !*known);
  if (news && !chunk->sealed) co_await order_.unfrozen(*chunk);
  if (before_its_turn && endpoint_.executor().now() < append->until && chunk->closed == 0) {
    PROBE("an append came before its writer's previous one");
    co_await arrival(chunk, append->until);
    co_return std::nullopt;
  }
  if (!known) co_await fail(std::move(known));
  if (*known && !MUTANT("repeat_executed")) co_return co_await answer_repeat(*chunk, **known, question);
  co_return co_await append_new(append, chunk, changes);
}

Task<> AppendService::report_future_records(ChunkHandle handle) {
  const Result<AppendRecords> records = co_await disks_.store_of(handle).reads().records(handle).outcome();
  if (records && records->expired_ms() > master_.append_now()) master_.report_future_appends(records->latest_ms() + 1);
}

Task<AppendService::Answer> AppendService::append_new(Append* append, PrimaryOrder::Chunk chunk,
                                                      std::uint64_t changes) {
  const bus::AppendChunk& ask = append->ask;
  const std::uint64_t size = append->question.size;
  const auto has_changed = [&] { return chunk->ended || chunk->changes != changes; };
  if (ask.size > 0) co_await check_end(*chunk, order_.settings().chunk_size, ask.at);
  const Result<> readable = co_await order_.readable_around(chunk, chunk->end, size).outcome();
  if (has_changed()) co_return std::nullopt;
  // Bytes after a lost block could not be read, either.
  const bool full = chunk->end + size > order_.settings().chunk_size || !readable;
  const bool sealing = seals_.flies(key_of(*chunk));
  const bool cutting = chunk->closed > 0 && !sealing;
  if (cutting) co_await fail(Code::overloaded, "chunk {}: it is being truncated", ask.handle);
  if (chunk->sealed || chunk->sealing || sealing || full) {
    co_await seal(chunk);
    co_await fail(Code::sealed, "chunk {}: it is sealed at {} bytes", ask.handle, chunk->end);
  }
  if (!append->batch) {
    append->batch = co_await gather(ask, append->question.id, size, append->until);
    if (ask.payload.empty()) co_return std::nullopt;  // it may have waited for the push
  }
  Result<> clear = co_await order_.retry_refused(chunk).outcome();
  if (!clear) co_await fail(std::move(clear));
  if (has_changed()) co_return std::nullopt;
  co_await order_.room(*chunk);
  Result<> fits = disks_.room_for(ask.handle, size);
  if (!fits) co_await order_.give_way(chunk, std::move(fits).error());
  // The last check: nothing is awaited from here to order().
  co_await order_.primary_of(ask.handle, ask.version);
  co_await order_batch(*append, chunk);
  co_return co_await await_ordered(append, chunk);
}

Result<> AppendService::order_batch(Append& append, const PrimaryOrder::Chunk& chunk) {
  const bus::AppendChunk& ask = append.ask;
  Batch& batch = *append.batch;
  Mutation mutation;
  mutation.id = append.question.id;
  mutation.what = MutationKind::append;
  mutation.offset = chunk->end;
  mutation.digest = ask.digest;
  mutation.count = append.question.count;
  mutation.index = chunk->configuration.index;
  // Not before `asked_ms`: otherwise the record could expire while a repeat of the request is still allowed.
  mutation.time_ms = std::max(master_.append_now(), ask.asked_ms);
  mutation.checksums = placed_checksums(chunk->end, batch.bytes, batch.wire);
  mutation.sync_follows = ask.sync;
  mutation.bytes = std::move(batch.bytes);
  const Delivery delivery = ask.payload.empty() ? Delivery::pushed : Delivery::attached;
  Result<std::shared_ptr<OrderedWrite>> ordered =
      order_.order(chunk, std::move(mutation), std::move(batch.wire), delivery);
  if (!ordered) return fail(std::move(ordered));
  return {};
}

Task<bus::AppendChunk::Reply> AppendService::await_ordered(Append* append, PrimaryOrder::Chunk chunk) {
  const AppendRecords::Ask& question = append->question;
  std::shared_ptr<OrderedWrite> write = chunk->pending.at(chunk->pending_ids.at(question.id));
  const Mutation& ordered = write->mutation;
  if (ordered.what != MutationKind::append || ordered.digest != question.digest || ordered.count != question.count ||
      ordered.bytes.size() != question.size) {
    co_await fail(Code::invalid_argument, "chunk {}: this request id was used for another append", chunk->handle);
  }
  co_await order_.done(chunk, write);
  append->request.succeeded(write->at_disk);
  bus::AppendChunk::Reply reply{ordered.index, ordered.offset, write->length, false};
  reply.load = pushes_.load(write->at_disk, chunk->others);
  // All that is in flight when the chunk becomes full must be sent again, to the next one.
  const std::uint64_t room = std::max(order_.settings().chunk_size - chunk->end, 4 * kFragmentMax);
  reply.load.window = std::min(reply.load.window, room / reply.load.writers);
  if (co_await order_.synced_with_order(chunk, write)) reply.synced = ordered.serial;
  co_return reply;
}

Task<> AppendService::arrival(PrimaryOrder::Chunk chunk, Instant until) {
  Future<void> come = chunk->arrivals.wait();
  const ScopedTimer timer(endpoint_.executor(), until, [weak = std::weak_ptr<PrimaryChunk>(chunk)] {
    if (auto late = weak.lock()) late->arrivals.tell();
  });
  co_await std::move(come);
}

Task<> AppendService::import(PrimaryOrder::Chunk chunk) {
  if (chunk->imported || MUTANT("import_skipped")) co_return;
  co_await order_.unfrozen(*chunk);
  Task<> imported = imports_.join(key_of(*chunk), import_now(chunk)).landing;
  co_await std::move(imported);
}

Task<> AppendService::import_now(PrimaryOrder::Chunk chunk) {
  const bus::Configure& configuration = chunk->configuration;
  Error last{Code::unavailable,
             fmt::format("chunk {}: no server holds chunk {}, whose append records are needed first", chunk->handle,
                         configuration.before),
             {}};
  for (const bus::Member& member : configuration.before_members) {
    Result<bus::InspectChunk::Reply> there = co_await ask_for_records(chunk, member).outcome();
    if (!there) {
      last.why.push_back(there.error().as_reason(fmt::format("server {} at {}", member.server, member.control)));
      continue;
    }
    AppendRecords records = co_await AppendRecords::decode(there->payload.view());
    if (!records.empty()) {
      if (chunk->ended) co_await fail(Code::stale_version, "chunk {}: the version ended", chunk->handle);
      Mutation mutation;
      mutation.what = MutationKind::import_records;
      mutation.bytes = there->payload;
      mutation.digest = crc32c(there->payload.span());
      mutation.time_ms = master_.append_now();
      Result<std::shared_ptr<OrderedWrite>> ordered = order_.order(chunk, std::move(mutation), {}, Delivery::attached);
      std::shared_ptr<OrderedWrite> write = co_await std::move(ordered);
      co_await order_.done(chunk, write);
    }
    chunk->imported = true;
    log::info("append_records_imported",
              {{"chunk", chunk->handle}, {"from", configuration.before}, {"records", records.size()}});
    co_return;
  }
  co_await fail(std::move(last));
}

// Only a member that has the seal is sure to have all records.
Task<bus::InspectChunk::Reply> AppendService::ask_for_records(PrimaryOrder::Chunk chunk, bus::Member member) {
  bus::InspectChunk ask{chunk->configuration.before, false, true};
  bus::CallOptions options;
  options.deadline = kAskTime;
  options.receiver = member.server;
  bus::InspectChunk::Reply there = co_await endpoint_.call(bus::Peer::at(member.control), std::move(ask), options);
  if (!there.sealed || there.suspect || there.version < chunk->configuration.before_version) {
    co_await fail(Code::stale_version, "chunk {}: version {} there, sealed {}", chunk->configuration.before,
                  there.version, there.sealed);
  }
  co_return there;
}

Task<> AppendService::seal(PrimaryOrder::Chunk chunk) {
  if (chunk->sealed && chunk->seal_logged) co_return;
  Task<> sealed = seals_.join(key_of(*chunk), seal_now(chunk)).landing;
  co_await std::move(sealed);
}

Task<> AppendService::seal_now(PrimaryOrder::Chunk chunk) {
  ++chunk->closed;
  const ScopeExit reopen([chunk] { --chunk->closed; });
  co_await import(chunk);
  // First complete everything before the seal, including an earlier seal: then a member with the seal has only
  // committed bytes.
  co_await order_.settled(chunk);
  if (!chunk->sealed) {
    if (chunk->ended) co_await fail(Code::stale_version, "chunk {}: the version ended", chunk->handle);
    Mutation mutation;
    mutation.what = MutationKind::seal;
    Result<std::shared_ptr<OrderedWrite>> ordered = order_.order(chunk, std::move(mutation), {});
    std::shared_ptr<OrderedWrite> write = co_await std::move(ordered);
    co_await order_.done(chunk, write);
  }
  if (!chunk->seal_logged) {
    if (!MUTANT("seal_locally_only")) co_await sync(chunk);
    co_await master_.report_sealed(chunk->handle, chunk->version, chunk->end);
    chunk->seal_logged = true;
    counted.gap_bytes += order_.settings().chunk_size - chunk->end;
  }
  PROBE("a chunk was sealed");
}

// The master's log survives a power cut on all servers, so the seal must be on the members' disks, too.
Task<> AppendService::sync(PrimaryOrder::Chunk chunk) {
  std::vector<Task<>> syncs;
  for (const bus::Member& other : chunk->others) {
    syncs.push_back(sync_there(other, bus::SyncReplica{chunk->handle, chunk->version, chunk->last}));
  }
  std::vector<Result<>> there = co_await all_of(std::move(syncs));
  (void)co_await disks_.store_of(chunk->handle).syncs().sync(chunk->handle);
  for (Result<>& one : there) co_await std::move(one);
}

Task<> AppendService::sync_there(bus::Member member, bus::SyncReplica ask) {
  bus::CallOptions options;
  options.deadline = kSyncTime;
  options.receiver = member.server;
  (void)co_await endpoint_.call(bus::Peer::at(member.control), std::move(ask), options);
}

Task<bus::SealChunk::Reply> AppendService::seal_chunk(bus::SealChunk ask, bus::Caller) {
  PrimaryOrder::Chunk chunk = co_await order_.primary_of(ask.handle, ask.version);
  co_await order_.check_current(chunk);
  co_await seal(chunk);
  co_return bus::SealChunk::Reply{chunk->end};
}

}  // namespace gfs::chunkserver
