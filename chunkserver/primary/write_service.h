// WriteService: requests to a primary that name an offset or a whole chunk: write, punch, sync, truncate, extend,
// release.
//
//   request id known?   a repeat joins the running write, or gets the recorded answer
//   given up?           a write below the client's floor is never begun (expired)
//   bytes staged?       waits for all of them before a serial is taken
//   more follow?        waits for the last write of the same sync
//   leaves a gap?       waits for the same client's writes at lower offsets whose bytes are still arriving
//   then                ordered (PrimaryOrder), and answered when all members have it
//
// Bytes for an open pack are an ordinary write at the end of the chunk, followed by a sync. Record appends: append_service.h.
//
// Owned by ChunkServer; lives on its executor's thread.
#pragma once

#include "bus/endpoint.h"
#include "bus/messages/client/chunkserver.h"
#include "bus/messages/client/open_pack.h"
#include "bus/messages/client/write_batch.h"
#include "bus/messages/cluster/chunkserver_master.h"
#include "chunkserver/primary/primary_order.h"
#include "chunkserver/primary/reservation_service.h"

namespace gfs::chunkserver {

class WriteService {
 public:
  WriteService(bus::Endpoint& endpoint, DiskSet& disks, PushService& pushes, ReservationService& reservations,
               PrimaryOrder& order)
      : endpoint_(endpoint), disks_(disks), pushes_(pushes), reservations_(reservations), order_(order) {}

  Task<bus::WriteChunk::Reply> write(bus::WriteChunk ask, bus::Caller caller);
  Task<bus::WriteBatch::Reply> write_batch(bus::WriteBatch ask, bus::Caller caller);
  Task<bus::SyncChunk::Reply> sync(bus::SyncChunk ask, bus::Caller caller);
  Task<bus::AddToPack::Reply> add_to_pack(bus::AddToPack ask, bus::Caller caller);
  Task<bus::Done> truncate(bus::TruncateChunk ask, bus::Caller caller);
  Task<bus::Done> extend(bus::ExtendChunk ask, bus::Caller caller);
  Task<bus::Done> release(bus::ReleaseChunk ask, bus::Caller caller);

 private:
  Result<> may_begin(const bus::WriteChunk& ask, const PrimaryChunk& chunk, const RequestId& id) const;
  void raise_floor(PrimaryChunk& chunk, ClientId client, std::uint64_t floor) const;
  Task<bus::WriteChunk::Reply> write_once(bus::WriteChunk ask, bus::Caller caller);
  Task<StagedBytes> bytes_of(const bus::WriteChunk& ask, RequestId id, Instant until);
  Task<> gather(PrimaryOrder::Chunk chunk, bool more);
  Task<> pad(PrimaryOrder::Chunk chunk, bus::ExtendChunk ask);
  Task<> sync_there(bus::Member member, bus::SyncReplica ask, Duration timeout);

  bus::Endpoint& endpoint_;
  DiskSet& disks_;
  PushService& pushes_;
  ReservationService& reservations_;
  PrimaryOrder& order_;
};

}  // namespace gfs::chunkserver
