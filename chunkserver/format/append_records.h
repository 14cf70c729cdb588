// AppendRecords: what a chunk remembers of appends, so that each one is executed exactly once and in its writer's
// order.
//
// The records are part of the chunk's replicated state: every member applies the same appends in the same order, so all
// members hold the same records. They travel with copies of the chunk, and from a sealed chunk to the file's next one
// (import). They change only when a mutation commits, and by the time in the mutation (the master's time, never a
// client's clock).
//
// * A batch has one record. Its appends have consecutive sequence numbers of one client.
// * Of each client the last kPerClientMax batches are kept, and kRecordsMax of all clients together. A client's latest
//   batch is dropped last. Batches older than kKeptMs expire. When the last batch of a client expires, `expired_ms`
//   rises to that batch's time: from then on, a batch of an unknown client that was first asked for at or before
//   `expired_ms` is never executed (record_expired).
//
// The origin of a copied chunk and the stamp of its last truncation are kept here, because they must travel with the
// chunk in the same way. They are no part of the digest, and are not imported.
//
// Pure.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/id.h"
#include "base/result.h"

namespace gfs::chunkserver {

struct AppendRecord {
  std::uint64_t first = 0;   // sequence number of the batch's first append
  std::uint32_t count = 0;   // number of appends in the batch
  std::uint32_t index = 0;   // the chunk's number in its file
  std::uint64_t offset = 0;  // in that chunk
  std::uint32_t size = 0;    // bytes
  std::uint32_t digest = 0;  // of the content and its division into records; a repeat must have the same
  std::int64_t time_ms = 0;
  bool operator==(const AppendRecord&) const = default;
};

// bus::ReadOrigins explains the fields.
struct ChunkOrigin {
  InodeId inode;
  std::uint32_t index = 0;
  ChunkHandle parent, root;
  bool operator==(const ChunkOrigin&) const = default;
};

class AppendRecords {
 public:
  static constexpr std::size_t kPerClientMax = 64;
  static constexpr std::size_t kRecordsMax = 8192;
  static constexpr std::size_t kClientsMax = 4096;
  static constexpr std::int64_t kKeptMs = 3600 * 1000;

  struct Ask {
    RequestId id;
    std::uint32_t count = 0;
    std::uint32_t size = 0;
    std::uint32_t digest = 0;
    std::uint64_t previous = 0;
    std::int64_t asked_ms = 0;
    // Answers a repeat of the batch that has this record. invalid_argument: it had other content.
    Result<std::optional<AppendRecord>> answer_from(const AppendRecord& record) const;
  };
  // Decides about an append. nullopt: execute it. A record: it is a repeat, and this is the answer. invalid_argument:
  // the id was used for other content. out_of_sequence: `previous` has not arrived. record_expired. `pending_last`: the
  // highest sequence number of this client that is ordered but not committed; 0: none.
  Result<std::optional<AppendRecord>> check(const Ask& ask, std::uint64_t pending_last) const;

  // The next three functions pass the batches of each client that they drop to `evicted`, if that is set.
  using Evicted = std::function<void(ClientId, const AppendRecord&)>;
  void add(ClientId client, const AppendRecord& record, const Evicted& evicted = {});
  // Drops batches that are older than kKeptMs at `now_ms`, and those beyond the limits.
  void expire(std::int64_t now_ms, const Evicted& evicted = {});
  // Adds the records of the file's previous chunk. Its own records are newer and win.
  void import(const AppendRecords& earlier, const Evicted& evicted = {});

  bool empty() const { return clients_.empty() && expired_ms_ == 0; }
  std::size_t size() const { return size_; }
  std::int64_t expired_ms() const { return expired_ms_; }
  // The time of the newest record, kept or expired.
  std::int64_t latest_ms() const;
  const std::optional<ChunkOrigin>& origin() const { return origin_; }
  void set_origin(std::optional<ChunkOrigin> origin) { origin_ = origin; }
  // bus::TruncateChunk::ctime_ns of the last truncation. 0: none was recorded.
  std::int64_t truncated_at() const { return truncated_at_; }
  void note_truncation(std::int64_t ctime_ns) { truncated_at_ = std::max(truncated_at_, ctime_ns); }
  // CRC32C of encode() without the origin and the truncation. 0: empty.
  std::uint32_t digest() const;
  // At most 64 bytes for each record, plus a header.
  std::string encode() const;
  static Result<AppendRecords> decode(std::string_view bytes);
  bool operator==(const AppendRecords& other) const {
    return clients_ == other.clients_ && expired_ms_ == other.expired_ms_ && origin_ == other.origin_ &&
           truncated_at_ == other.truncated_at_;
  }

 private:
  // Ascending, without overlaps, never empty. Each job of a queue has one batch, for which a deque would take 600 bytes.
  using Batches = std::vector<AppendRecord>;
  using Clients = std::map<ClientId, Batches>;

  std::string encode_batches() const;
  void trim(const Evicted& evicted);
  void drop(Clients::iterator client, const Evicted& evicted);

  Clients clients_;
  std::optional<ChunkOrigin> origin_;
  std::int64_t truncated_at_ = 0;
  std::size_t size_ = 0;
  std::int64_t expired_ms_ = 0;
  std::int64_t oldest_ms_ = INT64_MAX;  // no record is older, so most calls of expire() return at once
};

}  // namespace gfs::chunkserver
