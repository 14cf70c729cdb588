#include "tests/sim/mirror/mirror_checker.h"

#include <filesystem>
#include <fstream>
#include <sstream>

#include "client_cli/client/record_reader.h"
#include "client_cli/transfer/paths.h"
#include "tests/sim/mirror/contents.h"
#include "tests/sim/mirror/in_place_writers.h"

namespace gfs::sim {

namespace {

using transfer::ClusterFile;
using transfer::Content;

char kind_of(const std::string& name) { return transfer::base_name(name).front(); }

// Reads a copy on a disk as a file of the cluster is read, in which everything has been written.
Task<client::Written> read_written(Content& file, std::uint64_t offset, std::uint64_t chunk_size) {
  if (auto* in_cluster = dynamic_cast<ClusterFile*>(&file)) co_return co_await in_cluster->file().read_written(offset);
  co_return client::Written{offset, co_await file.read(offset, chunk_size - offset % chunk_size)};
}

}  // namespace

std::unique_ptr<transfer::Target> MirrorChecker::as_target(Side& side) const {
  return side.target(side.world, side.disk.empty() ? &side.admin() : nullptr);
}

Task<MirrorChecker::Entries> MirrorChecker::entries_of(Side& side, bool with_kept) const {
  const std::unique_ptr<transfer::Target> tree = as_target(side);
  Entries all;
  for (const std::string& top : {std::string(), mirror::kKeptName}) {
    std::string after;
    for (bool more = top.empty() || (with_kept && co_await tree->find(top)); more; more = !after.empty()) {
      transfer::Page page = co_await tree->list(top, after);
      for (const transfer::Entry& entry : page.entries) {
        if (!top.empty() || !mirror::is_reserved(entry.name)) all.emplace(entry.name, entry);
      }
      after = std::move(page.next);
    }
  }
  co_return all;
}

Task<Bytes> MirrorChecker::read_copy(std::string name) const {
  const std::unique_ptr<transfer::Target> tree = as_target(target_);
  const std::unique_ptr<Content> file = co_await tree->open(std::move(name), false);
  co_return co_await file->read(0, file->size());
}

Task<> MirrorChecker::watch() {
  while (true) {
    co_await target_.world.sleep(1s);
    const Result<Entries> entries = co_await entries_of(target_).outcome();
    if (!entries) continue;
    for (const auto& [name, entry] : *entries) {
      if (entry.type == bus::FileType::file && !whole_.contains(entry.inode)) (void)co_await inspect(entry).outcome();
    }
  }
}

Task<> MirrorChecker::inspect(transfer::Entry entry) {
  const char kind = kind_of(entry.name);
  if (entry.name == kDatabase) co_return co_await inspect_database();
  if (entry.name == kRewritten) co_return co_await inspect_rewritten();
  if (kind == 'l') co_return co_await inspect_log(std::move(entry));
  if (kind == 't' || kind == 'u' || kind == 'b') co_return;
  const Bytes bytes = co_await read_copy(entry.name);
  if (const std::string why = why_not_whole(bytes.view()); !why.empty()) found(entry.name + " is not whole: " + why);
  ++files_checked_;
  if (target_.disk.empty()) whole_.insert(entry.inode);
}

Task<> MirrorChecker::inspect_rewritten() {
  const std::unique_ptr<transfer::Target> tree = as_target(target_);
  const std::optional<transfer::Entry> before = co_await tree->find(kRewritten);
  const Bytes bytes = co_await read_copy(kRewritten);
  const std::optional<transfer::Entry> after = co_await tree->find(kRewritten);
  if (!before || !after || before->inode != after->inode || before->incomplete != after->incomplete) co_return;
  if (after->incomplete) {
    if (had_whole_rewritten_ && !may_show_open_file) found("an open file has replaced a whole version");
    co_return;
  }
  if (const std::string why = why_not_whole(bytes.view()); !why.empty()) found(kRewritten + " is not whole: " + why);
  had_whole_rewritten_ = true;
}

Task<> MirrorChecker::inspect_database() {
  const std::unique_ptr<transfer::Target> tree = as_target(target_);
  const std::optional<transfer::Entry> before = co_await tree->find(kDatabase);
  const Bytes database = co_await read_copy(kDatabase);
  const Bytes journal = co_await tree->find(kDatabaseJournal) ? co_await read_copy(kDatabaseJournal) : Bytes();
  const std::optional<transfer::Entry> after = co_await tree->find(kDatabase);
  if (!before || !after || before->inode != after->inode) co_return;
  if (const std::string why = why_not_recoverable(database.view(), journal.view()); !why.empty())
    found("the database is corrupt: " + why);
}

void MirrorChecker::inspect_database_on_disk() {
  const auto read = [this](const std::string& name) {
    std::ostringstream bytes;
    bytes << std::ifstream(target_.disk + "/" + name).rdbuf();
    return std::move(bytes).str();
  };
  if (!std::filesystem::exists(target_.disk + "/" + kDatabase)) return;
  if (const std::string why = why_not_recoverable(read(kDatabase), read(kDatabaseJournal)); !why.empty())
    found("the database is corrupt between two steps: " + why);
}

Task<std::set<std::uint64_t>> MirrorChecker::ids_in_target(bool with_kept) {
  std::set<std::uint64_t> ids;
  for (const auto& [name, entry] : co_await entries_of(target_, with_kept)) {
    if (entry.is_plain_file() && (kind_of(name) == 'f' || kind_of(name) == 'x'))
      ids.insert(number_at((co_await read_copy(name)).view(), 0));
  }
  co_return ids;
}

Task<> MirrorChecker::inspect_log(transfer::Entry entry) {
  const std::unique_ptr<transfer::Target> tree = as_target(target_);
  std::unique_ptr<Content> opened = co_await tree->read_log(entry.name);
  // On a disk, the records before the last missed bytes have no known offsets.
  std::uint64_t missed = 0, placed_from = 0;
  if (!target_.disk.empty()) {
    std::unique_ptr<Content> file = co_await tree->open(entry.name, false);
    missed = opened->size() - file->size();
    placed_from = opened->begin() - missed;
    opened = std::move(file);
  }
  Content& log = *opened;
  const auto* in_cluster = dynamic_cast<ClusterFile*>(&log);
  std::uint64_t from_start = 0;
  std::uint64_t& read_to = in_cluster != nullptr ? read_to_[in_cluster->info().inode] : from_start;
  if (read_to >= log.size()) co_return;
  const auto source = [&](std::uint64_t offset) { return read_written(log, offset, target_.plan.chunk_size); };
  client::RecordReader reader(target_.world, source, read_to);
  std::set<std::uint64_t> ids;
  std::uint64_t skipped = 0;
  while (const std::optional<client::Record> record = co_await reader.next()) {
    const std::uint64_t id = number_at(record->bytes.view(), 0);
    if (!ids.insert(id).second) found(fmt::format("{} has record {} twice", entry.name, id));
    if (const std::uint64_t at = record->offset + missed; record->offset >= placed_from) {
      const std::uint64_t first = offsets_.try_emplace(id, at).first->second;
      if (first != at) found(fmt::format("{} has record {} at {} and at {}", entry.name, id, first, at));
    }
    // The source has zeros between records if a sync has raced with a truncation.
    const std::uint64_t from = std::max(read_to, log.begin());
    if (std::exchange(skipped, reader.skipped()) != reader.skipped()) {
      const Bytes between = co_await log.read(from, record->offset - from);
      if (between.view().find_first_not_of('\0') != std::string_view::npos)
        found(fmt::format("{} has a partial record before byte {}", entry.name, record->offset));
    }
    read_to = record->after;
  }
}

void MirrorChecker::check_offsets(const std::map<std::uint64_t, client::Appended>& acknowledged) {
  for (const auto& [id, offset] : offsets_) {
    const auto known = acknowledged.find(id);
    if (known == acknowledged.end()) continue;
    const std::uint64_t expected = target_.disk.empty() ? known->second.address : known->second.offset;
    if (expected != offset)
      return found(fmt::format("record {} is at {} in the source and at {} in the target", id, expected, offset));
  }
}

Task<std::string> MirrorChecker::difference(bool exact, std::string ignored) {
  Entries ours = co_await entries_of(source_), theirs = co_await entries_of(target_);
  const std::unique_ptr<transfer::Target> tree = as_target(target_);
  // A writer that has failed leaves its file open.
  const auto is_beside = [this](const transfer::Entry& entry, const transfer::Entry& there) {
    return entry.incomplete && !entry.log && !there.incomplete && !may_show_open_file;
  };
  const auto is_ignored = [&](const auto& one) {
    return !ignored.empty() && mirror::is_at_or_below(one.first, ignored);
  };
  std::erase_if(ours, is_ignored);
  std::erase_if(theirs, is_ignored);
  for (const auto& [name, entry] : theirs) {
    if (exact && !ours.contains(name)) co_return name + " is only in the target";
  }
  for (const auto& [name, entry] : ours) {
    const auto copy = theirs.find(name);
    if (copy == theirs.end()) co_return name + " is missing in the target";
    const transfer::Entry& there = copy->second;
    if (there.type != entry.type || there.target != entry.target) co_return name + " is something else in the target";
    const std::int64_t mode = tree->storable(entry).mode;
    if (mode != bus::Attributes::kKeep && mode != there.attributes.mode && !is_beside(entry, there))
      co_return name + " has another mode in the target";
  }
  for (const auto& [name, entry] : ours) {
    if (entry.type != bus::FileType::file) continue;
    const std::string beside = mirror::kOpenName + "/" + name;
    const bool has_open_copy = (co_await tree->find(beside)).has_value();
    if (has_open_copy && !is_beside(entry, theirs.at(name))) co_return name + " is closed, but has an open copy";
    if (!entry.incomplete && !entry.log && theirs.at(name).incomplete) co_return name + " is incomplete in the target";
    if (std::string differs = co_await compare_bytes(name, has_open_copy ? beside : name); !differs.empty())
      co_return differs;
  }
  co_return std::string();
}

Task<std::string> MirrorChecker::compare_bytes(std::string name, std::string place) {
  const auto positions = target_.disk.empty() ? ClusterFile::Positions::addresses : ClusterFile::Positions::offsets;
  const std::unique_ptr<ClusterFile> original =
      co_await ClusterFile::open(source_.admin(), transfer::join(source_.top, name), positions);
  if (!original) co_await fail(Code::not_found, "{} is gone", name);
  const std::unique_ptr<transfer::Target> tree = as_target(target_);
  if (!original->info().appends) {
    const std::unique_ptr<Content> copy = co_await tree->open(std::move(place), false);
    const Bytes bytes = co_await original->read(0, original->size());
    co_return bytes == co_await copy->read(0, copy->size()) ? "" : name + " has other bytes in the target";
  }
  const std::unique_ptr<Content> copy = co_await tree->read_log(std::move(place));
  if (!target_.disk.empty() && copy->begin() > original->begin())
    co_return name + " lacks retained bytes in the target";
  for (std::uint64_t offset = original->begin();;) {
    const client::Written ours = co_await original->file().read_written(offset);
    client::Written theirs{ours.offset, {}};
    if (target_.disk.empty()) {
      theirs = co_await read_written(*copy, offset + ours.missed, target_.plan.chunk_size);
    } else {
      const std::uint64_t at = ours.bytes.empty() ? std::max(offset, original->size()) : ours.offset;
      theirs.bytes = co_await copy->read(at, std::max<std::size_t>(ours.bytes.size(), 1));
    }
    if (ours.bytes != theirs.bytes || (!ours.bytes.empty() && ours.offset != theirs.offset)) {
      co_return fmt::format("{} differs after byte {}; it has {} bytes in the source and {} in the target", name,
                            offset, original->size(), copy->size());
    }
    if (ours.bytes.empty()) co_return std::string();
    offset = ours.offset + ours.bytes.size();
  }
}

void MirrorChecker::found(const std::string& what) {
  violations_.push_back(
      fmt::format("mirror: at {:.1f} s: {}", to_seconds(source_.world.now().time_since_epoch()), what));
}

}  // namespace gfs::sim
