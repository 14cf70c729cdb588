#include "client_cli/client/io/write_batcher.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/mutant.h"
#include "base/probe.h"
#include "base/runtime/task_group.h"
#include "bus/messages/client/write_batch.h"
#include "bus/wire_reasons.h"
#include "client_cli/client/cluster/fragments.h"

namespace gfs::client {

namespace {

struct WaitingWrite {
  bus::WriteChunk ask;
  bus::CallOptions options;
  Promise<bus::WriteChunk::Reply> result;
};

bus::WriteBatch request_for(const std::vector<WaitingWrite>& writes, std::uint64_t size) {
  const bus::WriteChunk& last = writes.back().ask;
  bus::WriteBatch batch{last.handle, last.version, {}, last.floor, last.sync};  // a floor only rises
  std::string bytes;
  bytes.reserve(size);
  for (const WaitingWrite& write : writes) {
    batch.writes.push_back({write.options.request.sequence, write.ask.offset, write.ask.size, write.ask.crcs});
    bytes.append(write.ask.payload.view());
  }
  batch.payload = Bytes::of(std::move(bytes));
  return batch;
}

Error error_of(const bus::WriteBatch::Reply& reply, std::size_t write) {
  Error error{static_cast<Code>(reply.codes[write]), reply.texts[write], {}};
  error.reported = true;
  error.why = bus::unpack_reasons(reply.why[write], reply.why_fields[write]);
  return error;
}

void hand_out(std::vector<WaitingWrite> writes, Result<bus::WriteBatch::Reply> reply) {
  const std::size_t count = writes.size();
  if (reply &&
      (reply->codes.size() != count || reply->texts.size() != count || reply->why.size() != count ||
       reply->why_fields.size() != count || reply->serials.size() != count || reply->lengths.size() != count)) {
    reply = fail(Code::replica_failed, "the primary's reply does not have a result for each of {} writes", count);
  }
  for (std::size_t i = 0; i < count; ++i) {
    if (!reply) {
      writes[i].result.set(fail(reply.error()));
    } else if (reply->codes[i] != 0 && !MUTANT("batch_hides_failed_write")) {
      PROBE("a write of a batch failed");
      writes[i].result.set(fail(error_of(*reply, i)));
    } else {
      const bool synced = reply->synced && i + 1 == count;
      writes[i].result.set(bus::WriteChunk::Reply{reply->serials[i], reply->lengths[i], synced, true, reply->load});
    }
  }
}

}  // namespace

struct WriteBatcher::Batch {
  bus::Address primary;
  ChunkVersion chunk;
  std::vector<WaitingWrite> writes;
  std::uint64_t bytes = 0;
  TaskGroup call;
};

Task<bus::WriteChunk::Reply> WriteBatcher::send(bus::Member primary, bus::WriteChunk ask, bus::CallOptions options) {
  if (const std::shared_ptr<Batch> batch = batch_for(primary, ask)) {
    batch->bytes += ask.payload.size();
    batch->writes.push_back({ask, options, {}});
    Future<bus::WriteChunk::Reply> result = batch->writes.back().result.future();
    if (ask.sync) flush();
    co_return co_await std::move(result);
  }
  co_return co_await context_.endpoint.call(bus::Peer::at(primary.control), std::move(ask), std::move(options));
}

Instant WriteBatcher::extended(Instant deadline, Instant asked) const {
  return std::max(context_.extended(deadline, asked, bus::WriteChunk::kind),
                  context_.extended(deadline, asked, bus::WriteBatch::kind));
}

std::shared_ptr<WriteBatcher::Batch> WriteBatcher::batch_for(const bus::Member& primary, const bus::WriteChunk& ask) {
  if (ask.payload.empty() || !(ask.more || ask.sync)) return nullptr;
  const ChunkVersion chunk{ask.handle, ask.version};
  std::shared_ptr<Batch> batch = open_.lock();
  if (batch && batch->chunk == chunk && batch->writes.size() < bus::WriteBatch::kWritesMax &&
      batch->bytes + ask.payload.size() <= kFragmentMax)
    return batch;
  flush();
  if (ask.sync) return nullptr;
  open_ = batch = std::make_shared<Batch>(primary.control, chunk);
  flush_timer_.emplace(context_.executor, context_.executor.now(), [this] { flush(); });
  return batch;
}

void WriteBatcher::flush() {
  const std::shared_ptr<Batch> batch = std::exchange(open_, {}).lock();
  if (!batch) return;
  std::vector<WaitingWrite> writes = std::move(batch->writes);
  std::erase_if(writes, [](const WaitingWrite& write) { return write.result.abandoned(); });
  if (writes.empty()) return;
  PROBE("writes were sent in a batch");
  bus::CallOptions options = writes.front().options;
  for (const WaitingWrite& write : writes) options.deadline = std::min(options.deadline, write.options.deadline);
  Task<bus::WriteBatch::Reply> call =
      context_.endpoint.call(bus::Peer::at(batch->primary), request_for(writes, batch->bytes), std::move(options));
  batch->call.spawn(std::move(call), [writes = std::move(writes)](Result<bus::WriteBatch::Reply> reply) mutable {
    hand_out(std::move(writes), std::move(reply));
  });
}

}  // namespace gfs::client
