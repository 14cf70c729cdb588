#include "tests/sim/mirror/mirror_checker.h"

#include "client_cli/client/record_reader.h"
#include "client_cli/client/transfer/paths.h"
#include "tests/sim/mirror/contents.h"

namespace gfs::sim {

namespace {

using mirror::ClusterFile;
using mirror::ClusterTree;

Task<std::map<std::string, mirror::Entry>> entries_of(Side& side) {
  ClusterTree tree(side.admin(), side.top);
  std::map<std::string, mirror::Entry> all;
  std::string after;
  do {
    mirror::Page page = co_await tree.list("", after);
    for (const mirror::Entry& entry : page.entries) {
      if (!mirror::is_reserved(entry.name)) all.emplace(entry.name, entry);
    }
    after = std::move(page.next);
  } while (!after.empty());
  co_return all;
}

Task<std::unique_ptr<ClusterFile>> open_in(Side& side, std::string name) {
  std::unique_ptr<ClusterFile> file = co_await ClusterFile::open(side.admin(), transfer::join(side.top, name));
  if (!file) co_await fail(Code::not_found, "{} is gone", name);
  co_return file;
}

}  // namespace

Task<> MirrorChecker::watch() {
  while (true) {
    co_await target_.world.sleep(1s);
    const Result<std::map<std::string, mirror::Entry>> entries = co_await entries_of(target_).outcome();
    if (!entries) continue;
    for (const auto& [name, entry] : *entries) {
      if (entry.type == bus::FileType::file && !whole_.contains(entry.inode)) (void)co_await inspect(entry).outcome();
    }
  }
}

Task<> MirrorChecker::inspect(mirror::Entry entry) {
  const char kind = transfer::base_name(entry.name).front();
  if (kind == 't') co_return;
  const std::unique_ptr<ClusterFile> file = co_await open_in(target_, entry.name);
  if (kind == 'l') co_return co_await inspect_log(*file);
  const Bytes bytes = co_await file->read(0, file->size());
  if (const std::string why = why_not_whole(bytes.view()); !why.empty()) found(entry.name + " is not whole: " + why);
  whole_.insert(file->info().inode);
}

Task<> MirrorChecker::inspect_log(ClusterFile& log) {
  std::uint64_t& read_to = read_to_[log.info().inode];
  if (read_to >= log.size()) co_return;
  const auto source = [&log](std::uint64_t offset) { return log.file().read_written(offset); };
  client::RecordReader reader(log.file().executor(), source, target_.plan.chunk_size, read_to);
  std::uint64_t skipped = 0;
  while (const std::optional<client::Record> record = co_await reader.next()) {
    const std::uint64_t id = number_at(record->bytes.view(), 0);
    const std::uint64_t first = offsets_.try_emplace(id, record->offset).first->second;
    if (first != record->offset)
      found(fmt::format("{} has record {} at {} and at {}", log.info().path, id, first, record->offset));
    // The source has zeros between records if a sync has raced with a truncation.
    const std::uint64_t from = std::max(read_to, log.begin());
    if (std::exchange(skipped, reader.skipped()) != reader.skipped()) {
      const Bytes between = co_await log.read(from, record->offset - from);
      if (between.view().find_first_not_of('\0') != std::string_view::npos)
        found(fmt::format("{} has a partial record before byte {}", log.info().path, record->offset));
    }
    read_to = record->after;
  }
}

void MirrorChecker::check_offsets(const std::map<std::uint64_t, std::uint64_t>& acknowledged) {
  for (const auto& [id, offset] : offsets_) {
    const auto known = acknowledged.find(id);
    if (known != acknowledged.end() && known->second != offset)
      return found(fmt::format("record {} is at {} in the source and at {} in the target", id, known->second, offset));
  }
}

Task<std::string> MirrorChecker::difference(bool exact, std::string ignored) {
  std::map<std::string, mirror::Entry> ours = co_await entries_of(source_), theirs = co_await entries_of(target_);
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
    const mirror::Entry& there = copy->second;
    if (there.type != entry.type || there.target != entry.target) co_return name + " is something else in the target";
    if (entry.attributes.mode != bus::Attributes::kKeep && entry.attributes.mode != there.attributes.mode)
      co_return name + " has another mode in the target";
  }
  for (const auto& [name, entry] : ours) {
    if (entry.type != bus::FileType::file) continue;
    if (std::string differs = co_await compare_bytes(name); !differs.empty()) co_return differs;
  }
  co_return std::string();
}

Task<std::string> MirrorChecker::compare_bytes(std::string name) {
  const std::unique_ptr<ClusterFile> original = co_await open_in(source_, name), copy = co_await open_in(target_, name);
  for (std::uint64_t offset = original->begin();;) {
    const client::Written ours = co_await original->file().read_written(offset);
    const client::Written theirs = co_await copy->file().read_written(offset + ours.missed);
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
