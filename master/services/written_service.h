// WrittenService: learns from the primaries of chunks that files are longer than their writers said, or have changed.
//
// Writers report both themselves (SetSize), unless they die or write for long without an fsync. A report names chunks;
// only those with news cost an entry of the log, one for each file. The length is asked for again before it is logged,
// so that a report from before a truncation makes no file longer.
//
// Owned by Master; lives on its loop.
#pragma once

#include <map>
#include <vector>

#include "bus/endpoint.h"
#include "bus/messages/cluster/written_chunks.h"
#include "master/journal/journal.h"
#include "master/layout/layout.h"

namespace gfs::master {

class WrittenService {
 public:
  WrittenService(const MasterState& state, Journal& journal, const ServerTable& servers, const Truncation& truncation)
      : state_(state), journal_(journal), servers_(servers), truncation_(truncation) {}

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
  Task<> record(InodeId file, News news, std::string route);
  // The size of the file, by the present length of its last chunk.
  Task<std::uint64_t> size_by(InodeId file, News news, std::string route);

  const MasterState& state_;
  Journal& journal_;
  const ServerTable& servers_;
  const Truncation& truncation_;
  bus::Endpoint* endpoint_ = nullptr;
};

}  // namespace gfs::master
