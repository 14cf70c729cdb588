// PrimaryChunk: a chunk whose version this process has activated: the mutations it has ordered, and which members have
// confirmed them.
//
// A mutation keeps its serial. It stays pending until every member has confirmed it, and a repeat of its request sends
// it again to the members that have not. So nothing is applied twice, and no member's sequence has gaps. While a
// mutation waits for a member that refused it or cannot be reached, no new serial is taken. In a frozen version no
// serial is ever taken.
//
// Owned by PrimaryOrder, which changes it; the services reach it through PrimaryOrder.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/runtime/task_group.h"
#include "base/runtime/wait_list.h"
#include "bus/messages/client/chunkserver.h"
#include "bus/messages/cluster/chunkserver_master.h"
#include "chunkserver/store/chunk_store.h"

namespace gfs::chunkserver {

// How the other members get the bytes of a mutation: from the client's push, or in the primary's order.
enum class Delivery : std::uint8_t { pushed, attached };

struct OrderedWrite {
  Mutation mutation;
  std::vector<std::uint32_t> wire;  // checksums of its bytes as sent, to forward them
  Delivery delivery = Delivery::pushed;
  struct Confirmation {
    bool confirmed = false;
    bool synced = false;
    bool under_way = false;
    bool silent = false;  // its latest attempt got no reply
    std::optional<Error> refused;
  };
  std::vector<Confirmation> members;  // in the order of PrimaryChunk::others; the last one is this server
  std::uint64_t before = 0;           // length of the chunk when everything ordered before is applied
  std::uint64_t length = 0;           // and after this mutation
  Instant since;
  Duration at_disk{};     // the longest time that a member's disk took
  bool unnamed = false;   // as in bus::WriteChunk
  bool refused = false;   // a member has refused it and may not have applied it since
  bool answered = false;  // to the client; with ack=primary this may be before all members have it
  WaitList<> waiters;
  std::optional<Future<bool>> synced_here;  // with Mutation::sync_follows, once it is applied here

  bool everywhere() const {
    for (const Confirmation& member : members) {
      if (!member.confirmed) return false;
    }
    return true;
  }
  bool stuck() const {
    for (const Confirmation& member : members) {
      if (!member.confirmed && !member.under_way) return true;
    }
    return false;
  }
};

struct WriteRecord {
  std::uint64_t offset = 0;
  std::uint64_t size = 0;
  std::uint32_t digest = 0;
  bus::WriteChunk::Reply reply;
};

struct PrimaryChunk {
  static constexpr std::size_t kRecordsMax = 1024;
  static constexpr std::size_t kFloorsMax = 4096;

  ChunkHandle handle;
  Version version;
  std::vector<bus::Member> others;
  bus::Configure configuration;   // as ordered: index, ack, the previous chunk
  std::vector<ServerId> damaged;  // members that had bad blocks at the activation
  Serial last;                    // the last one that was given out
  Serial committed;               // all members have everything up to here
  std::uint64_t end = 0;          // of the chunk, once everything ordered is applied
  bool ended = false;
  bool frozen = false;  // no more serials, for good; what was ordered is completed
  std::map<Serial, std::shared_ptr<OrderedWrite>> pending;
  std::map<RequestId, Serial> pending_ids;
  std::uint64_t changes = 0;  // number of orders and commits so far, to detect changes after waiting

  // Plain writes: the answers given, and for each client the lowest sequence number that is still wanted.
  std::map<RequestId, WriteRecord> done;
  std::deque<RequestId> done_order;
  std::map<ClientId, std::uint64_t> floors;
  std::multiset<std::pair<ClientId, std::uint64_t>> unordered;  // client and offset of writes that have no serial yet
  WaitList<> unordered_left;
  WaitList<> gathered;  // writes that wait for the last one of their sync (WriteChunk::more)

  // Appends.
  struct Appending {
    std::size_t pending = 0;
    std::uint64_t last = 0;
  };
  std::map<ClientId, Appending> appending;  // clients with batches that are ordered but not committed
  WaitList<> arrivals;                      // appends that wait for their writer's previous batch
  bool imported = false;                    // the records of the previous chunk are here
  std::uint64_t last_cut = 0;               // number of the last truncation order that was carried out
  int closed = 0;                           // seals and truncations under way: the chunk must not grow
  bool is_open_pack = false;                // snapshots share its bytes although it is not frozen
  bool sealing = false;                     // the seal is ordered: nothing that grows the chunk may follow
  bool sealed = false;                      // on every member
  bool seal_logged = false;                 // the master has logged the seal

  Instant used;                          // when a mutation was last completed
  Instant ordered;                       // when the order to be primary came
  Instant checked;                       // when the members last confirmed that they know no newer version
  bool retrying = false;                 // refused mutations are being retried
  bool announcing = false;               // a Committed message will be sent
  std::map<ServerId, Instant> reported;  // when each member was last reported
  WaitList<> progress;                   // a mutation is on all members, or has failed
  TaskGroup tasks;

  void record(const RequestId& id, WriteRecord record) {
    if (!done.emplace(id, record).second) return;
    done_order.push_back(id);
    if (done_order.size() > kRecordsMax) {
      done.erase(done_order.front());
      done_order.pop_front();
    }
  }
};

}  // namespace gfs::chunkserver
