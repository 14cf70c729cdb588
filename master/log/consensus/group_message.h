// Converts Raft messages to and from their wire format. Pure.
#pragma once

#include <optional>

#include "bus/messages/cluster/masters.h"
#include "master/log/consensus/raft/message.h"

namespace gfs::master {

inline constexpr std::size_t kEntriesAtOnce = 8192;     // the maximum per message
inline constexpr std::size_t kBytesAtOnce = 512 << 10;  // the maximum per message, unless the first entry is larger

// The caller fills in the address, the epoch and the entries.
bus::GroupMessage packed(const raft::Message& message);
// Returns nullopt if the sizes do not match the payload, or the kind is unknown.
std::optional<raft::Message> unpacked(const bus::GroupMessage& message);

}  // namespace gfs::master
