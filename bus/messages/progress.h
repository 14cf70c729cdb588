// InProgress: the sender is still working on these requests, so their deadlines start again.
//
// It is sent as a reply with id 0, and only for requests that ask for it (Envelope::longest_ms).
#pragma once

#include "bus/messages/types.h"

namespace gfs::bus {

struct InProgress {
  static constexpr std::string_view kind = "bus.in_progress";
  static constexpr Roles senders = kEverybody;
  using Reply = Done;
  static constexpr std::size_t kMost = 1024;  // ids per message
  std::vector<std::uint64_t> ids;             // of requests on the same connection
  GFS_FIELDS(ids);
};

}  // namespace gfs::bus
