// startup_bench DIR [--chunks N] [--keep]: cat:C16, the start time of a chunkserver's disk. It writes the metadata of N
// chunks of 64 MiB into DIR (with empty data files, as the start does not read them), and opens a store on them,
// without and with its index, with a warm page cache and, if permitted, with a cold one. Prints figures; asserts
// nothing. DIR must be empty or missing. It is removed at the end, except with --keep.
#include <fcntl.h>
#include <fmt/format.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <string>
#include <string_view>
#include <vector>

#include "base/disk/posix_disk.h"
#include "base/log.h"
#include "base/random.h"
#include "base/runtime/event_loop.h"
#include "base/runtime/task_group.h"
#include "chunkserver/store/chunk_store.h"

namespace gfs::chunkserver {
namespace {

double cpu_seconds() {
  rusage usage{};
  getrusage(RUSAGE_SELF, &usage);
  auto seconds = [](const timeval& time) {
    return static_cast<double>(time.tv_sec) + static_cast<double>(time.tv_usec) / 1e6;
  };
  return seconds(usage.ru_utime) + seconds(usage.ru_stime);
}

void fill(const std::string& directory, std::uint64_t chunks) {
  Random random(1);
  ChunkMeta meta{.version = {3}, .serial = {17}, .length = kChunkSize, .fence = {3}};
  meta.checksums.resize(kBlocks);
  for (std::uint64_t i = 1; i <= chunks; ++i) {
    meta.handle = {i};
    meta.lsn = i;
    for (std::uint32_t& checksum : meta.checksums) checksum = static_cast<std::uint32_t>(random.next());
    const std::string path = directory + "/" + meta_path(meta.handle);
    if (i <= 256) std::filesystem::create_directories(directory + "/" + chunk_folder(meta.handle));
    std::ofstream(path, std::ios::binary) << encode_meta(meta);
    std::ofstream(directory + "/" + data_path(meta.handle), std::ios::binary);
  }
}

// The longest time that the loop was blocked.
Task<> watch(Executor& loop, Duration& longest) {
  for (Instant before = loop.now();;) {
    co_await loop.sleep(1ms);
    longest = std::max(longest, loop.now() - before);
    before = loop.now();
  }
}

bool forget_page_cache() {
  sync();
  const int drop = ::open("/proc/sys/vm/drop_caches", O_WRONLY | O_CLOEXEC);
  const bool dropped = drop >= 0 && ::write(drop, "3", 1) == 1;
  if (drop >= 0) ::close(drop);
  return dropped;
}

void open(const std::string& directory, const char* how) {
  EventLoop loop;
  Result<std::unique_ptr<PosixDisk>> disk = PosixDisk::open(directory, loop, {});
  if (!disk) std::exit(1);
  ChunkStore store(loop, **disk, {});
  const auto begun = std::chrono::steady_clock::now();
  const double cpu = cpu_seconds();
  Duration longest{};
  TaskGroup watcher;
  watcher.spawn(watch(loop, longest));
  Result<> opened = loop.run(store.open());
  const std::chrono::duration<double> took = std::chrono::steady_clock::now() - begun;
  if (!opened) {
    fmt::print(stderr, "startup_bench: {}\n", opened.error().text());
    std::exit(1);
  }
  fmt::print("startup  {} chunks, {}: {:.2f} s, {:.2f} s of CPU, the loop was busy for {} ms at most\n",
             store.chunks().count(), how, took.count(), cpu_seconds() - cpu, to_ms(longest));
  longest = {};
  const auto closing = std::chrono::steady_clock::now();
  (void)loop.run(store.close());
  const std::chrono::duration<double> closed = std::chrono::steady_clock::now() - closing;
  fmt::print("         closed in {:.2f} s, the loop was busy for {} ms at most\n", closed.count(), to_ms(longest));
}

int run(const std::string& directory, std::uint64_t chunks, bool keep) {
  log::set_level(log::Level::warn);
  if (std::filesystem::exists(directory) && !std::filesystem::is_empty(directory)) {
    fmt::print(stderr, "startup_bench: {} is not empty\n", directory);
    return 2;
  }
  fill(directory, chunks);
  open(directory, "without an index, from the page cache");
  open(directory, "with an index, from the page cache");
  if (forget_page_cache()) open(directory, "with an index, from the disk");
  std::filesystem::remove(directory + "/" + kIndexPath);
  if (forget_page_cache()) open(directory, "without an index, from the disk");
  if (!keep) std::filesystem::remove_all(directory);
  return 0;
}

}  // namespace
}  // namespace gfs::chunkserver

int main(int argc, char** argv) {
  const std::vector<std::string_view> words(argv + 1, argv + argc);
  std::uint64_t chunks = 500'000;
  bool keep = false, good = !words.empty();
  for (std::size_t i = 1; i < words.size(); ++i) {
    if (words[i] == "--keep") {
      keep = true;
    } else if (words[i] == "--chunks" && i + 1 < words.size()) {
      chunks = std::strtoull(words[++i].data(), nullptr, 10);
    } else {
      good = false;
    }
  }
  if (!good) {
    std::fputs("Usage: startup_bench DIR [--chunks N] [--keep]\n", stderr);
    return 2;
  }
  return gfs::chunkserver::run(std::string(words[0]), chunks, keep);
}
