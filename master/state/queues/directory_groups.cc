#include "master/state/queues/directory_groups.h"

#include "base/encoding/hash64.h"

namespace gfs::master {

namespace {

constexpr std::size_t kGroupPiece = 16 << 10;

}  // namespace

std::vector<std::string> DirectoryGroups::freeze() const {
  std::vector<std::string> pieces;
  for (const auto& [key, group] : groups_) {
    std::string prefix;
    put(prefix, key.first.value);
    put_text(prefix, key.second);
    pieces.push_back(prefix);
    for (const std::string& row : group.freeze()) {
      if (pieces.back().size() >= kGroupPiece) pieces.push_back(prefix);
      pieces.back() += row;
    }
  }
  return pieces;
}

Result<> DirectoryGroups::load(std::string_view piece) {
  ByteReader reader(piece);
  const InodeId directory{reader.u64()};
  const Key key{directory, std::string(reader.text())};
  DirectoryGroup* group = find(key);
  if (group == nullptr) {
    std::optional<DirectoryGroup> head = DirectoryGroup::load_head(reader);
    if (head) group = &create(key, *std::move(head));
  }
  bool sound = group != nullptr && ConsumerGroups::check(key.second, {});
  while (sound && !reader.done()) sound = group->load_row(reader);
  if (!sound) return fail(Code::malformed, "a consumer group of directory {} is damaged", directory);
  return {};
}

std::string DirectoryGroups::dump() const {
  std::string text;
  for (const auto& [key, group] : groups_) {
    const std::string rows = fmt::format("{}", fmt::join(group.freeze(), ""));
    text += fmt::format("directory group {} {} waiting {} jobs {} {:016x}\n", key.first, key.second,
                        group.waiting().size(), group.jobs().size(), hash64(rows.data(), rows.size()));
  }
  return text;
}

}  // namespace gfs::master
