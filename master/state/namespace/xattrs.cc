#include "master/state/namespace/xattrs.h"

#include "base/encoding/little_endian.h"
#include "bus/messages/client/mount.h"

namespace gfs::master {

Result<Xattrs> read_xattrs(const Namespace& names, InodeId id) {
  const std::string text = names.xattrs().find(id);
  Xattrs xattrs;
  std::size_t bytes = 0;
  for (ByteReader reader(text); !reader.done();) {
    const std::string_view name = reader.bytes(reader.varint());
    const std::string_view value = reader.bytes(reader.varint());
    bytes += name.size() + value.size();
    if (reader.failed() || name.empty() || bytes > bus::ExtendedAttribute::kBytesMax ||
        !xattrs.emplace(name, value).second)
      return fail(Code::malformed, "the extended attributes of inode {} are damaged", id);
  }
  return xattrs;
}

Result<> write_xattrs(Namespace& names, InodeId id, const Xattrs& xattrs) {
  std::string text;
  std::size_t bytes = 0;
  for (const auto& [name, value] : xattrs) {
    put_varint(text, name.size());
    text += name;
    put_varint(text, value.size());
    text += value;
    bytes += name.size() + value.size();
  }
  if (bytes > bus::ExtendedAttribute::kBytesMax) {
    return fail(Code::no_space, "the extended attributes of {} would have {} bytes, and the limit is {}",
                names.name_of(id), bytes, bus::ExtendedAttribute::kBytesMax);
  }
  (void)names.change(id);
  names.xattrs().erase(id);
  if (!text.empty()) names.xattrs().add(id, text);
  return {};
}

std::string find_xattr(const Namespace& names, InodeId id, std::string_view name) {
  if (names.xattrs().size() == 0) return {};
  Xattrs xattrs = read_xattrs(names, id).value_or(Xattrs());
  const auto found = xattrs.find(name);
  return found == xattrs.end() ? std::string() : std::move(found->second);
}

Result<> change_xattr(Namespace& names, InodeId id, std::string_view name, std::string_view value) {
  if (find_xattr(names, id, name) == value) return {};
  Result<Xattrs> xattrs = read_xattrs(names, id);
  if (!xattrs) return fail(std::move(xattrs));
  xattrs->erase(std::string(name));
  if (!value.empty()) xattrs->emplace(name, value);
  return write_xattrs(names, id, *xattrs);
}

}  // namespace gfs::master
