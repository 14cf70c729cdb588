#include "master/state/namespace/hard_links.h"

#include <algorithm>
#include <optional>

#include "base/check.h"
#include "bus/messages/client/mount.h"
#include "master/state/namespace/path.h"
#include "master/state/namespace/rules.h"

namespace gfs::master {

namespace {

// Where a name is: in a directory, or at the head of an item of the trash.
struct NameSlot {
  InodeId parent;
  std::string name;
  std::optional<TrashItem> item;
};

NameSlot take_from_slot(Namespace& names, InodeId id) {
  const Inode inode = *names.inode(id);
  NameSlot slot{inode.parent, {}, {}};
  if (slot.parent.value == 0) {
    slot.item = names.trash().find(id);
    CHECK(slot.item, "each name of a file is in a directory or in the trash");
    names.trash().erase(id);
  } else {
    slot.name = names.entries().name_of(slot.parent, id, inode.page);
    names.entries().erase(slot.parent, slot.name, names.placed());
  }
  return slot;
}

void put_into_slot(Namespace& names, InodeId id, NameSlot slot) {
  names.inodes().change(id)->parent = slot.parent;
  if (slot.item) {
    slot.item->inode = id;
    names.trash().add(*std::move(slot.item));
  } else {
    names.entries().insert(slot.parent, slot.name, id, names.placed());
  }
}

}  // namespace

Result<> link_entry(Namespace& names, InodeId file, const Namespace::Place& to, WallMs now) {
  if (names.inode(file)->type == FileType::directory)
    return fail(Code::is_a_directory, "{} is a directory, so it cannot have a second name", names.name_of(file));
  if (!is_live(names, names.main_name(file))) return fail(Code::not_found, "file {} was removed", file);
  if (names.child(to.parent, to.name).value != 0) return fail(Code::already_exists, "{} exists already", to.path);
  if (names.further_names().of(file).size() + 1 >= bus::MountStep::kLinksMax) {
    return fail(Code::too_large, "{} already has {} names, which is the limit", names.name_of(file),
                bus::MountStep::kLinksMax);
  }
  if (Result<> room = check_quota(names, to.parent, names.whole(file)); !room) return room;
  names.announce_change(file);
  const InodeId name = names.inodes().add(Inode{.special = Special::further_name, .size = file.value});
  names.further_names().add(file, name);
  names.attach(to, name, now);
  names.notify(&NamespaceObserver::after_create, to, name);
  return {};
}

// Both inodes count the same, so the usage of no directory changes.
InodeId vacate_name(Namespace& names, InodeId name) {
  const std::span<const InodeId> others = names.further_names().of(name);
  if (others.empty()) return name;
  const auto live = std::ranges::find_if(others, [&](InodeId one) { return is_live(names, one); });
  const InodeId other = live != others.end() ? *live : others.front();
  names.announce_change(name);
  if (const InodeId parent = names.inode(other)->parent; parent.value != 0) names.announce_attach(parent, name);
  if (const InodeId parent = names.inode(name)->parent; parent.value != 0) names.announce_attach(parent, other);
  NameSlot vacated = take_from_slot(names, name);
  put_into_slot(names, name, take_from_slot(names, other));
  put_into_slot(names, other, std::move(vacated));
  return other;
}

std::size_t count_live_names(const Namespace& names, InodeId id) {
  return static_cast<std::size_t>(
      std::ranges::count_if(names.names_of(id), [&](InodeId name) { return is_live(names, name); }));
}

std::string path_inside(const Namespace& names, InodeId id, std::string_view directory) {
  for (const InodeId name : names.names_of(id)) {
    if (std::string path = last_entry_path(names, name); is_in(directory, path)) return path;
  }
  return {};
}

}  // namespace gfs::master
