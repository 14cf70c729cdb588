// PushService: takes pushed bytes in the pipeline of servers. It forwards a fragment, verifies it, then stages it. In
// this order the next server works while this one verifies. The bytes are not copied.
//
// Pushes are not answered: if one is refused here, the order that names its bytes finds them missing. Sizes and fields
// are checked before anything else.
//
// Owned by ChunkServer; lives on its executor's thread.
#pragma once

#include "bus/endpoint.h"
#include "bus/messages/client/chunkserver.h"
#include "chunkserver/replica/staging.h"

namespace gfs::chunkserver {

class PushService {
 public:
  PushService(bus::Endpoint& endpoint, Staging& staging) : endpoint_(endpoint), staging_(staging) {}

  void push(bus::PushFragment fragment);
  // Connects to the servers that fragments may soon be forwarded to. Otherwise the first fragment would wait for the
  // handshakes of its chain, one after the other.
  void expect(const std::vector<bus::Address>& peers);

 private:
  bus::Endpoint& endpoint_;
  Staging& staging_;
};

}  // namespace gfs::chunkserver
