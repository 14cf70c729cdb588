// WrittenService: records the growth and overwrites of files that primaries report.
//
// Writers report both themselves (SetSize), unless they die or write for a long time without an fsync. The end of a
// claim also shows an overwrite, so a report only makes that event earlier, except for clients without claims. It costs
// one log entry for each file with an unknown change. The chunks are synced first, which also returns their current
// length, so a report from before a truncation cannot extend a file.
//
// Owned by Leadership; lives on its loop.
#pragma once

#include <map>
#include <vector>

#include "bus/endpoint.h"
#include "bus/messages/cluster/written_chunks.h"
#include "master/cluster/layout/file_syncer.h"
#include "master/cluster/layout/hole_survey.h"
#include "master/log/journal/journal.h"

namespace gfs::master {

class WrittenService {
 public:
  WrittenService(const MasterState& state, Journal& journal, const ServerTable& servers, FileSyncer& syncer,
                 HoleSurvey& holes)
      : state_(state), journal_(journal), servers_(servers), syncer_(syncer), holes_(holes) {}

  void serve(bus::Endpoint& endpoint);

  Task<bus::ReportWritten::Reply> report(bus::ReportWritten ask, bus::Caller caller);

 private:
  struct FileChange {
    std::vector<ChunkHandle> chunks;  // the reported chunks with changes
    std::int64_t changed_ms = 0;  // the wall time of the last overwrite that no writer has reported; 0: there is none
    ChunkHandle last;             // the last chunk beyond the known size; {0}: the file is not longer
    std::uint32_t index = 0;
    // A writer may only be late with the report of a synced overwrite, so an mtime that was set stays.
    bool keeps_mtime = true;
  };

  void gather(const bus::ReportWritten::Written& written, const bus::ReportWritten& ask,
              std::map<InodeId, FileChange>& files) const;
  WriteEvidence evidence_of(const Inode& file, const FileChange& change) const;
  Task<> record(InodeId file, FileChange change);

  const MasterState& state_;
  Journal& journal_;
  const ServerTable& servers_;
  FileSyncer& syncer_;
  HoleSurvey& holes_;
};

}  // namespace gfs::master
