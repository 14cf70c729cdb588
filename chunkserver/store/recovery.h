// Recovery: runs once, when a store opens. It reads metadata files and journal, and settles every intent that may not
// have been completed.
//
// The index (chunk_index.h) has the state of most metadata files; only the others are read. If there is no index, or it
// cannot be relied on, all of them are read. If a chunk is in the index, damage to its metadata file is found when the
// file is needed.
//
// For each chunk, the journal's records are applied in order, beginning with the state in its metadata file:
// * an intent that a later record of the chunk skips (`previous`) had failed;
// * an intent that a DurableRecord covers is in the data file;
// * an intent that carries its bytes is written again, if the chunk reaches its offset;
// * any other intent extends the chunk or fills a hole: it counts if all of its blocks verify. The first one that does not
//   is lost with all later ones, which were never acknowledged, or follow bytes that a power cut took. The holes of lost
//   intents get their zeros back, and put the chunk in doubt;
// * what is not known to be on the disk is written again, here and in the journal: after a failed sync it may be in the
//   machine's memory alone, where no later sync would find it;
// * a truncation, a punch, or a copy that took effect was on the disk before any later record: only the last is repeated;
// * a chunk that began as a fork gets the .fork file as its data file, if that was not renamed yet.
// Then the data file is truncated to the chunk's length, and every block that was touched is verified. A bad block is
// reported as damage and never served.
//
// Records of a chunk in quarantine are void, up to the moment at which it went there. A move into or out of quarantine
// that was interrupted is undone.
//
// If a segment of another boot has a record of a chunk, the chunk is in doubt: a power cut may have taken later
// records. Not if a SyncedRecord covers it: a later change would have left a record. A promise or a fork alone does not count: bytes change only after an adoption or a mutation, which have
// records, too.
//
// If the journal is damaged (journal_replay.h), all chunks are in doubt, and a checkpoint replaces it. A chunk is also in
// doubt if one of its records builds on a missing one, and its state ends there. In both cases the data files may be
// ahead of the records, so they are not cut, and only bytes that are known to be older are overwritten.
//
// Files of copies and forks that did not take effect are removed.
//
// A chunk whose metadata file is missing, or fails verification here, is no longer held: the master notices that it is
// missing. Its files are not touched.
//
// Lives during ChunkStore::open().
#pragma once

#include <map>
#include <set>
#include <variant>
#include <vector>

#include "chunkserver/store/chunk_store.h"
#include "chunkserver/store/journal_replay.h"

namespace gfs::chunkserver {

class Recovery {
 public:
  explicit Recovery(ChunkStore& store) : store_(store), journal_(store.core_.disk, store.core_.journal.end_marker()) {}

  Task<> run();

 private:
  struct Tail {
    Lsn lsn = 0;
    std::variant<IntentRecord, AdoptRecord, PromiseRecord, InstallRecord> record;
  };

  static constexpr std::size_t kFilesAtOnce = 256;  // metadata files that are read, and open, at a time

  // recovery_metas.cc
  struct MetaFile {
    ChunkHandle handle;
    std::uint64_t size = 0;  // at least the size of the file
  };
  Task<> read_index();
  Task<> take_index();
  void take_page(const IndexPage& page);
  Task<> read_metas();
  Task<> list_folder(std::string folder);
  Task<std::vector<MetaFile>> not_indexed();
  Task<> read_meta(MetaFile file);
  // recovery_quarantine.cc
  Task<> read_quarantine();
  Task<> undo_quarantine(Quarantined entry, bool has_data);
  Task<> finish_quarantine();
  void take(SegmentContents contents);
  template <class Record>
  void take_version(Lsn lsn, const Record& record, bool this_boot);
  void take_fork(Lsn lsn, InstallRecord fork);
  Chunk* take_change(ChunkHandle handle, Lsn lsn, Lsn previous, bool this_boot);
  void take_doubts();
  void lose(ChunkHandle handle, const Error& error);
  Task<> settle_all();
  Task<> settle(ChunkHandle handle);
  Task<bool> settle_intent(Chunk* chunk, Lsn lsn, IntentRecord intent, bool durable);
  Task<> undo_fills(Chunk* chunk, std::vector<const IntentRecord*> fills);
  Task<> settle_install(Chunk* chunk, Lsn lsn, InstallRecord install, bool durable);
  Task<> settle_fork(Chunk* chunk, Lsn lsn, InstallRecord fork);
  Task<bool> append_is_there(Chunk* chunk, const IntentRecord& intent);
  void apply(Chunk* chunk, Lsn lsn, const IntentRecord& intent);
  Task<> remove_copies();
  Task<> note_suspects();
  Task<> replace_damaged_journal();
  bool may_lack_records(ChunkHandle handle) const { return journal_.damaged() || incomplete_.contains(handle); }
  void drop_unfounded(const Chunk& chunk);
  Task<> write_again(Chunk* chunk, std::uint64_t offset, Bytes bytes);
  Task<> write_over_older(Chunk* chunk, std::uint64_t offset, Bytes bytes);

  ChunkStore& store_;
  Lsn last_lsn_ = 0;
  JournalReplay journal_;
  std::map<ChunkHandle, Lsn> incomplete_;  // the first record that builds on a missing one
  std::vector<MetaFile> metas_;
  std::map<ChunkHandle, std::vector<Tail>> tails_;
  std::map<ChunkHandle, Lsn> durable_;
  std::map<ChunkHandle, Lsn> synced_;           // by SyncedRecords
  std::map<ChunkHandle, Lsn> changed_earlier_;  // the last change in another boot
  std::vector<Quarantined> without_data_;       // in quarantine
  std::set<ChunkHandle> broken_meta_;
  std::set<ChunkHandle> copies_;                            // chunks with a .copy file
  std::set<ChunkHandle> forks_;                             // chunks with a .fork file
  std::set<ChunkHandle> suspects_;                          // in doubt according to the journal
  std::map<ChunkHandle, std::set<std::uint32_t>> touched_;  // blocks to verify
};

}  // namespace gfs::chunkserver
