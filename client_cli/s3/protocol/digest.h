// The hashes and CRCs that S3 uses. A digest is a string of raw bytes. Pure.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace gfs::s3 {

// The numbers are stored in the descriptions of objects.
enum class Algorithm : std::uint8_t { none = 0, crc32 = 1, crc32c = 2, crc64nvme = 3, sha1 = 4, sha256 = 5, md5 = 6 };
// Those that x-amz-checksum-* can have.
inline constexpr std::array kChecksumAlgorithms{Algorithm::crc32, Algorithm::crc32c, Algorithm::crc64nvme,
                                                Algorithm::sha1, Algorithm::sha256};

std::string algorithm_name(Algorithm algorithm);   // CRC32
std::string checksum_header(Algorithm algorithm);  // x-amz-checksum-crc32
std::optional<Algorithm> checksum_named(std::string_view name);
std::size_t digest_size(Algorithm algorithm);
inline bool is_crc(Algorithm algorithm) { return algorithm >= Algorithm::crc32 && algorithm <= Algorithm::crc64nvme; }

class Digest {
 public:
  explicit Digest(Algorithm algorithm);

  void add(std::string_view bytes);
  // Returns the digest, and starts again.
  std::string take();

 private:
  Algorithm algorithm_;
  std::uint64_t crc_ = 0;
  std::unique_ptr<void, void (*)(void*)> hash_;
};

std::string digest(Algorithm algorithm, std::string_view bytes);
std::string hmac(Algorithm algorithm, std::string_view key, std::string_view bytes);
// The CRC of two concatenated texts, from their CRCs and the size of the second. `first` may be empty.
std::string combine_crcs(Algorithm algorithm, std::string_view first, std::string_view second, std::uint64_t size);

}  // namespace gfs::s3
