// A backup file survives a round trip in pieces of any size. Damaged, truncated and newer files are rejected.
#include "master/files/backup/backup_file.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/random.h"

namespace gfs::master {
namespace {

using testing::HasSubstr;

const std::string kCheckpoint(3000, 'c');

std::string file_of(const BackupAbout& about) {
  BackupEncoder encoder;
  std::string text = encoder.begin(about);
  encoder.add(kCheckpoint);
  return text + kCheckpoint + encoder.end();
}

BackupAbout example() {
  return {ClusterId{{7}}, 2, 905, 1767225600123, "gfs-master 0.1.0", "secret", kCheckpoint.size()};
}

Result<std::string> read(std::string_view file, std::size_t piece = 100) {
  std::string taken;
  BackupDecoder decoder([&](std::string_view bytes) {
    taken += bytes;
    return Result<>();
  });
  for (; !file.empty(); file.remove_prefix(std::min(piece, file.size()))) {
    if (Result<> fed = decoder.feed(file.substr(0, piece)); !fed) return fail(std::move(fed));
  }
  if (Result<> whole = decoder.finish(); !whole) return fail(std::move(whole));
  EXPECT_EQ(decoder.about().cluster, example().cluster);
  EXPECT_EQ(decoder.about().index, 905u);
  EXPECT_EQ(decoder.about().key, "secret");
  return taken;
}

TEST(BackupFile, GivesBackWhatWasPutIn) {
  const std::string file = file_of(example());
  for (std::size_t piece : {std::size_t{1}, std::size_t{7}, std::size_t{200}, file.size() - 3, file.size()})
    EXPECT_EQ(read(file, piece).value_or("nothing"), kCheckpoint) << piece;
}

TEST(BackupFile, EachDamagedByteIsFound) {
  const std::string good = file_of(example());
  for (std::size_t at = 0; at < good.size(); ++at) {
    std::string file = good;
    file[at] = static_cast<char>(file[at] ^ 0x10);
    const Result<std::string> got = read(file);
    ASSERT_FALSE(got) << at;
    EXPECT_TRUE(got.error().code == Code::corrupt || got.error().code == Code::wrong_version) << got.error().text();
  }
}

TEST(BackupFile, ACutOffOrLongerFileIsRefused) {
  const std::string good = file_of(example());
  for (std::size_t size = 0; size < good.size(); ++size) {
    const Result<std::string> got = read(std::string_view(good).substr(0, size));
    ASSERT_FALSE(got) << size;
    EXPECT_EQ(got.error().code, Code::corrupt);
  }
  EXPECT_THAT(read(good + "x").error().message, HasSubstr("after its end"));
  EXPECT_THAT(read("#!/bin/sh\nexit 0\n").error().message, HasSubstr("not a backup"));
}

TEST(BackupFile, ANewerFormatIsNamed) {
  std::string file = file_of(example());
  file[8] = 3;
  EXPECT_EQ(read(file).error().code, Code::wrong_version);
  EXPECT_THAT(read(file).error().message, HasSubstr("format 3, this program reads up to 2"));
}

}  // namespace
}  // namespace gfs::master
