// GFS_FIELDS(a, b, c): declares the fields of a message. They are packed by name, as a msgpack map.
//
// The library's own macro instantiates its templates for every message in every file that includes the header, which
// took half of the build time. This one instantiates nothing before encode() or decode() of the message is
// instantiated.
//
// A struct with `unused_fields()` leaves out that many of its last fields. That keeps the stored digests of ops, and
// shortens the rows of listings.
#pragma once

#include <array>
#include <cstdint>
#include <cstring>
#include <msgpack.hpp>
#include <span>
#include <string_view>
#include <tuple>
#include <utility>

#include "bus/codec/unpacker.h"

namespace gfs::bus {

// Packs a field's name, head and text in one piece, with a size that the compiler knows.
template <typename Packer, std::size_t size>
void pack_name(Packer& packer, const char (&name)[size]) {
  static_assert(size - 1 < 32, "longer ones have another head");
  char packed[size];
  packed[0] = static_cast<char>(0xa0 | (size - 1));
  std::memcpy(packed + 1, name, size - 1);
  packer.pack_str_body(packed, size);
}

// A field of any type. The rare path of decoding uses it, so that it is not compiled again for each message.
struct AnyField {
  template <class T>
  AnyField(std::string_view key, T& field) : name(key), value(&field), read(&read_as<T>) {}
  template <class T>
  static bool read_as(Unpacker& in, void* field) {
    return unpack(in, *static_cast<T*>(field));
  }

  std::string_view name;
  void* value;
  bool (*read)(Unpacker&, void*);
};

// Reads that many entries of a map into the fields with their names, and skips the others.
bool unpack_in_any_order(Unpacker& in, std::uint32_t entries, std::span<const AnyField> fields);

// Reads the field if it is the next of the remaining entries.
template <std::size_t size, class T>
bool unpack_if_next(Unpacker& in, std::uint32_t& entries, const char (&name)[size], T& field) {
  if (entries == 0 || !in.pass(name)) return true;
  --entries;
  return unpack(in, field);
}

// Names and fields in turn. A field keeps its value if its name is missing. An unknown name is skipped.
template <typename... NamesAndFields>
class NamedFields {
 public:
  explicit NamedFields(NamesAndFields&... names_and_fields)
      : all_{const_cast<void*>(static_cast<const void*>(&names_and_fields))...} {}

  template <typename Packer>
  void pack(Packer& packer, std::size_t unused = 0) const {
    packer.pack_map(static_cast<std::uint32_t>(kCount - unused));
    pack_each(packer, kCount - unused, std::make_index_sequence<kCount>());
  }
  bool unpack(Unpacker& in) const { return unpack_each(in, std::make_index_sequence<kCount>()); }

 private:
  static constexpr std::size_t kCount = sizeof...(NamesAndFields) / 2;
  template <std::size_t I>
  using Pointer = __type_pack_element<I, NamesAndFields..., void>*;

  template <typename Packer, std::size_t... I>
  void pack_each(Packer& packer, [[maybe_unused]] std::size_t count, std::index_sequence<I...>) const {
    (void)((I < count && (pack_name(packer, *Pointer<2 * I>(all_[2 * I])),
                          packer.pack(*Pointer<2 * I + 1>(all_[2 * I + 1])), true)) &&
           ...);
  }

  // Senders pack the fields in this order, so the next name is nearly always that of the next field. The names that are
  // left after that are looked up.
  template <std::size_t... I>
  bool unpack_each(Unpacker& in, std::index_sequence<I...>) const {
    std::uint32_t entries = 0;
    if (!in.begin_map(entries)) return false;
    if (!(unpack_if_next(in, entries, *Pointer<2 * I>(all_[2 * I]), *Pointer<2 * I + 1>(all_[2 * I + 1])) && ...))
      return false;
    if (entries > 0) {
      const std::array<AnyField, kCount> fields{
          AnyField(*Pointer<2 * I>(all_[2 * I]), *Pointer<2 * I + 1>(all_[2 * I + 1]))...};
      if (!unpack_in_any_order(in, entries, fields)) return false;
    }
    in.end();
    return true;
  }

  // A std::tuple of references would double the time that the codecs take to compile. The array must not be empty.
  void* all_[2 * kCount + 1];
};

// `Later` only makes the call depend on a template parameter.
template <typename Later, typename... NamesAndFields>
auto named_fields(NamesAndFields&... names_and_fields) {
  return NamedFields<NamesAndFields...>(names_and_fields...);
}

template <typename Later, class Message>
std::size_t unused_fields_of(const Message& message) {
  if constexpr (requires { message.unused_fields(); }) return message.unused_fields();
  return 0;
}

}  // namespace gfs::bus

#define GFS_FIELDS(...)                                                                   \
  template <typename Packer>                                                              \
  void msgpack_pack(Packer& packer) const {                                               \
    gfs::bus::named_fields<Packer> MSGPACK_DEFINE_MAP_IMPL(__VA_ARGS__)                   \
        .pack(packer, gfs::bus::unused_fields_of<Packer>(*this));                         \
  }                                                                                       \
  template <typename Later = gfs::bus::Unpacker>                                          \
  bool unpack_fields(Later& in) {                                                         \
    return gfs::bus::named_fields<Later> MSGPACK_DEFINE_MAP_IMPL(__VA_ARGS__).unpack(in); \
  }
