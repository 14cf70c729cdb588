// GivenUp: the sender has cancelled these requests, so their replies need not be sent.
//
// It is sent as a reply with id 0, which matches no request.
#pragma once

#include "bus/messages/types.h"

namespace gfs::bus {

struct GivenUp {
  static constexpr std::string_view kind = "bus.given_up";
  static constexpr Roles senders = kEverybody;
  using Reply = Done;
  static constexpr std::size_t kMost = 64;  // ids per message
  std::vector<std::uint64_t> ids;           // of requests on the same connection
  GFS_FIELDS(ids);
};

}  // namespace gfs::bus
