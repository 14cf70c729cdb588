// Staging: pushed bytes that wait for the order that names them.
//
// They are found by RequestId, which is unique to one client and request, and by part: an append over 1 MiB comes in
// several parts. They stay until the mutation has succeeded here, and on the primary until all members have it, so that
// a repeated order needs no second push. Bytes that no order names expire. A push that arrives after its mutation has
// succeeded is dropped, unless an order asks for it again.
//
// The total size is limited. A push beyond the limit takes the room of the same client's later requests, whose turn
// comes after it, then of bytes that no order has named for some seconds; without any, it is refused. Bytes whose order
// has come (pinned) are never dropped. Bytes that a primary has ordered (expected) displace any others that are not
// pinned, and may exceed the limit by one record, because full servers could otherwise wait for each other forever.
//
// Owned by ChunkServer; lives on its executor's thread.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <unordered_set>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/id.h"
#include "base/runtime/executor.h"
#include "base/runtime/task_group.h"

namespace gfs::chunkserver {

struct StagedFragment {
  ChunkHandle handle;
  std::uint64_t offset = 0;
  std::vector<std::uint32_t> checksums;
  std::uint32_t digest = 0;
  Bytes bytes;
};

class Staging {
 public:
  Staging(Executor& executor, std::uint64_t bytes_max, Duration age_max)
      : executor_(executor), bytes_max_(bytes_max), age_max_(age_max) {}
  ~Staging();
  Staging(const Staging&) = delete;
  Staging& operator=(const Staging&) = delete;

  // overloaded. conflict: other bytes are pinned under this id. A repeat with the same bytes succeeds.
  Result<> put(RequestId id, std::uint32_t part, StagedFragment fragment);
  const StagedFragment* find(RequestId id, std::uint32_t part = 0) const;
  // Waits for the bytes that were pushed for this chunk. An append that met a full chunk has left bytes for that chunk
  // under the same id, and its next push may arrive after its request. missing_data: they have not arrived in time.
  Task<StagedFragment> wait(RequestId id, std::uint32_t part, ChunkHandle handle, Instant until);
  // The primary has ordered this request, and is waiting for this server.
  void expect(RequestId id);
  // All parts of the request.
  void pin(RequestId id);
  void unpin(RequestId id);
  // The mutation has succeeded, so the bytes are no longer needed.
  void release(RequestId id);

  std::uint64_t bytes() const { return bytes_; }
  std::uint64_t bytes_max() const { return bytes_max_; }
  std::size_t count() const { return entries_.size(); }

 private:
  struct Entry {
    StagedFragment fragment;
    Instant since;
    bool pinned = false;
  };
  using Key = std::pair<RequestId, std::uint32_t>;  // request and part

  struct HashOfId {
    std::size_t operator()(const RequestId& id) const noexcept;
  };

  bool make_room(const Key& key, std::uint64_t size);
  bool is_expected(RequestId id) const;
  void wake(Key key);
  void sweep();
  void sweep_later();
  void erase(std::map<Key, Entry>::iterator entry);

  Executor& executor_;
  std::uint64_t bytes_max_;
  Duration age_max_;
  std::uint64_t bytes_ = 0;
  std::map<Key, Entry> entries_;
  std::multimap<Instant, Key> by_age_;
  std::map<std::pair<Key, std::uint64_t>, Promise<void>> waiting_;  // by key and number of the waiter
  std::uint64_t last_waiter_ = 0;
  std::unordered_set<RequestId, HashOfId> released_;
  std::deque<RequestId> released_order_;
  std::map<RequestId, Instant> expected_;  // until when
  std::optional<TimerId> sweep_timer_;
};

// All bytes pushed under one request id: one fragment, or the parts of a large append put together.
struct StagedBytes {
  Bytes bytes;
  std::vector<std::uint32_t> checksums;  // of its 64 KiB pieces from `offset`
};

// Waits for all of them. missing_data: some have not arrived in time, or they are for another place.
Task<StagedBytes> staged_bytes(Staging& staging, RequestId id, ChunkHandle handle, std::uint64_t offset,
                               std::uint64_t size, Instant until);

}  // namespace gfs::chunkserver
