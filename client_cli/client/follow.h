// Follows a file, without an end: gives its bytes, or its records, from an offset on, and then what is appended.
//
//   Follower follower(filesystem, "/logs/today");
//   while (true) {
//     Followed news = co_await follower.next();
//     ...
//   }
//
// It does not poll. Two requests wait at servers and wake it: one at the primary of the chunk it has reached the end
// of, for new bytes; one at the master, for events of the file: a new chunk, another primary, a rename, a truncation,
// its removal. docs/design/client.md describes what wakes a follower.
//
// It follows the file, not the name. A call that failed or was cancelled may be repeated: no bytes are lost or given
// twice. One call at a time, on the Filesystem's thread. The Filesystem outlives it.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "base/runtime/task_group.h"
#include "base/runtime/wait_list.h"
#include "client_cli/client/cluster/retry_policy.h"
#include "client_cli/client/filesystem.h"
#include "client_cli/client/io/delivered_bytes.h"
#include "client_cli/client/record_reader.h"

namespace gfs::client {

class OpenFile;
struct ChunkAt;

// News of a followed file.
struct Followed {
  enum class What : std::uint8_t {
    bytes,    // at least one byte; from a RecordFollower: one record
    cut,      // a truncation, power cut or restore took the bytes from `offset` on; their successors come next
    removed,  // or another file has its name. All bytes that could still be read were given, up to `offset`: the end
  };
  What what = What::bytes;
  std::uint64_t offset = 0;  // in the file
  std::uint64_t after = 0;   // where the next bytes may begin
  Bytes bytes;
  std::uint64_t missed = 0;  // before `bytes`: as many were not given, because the file does not keep them any more
  bus::RecordRange addresses = {};  // internal: of `offset` and `after`, as in Record
};

// Waits until there is a file or directory at `path`. The errors are those of opening it, except not_found.
Task<> wait_for_file(Filesystem& filesystem, std::string path);

class Follower {
 public:
  Follower(Filesystem& filesystem, std::string path, std::uint64_t offset = 0);
  ~Follower();

  // Waits for the next news, at most 1 MiB. Errors: those of opening the file at first (not_found, is_a_directory), or
  // existing bytes could not be read within an operation's deadline.
  Task<Followed> next();
  // The same without waiting: nothing if all committed bytes have been given.
  Task<std::optional<Followed>> now();
  // Waits until now() may have news.
  Task<> wait();

  // Opens the file, if no other call has done so.
  Task<> begin();
  // Continues from this address, after begin().
  void seek_address(std::uint64_t address);
  // The caller learned elsewhere that the file was truncated: drops the cached layouts of its chunks.
  void forget();

  const std::string& path() const { return path_; }  // the file's current path
  InodeId inode() const;                             // after begin()
  std::shared_ptr<File> file() const;                // the same

 private:
  ChunkAt chunk() const;
  std::uint64_t chunk_size() const { return filesystem_.chunk_size(); }
  // Reads the next committed bytes and skips gaps; empty at the end of a chunk that may grow, or of the last chunk.
  // Goes on where the file begins if it has let go of what comes next.
  Task<Bytes> read();
  Task<Bytes> read_kept();
  // Asks the master about the chunk. Sets cut_to_ if the file has lost bytes before the position.
  Task<ChunkReader::Now> look_again(Instant deadline);
  Task<std::optional<Followed>> take_cut();
  // Waits until more of this chunk is committed, or the chunk is sealed, or its version has changed.
  Task<> watch_chunk();
  // Handles the master's events of the file, until it is removed.
  Task<> watch_file();
  Task<std::vector<bus::Event>> next_events();
  // Events were lost: looks the file up by its name, and continues with new events.
  Task<> resume_events();
  // True if the event renamed the file.
  bool take(const bus::Event& event);
  Task<> look_for_file();
  void note();

  // Set once.
  Filesystem& filesystem_;
  std::shared_ptr<OpenFile> file_;  // after begin()
  Instant opened_;

  // State. Positions are addresses, unless their name says otherwise.
  std::string path_;
  std::uint64_t at_ = 0;                       // where to read next
  std::uint64_t given_ = 0;                    // the end of the bytes given so far; between it and at_ is a gap
  std::optional<std::uint64_t> given_offset_;  // of given_; unknown after seek_address()
  std::uint64_t gaps_ = 0;                     // before the bytes that were read last
  bool overtaken_ = false;                     // the bytes after given_ have expired
  bool growing_ = false;                       // the chunk at at_ exists and may grow
  Instant gap_ = Instant::max();  // later chunks exist; bytes that are still missing here at this time are a gap
  bus::EventPosition position_;   // of the latest event that was handled
  bool caught_up_ = false;        // there was no event after position_
  bool doubted_ = false;          // the file may be gone: look it up once all events are handled
  bool lost_ = false;             // the events after position_ cannot be read
  std::optional<std::uint64_t> cut_to_;
  bool awaits_write_ = false;  // the last read ended at zeros that a write in flight may replace
  DeliveredBytes delivered_;
  ChunkVersion checked_;  // bytes of this version continue those that were delivered
  bool removed_ = false;
  std::optional<Error> error_;  // the file cannot be followed any more
  // Reasons to read: how many there were, and how many of them are dealt with.
  std::uint64_t reasons_ = 1, settled_ = 0;
  WaitList<> woken_;
  Backoff backoff_;  // of watch_chunk()
  TaskGroup tasks_;
};

// The same for records that a RecordWriter wrote: a RecordReader that waits.
class RecordFollower {
 public:
  // `offset`: as RecordReader's. The first call fails as check_record_offset() does.
  RecordFollower(Filesystem& filesystem, std::string path, std::uint64_t offset = 0);

  Task<Followed> next();
  Task<std::optional<Followed>> now();
  Task<> wait() { return follower_.wait(); }

  Task<> begin();
  // For groups: continues from the address of a record, after begin(). Records may be given again.
  void seek_address(std::uint64_t address);
  // As Follower::forget(). Drops the bytes that were read ahead, too. Call seek_address() next.
  void forget();
  const std::string& path() const { return follower_.path(); }
  InodeId inode() const { return follower_.inode(); }
  // As RecordReader::on_unframed(). Bytes that are read again are not reported again.
  void on_unframed(UnframedHandler handler) { on_unframed_ = std::move(handler); }

 private:
  Task<Written> more();
  void begin_at(std::uint64_t address);

  Filesystem& filesystem_;
  Follower follower_;
  std::uint64_t unchecked_;    // the offset that the caller gave, or 0 once it is checked
  std::uint64_t address_ = 0;  // of the last seek
  std::optional<RecordReader> reader_;
  std::optional<Followed> end_;  // news that ended the bytes for the reader
  UnframedHandler on_unframed_;
  std::uint64_t reported_to_ = 0;  // the end of the unframed bytes that were reported
};

}  // namespace gfs::client
