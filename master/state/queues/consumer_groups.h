// ConsumerGroups: which records of a file were given to which consumer (bus/messages/client/group.h).
//
// Pure: part of the state that the log rebuilds; time is an argument. Owned by MasterState.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/id.h"
#include "base/result.h"
#include "base/time.h"
#include "bus/messages/client/group.h"

namespace gfs::master {

// A range of records that a member works on until `until`; from then on anybody may take it. Records that a member gave
// back belong to nobody (nil), and can be taken from `until` on.
struct TakenRange {
  bus::RecordRange range;
  ClientId member;
  WallMs until = 0;
  std::uint32_t tries = 0;  // how many times somebody may have begun to process it
  WallMs since = 0;         // no attempt began before this time; 0: unknown
  bool operator==(const TakenRange&) const = default;
};

// What a member says of parts of its ranges. Those that it keeps are its own until `until`.
struct SettledParts {
  const std::vector<bus::SettledRecords>& parts;
  ClientId member;
  WallMs until = 0;
};

struct ConsumerGroup {
  std::uint64_t frontier = 0;
  std::uint64_t generation = 0;  // a range that was read in an older generation may contain bytes that were cut off
  std::vector<TakenRange> taken;
};

class ConsumerGroups {
 public:
  static constexpr std::size_t kMost = 1000, kTakenMax = 1024, kNameMax = 255;
  // Ranges are split when a part of them is settled. New ones are taken only up to kTakenMax.
  static constexpr std::size_t kPiecesMax = 2048;
  // From log level 7 on, there is room for this many instead, and those that wait for a retry do not count for kTakenMax.
  static constexpr std::size_t kRangesMax = 16'384;
  enum class Limits : std::uint8_t { released, wide };
  static constexpr std::uint64_t kWaitMax = 86'400'000;
  using Key = std::pair<InodeId, std::string>;

  // nullptr: the group does not exist.
  const ConsumerGroup* find(InodeId inode, std::string_view name) const;
  const std::map<Key, ConsumerGroup>& all() const { return groups_; }

  // invalid_argument: the name or the range is not valid.
  static Result<> check(std::string_view name, bus::RecordRange range);

  // The member has finished the ranges that begin at these offsets.
  void settle(InodeId inode, std::string_view name, ClientId member, const std::vector<std::uint64_t>& done);
  // The same for parts of ranges. A range stays as it is if there is no room for its pieces.
  void settle(InodeId inode, std::string_view name, const SettledParts& settled, WallMs now,
              Limits limits = Limits::released);
  // Makes the group, with this generation, if it does not exist. too_large. When there are too many groups, those of
  // deleted files are dropped; `is_file` tells which files exist.
  Result<> make(InodeId inode, std::string_view name, std::uint64_t generation,
                const std::function<bool(InodeId)>& is_file);
  // `tries` 0: a new range counts as begun, another one keeps its number.
  // conflict: another member took the range, or the group has another generation by now; too_large.
  Result<> take(InodeId inode, std::string_view name, TakenRange wanted, std::uint64_t generation, WallMs now,
                Limits limits = Limits::released);
  bool remove(InodeId inode, std::string_view name);
  // The file was cut to `size`. Records that come after it are new, and the file's groups get this generation. A range
  // that was cut is given out again, as far as it still exists.
  void cut(InodeId inode, std::uint64_t size, std::uint64_t generation);

  // In pieces of some 16 KiB.
  std::vector<std::string> freeze() const;
  // Adds a piece made by freeze(); malformed.
  Result<> load(std::string_view piece);
  std::string dump() const;

 private:
  std::map<Key, ConsumerGroup> groups_;
};

}  // namespace gfs::master
