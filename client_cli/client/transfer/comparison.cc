#include "client_cli/client/transfer/comparison.h"

#include <algorithm>

namespace gfs::transfer {

using bus::Attributes;
using bus::FileType;

bool same_content(const Node& source, const Node& there) {
  if (source.type != there.type) return false;
  if (source.type == FileType::link) return source.target == there.target;
  return source.size == there.size &&
         (there.has_mtime(source.attributes.mtime_ms) || source.has_mtime(there.attributes.mtime_ms));
}

bool same_attributes(const Attributes& source, const Attributes& there) {
  const auto same = [](std::int64_t wanted, std::int64_t is) { return wanted == Attributes::kKeep || wanted == is; };
  const bool same_time = source.mtime_ms == Attributes::kKeepTime ||
                         (source.mtime_ms == there.mtime_ms && source.mtime_ns == there.mtime_ns);
  return same(source.mode, there.mode) && same(source.uid, there.uid) && same(source.gid, there.gid) && same_time;
}

bool listed_before(std::string_view first, std::string_view second) {
  const auto rank = [](char letter) { return letter == '/' ? -1 : static_cast<unsigned char>(letter); };
  return std::ranges::lexicographical_compare(first, second, {}, rank, rank);
}

}  // namespace gfs::transfer
