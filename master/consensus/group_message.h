// A message of the algorithm as it is on the wire. Pure.
#pragma once

#include <optional>

#include "bus/messages/cluster/masters.h"
#include "master/consensus/raft/message.h"

namespace gfs::master {

inline constexpr std::size_t kEntriesAtOnce = 8192;     // in one message
inline constexpr std::size_t kBytesAtOnce = 512 << 10;  // the same, unless the first entry is larger

// Without address, epoch and entries.
bus::GroupMessage packed(const raft::Message& message);
// Nothing: the sizes do not fit the payload, or the kind is unknown.
std::optional<raft::Message> unpacked(const bus::GroupMessage& message);

}  // namespace gfs::master
