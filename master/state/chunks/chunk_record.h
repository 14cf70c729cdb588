// The encoding of a chunk in a page of ChunkTable and in a checkpoint: about 20 bytes for a usual one.
//
//   flags u8, ack u8, goal, inode, index, version, members, primary
//   kLength   sealed length
//   kJoining  joining
//   kLone     lone
//   kSettled  settled version, settled members       (else: this version and these members)
//   kShared   references, frozen version             (else: 1, 0); a pinned chunk has 0 and its time before them
//   kSparse   stored bytes                           (this flag is the top bit of `ack`)
//
// Numbers are varints. A list of servers is {count, slot...}; a server is its slot in ServerSlots. Fields that few
// chunks have at a time take no space in the others.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"
#include "master/state/chunks/chunk.h"
#include "master/state/chunks/server_slots.h"

namespace gfs::master {

// Gives slots to servers that have none yet.
std::string encode_chunk(const Chunk& chunk, ServerSlots& slots);
// Overwrites all of `chunk`. malformed for bytes that encode_chunk() does not produce.
Result<> decode_chunk(std::string_view record, const ServerSlots::Ids& servers, Chunk& chunk);
// For a record made by encode_chunk(), without decoding the rest.
bool is_sealed(std::string_view record);

}  // namespace gfs::master
