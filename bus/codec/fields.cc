#include "bus/codec/fields.h"

#include <algorithm>

namespace gfs::bus {

bool unpack_in_any_order(Unpacker& in, std::uint32_t entries, std::span<const AnyField> fields) {
  for (; entries > 0; --entries) {
    std::string_view name;
    if (!in.string(name)) return false;
    const auto field = std::ranges::find(fields, name, &AnyField::name);
    if (!(field == fields.end() ? in.skip() : field->read(in, field->value))) return false;
  }
  return true;
}

}  // namespace gfs::bus
