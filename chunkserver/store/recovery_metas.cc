// Recovery, metadata: finds out which chunks there are, from the index and from the metadata files that are not in it.
#include <algorithm>

#include "base/log.h"
#include "base/probe.h"
#include "chunkserver/store/recovery.h"

namespace gfs::chunkserver {

namespace {

constexpr std::size_t kFoldersAtOnce = 4;
constexpr std::size_t kChunksAtOnce = 16384;  // per turn of the loop, because clients may be served meanwhile

}  // namespace

Task<> Recovery::read_index() {
  Result<> taken = co_await take_index().outcome();
  if (taken) co_return;
  if (taken.error().code == Code::overloaded) co_await std::move(taken);  // says nothing about the index
  // Without the index in memory, later changes could not be struck from the file.
  log::warn("index_ignored", {{"reason", taken.error().text()}, {"then", "all metadata files are read"}});
  store_.chunks_.clear();
  co_await store_.core_.index.remove();
}

Task<> Recovery::take_index() {
  const bool there = co_await store_.core_.index.open();
  if (!there) co_return;
  Lsn through = 0;
  while (std::optional<IndexPage> page = co_await store_.core_.index.read()) {
    through = std::max(through, page->through);
    take_page(*page);
    co_await store_.core_.executor.sleep(Duration::zero());
  }
  if (journal_.last_without_index() > through)
    co_await fail(Code::wrong_version, "index: an older program without an index has changed the directory since");
  last_lsn_ = std::max(last_lsn_, through);
  const Lsn first_segment = journal_.first_segment();
  if (first_segment == 0 || first_segment > through + 1) {
    co_await fail(Code::corrupt, "index: it ends at lsn {}, but the journal begins at {}", through, first_segment);
  }
}

void Recovery::take_page(const IndexPage& page) {
  for (ChunkHandle handle : page.struck) store_.chunks_.remove(handle);
  for (const IndexedChunk& chunk : page.chunks) {
    last_lsn_ = std::max(last_lsn_, chunk.meta.lsn);
    store_.chunks_.add(chunk);
  }
}

Task<> Recovery::read_metas() {
  std::vector<Disk::Entry> folders = co_await store_.core_.disk.list("chunks");
  std::vector<std::string> paths;
  for (const Disk::Entry& folder : folders) {
    const bool ours = folder.is_directory && folder.name.size() == 2 &&
                      folder.name.find_first_not_of("0123456789abcdef") == std::string::npos;
    if (!ours) {
      log::warn("foreign_file_ignored", {{"path", "chunks/" + folder.name}});
      continue;
    }
    paths.push_back("chunks/" + folder.name);
  }
  for (std::size_t i = 0; i < paths.size(); i += kFoldersAtOnce) {
    std::vector<Task<>> batch;
    for (std::size_t j = i; j < std::min(paths.size(), i + kFoldersAtOnce); ++j) batch.push_back(list_folder(paths[j]));
    std::vector<Result<>> done = co_await all_of(std::move(batch));
    for (Result<>& one : done) co_await std::move(one);
  }
  const std::vector<MetaFile> files = co_await not_indexed();
  if (store_.core_.index.there() && !files.empty()) PROBE("a start read metadata files that the index did not have");
  for (std::size_t i = 0; i < files.size(); i += kFilesAtOnce) {
    std::vector<Task<>> batch;
    for (std::size_t j = i; j < std::min(files.size(), i + kFilesAtOnce); ++j) batch.push_back(read_meta(files[j]));
    std::vector<Result<>> done = co_await all_of(std::move(batch));
    for (Result<>& one : done) co_await std::move(one);
  }
}

Task<> Recovery::list_folder(std::string folder) {
  // Only files that will be read need their sizes, and getting a size costs a system call.
  Result<std::vector<Disk::Entry>> sized = fail(Code::not_found, "not listed");
  if (!store_.core_.index.there()) sized = co_await store_.core_.disk.list(folder).outcome();
  const bool has_sizes = sized.has_value();  // one bad inode fails that listing
  std::vector<Disk::Entry> entries = std::move(sized).value_or(std::vector<Disk::Entry>());
  if (!has_sizes) entries = co_await store_.core_.disk.list_names(folder);
  for (const Disk::Entry& entry : entries) {
    std::optional<ChunkHandle> handle = handle_in_name(entry.name, ".meta");
    if (handle && !entry.is_directory && chunk_folder(*handle) == folder) {
      metas_.push_back({*handle, has_sizes ? entry.size : kMetaSizeMax + 1});
    } else if ((handle_in_name(entry.name, ".meta.tmp") || handle_in_name(entry.name, ".data.tmp")) &&
               !entry.is_directory) {
      std::string path = folder + "/" + entry.name;
      co_await store_.core_.disk.remove(path);
    } else if (std::optional<ChunkHandle> copy = handle_in_name(entry.name, ".copy"); copy && !entry.is_directory) {
      if (chunk_folder(*copy) == folder) copies_.insert(*copy);
    } else if (std::optional<ChunkHandle> fork = handle_in_name(entry.name, ".fork"); fork && !entry.is_directory) {
      if (chunk_folder(*fork) == folder) forks_.insert(*fork);
    } else if (!handle_in_name(entry.name, ".data") || entry.is_directory) {
      log::warn("foreign_file_ignored", {{"path", folder + "/" + entry.name}});
    }
  }
}

// The metadata files to read, sorted by folder. Chunks that are in the index but have no file are dropped.
Task<std::vector<Recovery::MetaFile>> Recovery::not_indexed() {
  std::vector<MetaFile> files = std::move(metas_);
  if (store_.chunks_.count() == 0) co_return files;
  std::ranges::sort(files, {}, &MetaFile::handle);
  std::vector<MetaFile> unknown;
  auto file = files.begin();
  for (std::vector<ChunkHandle> held = store_.chunks_.handles({}, kChunksAtOnce); !held.empty();
       held = store_.chunks_.handles(held.back(), kChunksAtOnce)) {
    for (const ChunkHandle handle : held) {
      for (; file != files.end() && file->handle < handle; ++file) unknown.push_back(*file);
      const bool has_file = file != files.end() && file->handle == handle;
      if (has_file) ++file;
      if (!has_file) store_.chunks_.remove(handle);
    }
    if (held.size() == kChunksAtOnce) co_await store_.core_.executor.sleep(Duration::zero());
  }
  unknown.insert(unknown.end(), file, files.end());
  std::ranges::sort(unknown, {}, [](const MetaFile& one) { return std::pair(one.handle.value & 0xff, one.handle); });
  co_return unknown;
}

// A metadata file that fails verification costs its chunk (unless the journal has it), not the server. Reads exactly
// the file's size if that is known: then cached pages are returned at once.
Task<> Recovery::read_meta(MetaFile named) {
  const ChunkHandle handle = named.handle;
  std::string path = meta_path(handle);
  Result<std::shared_ptr<File>> file = co_await store_.core_.disk.open(path, Disk::Mode::read).outcome();
  Result<Bytes> bytes;
  if (file) bytes = co_await (*file)->read(0, std::min<std::uint64_t>(named.size, kMetaSizeMax + 1)).outcome();
  if (!file) bytes = fail(std::move(file).error());
  const bool keep = store_.chunks_.has_room_for_checksums();
  const MetaPart part = keep ? MetaPart::all : MetaPart::without_checksums;
  Result<ChunkMeta> meta = bytes ? decode_meta(*bytes, handle, part) : Result<ChunkMeta>(fail(bytes.error()));
  // Not a loss: the file was written by a newer program, or could not be read now.
  if (!meta && (meta.error().code == Code::wrong_version || meta.error().code == Code::overloaded))
    co_await fail(std::move(meta).error());
  if (!meta) {
    lose(handle, meta.error());
    co_return;
  }
  store_.chunks_.add({*meta, !meta->records.empty()});
  last_lsn_ = std::max(last_lsn_, meta->lsn);
  if (keep) {
    Chunk* chunk = store_.chunks_.look_up(handle);
    chunk->checksums = std::move(meta->checksums);
    chunk->records = std::move(meta->records);
    store_.chunks_.note_loaded(chunk);
  }
  // The previous process may have ended between the file's rename and the sync of its folder.
  store_.checkpoints_.note_unsynced(chunk_folder(handle));
  if (store_.core_.index.there()) store_.core_.index.missing().insert(handle);
}

}  // namespace gfs::chunkserver
