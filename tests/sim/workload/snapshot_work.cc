#include "tests/sim/workload/snapshot_work.h"

#include <fmt/format.h>

#include <algorithm>

#include "tests/sim/checkers/append.h"
#include "tests/sim/checkers/durability.h"

namespace gfs::sim {

namespace {

const std::string kName = "snapshot";
constexpr std::size_t kSnapshotsMax = 12;
constexpr std::uint64_t kPiece = 32 << 10, kRecords = 512 << 10;

}  // namespace

Task<> SnapshotWork::make_or_look() {
  co_await make();
  for (std::uint64_t left = choices_.between(1, 4); left > 0 && !shared_.stopping && !shared_.snapshots.empty(); --left)
    co_await look(choices_.pick(shared_.snapshots).number);
  if (shared_.snapshots.size() > kSnapshotsMax || choices_.chance(0.3)) co_await remove();
}

KnownSnapshot* SnapshotWork::find(std::uint64_t number) {
  auto found = std::ranges::find(shared_.snapshots, number, &KnownSnapshot::number);
  return found == shared_.snapshots.end() ? nullptr : &*found;
}

Task<> SnapshotWork::make() {
  KnownSnapshot snapshot;
  snapshot.appended = choices_.chance(0.4);
  snapshot.file = choices_.below(snapshot.appended ? shared_.plan.append_files : shared_.plan.data_files);
  // Writes acknowledged by the primary alone may be lost with it.
  if (!snapshot.appended && shared_.history.lone.contains(snapshot.file)) co_return;
  std::string source = snapshot.appended ? append_path(snapshot.file) : data_path(snapshot.file);
  const bool of_another = !shared_.snapshots.empty() && choices_.chance(0.2);
  if (of_another) {
    snapshot = choices_.pick(shared_.snapshots);
    source = snapshot.path;
    snapshot.name.clear();
  }
  std::string below;  // the path of the file in the copy
  if (!of_another && choices_.chance(0.3)) {
    below = source.substr(source.rfind('/'));
    source.resize(source.size() - below.size());
  }
  const std::uint64_t number = snapshot.number = ++shared_.last_snapshot;
  if (choices_.chance(0.5)) {
    snapshot.name = fmt::format("s{}", number);
    snapshot.top = "/.snapshots/" + snapshot.name;
  } else {
    co_await filesystem_.make_directory("/snap", true);
    snapshot.top = fmt::format("/snap/{}", number);
  }
  snapshot.path = snapshot.top + below;
  const Instant asked = world_.now();
  std::string target = snapshot.name.empty() ? snapshot.top : snapshot.name;
  (void)co_await filesystem_.create_snapshot(std::move(source), std::move(target));
  if (!of_another) {
    snapshot.asked = snapshot.moment = asked;
    snapshot.made = world_.now();
  }
  if (shared_.history.last_loss < snapshot.asked) shared_.snapshots.push_back(std::move(snapshot));
}

Task<> SnapshotWork::look(std::uint64_t number) {
  KnownSnapshot* snapshot = find(number);
  if (snapshot == nullptr) co_return;
  std::uint64_t offset = 0;
  if (snapshot->appended) {
    offset = shared_.appends.starts[snapshot->file];
  } else {
    std::vector<std::uint64_t> places{0};
    for (std::uint64_t id : shared_.history.by_file[snapshot->file])
      places.push_back(shared_.history.writes[id - 1].offset / kPiece * kPiece);
    for (const auto& [place, bytes] : snapshot->seen) places.insert(places.end(), 3, place);
    offset = choices_.pick(places);
  }
  const std::uint64_t size = snapshot->appended ? kRecords : kPiece;
  const Instant asked = snapshot->asked;
  const std::string path = snapshot->path;
  if (snapshot->appended && shared_.plan.append_kept > 0)
    offset = std::max(offset, (co_await filesystem_.stat(path)).begin);
  std::shared_ptr<client::File> file = co_await filesystem_.open(path, client::Filesystem::Open::read);
  const Bytes got = co_await file->read(offset, size);
  snapshot = find(number);
  if (snapshot == nullptr) co_return;
  // A power cut of all machines may have lost unsynced writes of the snapshot, as of any file.
  if (shared_.history.last_loss >= asked) {
    std::erase_if(shared_.snapshots, [&](const KnownSnapshot& one) { return one.path == snapshot->path; });
    co_return;
  }
  auto [seen, first] = snapshot->seen.emplace(offset, got.view());
  if (!first && seen->second != got.view()) {
    const auto differs = std::mismatch(seen->second.begin(), seen->second.end(), got.view().begin(), got.view().end());
    shared_.history.found(
        kName, fmt::format("{} at {}: {} bytes were read, {} before, and they differ from byte {} on", snapshot->path,
                           offset, got.size(), seen->second.size(), differs.first - seen->second.begin()));
    co_return;
  }
  snapshot->appended ? check_records(*snapshot, offset, got) : check_data(*snapshot, offset, got);
}

void SnapshotWork::check_data(KnownSnapshot& snapshot, std::uint64_t offset, const Bytes& got) {
  const std::uint64_t known = std::min<std::uint64_t>(kPiece, got.size() / kCell * kCell);
  for (std::uint64_t at = 0; at + kCell <= known; at += kCell) {
    const std::int64_t writer = writer_of(got.data() + at, offset + at);
    if (writer <= 0 || static_cast<std::uint64_t>(writer) > shared_.history.writes.size()) continue;
    const WriteOp& shown = shared_.history.writes[static_cast<std::size_t>(writer - 1)];
    snapshot.moment = std::max(snapshot.moment, shown.invoked);
    if (shown.invoked <= snapshot.made) continue;
    return shared_.history.found(
        kName, fmt::format("{} at {} shows operation {}, begun after it was made", snapshot.path, offset + at, writer));
  }
  if (known > 0) check_read(shared_.history, snapshot.file, offset, known, got, snapshot.moment);
}

void SnapshotWork::check_records(KnownSnapshot& snapshot, std::uint64_t offset, const Bytes& got) {
  const Parsed parsed = parse_records(got.view(), offset);
  check_seen(shared_.history, shared_.appends, snapshot.file, parsed);
  std::set<RecordName> there;
  for (const Placed& placed : parsed.records) {
    there.insert(placed.name);
    auto op = shared_.appends.ops.find(placed.name);
    if (op == shared_.appends.ops.end() || op->second.invoked <= snapshot.made) continue;
    shared_.history.found(kName,
                          fmt::format("{} has {}, appended after it was made", snapshot.path, placed.name.text()));
  }
  for (const auto& [name, op] : shared_.appends.ops) {
    if (name.file != snapshot.file || op.fate != Fate::ok || op.ended >= snapshot.asked || there.contains(name))
      continue;
    if (op.offset < offset) continue;  // the file had let go of it
    const bool beyond = op.offset + op.size > offset + got.size();
    if (beyond && got.size() == kRecords) continue;  // not read
    shared_.history.found(kName, fmt::format("{} lacks {}, acknowledged at {} before the request for the snapshot",
                                             snapshot.path, name.text(), op.offset));
  }
}

Task<> SnapshotWork::remove() {
  if (shared_.snapshots.empty()) co_return;
  const std::size_t gone = choices_.below(shared_.snapshots.size());
  const KnownSnapshot snapshot = std::move(shared_.snapshots[gone]);
  shared_.snapshots.erase(shared_.snapshots.begin() + static_cast<std::ptrdiff_t>(gone));
  if (snapshot.name.empty()) {
    (void)co_await filesystem_.remove(snapshot.top, true);
  } else {
    (void)co_await filesystem_.remove_snapshot(snapshot.name);
  }
}

}  // namespace gfs::sim
