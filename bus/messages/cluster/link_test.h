// Measures the speed of a chunkserver's network link (master/cluster/overload/link_tests.h).
#pragma once

#include "bus/messages/types.h"

namespace gfs::bus {

// Master -> chunkserver: exchange bytes with these servers for a few seconds at most. It fails if one of them does.
struct TestLink {
  static constexpr std::string_view kind = "server.test_link";
  static constexpr Roles senders = kMaster;
  struct Reply {
    std::uint64_t rate = 0;  // bytes per second in the slower direction, or of the server's recent traffic
    GFS_FIELDS(rate);
  };
  std::vector<Member> peers;  // two
  GFS_FIELDS(peers);
};

// Chunkserver -> chunkserver: discard the payload, and reply with `size` bytes.
struct ExchangeBytes {
  static constexpr std::string_view kind = "server.exchange_bytes";
  static constexpr Roles senders = kChunkserver;
  static constexpr std::uint32_t kSizeMax = 256 << 10;
  struct Reply {
    std::uint32_t size = 0;  // of the request's payload
    Bytes payload;
    GFS_FIELDS(size);
  };
  std::uint32_t size = 0;
  Bytes payload;
  GFS_FIELDS(size);
};

}  // namespace gfs::bus
