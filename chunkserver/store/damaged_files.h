// What a store keeps about its damaged files, and how it reads and replaces them.
//
//   damaged/<segment>.log    the latest damaged journal segments, for the operator
//   journal_damaged          the journal is damaged, and the replicas are not durably in doubt yet
//   journal_replaced         the same file afterwards, until no replica is in doubt
//   damaged/<handle>.renew   a sync of this data file has failed, so the next start copies it to a new file
#pragma once

#include <string>

#include "chunkserver/store/store_core.h"

namespace gfs::chunkserver {

// Returns zeros for the pages that cannot be read.
Task<Bytes> read_what_is_left(std::shared_ptr<File> file, std::uint64_t size);

std::string damaged_segment_path(Lsn first);
// Durable on success.
Task<> begin_journal_damage(Disk* disk);
Task<> end_journal_damage(Disk* disk);
Task<bool> has_journal_damage(Disk* disk);
Task<bool> had_journal_damage(Disk* disk);
Task<> forget_journal_damage(Disk* disk);

// Replaces a data file with a copy of itself, which gets other sectors. Nothing may write to it meanwhile.
Task<> renew_data_file(StoreCore* core, ChunkHandle handle);
Task<> renew_at_next_start(Disk* disk, ChunkHandle handle);
Task<> renew_noted_files(StoreCore* core);

}  // namespace gfs::chunkserver
