// LogPosition: the end of a master's log. Chunkservers remember the furthest one that they have seen.
//
// Only durable entries count: a power cut may remove others, so they are never reported.
#pragma once

#include <fmt/format.h>

#include <cstdint>
#include <string>
#include <tuple>

#include "base/id.h"
#include "base/mutant.h"
#include "bus/codec/fields.h"

namespace gfs::bus {

struct LogPosition {
  std::uint64_t epoch = 0;  // 0: unknown
  std::uint64_t term = 0, index = 0;
  // Checksum of the entry at `index`: it differs if two logs have different entries there. 0: unknown.
  std::uint32_t check = 0;
  GFS_FIELDS(epoch, term, index, check);
  bool operator==(const LogPosition&) const = default;

  // Within an epoch, a later leader has a higher term and also every committed entry.
  bool behind(const LogPosition& other) const {
    if (epoch != other.epoch) return epoch < other.epoch;
    return term < other.term || (index < other.index && (term == other.term || !MUTANT("higher_term_is_ahead")));
  }
  // "epoch 1 term 1 index 905"
  std::string text() const { return fmt::format("epoch {} term {} index {}", epoch, term, index); }
};

// The error text for a master whose log is behind what a server has seen, or has another entry there (`differs`).
inline std::string refusal_of(const LogPosition& master, ServerId server, const LogPosition& seen, bool differs) {
  return fmt::format(
      "the master's log is at {}, server {} has seen {}{}: the master's directory is older than what this server has "
      "seen (a restored copy?). Nothing was deleted. Start the master from the right directory; if that is lost, this "
      "one with --adopt-new-epoch={}",
      master.text(), server, seen.text(), differs ? " with another entry there" : "", seen.epoch + 1);
}

}  // namespace gfs::bus
