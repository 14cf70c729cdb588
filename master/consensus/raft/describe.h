// describe(): numbers that stand for a state or a message, without clocks. Tests that visit every state of a small group
// know by them where they have been. `name`: what a master is called, as two groups that differ only in that are the same.
//
// Pure.
#pragma once

#include <cstdint>
#include <functional>
#include <vector>

#include "master/consensus/raft/message.h"

namespace gfs::master::raft {

using Numbers = std::vector<std::uint64_t>;
using NameOf = std::function<std::uint64_t(MasterId)>;

void describe(const Members& members, const NameOf& name, Numbers& out);
void describe(const Message& message, const NameOf& name, Numbers& out);

}  // namespace gfs::master::raft
