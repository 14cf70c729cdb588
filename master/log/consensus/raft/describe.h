// describe(): encodes a state or a message as numbers, without clock values. The model checker uses them to recognize
// states that it has visited. `name` relabels the masters, so that states which differ only in their ids compare equal.
//
// Pure.
#pragma once

#include <cstdint>
#include <functional>
#include <vector>

#include "master/log/consensus/raft/message.h"

namespace gfs::master::raft {

using Numbers = std::vector<std::uint64_t>;
using NameOf = std::function<std::uint64_t(MasterId)>;

void describe(const Members& members, const NameOf& name, Numbers& out);
void describe(const Message& message, const NameOf& name, Numbers& out);

}  // namespace gfs::master::raft
