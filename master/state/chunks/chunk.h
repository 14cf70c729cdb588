// Chunk and Configuration: the files a chunk belongs to, and the servers that may hold it.
//
// These are values: ChunkTable returns copies and keeps the chunks packed (chunk_record.h).
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "base/id.h"
#include "base/time.h"
#include "bus/messages/types.h"

namespace gfs::master {

inline constexpr std::uint64_t kChunkSize = 64ull << 20;
inline constexpr std::uint32_t kChunksMax = 1 << 24;  // per file: 1 PiB

struct Configuration {
  Version version;
  std::vector<ServerId> members;
  ServerId primary;
  bool unwritten = true;          // it has never been active
  std::vector<ServerId> joining;  // members that did not hold the chunk when the version was made
  bool salvage = false;           // only replicas in doubt were left: they count, for want of better ones
  bus::AckMode ack = bus::AckMode::all;
  // Servers that may still acknowledge alone, in this version or an earlier one: the primaries of versions with
  // AckMode::primary. A server leaves the list when a version that it is a member of has been active (it promised
  // then), or when its session is certainly over.
  std::vector<ServerId> lone;
  // The last version whose activation is in the log, and its members; {0}: none. No client can write in a version
  // before its activation is logged. So a server that holds this version, or a later one, holds all that was ever
  // acknowledged.
  Version settled;
  std::vector<ServerId> settled_members;
  bool has(ServerId server) const;
  bool joins(ServerId server) const;
  // The value of `lone` once this version has been active.
  std::vector<ServerId> lone_when_active() const;
  bool operator==(const Configuration&) const = default;
};

struct Chunk {
  InodeId inode;            // the file it was made for; {0}: that file no longer has it, but others do
  std::uint32_t index = 0;  // the same in every file that has it
  std::uint32_t goal = 3;   // replicas wanted
  Configuration configuration;
  bool sealed = false;  // takes no more appends; its length is final:
  std::uint64_t sealed_length = 0;
  std::uint32_t references = 1;  // files that have it. With several the chunk is frozen ...
  Version frozen;                // ... since this version; {0}: it is not shared
  // The last time that a backed-up file dropped the chunk, or 0. A pinned chunk counts as shared with the backup.
  WallMs pinned = 0;
  // From log level 10 on, for a chunk with holes: the bytes that it stored when it was last measured.
  std::optional<std::uint64_t> stored = {};
  bool shared() const { return references > 1 || pinned != 0; }
  bool operator==(const Chunk&) const = default;
};

// The bytes of a pack's chunk that one file has.
struct ChunkPart {
  std::uint64_t offset = 0, size = 0;
  bool operator==(const ChunkPart&) const = default;
};

// The chunks [first, end) of a file.
struct ChunkRange {
  InodeId file;
  std::uint32_t first = 0, end = kChunksMax;
};

// A chunk that no file has any more, and the servers that may still hold it.
struct DroppedChunk {
  ChunkHandle handle;
  Version version;
  std::vector<ServerId> members;
  std::uint32_t index = 0;
  std::uint64_t length = 0;  // 0: not known
  bool replaced = false;     // a restore has put a newer copy in its place; no user has deleted it
};

}  // namespace gfs::master
