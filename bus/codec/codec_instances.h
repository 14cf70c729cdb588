// The definitions for bus/codec/codec.h. GFS_CODEC(Type), in one .cc file, instantiates them for a type.
#pragma once

#include <algorithm>
#include <cstring>
#include <memory>
#include <msgpack.hpp>
#include <string_view>
#include <vector>

#include "bus/codec/codec.h"
#include "bus/codec/unpacker.h"

namespace gfs::bus {

// "List::Reply", for errors.
template <class M>
constexpr std::string_view message_name() {
  std::string_view text = __PRETTY_FUNCTION__;  // "... [M = gfs::bus::List::Reply]"
  constexpr std::string_view before = "M = ";
  text = text.substr(text.rfind(before) + before.size());
  text.remove_suffix(1);
  constexpr std::string_view space = "gfs::bus::";
  if (text.starts_with(space)) text.remove_prefix(space.size());
  return text;
}

// The buffer that messages are packed into. It keeps its memory for the next message. The library's own buffer makes a
// call for each piece, and the smallest message has some thirty pieces.
class PackBuffer {
 public:
  // Inlined, a piece of a size that the compiler knows is a few moves.
  [[gnu::always_inline]] void write(const char* data, std::size_t size) {
    if (size > memory_.size() - size_) [[unlikely]]
      grow(size);
    std::memcpy(memory_.data() + size_, data, size);
    size_ += size;
  }
  void clear() { size_ = 0; }
  std::string_view view() const { return {memory_.data(), size_}; }

 private:
  [[gnu::noinline]] void grow(std::size_t more) { memory_.resize(std::max(size_ + more, memory_.size() * 2 + 1024)); }

  std::vector<char> memory_;
  std::size_t size_ = 0;
};

// Returns this thread's buffer, emptied.
PackBuffer& empty_pack_buffer();
Bytes copy_of(const PackBuffer& buffer);

// The error for a message that does not decode, or, if `decoded`, that is followed by more bytes.
[[gnu::cold]] std::unexpected<Error> decoding_error(std::string_view name, const Unpacker& in, bool decoded);

template <class M>
Bytes encode(const M& message) {
  PackBuffer& buffer = empty_pack_buffer();
  msgpack::pack(buffer, message);
  return copy_of(buffer);
}

template <class M>
Result<M> decode(const Bytes& bytes) {
  static constexpr std::string_view kName = message_name<M>();
  Unpacker in(bytes.view());
  Result<M> message;
  const bool decoded = unpack(in, *message);
  if (!decoded || in.left() > 0) return decoding_error(kName, in, decoded);
  return message;
}

}  // namespace gfs::bus

#define GFS_CODEC(Type)                                    \
  template gfs::Bytes gfs::bus::encode<Type>(const Type&); \
  template gfs::Result<Type> gfs::bus::decode<Type>(const gfs::Bytes&)
