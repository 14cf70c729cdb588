// AppendService: record append at the primary. Each batch is appended once, in its writer's order, at the chunk's end.
//
//   in flight or known?   a repeat joins the running append, or is answered from the chunk's records (append_records.h)
//   previous one here?    a batch waits for a while if its writer's previous batch has not been ordered yet
//   fits?                 if not, the chunk is sealed on every member, the master logs that, and the answer is `sealed`
//   then                  it gets its place at the chunk's end and is ordered like any mutation
//
// The append records of the file's previous chunk are imported, as a mutation, before the first append here is checked.
//
// Owned by ChunkServer; lives on its executor's thread.
#pragma once

#include <optional>
#include <utility>

#include "base/runtime/single_flight.h"
#include "bus/endpoint.h"
#include "bus/messages/client/chunkserver.h"
#include "bus/messages/cluster/chunkserver_master.h"
#include "chunkserver/heartbeat/master_link.h"
#include "chunkserver/primary/primary_order.h"
#include "chunkserver/primary/reservation_service.h"

namespace gfs::chunkserver {

class AppendService {
 public:
  AppendService(bus::Endpoint& endpoint, DiskSet& disks, PushService& pushes, ReservationService& reservations,
                PrimaryOrder& order, MasterLink& master)
      : endpoint_(endpoint),
        disks_(disks),
        pushes_(pushes),
        reservations_(reservations),
        order_(order),
        master_(master) {}

  Task<bus::AppendChunk::Reply> append(bus::AppendChunk ask, bus::Caller caller);
  // An order of the master.
  Task<bus::SealChunk::Reply> seal_chunk(bus::SealChunk ask, bus::Caller caller);

 private:
  struct Batch {
    std::uint64_t size = 0;
    Bytes bytes;
    std::vector<std::uint32_t> wire;  // one checksum per piece, as sent
  };
  struct Append;                                          // a request on its way through the steps below
  using Answer = std::optional<bus::AppendChunk::Reply>;  // nothing: the chunk may have changed, so try again

  Task<bus::AppendChunk::Reply> append_once(bus::AppendChunk ask, bus::Caller caller);
  // Joins a running append, answers a repeat, or waits for the writer's previous batch. Otherwise it is new.
  Task<Answer> try_append(Append* append);
  // `changes`: those of the chunk when the batch was found to be new.
  Task<Answer> append_new(Append* append, PrimaryOrder::Chunk chunk, std::uint64_t changes);
  Result<> order_batch(Append& append, const PrimaryOrder::Chunk& chunk);
  Task<bus::AppendChunk::Reply> await_ordered(Append* append, PrimaryOrder::Chunk chunk);
  // Tells the master if the chunk's records have expired at a time that it has not reached.
  Task<> report_future_records(ChunkHandle handle);
  static Result<std::uint64_t> size_of(const bus::AppendChunk& ask);
  Task<Batch> gather(bus::AppendChunk ask, RequestId id, std::uint64_t size, Instant until);
  // Waits until another batch has been ordered, at most until `until`.
  Task<> arrival(PrimaryOrder::Chunk chunk, Instant until);

  Task<> import(PrimaryOrder::Chunk chunk);
  Task<> import_now(PrimaryOrder::Chunk chunk);
  Task<bus::InspectChunk::Reply> ask_for_records(PrimaryOrder::Chunk chunk, bus::Member member);
  // Seals the chunk on every member; returns when the master has logged it.
  Task<> seal(PrimaryOrder::Chunk chunk);
  Task<> sync(PrimaryOrder::Chunk chunk);
  Task<> sync_there(bus::Member member, bus::SyncReplica ask);
  Task<> seal_now(PrimaryOrder::Chunk chunk);
  using Key = std::pair<ChunkHandle, Version>;
  static Key key_of(const PrimaryChunk& chunk) { return {chunk.handle, chunk.version}; }

  bus::Endpoint& endpoint_;
  DiskSet& disks_;
  PushService& pushes_;
  ReservationService& reservations_;
  PrimaryOrder& order_;
  MasterLink& master_;
  SingleFlight<Key> imports_, seals_;
};

}  // namespace gfs::chunkserver
