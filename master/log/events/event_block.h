// EventBlock: consecutive events, as they are kept in memory and on disk. docs/reference/formats.md has an example.
//
//   events/<number, 16 hex digits>.events
//   file    := header block*
//   header  := magic "GFSEVTS\n"  format u32  crc u32  cluster 16 bytes
//   block   := crc u32  crc of the rest u32  count u32  size u32  from  through  place[count]  events[size]
//   from, through := epoch u64  index u64        place := index u64  sub u32  offset u32
//
// Little-endian. A crc is a CRC32C. The file header's covers the cluster. The block's first one covers the fields up to
// the places, the second one the places and events.
//
// A block covers the log's entries after `from` up to `through`, with or without events; the next block begins there.
// Events are msgpack maps (bus::Event), one after the other, all of one log epoch.
//
// Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.h"
#include "base/id.h"
#include "base/result.h"
#include "bus/messages/events.h"

namespace gfs::master {

inline constexpr std::uint32_t kEventsFormat = 1;
inline constexpr std::size_t kEventsHeaderSize = 8 + 4 + 4 + 16;
inline constexpr std::size_t kEventBlockHeaderSize = 4 * 4 + 4 * 8;
inline constexpr std::size_t kEventBlockMax = 16 << 20;  // for the events of one entry, which are never split

struct EventBlock {
  struct Place {
    std::uint64_t index = 0;
    std::uint32_t sub = 0;
    std::uint32_t offset = 0;  // in `events`
  };
  bus::EventPosition from, through;
  std::vector<Place> places;
  std::string events;

  void add(const bus::Event& event);
  // The number of the first event after a position; places.size() if there is none.
  std::size_t first_after(const bus::EventPosition& after) const;
  bus::EventPosition position(std::size_t number) const {
    return {through.epoch, places[number].index, places[number].sub};
  }
  std::string_view event(std::size_t number) const { return some(number, number + 1); }
  // Events [first, last), one after the other.
  std::string_view some(std::size_t first, std::size_t last) const {
    return std::string_view(events).substr(offset(first), offset(last) - offset(first));
  }
  // The greatest `last` for which some(first, last) has at most `bytes` bytes.
  std::size_t fitting(std::size_t first, std::size_t bytes) const;
  std::size_t cost() const { return events.size() + places.size() * sizeof(Place) + kEventBlockHeaderSize; }

 private:
  std::size_t offset(std::size_t number) const {
    return number < places.size() ? places[number].offset : events.size();
  }
};

std::string encode_events_header(ClusterId cluster);
// corrupt, wrong_version, wrong_cluster.
Result<> decode_events_header(const Bytes& bytes, ClusterId cluster);

// The contents of a block's first kEventBlockHeaderSize bytes.
struct EventBlockHeader {
  bus::EventPosition from, through;
  std::uint32_t count = 0;
  std::uint32_t size = 0;
  std::size_t rest() const { return count * std::size_t{16} + size; }
};
std::string encode_event_block(const EventBlock& block);
Result<EventBlockHeader> decode_event_block_header(const Bytes& bytes);
// Decodes the whole block.
Result<EventBlock> decode_event_block(const Bytes& bytes);

}  // namespace gfs::master
