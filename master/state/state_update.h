// StateUpdate: write access to the master's state while one op is applied, and the steps that several ops share.
//
// It observes the namespace, so that a pending copy keeps each inode as it was (stepwise_copy.h), and so that every change
// of a name gives its events and its jobs, whichever op makes it.
//
// Pure. Lives during MasterState::apply().
#pragma once

#include <string_view>
#include <vector>

#include "master/state/file_events.h"
#include "master/state/namespace/naming.h"
#include "master/state/queues/arrivals.h"
#include "master/state/state.h"

namespace gfs::master {

class StateUpdate : private NamespaceObserver {
 public:
  StateUpdate(const MasterState& of, StateTables& writable, std::vector<DroppedChunk>& dropped,
              std::vector<ChunkRange>& unmeasured, const MasterState::Attached& attached)
      : state(of),
        tables(writable),
        names(writable.names),
        chunks(writable.chunks),
        now(of.last_time()),
        shown(of.shown_time()),
        events(writable.names),
        dropped_(dropped),
        unmeasured_(unmeasured),
        attached_(attached) {
    names.observe(this);
    if (rules().has_ctimes) names.set_clock(shown_ns());
  }
  ~StateUpdate() override {
    names.observe(nullptr);
    names.set_clock(0);
  }
  StateUpdate(const StateUpdate&) = delete;
  StateUpdate& operator=(const StateUpdate&) = delete;

  ReplayRules rules() const { return state.rules(); }

  // An op calls this before it examines or changes the chunks of a file directly: they may become shared.
  void before_change(InodeId id) override;
  // Tells only the ChangeWatcher, of a change that a pending copy need not preserve.
  void report_change(InodeId id) const;

  // A new file, with the policy of the directory that it will be in. `unasked`: `replicas` is only the cluster's default.
  Inode new_file(std::string_view path, std::uint32_t replicas, bool unasked) const;
  Inode new_file(InodeId directory, std::uint32_t replicas, bool unasked) const;
  // The same for a file that has its name before it has its content.
  Inode new_empty_file(InodeId directory, std::uint32_t replicas, bool unasked) const;
  // How long the trash keeps the inode that loses this name. `keep`: as in RemoveOp. While mounts or readers exist, a file that skips
  // the trash lingers there, so that they can ask to keep it.
  TrashPeriod trash_period(std::string_view path, WallMs keep) const;
  TrashPeriod trash_period(InodeId directory, WallMs keep) const;
  // The same for an entry itself. A tree stays for as long as any policy in it demands.
  TrashPeriod trash_period_of(InodeId entry, TrashPeriod of_parent, WallMs keep) const;
  std::int64_t shown_ns() const { return std::clamp<WallMs>(shown, 1, MasterState::kShownMax) * kNsPerMs; }
  // Completes an op that gives a name: drops the chunks of replaced files, and sets the attributes.
  Decision finish_naming(Result<NamedInode> renamed, const bus::Attributes& attributes = {});
  // Sets the size of a file, and keeps the count of its holes.
  void resize(InodeId file, std::uint64_t size);
  // Call this before a file grows to this size without a write. The rest of its last chunk becomes a hole.
  void prepare_extension(InodeId file, std::uint64_t size);
  // Gives a file a new chunk. One that lies in a hole counts as empty until it is measured.
  void add_chunk(ChunkHandle handle, const Chunk& chunk);
  // After any other change of a file's chunks. It takes time for each of them, and ignores what is not a regular file.
  void recount_holes(InodeId file);
  // The holes that the file would have at this size.
  std::uint64_t holes_at(InodeId file, std::uint64_t size) const;
  // Asks the leader to measure these chunks (MasterState::take_unmeasured()).
  void note_unmeasured(const ChunkRange& range);
  enum class Content : std::uint8_t {
    grown,      // its existing bytes are the same
    revised,    // they may have changed, but no writer is known to be in the middle of replacing them
    rewritten,  // a writer is replacing them
  };
  // Sets the size of a file that has been written to. `overwritten`: the write began below that file's size.
  void resize_written(InodeId file, std::uint64_t size, bool overwritten, Content change);
  // Gives the file its next version.
  void note_content(InodeId file, Content change);
  // Precedes a claim or begin_writing(). The rewrites of earlier writers are over if all of them have closed the file.
  void forget_finished_rewrite(InodeId file);
  void end_claim(InodeId file, std::uint64_t writer);
  // The content has changed, so the file's ETag and checksum no longer hold.
  void drop_description(InodeId file);
  // Includes the order, which is never later than now.
  void apply_attributes(InodeId inode, const bus::Attributes& attributes);
  // The content of the file has changed, which restarts its age and makes it the newest.
  void note_written(InodeId inode);
  // Something has been written or has arrived in the directory. A move from `from` is no news for its ancestors.
  void note_source_active(InodeId directory, InodeId from = {});
  // A writer has begun to change the file, and will call complete_file() when it closes it.
  void begin_writing(InodeId file);
  void complete_file(InodeId file);
  // The file counts as complete from now on, although no writer has closed it. This gives no event.
  void publish_file(InodeId file);
  Arrivals arrivals() {
    const bool stamps = rules().stamps_arrivals;
    return {names, tables.directory_groups, now, stamps ? bus::stamp_of(tables.epoch, state.index()) : 0,
            &tables.claims};
  }
  // Drops a file's chunks [first, end), and returns how many there were.
  std::size_t drop_chunks(InodeId inode, std::uint32_t first, std::uint32_t end = UINT32_MAX);
  // As scan_gaps() in gap_scan.h, which drop_chunks() calls by itself.
  void scan_gaps(InodeId file, std::uint32_t first = 0, std::uint32_t end = UINT32_MAX);
  // Drops a chunk in whose place a restore puts a newer copy.
  void drop_replaced_chunk(InodeId inode, std::uint32_t index);
  // Drops a pack if no file has a part of it, and no backup needs it.
  void release_pack(ChunkHandle handle);
  // Ends the holds of packs whose files moved out before that time, and of snapshots that expired before it
  // (pack_holds.h).
  void release_backup_holds(WallMs before);
  // Deletes the pending copy, if there is one.
  void abandon_copy();

  const MasterState& state;
  StateTables& tables;
  Namespace& names;
  ChunkTable& chunks;
  const WallMs now;    // the master's time, for ages
  const WallMs shown;  // the wall clock's time, for times that people read
  FileEvents events;
  std::uint64_t mount = 0;   // whose batch is being applied
  bool has_readers = false;  // OpHeader::readers
  bool is_turnover = false;  // the removals of this op are no mass deletion

 private:
  void before_detach(InodeId name) override;
  void before_attach(InodeId directory, InodeId id) override;
  void after_create(const NamePlace& at, InodeId name) override;
  void after_graft(InodeId name) override;
  void after_rename(const NamePlace& from, const NamePlace& to, InodeId name) override;
  void after_exchange(const NamePlace& one, const NamePlace& other) override;
  void before_remove(const NamePlace& at, InodeId name, bool replaced) override;
  void after_erase_directory(InodeId id) override;
  // The file or tree ages from this time at the earliest, and keeps its order.
  void renew_age(InodeId inode, WallMs from);
  void carry_age(InodeId inode, InodeId old_directory);
  // Leaves the ctime alone, because programs take a new one for a change of the file.
  void set_incomplete(InodeId file, bool incomplete);
  // The directory whose policy applies to the path's last name; {0} if there is none.
  InodeId policy_directory(std::string_view path) const;

  std::vector<DroppedChunk>& dropped_;
  std::vector<ChunkRange>& unmeasured_;
  const MasterState::Attached& attached_;
  InodeId revised_, rewritten_;  // by this op
};

// invalid_argument if a value is out of range.
Result<> check_attributes(const bus::Attributes& given);

}  // namespace gfs::master
