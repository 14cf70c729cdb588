// ReadService: reads for clients. Every block is verified before it is sent. Reads never wait for writes on other
// servers.
//
// A read is refused if the replica is older than the version asked for, or may have lost bytes (`suspect`). It is also
// refused if this server has not heard from its master for longer than the lease, because other servers may have
// replaced it, unless the reader accepts old data. Appended bytes can be read up to the committed length. If the
// replica has applied more than it knows to be committed, it asks the primary, and answers `unavailable` if the primary
// does not know. If it does not know its primary's address any more, it asks the master for it.
//
// If the request says how many bytes were synced, neither doubt prevents reading those bytes.
//
// A request for the length can wait here until the chunk grows.
//
// Owned by ChunkServer; lives on its executor's thread.
#pragma once

#include <functional>
#include <map>
#include <string>

#include "bus/endpoint.h"
#include "bus/messages/client/chunkserver.h"
#include "bus/messages/cluster/chunk_replicas.h"
#include "chunkserver/disks/disk_set.h"
#include "chunkserver/heartbeat/master_link.h"
#include "chunkserver/heartbeat/session.h"
#include "chunkserver/replica/background_pace.h"
#include "chunkserver/replica/commit_marks.h"
#include "chunkserver/replica/growth_notifier.h"
#include "chunkserver/replica/return_gate.h"

namespace gfs::chunkserver {

class ReadService {
 public:
  ReadService(bus::Endpoint& endpoint, DiskSet& disks, CommitMarks& marks, GrowthNotifier& growth,
              const ReturnGate& gate, Session& session, MasterLink& master, BackgroundPace& pace, ServerId self)
      : endpoint_(endpoint),
        disks_(disks),
        marks_(marks),
        growth_(growth),
        gate_(gate),
        session_(session),
        master_(master),
        pace_(pace),
        self_(self) {}

  Task<bus::ReadChunk::Reply> read(bus::ReadChunk ask, bus::Caller caller);
  Task<bus::ChunkLength::Reply> length(bus::ChunkLength ask, bus::Caller caller);

  // For bus::ChunkLength::Reply::overwritten.
  std::function<bool(ChunkHandle)> has_unreported_overwrite = [](ChunkHandle) { return false; };

 private:
  Task<bus::ChunkLength::Reply> length_now(bus::ChunkLength ask);
  // Waits a moment for the comparison of a returned replica.
  Task<> pass_gate(ChunkInfo held, bool stale_ok);
  // `durable`: a length up to which the bytes are known to be synced; below 0: none is known.
  Result<ChunkInfo> readable(ChunkHandle handle, Version version, bool stale_ok, std::int64_t durable) const;
  // The committed length or, if this replica cannot vouch for that, the synced length. A reader that needs no more than
  // `wanted` bytes does not wait for a primary that is probably down.
  struct Visible {
    std::uint64_t length = 0;
    bool in_doubt = false;
  };
  Task<Visible> visible_length(ChunkInfo held, std::int64_t synced, std::uint64_t wanted);
  // How much of the chunk may be read.
  Task<std::uint64_t> committed_length(ChunkInfo held);
  Task<bus::AskCommitted::Reply> ask_primary(ChunkInfo held);
  Task<bus::Address> address_of_primary(ChunkInfo held);

  bus::Endpoint& endpoint_;
  DiskSet& disks_;
  CommitMarks& marks_;
  GrowthNotifier& growth_;
  const ReturnGate& gate_;
  Session& session_;
  MasterLink& master_;
  BackgroundPace& pace_;
  ServerId self_;
  std::map<ServerId, bus::Address> primaries_;  // as the master said
};

}  // namespace gfs::chunkserver
