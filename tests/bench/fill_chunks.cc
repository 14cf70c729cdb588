// fill_chunks COUNT MASTER CHUNKSERVER...: adds files of one chunk each to the directories of a stopped cluster with one
// master. It is for cold_chunks_bench.py, because writing millions of chunks through a cluster takes hours.
//
// Each chunk has one zero byte. To save time and space, equal files are hard links, and the chunkservers share their
// folders of chunks, except those into which the next few chunks will go.
#include <sys/mount.h>

#include <filesystem>
#include <fstream>
#include <span>

#include "base/check.h"
#include "base/disk/posix_disk.h"
#include "base/encoding/crc32c.h"
#include "base/runtime/event_loop.h"
#include "chunkserver/format/chunk_format.h"
#include "chunkserver/journal/index_page.h"
#include "master/log/checkpoint/checkpointer.h"
#include "master/log/recovery/identity.h"

namespace gfs::bench {
namespace {

namespace fs = std::filesystem;

constexpr std::uint64_t kFilesPerDirectory = 1000, kFolders = 256, kOwnFolders = 16;

class Filler {
 public:
  explicit Filler(std::span<char*> servers) : servers_(servers.begin(), servers.end()) {}

  Task<> run(EventLoop& loop, std::string directory, std::uint64_t count) {
    Random random(1);
    const std::unique_ptr<PosixDisk> disk = co_await PosixDisk::open(directory, loop, {});
    const master::Identity identity = co_await master::load_identity(*disk);
    master::LogStore log(*disk, random, {});
    master::CheckpointStore store(loop, *disk, random);
    master::Checkpointer checkpointer(loop, store, log, state_, {});
    co_await checkpointer.recover(identity.cluster, identity.epoch);
    for (const auto& [id, server] : state_.servers()) members_.push_back(id);
    last_ = {state_.last_handle().value + count};
    for (std::uint64_t i = 0; i < kFolders; ++i) make_folder({i});
    for (std::uint64_t first = 0; first < count; first += kFilesPerDirectory) {
      add_directory(first, std::min(count, first + kFilesPerDirectory));
      (void)co_await log.append(std::exchange(entries_, {}));
    }
    (void)co_await checkpointer.now();
  }

 private:
  bool is_shared(ChunkHandle handle) const { return (handle.value - last_.value - 1) % kFolders >= kOwnFolders; }

  void make_folder(ChunkHandle handle) const {
    const std::string name = chunkserver::chunk_folder(handle);
    for (const fs::path& server : servers_) {
      fs::create_directories(server / name);
      if (server == servers_.front() || !is_shared(handle)) continue;
      const bool bound =
          mount((servers_.front() / name).c_str(), (server / name).c_str(), nullptr, MS_BIND, nullptr) == 0;
      CHECK(bound, "fill_chunks runs in a mount namespace of its own");
    }
  }

  InodeId apply(master::OpBody body) {
    master::Op op{{.time = state_.last_time()}, std::move(body)};
    entries_.push_back(master::encode_op(op));
    return state_.apply(op).info.inode;
  }

  void add_directory(std::uint64_t first, std::uint64_t end) {
    apply(master::MakeDirectoryOp{fmt::format("/{}", first)});
    fs::path data;
    chunkserver::IndexPage page;
    for (std::uint64_t number = first; number < end; ++number) {
      const InodeId file = apply(master::CreateFileOp{fmt::format("/{}/IMG_{:08}.jpg", first, number), 3});
      const ChunkHandle handle = state_.last_handle().next();
      const ServerId primary = members_[number % members_.size()];
      apply(master::AllocateChunkOp{file, 0, handle, members_, primary});
      apply(master::ActivateOp{handle, Version{1}});
      apply(master::SetSizeOp{.inode = file, .size = 1, .complete = true});
      const std::string content(1, '\0');
      const chunkserver::ChunkMeta meta{.handle = handle,
                                        .version = {1},
                                        .primary = primary,
                                        .serial = {1},
                                        .length = 1,
                                        .lsn = 1,
                                        .fence = {1},
                                        .fenced_primary = primary,
                                        .checksums = {crc32c(content)}};
      data = store(handle, chunkserver::data_path(handle), content, data);
      store(handle, chunkserver::meta_path(handle), chunkserver::encode_meta(meta), {});
      page.chunks.push_back({meta});
    }
    const std::string encoded = chunkserver::encode_index_page(page);
    for (const fs::path& server : servers_) std::ofstream(server / "index", std::ios::app) << encoded;
  }

  // `equal` is a file with this content, or empty. Returns such a file.
  fs::path store(ChunkHandle handle, const std::string& name, const std::string& content, fs::path equal) const {
    for (const fs::path& server : servers_) {
      if (equal.empty()) {
        equal = server / name;
        std::ofstream(equal) << content;
      } else {
        fs::create_hard_link(equal, server / name);
      }
      if (is_shared(handle)) break;
    }
    return equal;
  }

  const std::vector<fs::path> servers_;
  master::MasterState state_;
  std::vector<ServerId> members_;
  ChunkHandle last_;
  std::vector<std::string> entries_;
};

}  // namespace
}  // namespace gfs::bench

int main(int count, char** arguments) {
  if (count < 4) {
    std::fputs("usage: fill_chunks COUNT MASTER CHUNKSERVER...\n", stderr);
    return 2;
  }
  gfs::EventLoop loop;
  gfs::bench::Filler filler({arguments + 3, arguments + count});
  const gfs::Result<> filled = loop.run(filler.run(loop, arguments[2], std::strtoull(arguments[1], nullptr, 10)));
  if (!filled) std::fprintf(stderr, "%s\n", filled.error().text().c_str());
  return filled ? 0 : 1;
}
