#include "master/log/events/event_block.h"

#include <algorithm>

#include "base/encoding/crc32c.h"
#include "base/encoding/little_endian.h"
#include "bus/codec/codec.h"

namespace gfs::master {

namespace {

constexpr std::string_view kMagic = "GFSEVTS\n";
constexpr std::size_t kPlaceSize = 8 + 4 + 4;

void put_position(std::string& text, const bus::EventPosition& position) {
  put(text, position.epoch);
  put(text, position.index);
}

// Blocks begin and end between entries. Only the position before all entries has no entry before it.
bus::EventPosition take_position(ByteReader& taker) {
  bus::EventPosition position;
  position.epoch = taker.number<std::uint64_t>();
  position.index = taker.number<std::uint64_t>();
  position.sub = position.epoch == 0 ? 0 : bus::EventPosition::kWhole;
  return position;
}

}  // namespace

void EventBlock::add(const bus::Event& event) {
  places.push_back({event.index, event.sub, static_cast<std::uint32_t>(events.size())});
  events += bus::encode(event).view();
}

std::size_t EventBlock::first_after(const bus::EventPosition& after) const {
  if (after < bus::EventPosition{through.epoch, 0, 0}) return 0;
  auto found = std::ranges::upper_bound(places, after, {}, [this](const Place& place) {
    return bus::EventPosition{through.epoch, place.index, place.sub};
  });
  return static_cast<std::size_t>(found - places.begin());
}

std::size_t EventBlock::fitting(std::size_t first, std::size_t bytes) const {
  const std::size_t begin = offset(first);
  if (events.size() - begin <= bytes) return places.size();
  const auto over = std::ranges::upper_bound(places.begin() + static_cast<std::ptrdiff_t>(first), places.end(),
                                             begin + bytes, {}, &Place::offset);
  return static_cast<std::size_t>(over - places.begin()) - 1;
}

std::string encode_events_header(ClusterId cluster) {
  std::string rest;
  put_uuid(rest, cluster);
  std::string text(kMagic);
  put(text, kEventsFormat);
  put(text, crc32c(rest));
  return text + rest;
}

Result<> decode_events_header(const Bytes& bytes, ClusterId cluster) {
  ByteReader taker(bytes.view());
  if (taker.bytes(kMagic.size()) != kMagic) return fail(Code::corrupt, "this is not an event file");
  const auto format = taker.number<std::uint32_t>();
  if (format == 0) return fail(Code::corrupt, "its header is not complete");  // a power cut interrupted the first write
  if (format != kEventsFormat)
    return fail(Code::wrong_version, "events of format {}, this program knows {}", format, kEventsFormat);
  const auto crc = taker.number<std::uint32_t>();
  const std::string_view id = bytes.view().substr(std::min(bytes.size(), kEventsHeaderSize - 16));
  const auto found = taker.uuid<ClusterId>();
  if (taker.failed() || crc32c(id.substr(0, 16)) != crc)
    return fail(Code::corrupt, "its header does not match its checksum");
  if (found != cluster) return fail(Code::wrong_cluster, "it belongs to cluster {}", found);
  return {};
}

std::string encode_event_block(const EventBlock& block) {
  std::string text;
  text.reserve(kEventBlockHeaderSize + block.places.size() * kPlaceSize + block.events.size());
  text.resize(kEventBlockHeaderSize);
  for (const EventBlock::Place& place : block.places) {
    put(text, place.index);
    put(text, place.sub);
    put(text, place.offset);
  }
  text += block.events;
  std::string head;
  put(head, crc32c(std::string_view(text).substr(kEventBlockHeaderSize)));
  put(head, static_cast<std::uint32_t>(block.places.size()));
  put(head, static_cast<std::uint32_t>(block.events.size()));
  put_position(head, block.from);
  put_position(head, block.through);
  std::string check;
  put(check, crc32c(head));
  return text.replace(0, kEventBlockHeaderSize, check + head);
}

Result<EventBlockHeader> decode_event_block_header(const Bytes& bytes) {
  if (bytes.size() < kEventBlockHeaderSize) return fail(Code::corrupt, "the header of a block is cut off");
  ByteReader taker(bytes.view().substr(0, kEventBlockHeaderSize));
  const auto crc = taker.number<std::uint32_t>();
  if (crc32c(bytes.view().substr(4, kEventBlockHeaderSize - 4)) != crc)
    return fail(Code::corrupt, "the header of a block does not match its checksum");
  (void)taker.number<std::uint32_t>();
  EventBlockHeader header;
  header.count = taker.number<std::uint32_t>();
  header.size = taker.number<std::uint32_t>();
  header.from = take_position(taker);
  header.through = take_position(taker);
  if (header.rest() > 2 * kEventBlockMax || header.from >= header.through)
    return fail(Code::corrupt, "the header of a block is not valid");
  return header;
}

Result<EventBlock> decode_event_block(const Bytes& bytes) {
  Result<EventBlockHeader> header = decode_event_block_header(bytes);
  if (!header) return fail(std::move(header));
  if (bytes.size() != kEventBlockHeaderSize + header->rest()) return fail(Code::corrupt, "a block is cut off");
  const std::string_view rest = bytes.view().substr(kEventBlockHeaderSize);
  ByteReader head(bytes.view().substr(4));
  if (crc32c(rest) != head.number<std::uint32_t>()) return fail(Code::corrupt, "a block does not match its checksum");
  EventBlock block{header->from, header->through, {}, {}};
  block.places.reserve(header->count);
  ByteReader taker(rest);
  for (std::uint32_t i = 0; i < header->count; ++i) {
    const auto index = taker.number<std::uint64_t>();
    const auto sub = taker.number<std::uint32_t>();
    const auto offset = taker.number<std::uint32_t>();
    const bool in_order = block.places.empty() ? offset == 0 : offset > block.places.back().offset;
    if (!in_order || offset >= header->size) return fail(Code::corrupt, "event {} of a block has no valid offset", i);
    block.places.push_back({index, sub, offset});
  }
  block.events = taker.bytes(header->size);
  return block;
}

}  // namespace gfs::master
