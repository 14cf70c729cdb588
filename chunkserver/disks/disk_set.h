// DiskSet: the disks of one chunkserver, with a ChunkStore on each, behind one interface. It knows which disk holds a
// chunk, and chooses the disk for a new one.
//
// * The first directory holds the server's identity, so the server cannot run without it. Any other directory may be
//   missing or fail: then the server does not hold the chunks on it any more, and everything else goes on.
// * A chunk lies on one disk as a whole. A new chunk goes to the disk with the most free space that is ok; to a slow
//   disk only if there is no other; to a read-only disk never. A fork goes to the disk of its source.
// * A chunk moves to another disk (chunk_move.h) if its own has no room for a mutation, a fork or a copy; the operation
//   waits for that. Idle chunks also move in the background, from full disks to empty ones (disk_balance.h).
// * A disk that comes back may hold an old replica of a chunk that another disk holds by now. The newer one counts, and
//   tidy() moves the older one into quarantine.
// * Promises made on a disk that is gone are still kept, as far as they are known: no older version is promised on
//   another disk.
// * A disk is used only if its label (disk_label.h) names this server. If a known disk's directory is empty, the file
//   system is probably not mounted. It is not used until an operator says that the disk will not come back (`forget`).
// * A disk that is read-only when it is opened serves reads, and is opened again once it is writable.
// * A failed sync ends the process, because the store cannot go on after it, unless the disk is gone altogether.
//
// * A disk that was put back from an older image lacks what it has acknowledged since. The master notices that when the
//   server registers with it (disk_generation.h). Nobody may rely on its replicas before that (compared()).
//
// The operations on chunks, and what they guarantee, are those of ChunkStore. read_only: the chunk's disk takes no
// mutations.
//
// Owned by ChunkServer; lives on its executor's thread; the disks outlive it.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/runtime/single_flight.h"
#include "bus/messages/cluster/chunkserver_master.h"
#include "chunkserver/disks/chunk_move.h"
#include "chunkserver/disks/data_disk.h"
#include "chunkserver/disks/disk_generation.h"
#include "chunkserver/disks/disk_health.h"
#include "chunkserver/disks/disk_label.h"
#include "chunkserver/disks/frozen_disk.h"
#include "chunkserver/disks/identity.h"
#include "chunkserver/disks/quarantines.h"
#include "chunkserver/disks/watched_disk.h"
#include "chunkserver/store/chunk_store.h"

namespace gfs::chunkserver {

class DiskSet {
 public:
  struct Settings {
    StoreSettings store;
    DiskHealth::Settings health;
    Duration probe_every = 30s;       // for a disk that is ok; any other every 5 s
    std::vector<std::string> forget;  // directories whose disks will not come back
    std::uint64_t chunk_size = kChunkSize;
  };

  DiskSet(Executor& executor, std::vector<DataDisk> disks, Settings settings);
  ~DiskSet();

  // Reads the labels and opens the stores. An error of the first disk is returned, as by ChunkStore::open(); another
  // disk with an error counts as failed, and so does one of another owner, which is left untouched. conflict: two
  // directories are the same disk. wrong_version, in_use.
  Task<> open(Identity identity, Random& random);
  Task<> close();
  // Probes the disks until it is cancelled.
  Task<> run();
  // Moves chunks between the disks until it is cancelled. Returns immediately if there is only one.
  Task<> balance(ChunkMove::Throttle throttle);
  // Writes the cluster, which is known from now on, into all labels.
  Task<> join(ClusterId cluster);
  // Moves replicas into quarantine if another disk has a newer one of the same chunk. `now`: the master's time.
  Task<> tidy(WallMs now);

  // How far the disks in use have come, for the master.
  std::vector<bus::DiskProgress> progress() const;
  // These disks are older than the master remembers: puts all their replicas in doubt, durably.
  Task<> doubt(std::vector<DiskId> disks);
  // A master has registered this server with the disks that it `asked` for, and remembers the `confirmed` ones.
  Task<> note_compared(std::vector<bus::DiskProgress> asked, std::vector<DiskId> confirmed);
  // Whether a master has done so with the chunk's disk.
  bool compared(ChunkHandle handle) const;

  std::vector<bus::DiskInfo> disks() const;
  void observe(Sheet& sheet) const;
  struct Totals {
    std::uint64_t capacity = 0, used = 0;
    std::uint64_t free = 0;  // on disks that take new chunks
  };
  Totals totals() const;
  // Measures the first disk, but does not wait long for a busy one. The figures of the others are a few seconds old.
  Task<> measure_space();

  // Whether the chunk's disk has stopped answering; for the handle 0, whether any disk in use has.
  bool stalled(ChunkHandle handle) const;
  // Returns why a damaged identity or label cannot be replaced, or an empty string.
  std::string unrepaired() const;
  struct Strain {
    Duration latency{};     // of the slowest disk
    bool impaired = false;  // writers are using an impaired disk, or there is no other
    bool stalled = true;    // no disk answers
  };
  Strain strain() const;
  // Whether a disk has begun or ceased to hang since the last call. The master is not told of a hung disk's replicas.
  bool update_hung();
  // Like page(), without those replicas.
  std::vector<ChunkInfo> page_to_report(ChunkHandle after, std::size_t limit) const {
    return page_of(after, limit, false);
  }

  // The store that holds the chunk. If there is none, the first store, which then answers not_found. Do not keep the
  // reference over a co_await: the disk may fail.
  ChunkStore& store_of(ChunkHandle handle) const;

  // The operations that span disks, choose a disk, or need a writable disk.
  std::optional<ChunkInfo> find(ChunkHandle handle) const;
  std::vector<ChunkInfo> page(ChunkHandle after, std::size_t limit) const { return page_of(after, limit, true); }
  std::size_t count() const;
  // no_space: the chunk's disk cannot take this many bytes, and the chunk cannot move to one that can.
  Result<> room_for(ChunkHandle handle, std::uint64_t bytes) const;
  // Whether the chunk's disk has so little free space that its quarantine is purged early.
  bool is_low(ChunkHandle handle) const;
  Task<> promise(ChunkHandle handle, Version version, ServerId primary);
  Task<> adopt(ChunkHandle handle, Version version, ServerId primary, bool create);
  Task<std::uint64_t> write(Mutation mutation);
  Task<> repair_block(ChunkHandle handle, std::uint32_t block, Bytes bytes);
  Task<std::vector<BlockAtHand>> begin_copy(ChunkHandle handle);
  // Changes the chunk's disk if that helps a copy that needs this many bytes. True: the copy must begin again.
  Task<bool> make_room_for_copy(ChunkHandle handle, std::uint64_t bytes);
  Task<> copy_blocks(ChunkHandle handle, std::uint32_t first, Bytes bytes, std::vector<std::uint32_t> checksums,
                     std::uint32_t written_zeros = 0);
  Task<> install_copy(ChunkHandle handle, Version promised, CopyTarget target);
  Task<bus::ReplicaState> fork(ForkSource source, ChunkHandle handle);
  Task<ChunkInfo> restore(ChunkHandle handle, Version at_least);
  Task<Purged> purge(WallMs before, std::size_t limit);
  // Unlinks the oldest replicas in quarantine on each disk whose free space runs out (free_space.h), as many as it takes.
  // `full`: only on those that have no room for a chunk. What went there before `from` stays.
  enum class Below : std::uint8_t { low, full };
  Task<Purged> make_room(Below below, WallMs from);
  // The replicas that began here since the process started, and the bytes by which replicas have grown.
  std::uint64_t made() const { return made_; }
  std::uint64_t grown() const { return grown_; }
  Quarantines quarantined() const;

  std::function<void(ChunkHandle, std::uint32_t block, const std::string& reason)> on_damage;
  // The process cannot go on: a sync failed, or the first directory is gone.
  std::function<void(const Error&)> on_broken;
  // Many chunks were gained or lost at once: a disk failed or came back.
  std::function<void()> on_changed;

 private:
  // The parts of a disk in use; made again when the disk comes back.
  struct Stack {
    Stack(Executor& executor, Disk& wrapped, const Settings& settings, bool read_only)
        : health(settings.health),
          disk(executor, wrapped, health),
          frozen(read_only ? std::make_unique<FrozenDisk>(disk) : nullptr),
          store(executor, frozen ? static_cast<Disk&>(*frozen) : disk, settings.store) {}
    DiskHealth health;
    WatchedDisk disk;
    std::unique_ptr<FrozenDisk> frozen;
    ChunkStore store;
    DiskGeneration generation;
    bool same_boot = false;  // the machine has not restarted since the last generation was confirmed
    bool doubted = false;    // the master found it older, and does not know yet that its replicas are in doubt
    bool compared = false;
    bool hung = false;  // as of update_hung()
    Instant retired_at{};
    Instant in_use_until{};      // by writers
    std::uint64_t opened = 0;    // later disks have higher numbers
    std::uint64_t incoming = 0;  // bytes that are promised to moves
    Instant receives_from{};     // after a failed move
    std::size_t moves = 0;       // from or to this disk
    Semaphore urgent_moves{2};   // to this disk, while operations wait
  };
  struct Slot {
    DataDisk given;
    DiskId id;  // nil: not known
    std::unique_ptr<DiskLock> lock;
    std::unique_ptr<Stack> stack;       // null: never used by this process
    ServerId owner;                     // nil, unless its label names another server
    std::string missing;                // why it is not used
    std::optional<Instant> busy_since;  // since when the probe has been waiting for the disk
    Instant probe_at{};
    Instant settle_at{};
    std::string unrepaired;
  };

  // The disk that holds the chunk, or the only disk; null: none. It changes only when the chunk moves.
  Stack* holder(ChunkHandle handle) const;
  Stack& first() const { return *slots_.front().stack; }
  bool alive(const Slot& slot) const { return slot.stack && !slot.stack->health.failed(); }
  bus::DiskState state_of(const Slot& slot) const;
  std::vector<ChunkInfo> page_of(ChunkHandle after, std::size_t limit, bool with_hung) const;
  bool takes_chunks(const Slot& slot) const;
  Result<> takes_mutations(ChunkHandle handle) const;
  Result<> keeps_promises(ChunkHandle handle, Version version) const;

  // Sends all operations on a new chunk to the same disk.
  class Coming;
  Result<Stack*> place(ChunkHandle handle) const;

  Task<bus::ReplicaState> fork_once(ForkSource source, ChunkHandle handle);
  static Task<bus::ReplicaState> repeat_fork(Stack* from, ForkSource source, Stack* there, ChunkHandle handle);

  // disk_set_moves.cc
  // While it exists, the target's space is reserved, and neither stack is destroyed.
  struct Moving {
    struct Ends {
      Stack* source = nullptr;
      Stack* target = nullptr;
    };
    Moving(Ends ends, std::uint64_t bytes);
    Moving(const Moving&) = delete;
    Moving& operator=(const Moving&) = delete;
    ~Moving();
    Stack* const source;
    Stack* const target;
    const std::uint64_t reserved;
  };
  bool may_give(const Stack& stack) const;
  bool may_receive(const Slot& slot) const;
  static std::uint64_t spare_room(const Stack& stack);
  std::uint64_t headroom() const;
  bool has_headroom(const Stack& stack, std::uint64_t bytes) const;
  // The disk to which the chunk should move before it takes this many bytes; null: it stays.
  Stack* roomier_disk(ChunkHandle handle, std::uint64_t bytes) const;
  // Starts that move. Returns whether the chunk's changes are held back; only then may wait_for_move() be called.
  bool must_wait(ChunkHandle handle, std::uint64_t bytes);
  Future<void> wait_for_move(ChunkHandle handle);
  void resume(ChunkHandle handle);
  // io_error: a failed or interrupted move may have left a second copy at the mutation's version.
  Result<> check_single_copy(const Mutation& mutation) const;
  Task<> move_for_room(ChunkHandle handle, std::uint64_t bytes, std::unique_ptr<Moving> moving);
  Task<> move_for_balance(ChunkHandle handle, std::unique_ptr<Moving> moving, ChunkMove::Throttle throttle);
  Task<> while_held_back(ChunkHandle handle, ChunkMove* move, Stack* target, Task<> steps);
  void note_failed_move(ChunkHandle handle, Stack& target, const Error& error);
  Task<> balance_from(std::size_t number, ChunkMove::Throttle throttle);
  Task<bool> balance_pass(const Slot* slot, ChunkHandle* at, ChunkMove::Throttle throttle);
  Stack* balance_target(const Slot& from, std::uint64_t bytes) const;

  // disk_set_open.cc
  Task<bool> prevents_start(Slot& slot, Code code);
  Task<> open_slot(std::size_t number);
  enum class Boot : std::uint8_t {
    same,
    another
  };  // `another`: treat the files as if the machine had lost power since
  Task<> open_other(Slot& slot, Boot boot);
  Task<DiskLabel> label_of(Slot& slot);
  Result<> check_label(const Slot& slot, const DiskLabel& label) const;
  DiskId known_at(const std::string& name) const;
  Task<> note_known();
  Task<std::unique_ptr<Stack>> new_stack(Slot& slot);

  // disk_set_progress.cc
  Task<> open_store(Stack* stack, Disk* disk, Boot boot);

  // disk_set_probe.cc
  Task<> watch(std::size_t number);
  Task<> scrub(std::size_t number);
  static Task<std::string> repair_labels(Disk* disk);
  Task<> look_at(Slot& slot);
  Task<> probe(Slot& slot);
  Task<> measure_first();
  Task<> take_back(Slot& slot);
  Task<> handle_failed_sync(Slot* slot, Error error);
  void lose(Slot& slot, std::string reason);

  // Set once.
  Executor& executor_;
  const Settings settings_;
  Random* random_ = nullptr;

  // State.
  Identity identity_;
  std::vector<KnownDisk> known_;
  std::vector<Slot> slots_;  // the first disk first; slots never move
  std::vector<std::unique_ptr<Stack>> retired_;
  struct Placement {
    Stack* stack = nullptr;
    int users = 0;
  };
  std::map<ChunkHandle, Placement> coming_;
  std::map<ChunkHandle, WaitList<>> held_back_;  // operations that wait for the move of their chunk
  std::map<ChunkHandle, Version> unsure_moves_;  // failed moves that may have left a copy, with its version
  std::uint64_t opened_ = 0;
  bool closed_ = false;
  std::uint64_t probes_ = 0;
  std::uint64_t made_ = 0, grown_ = 0;
  bool tidy_due_ = false;  // a chunk may be on two disks
  SingleFlight<int> measuring_;
  TaskGroup tasks_;
};

}  // namespace gfs::chunkserver
