#include "client_cli/transfer/tree_cursor.h"

#include <algorithm>

#include "base/encoding/hash64.h"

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

bool TreeCursor::is_below(std::string_view directory) const {
  const Node* node = current();
  return node != nullptr && transfer::is_below(node->name, directory);
}

bool is_below(std::string_view name, std::string_view directory) {
  if (directory.empty() || directory == "/") return name.size() > directory.size();
  return name.size() > directory.size() && name[directory.size()] == '/' && name.starts_with(directory);
}

std::uint64_t add_to_fingerprint(std::uint64_t sum, std::string_view name, const Node& node) {
  std::string text = fmt::format("{} {} {} {} ", sum, static_cast<int>(node.type), node.inode.value, name);
  if (node.inode.value == 0 && !node.is_directory()) {
    text += fmt::format("{} {} {} {}", node.size, node.attributes.mtime_ms, node.attributes.mtime_ns, node.target);
  }
  return hash64(text.data(), text.size());
}

Result<std::uint64_t> take_fingerprint(TreeCursor& tree) {
  const std::string top = tree.current()->name;
  std::uint64_t sum = add_to_fingerprint(0, "", *tree.current());
  Result<> moved = tree.next();
  for (; moved && tree.is_below(top); moved = tree.next()) {
    sum = add_to_fingerprint(sum, tree.current()->name.substr(top.empty() ? 0 : top.size() + 1), *tree.current());
  }
  if (!moved) return fail(std::move(moved));
  return sum;
}

}  // namespace gfs::transfer
