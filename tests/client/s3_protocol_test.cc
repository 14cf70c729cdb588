// The checksums and the body framing of the S3 gateway.
#include <gtest/gtest.h>

#include "client_cli/s3/protocol/chunk_decoder.h"
#include "client_cli/s3/protocol/text.h"

namespace gfs::s3 {
namespace {

TEST(S3Checksums, CrcsHaveTheirCheckValues) {
  EXPECT_EQ(to_hex(digest(Algorithm::crc32, "123456789")), "cbf43926");
  EXPECT_EQ(to_hex(digest(Algorithm::crc32c, "123456789")), "e3069283");
  EXPECT_EQ(to_hex(digest(Algorithm::crc64nvme, "123456789")), "ae8b14860a799888");
}

TEST(S3Checksums, TwoPiecesGiveTheCrcOfTheWhole) {
  std::string text;
  for (int i = 0; i < 300; ++i) text += static_cast<char>(i * 37);
  for (const Algorithm crc : {Algorithm::crc32, Algorithm::crc32c, Algorithm::crc64nvme}) {
    Digest running(crc);
    for (std::size_t cut = 0; cut <= text.size(); ++cut) {
      const std::string first = text.substr(0, cut), second = text.substr(cut);
      running.add(first);
      running.add(second);
      ASSERT_EQ(running.take(), digest(crc, text)) << cut;
      ASSERT_EQ(combine_crcs(crc, digest(crc, first), digest(crc, second), second.size()), digest(crc, text)) << cut;
    }
  }
}

// The signatures were computed with Python's hmac module.
const std::string kSignedBody =
    "a;chunk-signature=285526145290df3975b1bef8cc11f3b007aae9b724d06d611c05d778c4e43f3d\r\nfirst\r\n0\r\n\r\n"
    "6;chunk-signature=746088b650d8d9e17646ed2b3bc2e3166b79adb8c229b27eacd4c1add2f2101a\r\nsecond\r\n"
    "0;chunk-signature=7ca8eb095095a512b056cbd537faa3c40bb4de4f53909128287f16f825afd0b4\r\n"
    "x-amz-checksum-crc32:sum\r\n"
    "x-amz-trailer-signature:6a4076032f11fe1bd40e0308b5b124eceffe7daf6548e6af96dc88732d2af7eb\r\n\r\n";

// Returns the data followed by the trailer's checksum, or "refused".
std::string decode_signed(const std::string& body, std::size_t cut = 0) {
  ChunkDecoder decoder(SignatureChain{"key", "date", "scope", "seed"});
  std::string data;
  if (!decoder.decode(body.substr(0, cut), data) || !decoder.decode(body.substr(cut), data)) return "refused";
  const Result<Fields> trailer = decoder.finish();
  return trailer ? data.append(field(*trailer, "x-amz-checksum-crc32")) : "refused";
}

TEST(S3Chunks, ABodyMayBeSplitAnywhere) {
  for (std::size_t cut = 0; cut <= kSignedBody.size(); ++cut)
    ASSERT_EQ(decode_signed(kSignedBody, cut), "first\r\n0\r\nsecondsum") << cut;
}

TEST(S3Chunks, ATruncatedOrChangedBodyIsRefused) {
  for (std::size_t size = 0; size < kSignedBody.find("x-amz-checksum"); ++size)
    ASSERT_EQ(decode_signed(kSignedBody.substr(0, size)), "refused") << size;
  for (const char* word : {"first", "second", "sum\r"})
    EXPECT_EQ(decode_signed(std::string(kSignedBody).replace(kSignedBody.find(word), 1, "X")), "refused") << word;
}

}  // namespace
}  // namespace gfs::s3
