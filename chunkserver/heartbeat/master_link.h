// MasterLink: what the services of a chunkserver ask of the master, and what they report to it.
//
// HeartbeatLoop implements it: it knows which master this server is registered with. It outlives the services that use
// it, and lives on the executor's thread.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/id.h"
#include "base/runtime/task.h"
#include "base/time.h"
#include "bus/messages/client/master.h"
#include "bus/messages/cluster/written_chunks.h"

namespace gfs::chunkserver {

class MasterLink {
 public:
  virtual ~MasterLink() = default;

  // The master's time in ms: that of its last answer, plus the time since then. Never goes back; 0: not known yet.
  virtual std::int64_t master_now() const = 0;
  // The same by the latest answer alone. It can go back, but does not stay ahead of the master's time.
  virtual std::int64_t master_says() const = 0;
  // The time by which the master lets clients date their appends.
  virtual std::int64_t append_now() const = 0;
  // A chunk remembers appends up to this time, which append_now() has not reached. The next heartbeats report it.
  virtual void report_future_appends(std::int64_t time_ms) = 0;
  // The master's time at which this server first saw the current epoch of the master's log; 0: not known.
  virtual std::int64_t epoch_since() const = 0;
  // The members of the chunk and the other servers that hold it. unavailable: no master has registered this server.
  virtual Task<bus::FindChunk::Reply> find_chunk(ChunkHandle handle) = 0;

  // Reports a failed member of a chunk's configuration; returns the chunk's version when the master has decided, {0} if
  // it did not. `by_itself`: the member has named the fault itself, so nobody has to weigh one server's word against
  // another's.
  virtual Task<Version> report_member(ChunkHandle handle, Version version, ServerId member, bool by_itself,
                                      Error error) = 0;
  // Every member has the seal. Returns when the master has logged it.
  virtual Task<> report_sealed(ChunkHandle handle, Version version, std::uint64_t length) = 0;
  // Reports chunks that were written to. Returns what is to be reported again.
  virtual Task<bus::ReportWritten::Reply> report_written(std::vector<bus::ReportWritten::Written> chunks) = 0;
  // These two are queued and sent with the next heartbeat.
  virtual void report_damage(ChunkHandle handle, std::uint32_t block, std::string reason) = 0;
  virtual void report_repaired(ChunkHandle handle) = 0;
  // A member, or this server, took this long to apply a mutation. Heartbeats carry the median.
  virtual void note_latency(ServerId member, Duration took) = 0;
};

}  // namespace gfs::chunkserver
