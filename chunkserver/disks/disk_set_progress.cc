// The part of DiskSet that reports each disk's progress, and acts when the master finds that a disk is an older image.
#include <algorithm>

#include "base/log.h"
#include "base/mutant.h"
#include "base/probe.h"
#include "chunkserver/disks/disk_set.h"

namespace gfs::chunkserver {

Task<> DiskSet::open_store(Stack* stack, Disk* disk, Boot boot) {
  if (!stack->frozen) (void)co_await repair_labels(disk);
  stack->generation = co_await begin_generation(*disk, *random_);
  stack->same_boot = boot == Boot::same && stack->generation.boot == disk->boot_id().substr(0, 36);
  co_await stack->store.open();
  if (stack->frozen) stack->store.abandon({Code::read_only, "it is mounted read-only", {}});
}

std::vector<bus::DiskProgress> DiskSet::progress() const {
  std::vector<bus::DiskProgress> all;
  for (const Slot& slot : slots_) {
    if (!alive(slot) || slot.id.nil()) continue;
    const Stack& stack = *slot.stack;
    all.push_back({.disk = slot.id,
                   .before = stack.generation.confirmed,
                   .generation = stack.generation.present(),
                   .written = stack.store.journal().kept(),
                   .synced = stack.store.journal().kept_on_disk(),
                   .same_boot = stack.same_boot,
                   .doubted = stack.doubted});
  }
  return all;
}

Task<> DiskSet::doubt(std::vector<DiskId> disks) {
  bool any = false;
  for (Slot& slot : slots_) {
    if (!alive(slot) || std::ranges::find(disks, slot.id) == disks.end()) continue;
    Stack* stack = slot.stack.get();
    if (stack->doubted)
      co_await fail(Code::unavailable, "{}: the master still finds disk {} older", slot.given.name, slot.id);
    PROBE("a disk was put back from an older image");
    log::error("disk_is_older",
               {{"directory", slot.given.name},
                {"disk", slot.id},
                {"chunks", stack->store.chunks().count()},
                {"why", "it lacks data that it had reported to the master: it is damaged, or an older image"},
                {"then", "its replicas are not read until they are equal to the others"}});
    if (!MUTANT("trust_older_disk")) co_await stack->store.repairs().doubt_all();
    stack->doubted = any = true;
  }
  if (!any) co_await fail(Code::unavailable, "the master finds a disk older that this server does not use");
}

Task<> DiskSet::note_compared(std::vector<bus::DiskProgress> asked, std::vector<DiskId> confirmed) {
  for (Slot& slot : slots_) {
    auto reported = std::ranges::find(asked, slot.id, &bus::DiskProgress::disk);
    if (!alive(slot) || reported == asked.end()) continue;
    Stack* stack = slot.stack.get();
    if (reported->generation != stack->generation.present()) continue;  // the disk was reopened after the request
    if (stack->generation.next != 0 && std::ranges::find(confirmed, slot.id) != confirmed.end()) {
      Disk& disk = *slot.given.disk;
      Result<DiskGeneration> kept = co_await confirm_generation(disk, stack->generation, disk.boot_id()).outcome();
      if (kept) {
        stack->generation = std::move(*kept);
        stack->same_boot = true;
      } else {
        log::warn("disk_generation_not_confirmed", {{"directory", slot.given.name}, {"why", kept.error().text()}});
      }
    }
    stack->doubted = false;
    stack->compared = true;
  }
}

bool DiskSet::compared(ChunkHandle handle) const {
  const Stack* stack = holder(handle);
  return stack == nullptr ? first().compared : stack->compared;
}

}  // namespace gfs::chunkserver
