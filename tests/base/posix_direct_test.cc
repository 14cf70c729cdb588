// Direct reads and writes of a real file leave the page cache alone. disk_contract_test.cc checks their bytes.
#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include <algorithm>

#include "base/disk/posix_disk.h"
#include "tests/base/disk_fixture.h"

namespace gfs {
namespace {

constexpr std::size_t kSize = 1 << 20;

bool any_cached(const std::string& path) {
  const int descriptor = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  void* mapped = ::mmap(nullptr, kSize, PROT_READ, MAP_SHARED, descriptor, 0);
  std::vector<unsigned char> pages(kSize / 4096);
  EXPECT_EQ(::mincore(mapped, kSize, pages.data()), 0);
  ::munmap(mapped, kSize);
  ::close(descriptor);
  return std::ranges::any_of(pages, [](unsigned char state) { return (state & 1) != 0; });
}

Task<> bypass(PosixDisk& disk) {
  const std::string path = disk.root() + "/f";
  std::shared_ptr<File> file = co_await disk.open("f", Disk::Mode::create_new);
  std::vector<Bytes> parts(2, Bytes::of(std::string(kSize / 2, 'x')));
  co_await file->write_direct(0, std::move(parts));
  EXPECT_FALSE(any_cached(path));
  EXPECT_EQ((co_await file->read_direct(0, kSize)).size(), kSize);
  EXPECT_FALSE(any_cached(path));
  EXPECT_EQ((co_await file->read(0, kSize)).size(), kSize);
  EXPECT_TRUE(any_cached(path));
}

TEST(PosixDirect, ThePageCacheStaysEmpty) {
  const std::unique_ptr<DiskWorld> world = make_posix_world();
  auto& disk = static_cast<PosixDisk&>(world->disk());
  struct stat root{};
  ASSERT_EQ(::stat(disk.root().c_str(), &root), 0);
  if (major(root.st_dev) == 0) GTEST_SKIP() << "the temporary directory is not on a block device";
  EXPECT_TRUE(world->run(bypass(disk)));
}

}  // namespace
}  // namespace gfs
