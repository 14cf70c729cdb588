// Offsets and addresses: their translation, and which of them the wire carries.
#include "bus/files/file_map.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "bus/codec/codec.h"
#include "bus/messages/client/master.h"
#include "bus/messages/events.h"

namespace gfs::bus {
namespace {

using testing::ElementsAre;

// Chunks of 100 bytes. Two have expired with 150 bytes; the next ones have 60, 0, 100 and 30.
FileMap log_map() { return {100, {260, 300, 530}, 200, 50}; }

TEST(FileMap, TranslatesInBothDirections) {
  const FileMap map = log_map();
  for (const auto& [offset, address] : {std::pair{150u, 200u}, {209, 259}, {210, 400}, {339, 529}, {340, 600}}) {
    EXPECT_EQ(map.locate(offset).offset, address);
    EXPECT_EQ(map.shown_size(address), offset);
  }
  EXPECT_EQ(map.locate(210).size, 130u) << "up to the next gap";
  EXPECT_EQ(map.shown_size(350), 210u) << "an address in a gap belongs to the next byte";
  EXPECT_EQ(map.stored_size(210), 260u) << "a file ends before its last gap";
  EXPECT_LT(map.locate(149).offset, map.begin());
  EXPECT_EQ(map.stored_size(UINT64_MAX), UINT64_MAX);
}

TEST(FileMap, ReplacingAGapMovesTheLaterOffsets) {
  FileMap map = log_map();
  map.replace(100, 300, 400, std::vector<std::uint64_t>{325});
  EXPECT_THAT(map.gaps_from(0, 10), ElementsAre(260, 325, 530));
  EXPECT_EQ(map.shown_size(600), 365u);
  map.replace(100, 300, UINT64_MAX, {});
  EXPECT_THAT(map.gaps_from(0, 10), ElementsAre(260));
}

bool has_field(const Bytes& encoded, std::string_view name, char value) {
  return encoded.view().contains(static_cast<char>(0xa0 + name.size()) + std::string(name) + value);
}

// Clients of the public protocol compute chunk indexes from these fields.
TEST(FileMap, TheWireKeepsItsAddresses) {
  FileInfo info;
  info.size = 90;
  info.gaps = 30;
  info.begin = 40;
  info.expired_gaps = 10;
  EXPECT_TRUE(has_field(encode(info), "size", 120));
  EXPECT_TRUE(has_field(encode(info), "begin", 50));
  EXPECT_EQ(decode<FileInfo>(encode(info)).value().size, 90u);
  EXPECT_EQ(decode<FileInfo>(encode(info)).value().begin, 40u);

  Notice notice;
  notice.event.kind = "file.let_go";
  notice.event.size = 90;
  notice.event.gaps = 30;
  notice.event.length = 40;
  notice.event.expired_gaps = 10;
  EXPECT_TRUE(has_field(encode(notice), "size", 120));
  EXPECT_TRUE(has_field(encode(notice), "length", 50));
  EXPECT_TRUE(decode<Notice>(encode(notice)).value().event == notice.event);
}

}  // namespace
}  // namespace gfs::bus
