// ChunkReader: reads bytes of one chunk from any replica that has them, verified end to end.
//
// * Positions in a file, and its size, are addresses here (bus/files/file_map.h).
// * Replicas are tried in ReplicaChoice's order. If one takes longer than most recent reads, a second one is asked as
//   well (HedgeClock), and the first answer counts.
// * When all replicas have failed, the master is asked for the layout again, with pauses, until the operation's
//   deadline.
// * A replica whose bytes do not match their checksums is not asked again by the same read. If no replica has the whole
//   range intact, each block is read by itself: replicas may have bad blocks in different places.
// * If every replica still lacks the chunk or its synced bytes at the deadline, the read fails with `corrupt`. Later reads
//   of that chunk do not wait again. `not_found` always means that the file is gone.
// * The final error names each server and its reason.
//
// A replica with a newer version than the layout's answers readers, too. Its reply names the version, and then the
// master is asked whether the file still has that chunk in that version, before the bytes are used. The chunk may have
// been shared with a snapshot, belong to another file alone by now, and hold what was written to that file.
//
// Owned by Filesystem; one thread; its tasks must not outlive it.
#pragma once

#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "client_cli/client/cluster/context.h"
#include "client_cli/client/io/read_result.h"

namespace gfs::client {

// Zero bytes; the memory is shared.
Bytes zeros(std::uint64_t size);
// `bytes`, extended to `size` with zero bytes.
Bytes extended(Bytes bytes, std::uint64_t size);

class ChunkReader {
 public:
  explicit ChunkReader(Context& context) : context_(context) {}

  // Only committed bytes: fewer than `size` where the chunk ends.
  Task<ReadResult> read_committed(ChunkAt at, std::uint64_t offset, std::uint64_t size, Instant deadline) {
    return context_.meter.measure(Meter::Op::read, try_read(std::move(at), offset, size, deadline));
  }
  // The same, but with zeros for holes. A chunk also ends early after a truncation, a power cut or a restore, so the master
  // must confirm each hole. Fewer bytes: the chunk is sealed there, or the file ends.
  Task<ReadResult> read_filled(ChunkAt at, std::uint64_t offset, std::uint64_t size, Instant deadline);
  // The CRC32C of a range of any size; nothing if the chunk ends before.
  Task<std::optional<std::uint32_t>> checksum(ChunkAt at, std::uint64_t offset, std::uint64_t size);
  // The same for the digest of an append with these bytes.
  Task<std::optional<std::uint32_t>> digest(ChunkAt at, std::uint64_t offset, std::uint64_t size);
  // The first stored bytes at or after `offset`, up to a hole or the end of their chunk; nothing if only holes follow.
  struct Extent {
    std::uint64_t begin = 0, end = 0;
  };
  Task<std::optional<Extent>> find_data(InodeId inode, std::string path, std::uint64_t offset);
  // The bytes below `size` that are holes in the file's first chunks.
  Task<std::uint64_t> count_holes(InodeId inode, std::string path, std::uint32_t chunks, std::uint64_t size,
                                  Instant deadline);
  // Reads any range of the pack that holds a file, in a single attempt. Returns fewer bytes where the pack ends, and none
  // if the attempt fails, the file has left the pack, or the key may read only the file's part.
  Task<Bytes> read_pack(ChunkAt file, ChunkHandle pack, std::uint64_t offset, std::uint64_t size);
  // Reads with this layout, in a single attempt. Returns no bytes if that fails or the layout is outdated.
  Task<Bytes> read_once(ChunkAt file, bus::ChunkLayout layout, std::uint64_t offset, std::uint64_t size);
  // Waits until more than `known` bytes of the chunk are committed, or it is sealed, or its version has changed: then
  // true. False after `wait`. Asks the primary or, if it is down, another member, which learns of commits a moment
  // later.
  Task<bool> wait_for_more(ChunkAt at, std::uint64_t known, Duration wait);
  // The chunk as the master sees it now, and whether the file has a chunk after it.
  struct Now {
    ChunkHandle handle;  // 0: there is no such chunk
    Version version;
    bool chunk_behind = false;
    std::uint64_t size = 0;  // of the file, as far as it is synced
    bus::Stamp loss_stamp = 0;
    std::uint64_t truncation = 0;  // as in bus::LocateForRead
  };
  Task<Now> look_again(ChunkAt at, Instant deadline);
  // The first byte that the file keeps.
  Task<std::uint64_t> begin_of(InodeId inode, std::string path, Instant deadline);
  // The cached layout of the chunk may be wrong.
  void forget(const ChunkAt& at) { context_.layouts.drop(at.inode, at.index, {{UINT64_MAX}, {}}); }

  // The purpose of a size decides what happens when no replica reports a length.
  enum class For : std::uint8_t {
    stat,     // the master's size is used; bytes acknowledged since the last fsync may be missing from it
    reading,  // asks until the deadline, then fails as unavailable: else acknowledged bytes would seem to be missing.
              // If no replica knows how far the chunk is committed, the chunk is made active again, as for a write
    writing,  // the same, but the chunk is made active whatever the reason was
  };
  // The file's current size: the master's, or the end of the last chunk that has a byte, whichever is larger. The last
  // chunks may be empty: their first write is in flight, or was never made.
  struct End {
    std::uint64_t size = 0;
    bool in_doubt = false;   // this is the synced size; a server that is down may have more bytes
    std::uint64_t hole = 0;  // bytes of the file after the end of its last chunk
    bus::Stamp loss_stamp = 0;
    bool lost = false;       // the doubt has another reason: the last chunk is missing or too short on all its servers
    std::uint64_t gaps = 0;  // before `size`
    std::uint32_t chunks = 0;  // including empty ones

    std::uint64_t offset() const { return size - gaps; }
  };
  Task<End> find_end(InodeId inode, std::string path, std::uint32_t chunks_hint, For purpose, Instant deadline);

 private:
  // Visits a committed range in pieces. Returns false if the chunk is shorter.
  Task<bool> scan(ChunkAt at, std::uint64_t offset, std::uint64_t size, std::function<void(const Bytes&)> visit);

  Task<ReadResult> try_read(ChunkAt at, std::uint64_t offset, std::uint64_t size, Instant deadline);
  // The whole range from one replica. corrupt: some replicas are damaged, and no other one has the whole range now; for
  // a single block, only when no replica is left to ask.
  Task<ReadResult> read_whole(ChunkAt at, std::uint64_t offset, std::uint64_t size, Instant deadline);
  // From members that the layout leaves out because the master knows that they have bad blocks: this range may be good.
  struct Others {
    std::optional<ReadResult> got;
    std::vector<std::pair<bus::Member, Error>> failed;
    std::optional<Error> open;  // of a member that may have the bytes but could not answer now
  };
  Task<Others> read_from_others(ChunkAt at, bus::ChunkLayout layout, std::uint64_t offset, std::uint64_t size,
                                Instant deadline);
  Task<bus::ChunkLayout> locate(ChunkAt at, Instant deadline);
  // Asks for a page of layouts from at.index on, and caches the whole page.
  Task<bus::ChunkLayout> ask_master(ChunkAt at, Instant deadline);
  Task<bus::LocateForRead::Reply> ask_page(InodeId inode, std::uint32_t first, std::uint32_t count, std::string path,
                                           Instant deadline,
                                           MasterClient::AnswerFrom from = MasterClient::AnswerFrom::any);
  // The outcome of a read from one member. A hedged read has up to two; a member that was overtaken has none.
  struct Tried {
    bus::Member member;
    Result<ReadResult> got;
  };
  // Reads from `first` and, if that takes long, from `second` as well. The result includes members that failed.
  Task<std::vector<Tried>> read_hedged(bus::Member first, std::optional<bus::Member> second, ChunkAt at,
                                       bus::ChunkLayout layout, std::uint64_t offset, std::uint64_t size,
                                       Instant deadline);
  // Ends when a slow read should be hedged. That is not while its reply may be arriving. A large read also waits four
  // times as long as `probe`, a tiny read from the other replica, because that one may be just as busy.
  Task<> until_overdue(bus::Address first, Duration waited, std::uint64_t size, Task<ReadResult> probe);
  Task<ReadResult> read_from(bus::Member member, ChunkAt at, bus::ChunkLayout layout, std::uint64_t offset,
                             std::uint64_t size, Instant deadline);
  // Checks and classifies the reply of a replica. missing_data: this replica has lost bytes of the range.
  Task<ReadResult> accept(ChunkAt at, bus::ChunkLayout layout, std::uint64_t offset, std::uint64_t size, ReadResult got,
                          Instant deadline);
  // Remembers that the chunk is lost, and returns the error for its reader.
  Error note_lost(ChunkVersion version);
  // Checks that a reply about `layout` from a replica with `version` is about this file's chunk; else stale_version.
  Task<> check_still_here(ChunkAt at, bus::ChunkLayout layout, Version version, Instant deadline);
  // All members, the primary first if it is up.
  std::vector<bus::Member> primary_first(const bus::ChunkLayout& layout) const;
  // Asks the master to make a version active, as a write would: after its primary's restart, only a new version can
  // tell how far a chunk is committed. The next layout shows the result.
  Task<> make_active(ChunkAt at, Attempts& attempts, Instant deadline);
  // The chunk's committed length, or End::lost. Notes failed members in `attempts`. stale_version:
  // the file does not have this chunk any more. `holes`, if not null, receives bus::ChunkLength::Reply::holes.
  Task<End> length_of(ChunkAt at, bus::ChunkLayout layout, bool stale_ok, Duration patience, Attempts& attempts,
                      Instant deadline, std::vector<std::uint32_t>* holes = nullptr);
  Task<std::uint64_t> count_holes_in(ChunkAt at, std::uint64_t size, Instant deadline);
  // The stored parts of a chunk, in order, as offsets in the file.
  Task<std::vector<Extent>> extents_of(ChunkAt at, bus::ChunkLayout layout, Instant deadline);

  Context& context_;
  std::set<ChunkVersion> lost_;
};

}  // namespace gfs::client
