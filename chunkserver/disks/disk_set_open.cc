// DiskSet, opening: checks that each directory belongs to this server, and opens the store on it.
#include <algorithm>
#include <utility>

#include "base/log.h"
#include "base/probe.h"
#include "chunkserver/disks/disk_set.h"

namespace gfs::chunkserver {

Task<> DiskSet::open(Identity identity, Random& random) {
  identity_ = identity;
  random_ = &random;
  if (slots_.size() > kDisksMax)
    co_await fail(Code::invalid_argument, "{} data directories: at most {} are allowed", slots_.size(), kDisksMax);
  co_await kKnownDisksFile.repair(*slots_.front().given.disk);
  known_ = co_await load_known_disks(*slots_.front().given.disk);
  for (const std::string& name : settings_.forget) {
    const std::size_t gone = std::erase_if(known_, [&](const KnownDisk& one) { return one.name == name; });
    log::info("disk_forgotten", {{"directory", name}, {"known", gone}});
  }
  for (std::size_t i = 0; i < slots_.size(); ++i) co_await open_slot(i);
  for (Slot& slot : slots_) {
    if (slot.id.nil()) slot.id = known_at(slot.given.name);
  }
  // Disks that the server knows, but that were not named at this start.
  for (const KnownDisk& one : known_) {
    const bool there = std::ranges::any_of(slots_, [&](const Slot& slot) { return slot.id == one.disk; });
    if (there || slots_.size() >= kDisksMax) continue;
    Slot slot;
    slot.given.name = one.name;
    slot.id = one.disk;
    slot.missing =
        "no --data names it: add it to the data setting, or start once with --forget-disk if its disk will not come "
        "back";
    log::warn("disk_failed", {{"directory", one.name}, {"disk", one.disk}, {"reason", slot.missing}});
    slots_.push_back(std::move(slot));
  }
  co_await note_known();
}

// The disk that was in this directory before and is not in any directory now; nil: none.
DiskId DiskSet::known_at(const std::string& name) const {
  for (const KnownDisk& one : known_) {
    const bool elsewhere = std::ranges::any_of(slots_, [&](const Slot& slot) { return slot.id == one.disk; });
    if (one.name == name && !elsewhere) return one.disk;
  }
  return {};
}

Task<> DiskSet::open_slot(std::size_t number) {
  Slot& slot = slots_[number];
  Result<> opened;
  if (slot.given.disk == nullptr || !slot.missing.empty()) {
    opened = fail(Code::not_found, "{}", slot.missing);
  } else if (number == 0) {
    slot.id = (co_await label_of(slot)).disk;
    slot.stack = co_await new_stack(slot);
    co_await open_store(slot.stack.get(), slot.given.disk, Boot::same);
  } else {
    opened = co_await open_other(slot, Boot::same).outcome();
  }
  if (opened) co_return;
  if (co_await prevents_start(slot, opened.error().code)) co_await std::move(opened);
  slot.missing = opened.error().message;
  PROBE("a chunkserver started without one of its disks");
  log::error("disk_failed", {{"directory", slot.given.name}, {"disk", slot.id}, {"reason", slot.missing}});
}

// True if the disk may be this server's own, and only the operator can tell how to use it: the program is too old,
// another process has it, or two directories have its label.
Task<bool> DiskSet::prevents_start(Slot& slot, Code code) {
  if (code != Code::conflict) co_return code == Code::in_use || code == Code::wrong_version;
  const auto label = (co_await load_disk_label(*slot.given.disk).outcome()).value_or(std::nullopt);
  co_return label.has_value() && label->server == identity_.server;
}

Task<> DiskSet::open_other(Slot& slot, Boot boot) {
  Disk& disk = *slot.given.disk;
  slot.lock.reset();
  // Read the label before writing anything: the directory may be an empty mount point.
  const DiskLabel label = co_await label_of(slot);
  slot.lock = co_await disk.lock("LOCK");
  // Two servers may have created labels in it at the same time; only one of them owns it.
  if ((co_await label_of(slot)).disk != label.disk)
    co_await fail(Code::conflict, "another server has just written a label into {}", slot.given.name);
  slot.id = label.disk;
  std::unique_ptr<Stack> stack = co_await new_stack(slot);
  // Bytes that were not synced when the disk failed may be lost, even if the page cache still has them.
  if (boot == Boot::another)
    stack->disk.set_boot(
        fmt::format("{:016x}{:016x}{:04x}", random_->next(), random_->next(), random_->below(1 << 16)));
  co_await open_store(stack.get(), &disk, boot);
  // Until then the old store keeps its promises. Its running operations end by themselves.
  if (slot.stack) retired_.emplace_back(std::move(slot.stack))->retired_at = executor_.now();
  slot.stack = std::move(stack);
  tidy_due_ = true;
}

Task<std::unique_ptr<DiskSet::Stack>> DiskSet::new_stack(Slot& slot) {
  const Disk::Space space = co_await slot.given.disk->space();
  auto stack = std::make_unique<Stack>(executor_, *slot.given.disk, settings_, space.read_only);
  stack->health.note_space(space);
  stack->opened = ++opened_;
  Stack* made = stack.get();
  Slot* of = &slot;
  stack->store.on_damage = [this, of, made](ChunkHandle handle, std::uint32_t block, const std::string& reason) {
    // Not for a chunk that is not held any more, or has a newer replica on another disk.
    const bool counts =
        of->stack.get() != made || (alive(*of) && (holder(handle) == nullptr || holder(handle) == made));
    if (counts && on_damage) on_damage(handle, block, reason);
  };
  stack->store.on_broken = [this, of, made](const Error& error) {
    if (of->stack.get() != made) return;  // the open failed, or the disk has been given up
    tasks_.spawn(handle_failed_sync(of, error));
  };
  co_return std::move(stack);
}

// The directory's label; writes a new one if there is none and the directory may be used.
Task<DiskLabel> DiskSet::label_of(Slot& slot) {
  Disk& disk = *slot.given.disk;
  const bool first = &slot == &slots_.front();
  std::optional<DiskLabel> label = co_await load_disk_label(disk);
  slot.owner = label && label->server != identity_.server ? label->server : ServerId();
  if (label) {
    co_await check_label(slot, *label);
    if (label->cluster.nil() && !identity_.cluster.nil()) {
      label->cluster = identity_.cluster;
      co_await save_disk_label(disk, *label);
    }
    co_return *label;
  }
  if (!first) {
    if (co_await has_identity(disk)) {
      co_await fail(Code::conflict, "{} is the first directory of another server, not one of server {}",
                    slot.given.name, identity_.server);
    }
    if (co_await disk.exists("chunks")) {
      const bool was_ours = !known_at(slot.given.name).nil();  // then only this disk has failed
      co_await fail(was_ours ? Code::corrupt : Code::not_formatted,
                    "{} has chunks, but its file 'disk' is missing, so their server is not known", slot.given.name);
    }
    for (const KnownDisk& one : known_) {
      if (one.name != slot.given.name) continue;
      slot.id = one.disk;
      co_await fail(Code::not_found,
                    "{} is empty, and disk {} was there before: it is not mounted. If it will not come back, start "
                    "once with --forget-disk {}",
                    one.name, one.disk, one.name);
    }
  }
  DiskLabel made{identity_.server, identity_.cluster, DiskId::random(*random_)};
  co_await save_disk_label(disk, made);
  log::info("disk_labelled", {{"directory", slot.given.name}, {"disk", made.disk}});
  co_return made;
}

Result<> DiskSet::check_label(const Slot& slot, const DiskLabel& label) const {
  if (!label.cluster.nil() && !identity_.cluster.nil() && label.cluster != identity_.cluster) {
    return fail(Code::wrong_cluster, "{} belongs to cluster {}, server {} to cluster {}; it is a disk of server {}",
                slot.given.name, label.cluster, identity_.server, identity_.cluster, label.server);
  }
  if (label.server != identity_.server) {
    return fail(Code::conflict, "{} is a disk of server {}, not of server {}", slot.given.name, label.server,
                identity_.server);
  }
  for (const Slot& other : slots_) {
    if (&other == &slot || other.id != label.disk || !other.stack) continue;
    return fail(Code::conflict, "{} and {} are the same disk {}, or one is a copy of the other", other.given.name,
                slot.given.name, label.disk);
  }
  return {};
}

// With this list, the next start notices a missing disk.
Task<> DiskSet::note_known() {
  std::vector<KnownDisk> now;
  for (std::size_t i = 1; i < slots_.size(); ++i) {
    if (!slots_[i].id.nil()) now.push_back({slots_[i].id, slots_[i].given.name});
  }
  const bool same = std::ranges::equal(now, known_, [](const KnownDisk& one, const KnownDisk& other) {
    return one.disk == other.disk && one.name == other.name;
  });
  if (same && settings_.forget.empty()) co_return;
  known_ = now;
  co_await save_known_disks(*slots_.front().given.disk, std::move(now));
}

Task<> DiskSet::join(ClusterId cluster) {
  identity_.cluster = cluster;
  for (std::size_t i = 0; i < slots_.size(); ++i) {
    if (!alive(slots_[i]) || slots_[i].id.nil()) continue;
    DiskLabel label{identity_.server, cluster, slots_[i].id};
    Disk& disk = *slots_[i].given.disk;
    Result<> saved = co_await save_disk_label(disk, label).outcome();
    if (saved) continue;
    if (i == 0) co_await std::move(saved);
    log::warn("disk_label_not_written", {{"directory", slots_[i].given.name}, {"reason", saved.error().text()}});
  }
}

Task<> DiskSet::close() {
  closed_ = true;
  tasks_.cancel();
  std::exchange(held_back_, {}).clear();  // the operations that wait fail
  Result<> closed;
  for (std::size_t i = 0; i < slots_.size(); ++i) {
    if (!alive(slots_[i])) continue;
    Result<> one = co_await slots_[i].stack->store.close().outcome();
    if (!one && closed) closed = std::move(one);
  }
  co_await std::move(closed);
}

}  // namespace gfs::chunkserver
