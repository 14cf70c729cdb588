// What an Endpoint and the handlers of its requests exchange.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "base/monitoring/latencies.h"
#include "base/runtime/task.h"
#include "bus/bus.h"
#include "bus/messages/types.h"
#include "bus/security/identity.h"

namespace gfs::bus {

// What a handler knows about the sender and its request.
struct Caller {
  Peer peer;
  Role role = kClient;  // of its key, or, without keys, what it says
  RequestId request;
  Instant deadline;  // progress notices may extend it
  // By its key; null: the cluster has none.
  std::shared_ptr<const Identity> sender = {};
  // On a node with a log the handler of a change writes the index of its log entry here. Otherwise the answer has the
  // index that is applied when it is sent.
  std::shared_ptr<std::uint64_t> index;
  std::string ticket = {};  // for a key that is limited to a directory
};

// The requests of one kind that a node was asked, by their end. Refused: there was nothing wrong with this node. Those
// that wait for news (`wait_ms`) are not counted.
struct Served : LatenciesByEnd {
  bool of_clients = false;  // a client has sent it, and not everybody does
};

// An encoded reply.
struct EncodedReply {
  Bytes body;
  Bytes payload;
};

// Serves one kind of request.
struct Handler {
  Roles senders = 0;
  Roles with_keys = 0;  // the same in a cluster with keys
  struct Work {
    Task<EncodedReply> task;
    ChunkHandle chunk;  // 0: the request does not name one
  };
  std::function<Result<Work>(Frames, Caller)> run;
  bool waits = false;  // for news
  Served* served = nullptr;
  const char* name = "";  // its kind
};

}  // namespace gfs::bus
