#include "client_cli/splits/split_planner.h"

#include <set>

#include "client_cli/client/filesystem_parts.h"
#include "client_cli/client/special_files.h"
#include "client_cli/client/whole/version_reader.h"
#include "client_cli/splits/split_reader.h"
#include "client_cli/transfer/jobs.h"

namespace gfs::client {
namespace {

class SplitPlanner {
 public:
  SplitPlanner(Filesystem& filesystem, SplitOptions options)
      : filesystem_(filesystem), context_(filesystem.parts().context), options_(options) {}

  // Without an inode, it takes the file that has the path now.
  Task<std::vector<PlannedSplit>> divide_file(std::string path, InodeId inode = {}) {
    const Measured found = co_await measure(std::move(path), inode);
    const std::uint64_t chunk_size = filesystem_.chunk_size();
    const std::uint64_t start = co_await start_of(found.file);
    co_await check_count(count_ + fewest_splits(found.file.size - start), found.file.path);
    std::vector<PlannedSplit> splits;
    std::vector<bus::ChunkLayout> page;
    std::uint64_t page_end = 0;
    for (std::uint64_t at = start; at < found.file.size;) {
      const std::uint64_t index = found.map.locate(at).offset / chunk_size;
      if (index >= page_end) {
        page = co_await locate(found.file, index);
        page_end = index + kPage;
      }
      const std::uint64_t rest = std::min(found.file.size, found.map.shown_size((index + 1) * chunk_size)) - at;
      const std::uint64_t length = options_.size == 0 ? rest : std::min(rest, options_.size);
      co_await check_count(++count_, found.file.path);
      PlannedSplit one{{found.file, options_.unit, at, at + length}, at, length, {}};
      if (const auto chunk = std::ranges::find(page, index, &bus::ChunkLayout::index); chunk != page.end())
        one.members = chunk->members;
      splits.push_back(std::move(one));
      at += length;
    }
    if (options_.unit == SplitUnit::lines && found.file.may_grow && !splits.empty()) {
      const std::uint64_t end = co_await end_of_lines(found.file);
      for (PlannedSplit& one : splits) {
        one.offset = std::min(one.offset, end);
        one.length = std::min(one.length, end - one.offset);
      }
    }
    co_return splits;
  }

  // Files are followed by their inodes, so that a rename after the listing neither hides nor doubles one.
  Task<std::vector<PlannedSplit>> divide_tree(std::string top) {
    const std::vector<Input> inputs = co_await list_inputs(std::move(top));
    std::set<InodeId> listed;
    for (const Input& input : inputs) listed.insert(input.inode);
    std::vector<Result<std::vector<PlannedSplit>>> files(inputs.size(), std::vector<PlannedSplit>());
    bool has_failed = false;
    const auto divide = [&](std::size_t i) -> Task<> {
      if (has_failed) co_return;
      const auto is_gone = [&] { return !files[i] && files[i].error().code == Code::not_found; };
      files[i] = co_await divide_file(inputs[i].path, inputs[i].inode).outcome();
      if (is_gone()) {  // a new file may have replaced it
        files[i] = co_await divide_file(inputs[i].path).outcome();
        if (is_gone() || (files[i] && !files[i]->empty() && listed.contains(files[i]->front().split.file.inode)))
          files[i].emplace();
      }
      has_failed = has_failed || !files[i];
    };
    co_await transfer::for_each(files.size(), kFilesAtOnce, divide);
    std::vector<PlannedSplit> splits;
    for (Result<std::vector<PlannedSplit>>& file : files) {
      if (!file) co_await fail(std::move(file));
      std::ranges::move(*file, std::back_inserter(splits));
    }
    co_return splits;
  }

 private:
  static constexpr std::uint32_t kPage = 256;  // of layouts
  static constexpr std::size_t kFilesAtOnce = 16;

  struct Input {
    std::string path;
    InodeId inode;
  };
  struct Measured {
    Split::File file;
    FileMap map;
  };

  // A million splits take most of a small machine's memory, so the sizes are checked before any split is made.
  std::uint64_t fewest_splits(std::uint64_t bytes) const {
    const std::uint64_t chunk_size = filesystem_.chunk_size();
    const std::uint64_t longest = options_.size == 0 ? chunk_size : std::min(options_.size, chunk_size);
    return (bytes + longest - 1) / longest;
  }

  static Result<> check_count(std::uint64_t splits, const std::string& path) {
    if (splits <= kSplitsMax) return {};
    return fail(Code::too_large, "{}: one call returns at most {} splits; choose larger splits or fewer files", path,
                kSplitsMax);
  }

  // Writers such as Spark use these names for markers and unfinished output.
  static bool is_input(const FileInfo& info, const std::string& top) {
    const std::string path = info.path.substr(top == "/" ? 0 : top.size());
    return info.type == FileType::file && info.special == bus::SpecialFile::none && !path.contains("/.") &&
           !path.contains("/_");
  }

  Task<std::vector<Input>> list_inputs(std::string top) {
    std::vector<Input> inputs;
    std::uint64_t splits = 0;
    std::string after;
    do {
      bus::ListTree::Reply page = co_await filesystem_.tree_page(top, after);
      for (bus::ListTree::Entry& entry : page.entries) {
        if (!is_input(entry.info, top)) continue;
        splits += fewest_splits(entry.info.size - std::min(entry.info.size, entry.info.begin));
        co_await check_count(splits, top);
        inputs.push_back({std::move(entry.info.path), entry.info.inode});
      }
      if (inputs.size() > kSplitsMax)
        co_await fail(Code::too_large, "{}: one call divides at most {} files", top, kSplitsMax);
      after = std::move(page.next);
    } while (!after.empty());
    co_return inputs;
  }

  // A later plan must begin before an unfinished last line, or it might have no split that could deliver it.
  Task<std::uint64_t> end_of_lines(Split::File file) {
    SplitReader reader(filesystem_, {file, SplitUnit::lines, file.size, file.size});
    co_await reader.open();
    co_return file.size - (co_await reader.read_line_start()).size();
  }

  Task<Measured> measure(std::string path, InodeId inode) {
    VersionReader version(filesystem_, path);
    bus::MountLook ask{.inode = inode, .path = inode.value == 0 ? path : "", .wants = bus::MountLook::kGaps};
    co_await version.open(std::move(ask), VersionReader::Use::attributes);
    const bus::MountLook::Reply& found = version.found();
    // Like a writer, the plan relies on the logged size, which a restored master has to correct first.
    if (!found.record.appends && bus::epoch_of(found.stamp) > 1) {
      bus::MountLook again{.inode = found.record.inode, .wants = bus::MountLook::kGaps | bus::MountLook::kOpenToWrite};
      co_await version.open(std::move(again), VersionReader::Use::attributes);
    }
    if (found.record.links == 0) co_await fail(Code::not_found, "{} was removed", path);
    if (found.record.type != FileType::file || found.record.special != bus::SpecialFile::none)
      co_await fail(Code::conflict, "{} was replaced while it was being divided into splits", path);
    Split::File file{.cluster = filesystem_.cluster(),
                     .inode = found.record.inode,
                     .path = path,
                     .epoch = bus::epoch_of(found.stamp),
                     .revision = found.writes.revision,
                     .size = found.record.size,
                     .synced = found.record.size,
                     .appends = found.record.appends,
                     .may_grow = (found.record.appends && !found.record.read_only) || found.writes.being_written};
    if (file.appends) co_await include_unsynced(&file, &version);
    bus::MountLook::Reply latest = version.found();
    co_await complete_gaps(&context_, &latest);
    FileMap map = map_of(filesystem_.chunk_size(), latest);
    file.first = map.shown_size(map.begin());
    co_return Measured{std::move(file), std::move(map)};
  }

  // A chunk is sealed before the next one exists, so the second look has all gaps before the end that was found.
  Task<> include_unsynced(Split::File* file, VersionReader* version) {
    const ChunkReader::End end = co_await filesystem_.parts().reader.find_end(
        file->inode, file->path, version->found().record.chunks, ChunkReader::For::reading, context_.deadline());
    if (end.in_doubt && (end.lost || file->may_grow)) co_await fail(client::unknown_end_error(file->path, end.lost));
    bus::MountLook again{.inode = file->inode, .wants = bus::MountLook::kGaps};
    co_await version->open_now(std::move(again), VersionReader::Use::attributes);
    co_await file->check_unchanged(version->found());
    file->size = end.offset();
    file->loss_stamp = end.loss_stamp;
  }

  Result<std::uint64_t> start_of(const Split::File& file) const {
    const std::uint64_t offset = options_.offset;
    if (offset == 0) return std::min(file.first, file.size);
    if (offset < file.first)
      return fail(Code::not_kept, "retention has deleted offset {} of {}; offset 0 starts at the first retained byte",
                  offset, file.path);
    if (offset > file.size)
      return fail(Code::conflict, "{} ends before offset {}: it was truncated or replaced", file.path, offset);
    return offset;
  }

  Task<std::vector<bus::ChunkLayout>> locate(Split::File file, std::uint64_t index) {
    bus::LocateForRead ask{file.inode, static_cast<std::uint32_t>(index), kPage, true};
    bus::LocateForRead::Reply page = co_await context_.master.ask(ask, "locate " + file.path, context_.deadline());
    co_return std::move(page.layout);
  }

  Filesystem& filesystem_;
  Context& context_;
  const SplitOptions options_;
  std::size_t count_ = 0;
};

}  // namespace

Task<std::vector<PlannedSplit>> plan_splits(Filesystem& filesystem, std::string path, SplitOptions options) {
  const FileInfo top = co_await filesystem.stat_at_master(co_await filesystem.real_path(std::move(path), true));
  co_await refuse_special(top);
  SplitPlanner planner(filesystem, options);
  if (top.type != FileType::directory) co_return co_await planner.divide_file(top.path);
  if (options.offset != 0) co_await fail(Code::is_a_directory, "{} is a directory, so it has no offsets", top.path);
  co_return co_await planner.divide_tree(top.path);
}

}  // namespace gfs::client
