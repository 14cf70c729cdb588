// ClientSessions: the decision about each client request, so that a repeated request gets the same answer and is never
// executed twice.
//
// Part of the replicated state: only MasterState::apply() adds to it, with the time of the op. It is bounded. A client
// keeps its kRequestsPerClient highest sequences. When there are too many clients or records, the clients that were
// silent longest go. A client that was silent for an hour goes, too.
//
// A request whose record was dropped for later ones of its client is never executed again: its outcome is unknown. If
// the whole session was dropped or closed, the client is unknown, and an old request that arrives only then counts as
// new.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/id.h"
#include "base/result.h"
#include "base/time.h"
#include "bus/messages/types.h"
#include "master/state/containers/cow.h"

namespace gfs::master {

struct BatchOutcome;

// The decision of apply(). On failure `code` and `text` are set, else the fields that the request asked for.
// The other fields are unspecified.
struct Decision {
  Code code = Code::ok;
  Code file_error = Code::ok;  // FinishPackOp: why the file after the first `files` was refused; `text` is the message
  std::string text;
  bus::FileInfo info;       // of the new or moved file or directory; the caller fills in the path
  std::uint64_t files = 0;  // removed
  std::uint64_t directories = 0;
  WallMs trash_until = 0;   // RemoveOp: the wall-clock time at which the trash item expires; 0: there is no item
  ChunkHandle handle;       // allocated
  std::uint64_t index = 0;  // of the log entry with this decision; 0: there is none
  std::shared_ptr<const BatchOutcome> batch =
      {};  // only of a MountBatchOp, which has no request id and is not recorded here

  bool ok() const { return code == Code::ok; }
  Error error() const { return Error{code, text, {}}; }
};

Decision refusal(Error error);
Decision refusal(Code code, std::string text);

class ClientSessions {
 public:
  static constexpr std::size_t kRequestsPerClient = 128;
  static constexpr std::size_t kClients = 10000;
  static constexpr std::size_t kRecords = 256 << 10;
  static constexpr WallMs kKept = 3600 * 1000;

  struct Record {
    std::uint32_t digest = 0;  // of the request's content when it came first
    Decision decision;
  };
  // nullptr: the request is new, or its record was dropped.
  const Record* find(const RequestId& request) const;
  // The request is so old that its record may have been dropped.
  bool forgotten(const RequestId& request) const;
  void add(const RequestId& request, std::uint32_t digest, Decision decision, WallMs now);
  void close(ClientId client);
  bool knows(ClientId client) const { return clients_.contains(client); }
  std::size_t clients() const { return clients_.size(); }
  std::size_t records() const { return records_; }
  std::string dump() const;

 private:
  struct Client {
    WallMs heard = 0;
    std::uint64_t dropped = 0;  // the highest sequence whose record was dropped
    std::map<std::uint64_t, Record> records;
  };
  using Clients = std::map<ClientId, Cow<Client>>;

 public:
  // The table as it was when it was frozen, in pieces of one client each.
  class Frozen {
   public:
    // Appends the next piece; false: there are no more.
    bool next(std::string& piece);

   private:
    friend class ClientSessions;
    std::vector<std::pair<ClientId, std::shared_ptr<const Client>>> clients_;
    std::size_t next_ = 0;
  };
  Frozen freeze() const;
  // Adds the client of a piece; malformed.
  Result<> load(std::string_view piece);

 private:
  void drop(Clients::iterator client);

  Clients clients_;
  std::set<std::pair<WallMs, ClientId>> by_age_;
  std::size_t records_ = 0;  // of all clients
};

}  // namespace gfs::master
