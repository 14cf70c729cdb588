// DiskSet, probing: checks each disk from time to time, and whether a disk that had failed is back.
#include <algorithm>
#include <utility>

#include "base/disk/scrub_interval.h"
#include "base/log.h"
#include "base/mutant.h"
#include "base/probe.h"
#include "chunkserver/disks/disk_set.h"

namespace gfs::chunkserver {

namespace {

constexpr Duration kLookEvery = 1s;
constexpr Duration kMeasureWait = 100ms;
constexpr Duration kSettleEvery = 5s;
constexpr Duration kProbeSoon = 5s;  // for a disk that is not ok
constexpr std::size_t kProbeSize = 4096;
// The store of a failed disk stays in memory for a while, because requests may still refer to it.
constexpr std::size_t kRetiredMax = 16;
constexpr Duration kRetiredFor = 1h;
constexpr const char* kProbePath = "probe";

// Checks that a small file can be written and read back. Its bytes change from probe to probe.
Task<> write_and_read(Disk& disk, std::uint64_t number) {
  std::shared_ptr<File> file = co_await disk.open(kProbePath, Disk::Mode::write);
  std::string text = fmt::format("gfs probe {}\n", number);
  text.resize(kProbeSize, '.');
  Bytes bytes = Bytes::of(text);
  co_await file->write(0, std::move(bytes));
  co_await file->sync();
  Bytes got = co_await file->read_stored(0, kProbeSize);
  if (got.view() != text) co_await fail(Code::corrupt, "{}: the bytes read differ from the bytes written", kProbePath);
}

// Reads what has been there for long, from the disk itself.
Task<> read_label(Disk& disk) {
  std::shared_ptr<File> file = co_await disk.open("disk", Disk::Mode::read);
  (void)co_await file->read_stored(0, kProbeSize);
}

}  // namespace

Task<> DiskSet::run() {
  std::vector<Task<>> all;
  for (std::size_t i = 0; i < slots_.size(); ++i) all.push_back(watch(i));
  for (std::size_t i = 0; i < slots_.size(); ++i) all.push_back(scrub(i));
  co_await all_of(std::move(all));
}

// Each disk has its own task, so a disk that hangs delays nothing else.
Task<> DiskSet::watch(std::size_t number) {
  Slot& slot = slots_[number];
  if (slot.given.disk == nullptr) co_return;  // only a restart can find it
  slot.probe_at = executor_.now() + settings_.probe_every;
  while (true) {
    co_await executor_.sleep(kLookEvery);
    slot.busy_since = executor_.now();
    if (alive(slot)) {
      co_await look_at(slot);
      if (alive(slot) && executor_.now() >= slot.settle_at) {
        slot.settle_at = executor_.now() + kSettleEvery;
        tasks_.spawn(
            slot.stack->store.syncs().settle_rested());  // apart: many syncs must not look like a disk that hangs
      }
    } else {
      co_await take_back(slot);
    }
    slot.busy_since.reset();
  }
}

// Verifies the files that a start needs, while they can still be replaced from memory. The chunks have their own scrubber.
Task<> DiskSet::scrub(std::size_t number) {
  Slot& slot = slots_[number];
  for (Instant journal_due{};;) {
    co_await executor_.sleep(kScrubIntervalMin);
    if (!alive(slot) || slot.stack->store.broken()) continue;
    Stack& stack = *slot.stack;
    Disk& disk = *slot.given.disk;
    const auto label = (co_await load_disk_label(disk).outcome()).value_or(std::nullopt);
    if (!label || label->disk != slot.id) continue;  // it may be the empty mount point
    slot.unrepaired = co_await repair_labels(&disk);
    if (stack.generation.next == 0) (void)co_await repair_generation(disk, stack.generation).outcome();
    if (executor_.now() < journal_due) continue;
    const Result<> scrubbed = co_await stack.store.scrub_journal().outcome();
    if (!scrubbed) log::write_limited(log::Level::warn, "file_not_repaired", {{"why", scrubbed.error().text()}});
    journal_due = executor_.now() + scrub_interval(stack.store.journal().bytes_in_segments());
  }
}

Task<std::string> DiskSet::repair_labels(Disk* disk) {
  std::string failure;
  for (const DuplicatedFile* file : {&kIdentityFile, &kLabelFile, &kKnownDisksFile}) {
    if (std::string why = co_await file->repair(*disk); !why.empty()) failure = std::move(why);
  }
  co_return failure;
}

std::string DiskSet::unrepaired() const {
  const auto found =
      std::ranges::find_if(slots_, [this](const Slot& slot) { return alive(slot) && !slot.unrepaired.empty(); });
  return found == slots_.end() ? "" : found->unrepaired;
}

Task<> DiskSet::look_at(Slot& slot) {
  const bus::DiskState before = state_of(slot);
  Result<Disk::Space> space = co_await slot.stack->store.measure_space().outcome();
  // An answer does not prove that the disk is there: the directory may be its empty mount point.
  Result<std::optional<DiskLabel>> label = co_await load_disk_label(*slot.given.disk).outcome();
  const bool another = label && (!*label || (*label)->disk != slot.id);
  if (space && another)
    space = fail(Code::not_found, "{}: its file 'disk' is missing or names another disk", slot.given.name);
  slot.stack->health.note_space(space);
  if (slot.stack->health.absent()) {
    lose(slot, {});
    co_return;
  }
  // A disk that does not give what it has may be dead: the probe finds out. One in a bad state is probed often anyway.
  const bool unread = !label && label.error().code == Code::io_error;
  if (unread && before < bus::DiskState::read_only) slot.probe_at = executor_.now();
  const bool well = before == bus::DiskState::ok && state_of(slot) == before && !slot.stack->health.full();
  if (!well) slot.probe_at = std::min(slot.probe_at, executor_.now() + kProbeSoon);
  if (executor_.now() < slot.probe_at) co_return;
  co_await probe(slot);
  if (slot.stack->health.absent()) {
    PROBE("a disk could be neither read nor written");
    lose(slot, {});
    co_return;
  }
  const bus::DiskState after = state_of(slot);
  slot.probe_at = executor_.now() + (after == bus::DiskState::ok && !slot.stack->health.full()
                                         ? settings_.probe_every
                                         : std::min(settings_.probe_every, kProbeSoon));
}

Task<> DiskSet::probe(Slot& slot) {
  Result<> probed = co_await write_and_read(slot.stack->disk, ++probes_).outcome();
  if (!probed && is_damage(probed.error()) && co_await slot.given.disk->remove(kProbePath).outcome())
    probed = co_await write_and_read(slot.stack->disk, ++probes_).outcome();  // only that file may have been bad
  if (probed && slot.stack->frozen) co_return lose(slot, "it was read-only, and has to be opened again");
  Result<> read;
  if (!probed) read = co_await read_label(slot.stack->disk).outcome();
  const bus::DiskState before = state_of(slot);
  slot.stack->health.note_probe(probed, read);
  const bus::DiskState after = slot.stack->health.state(executor_.now());
  if (after == before) co_return;
  PROBE("a probe changed the state of a disk");
  log::warn("disk_state", {{"directory", slot.given.name},
                           {"state", static_cast<int>(after)},
                           {"reason", slot.stack->health.reason(executor_.now())}});
}

void DiskSet::lose(Slot& slot, std::string reason) {
  if (slot.stack->health.failed()) return;
  slot.stack->health.fail(std::move(reason));
  const Error error{Code::io_error, slot.stack->health.reason(executor_.now()), {}};
  slot.stack->store.abandon(error);
  log::error("disk_failed", {{"directory", slot.given.name},
                             {"disk", slot.id},
                             {"chunks", slot.stack->store.chunks().count()},
                             {"reason", error.message}});
  slot.probe_at = executor_.now() + settings_.probe_every;
  if (&slot == &slots_.front()) {
    if (on_broken) on_broken({Code::io_error, "the first data directory has failed: " + error.message, {}});
    return;
  }
  PROBE("a chunkserver lost a disk and went on");
  if (on_changed) on_changed();
}

// Decides what a failed sync means. If the disk still answers, the process must end: the next start finds out what is
// on the disk. If the disk is gone, only the chunks on it are lost.
Task<> DiskSet::handle_failed_sync(Slot* slot, Error error) {
  Result<Disk::Space> space = co_await slot->given.disk->space().outcome();
  Result<std::optional<DiskLabel>> label = co_await load_disk_label(*slot->given.disk).outcome();
  // A disk that has become read-only refuses syncs, too. Its chunks can still be read.
  if (error.code == Code::read_only) co_return;
  const Result<> read = co_await read_label(*slot->given.disk).outcome();
  const bool dead = !read && read.error().code == Code::io_error;
  const bool unknown = !label && label.error().code == Code::overloaded;
  if (!dead && space && (unknown || (label && *label && (*label)->disk == slot->id))) {
    if (on_broken) on_broken(error);
    co_return;
  }
  if (slot->stack) lose(*slot, dead && space ? "it can be neither read nor written: " + error.message : error.message);
}

// Opens the store of a disk that has come back, as a start does.
Task<> DiskSet::take_back(Slot& slot) {
  if (executor_.now() < slot.probe_at) co_return;
  slot.probe_at = executor_.now() + settings_.probe_every;
  std::erase_if(retired_, [now = executor_.now()](const std::unique_ptr<Stack>& old) {
    return now > old->retired_at + kRetiredFor && old->store.idle() && old->moves == 0 &&
           !old->health.strain().stalled(now);
  });
  if (slot.stack && (!slot.stack->store.idle() || retired_.size() >= kRetiredMax)) co_return;
  Result<std::optional<DiskLabel>> label = co_await load_disk_label(*slot.given.disk).outcome();
  if (label && !slot.owner.nil() && (!*label || (*label)->server != slot.owner)) {
    slot.owner = {};
    slot.missing = "the disk of another server has been removed; restart the chunkserver to use this directory";
  }
  if (!label || !*label || (!slot.id.nil() && (*label)->disk != slot.id)) co_return;
  Result<> opened = co_await open_other(slot, Boot::another).outcome();
  if (!opened) {
    if (std::exchange(slot.missing, opened.error().message) == opened.error().message) co_return;
    log::error("disk_not_taken_back", {{"directory", slot.given.name}, {"reason", opened.error().text()}});
    co_return;
  }
  PROBE("a disk that was lost came back");
  log::info("disk_back",
            {{"directory", slot.given.name}, {"disk", slot.id}, {"chunks", slot.stack->store.chunks().count()}});
  if (on_changed) on_changed();
}

bool DiskSet::stalled(ChunkHandle handle) const {
  const Instant now = executor_.now();
  if (const Stack* stack = holder(handle)) return stack->health.strain().stalled(now);
  return std::ranges::any_of(slots_, [&](const Slot& slot) {
    return alive(slot) && !slot.stack->hung && slot.stack->health.strain().stalled(now);
  });
}

DiskSet::Strain DiskSet::strain() const {
  const Instant now = executor_.now();
  Strain all;
  bool any_healthy = false;
  for (const Slot& slot : slots_) {
    if (!alive(slot)) continue;
    const DiskStrain& one = slot.stack->health.strain();
    all.latency = std::max(all.latency, one.latency(now));
    all.impaired = all.impaired || (one.impaired(now) && now < slot.stack->in_use_until);
    all.stalled = all.stalled && one.stalled(now);
    any_healthy = any_healthy || !one.impaired(now);
  }
  all.impaired = all.impaired || !any_healthy;
  return all;
}

bool DiskSet::update_hung() {
  bool changed = false;
  for (Slot& slot : slots_) {
    if (!alive(slot) || slot.stack->hung == slot.stack->health.strain().hung(executor_.now())) continue;
    slot.stack->hung = !slot.stack->hung;
    changed = true;
    log::warn(slot.stack->hung ? "disk_hung" : "disk_answers", {{"directory", slot.given.name}, {"disk", slot.id}});
    // This lets the other disks take its chunks. Losing the first disk would end the process.
    if (slot.stack->hung && &slot != &slots_.front()) lose(slot, slot.stack->health.reason(executor_.now()));
  }
  return changed;
}

Task<> DiskSet::measure_space() {
  const Instant until = executor_.now() + (MUTANT("heartbeat_waits_for_disk") ? 1h : kMeasureWait);
  Task<> measuring = measuring_.join(0, measure_first()).landing;
  Result<> measured = co_await with_deadline(executor_, until, "", std::move(measuring)).outcome();
  if (!measured && measured.error().code != Code::deadline) co_await std::move(measured);
}

Task<> DiskSet::measure_first() {
  Result<Disk::Space> space = co_await first().store.measure_space().outcome();
  if (!space) co_await fail(std::move(space).error());
  // Only look_at() can tell the disk from its empty mount point.
  if (space->read_only) first().health.note_space(space);
}

void DiskSet::observe(Sheet& sheet) const {
  add_disks(sheet, disks());
  for (const Slot& slot : slots_)
    add_disk_times(sheet, slot.given.name, slot.stack ? slot.stack->health.times() : DiskTimes());
  sheet.gauge("gfs_gc_pending_bytes", "In quarantine.", quarantined().bytes());
}

}  // namespace gfs::chunkserver
