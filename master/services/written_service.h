// WrittenService: learns from the primaries of chunks that files are longer than their writers said, or have changed.
//
// Writers report both themselves (SetSize), unless they die or write for long without an fsync. A report names chunks;
// only those with news cost an entry of the log, one for each file. The chunks are synced first, which also
// gives their present length: a report from before a truncation makes no file longer.
//
// Owned by Master; lives on its loop.
#pragma once

#include <map>
#include <vector>

#include "bus/endpoint.h"
#include "bus/messages/cluster/written_chunks.h"
#include "master/journal/journal.h"
#include "master/layout/file_syncer.h"

namespace gfs::master {

class WrittenService {
 public:
  WrittenService(const MasterState& state, Journal& journal, const ServerTable& servers, FileSyncer& syncer)
      : state_(state), journal_(journal), servers_(servers), syncer_(syncer) {}

  void serve(bus::Endpoint& endpoint);

  Task<bus::ReportWritten::Reply> report(bus::ReportWritten ask, bus::Caller caller);

 private:
  struct News {
    std::vector<ChunkHandle> chunks;  // that brought them
    std::int64_t changed_ms = 0;  // the wall time of the last overwrite that no writer has reported; 0: there is none
    ChunkHandle last;             // the last chunk beyond the known size; {0}: the file is not longer
    std::uint32_t index = 0;
  };

  void gather(const bus::ReportWritten::Written& written, ServerId from, std::map<InodeId, News>& files) const;
  Task<> record(InodeId file, News news);

  const MasterState& state_;
  Journal& journal_;
  const ServerTable& servers_;
  FileSyncer& syncer_;
};

}  // namespace gfs::master
