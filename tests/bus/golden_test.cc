// The bytes of every message and of the envelope: tests/bus/golden/v1/<name>.hex. They are the test vectors of
// docs/reference/protocol.md, and make every change of an encoding visible in a diff.
//
// GFS_REWRITE_GOLDEN=1 writes them, and the seeds of the codec's fuzz target (tests/fuzz/corpus/codec).
#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <sstream>
#include <string>

#include "bus/codec/codec.h"
#include "tests/bus/example_messages.h"

namespace gfs::bus {
namespace {

namespace fs = std::filesystem;

const fs::path kGolden = fs::path(GFS_SOURCE_DIR) / "tests/bus/golden" / fmt::format("v{}", kPublicProtocol);
const fs::path kCorpus = fs::path(GFS_SOURCE_DIR) / "tests/fuzz/corpus/codec";

// 16 bytes a line, in hex, and as text where they are printable.
std::string dump(std::string_view bytes) {
  std::string text;
  for (std::size_t at = 0; at < bytes.size(); at += 16) {
    std::string_view line = bytes.substr(at, 16);
    std::string shown;
    for (char c : line) {
      text += fmt::format("{:02x} ", static_cast<unsigned char>(c));
      shown += c >= ' ' && c <= '~' ? c : '.';
    }
    text += std::string(3 * (16 - line.size()), ' ') + " " + shown + "\n";
  }
  return text;
}

std::string undump(const std::string& text) {
  std::string bytes;
  std::istringstream lines(text);
  for (std::string line; std::getline(lines, line);) {
    for (std::size_t at = 0; at + 1 < line.size() && at < 48 && line[at] != ' '; at += 3)
      bytes += static_cast<char>(std::stoi(line.substr(at, 2), nullptr, 16));
  }
  return bytes;
}

std::string read(const fs::path& path) {
  std::ifstream file(path, std::ios::binary);
  return std::string(std::istreambuf_iterator<char>(file), {});
}

void write(const fs::path& path, std::string_view content) {
  fs::create_directories(path.parent_path());
  std::ofstream(path, std::ios::binary) << content;
}

bool rewriting() { return std::getenv("GFS_REWRITE_GOLDEN") != nullptr; }

fs::path golden_file(const std::string& name) { return kGolden / (name + ".hex"); }

TEST(Golden, EveryMessageHasItsBytes) {
  std::ptrdiff_t count = 0;
  each_example_message([&]<class M>(const std::string& name, const M& message) {
    SCOPED_TRACE(name);
    const std::string bytes = dump(encode(message).view());
    if (rewriting()) write(golden_file(name), bytes);
    ++count;
    ASSERT_TRUE(fs::exists(golden_file(name))) << "run with GFS_REWRITE_GOLDEN=1";
    EXPECT_EQ(bytes, read(golden_file(name)));
  });
  EXPECT_EQ(std::distance(fs::directory_iterator(kGolden), {}), count) << "a golden file belongs to no message";
}

TEST(Golden, TheBytesDecodeToTheMessage) {
  each_example_message([]<class M>(const std::string& name, const M& message) {
    SCOPED_TRACE(name);
    const Result<M> decoded = decode<M>(Bytes::of(undump(read(golden_file(name)))));
    ASSERT_TRUE(decoded.has_value()) << decoded.error().text();
    EXPECT_EQ(encode(*decoded), encode(message));
  });
}

TEST(Golden, TheFuzzCorpusHasEveryMessage) {
  std::uint8_t index = 0;
  each_example_message([&]<class M>(const std::string& name, const M& message) {
    SCOPED_TRACE(name);
    std::string seed(1, static_cast<char>(index++));
    seed += encode(message).view();
    if (rewriting()) write(kCorpus / name, seed);
    EXPECT_EQ(dump(seed), dump(read(kCorpus / name)));
  });
}

}  // namespace
}  // namespace gfs::bus
