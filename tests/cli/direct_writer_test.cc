// A download that bypasses the page cache gives the same file as one that does not.
#include "client_cli/transfer/local/direct_writer.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <boost/filesystem.hpp>
#include <fstream>
#include <sstream>

#include "client_cli/transfer/local/local_files.h"

namespace gfs::transfer {
namespace {

namespace fs = boost::filesystem;

struct DirectWriterTest : testing::Test {
  DirectWriterTest() {
    for (std::size_t i = 0; i < content.size(); ++i) content[i] = static_cast<char>(i * 7 + i / 251);
  }
  ~DirectWriterTest() override { fs::remove(path); }
  std::string stored() const { return (std::ostringstream() << std::ifstream(path).rdbuf()).str(); }

  const std::string path = (fs::temp_directory_path() / fs::unique_path()).string();
  std::string content = std::string(4'500'001, '\0');
};

TEST_F(DirectWriterTest, PiecesOfAnySizeGiveTheWholeFile) {
  Result<NewLocalFile> target = NewLocalFile::begin(path, {}, {});
  ASSERT_TRUE(target);
  target->expect(std::uint64_t{1} << 30);
  for (std::size_t at = 0; at < content.size(); at += 700'001) ASSERT_TRUE(target->write(content.substr(at, 700'001)));
  ASSERT_TRUE(target->end() && target->appear());
  EXPECT_TRUE(stored() == content);
}

// An unaligned position makes the file system refuse the first direct write.
TEST_F(DirectWriterTest, ARefusedWriteIsRepeatedThroughThePageCache) {
  const int descriptor = ::open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
  ASSERT_EQ(write_fully(descriptor, "x"), 0);
  (void)::fcntl(descriptor, F_SETFL, O_DIRECT);
  DirectWriter writer(descriptor);
  EXPECT_EQ(writer.write(content), 0);
  EXPECT_EQ(writer.finish(), 0);
  ::close(descriptor);
  EXPECT_TRUE(stored() == "x" + content);
}

}  // namespace
}  // namespace gfs::transfer
