#include "client_cli/s3/protocol/digest.h"

#include <gnutls/crypto.h>
#include <isa-l/crc.h>

#include <bit>
#include <cstring>
#include <utility>

#include "base/check.h"
#include "base/encoding/crc32c.h"
#include "client_cli/s3/protocol/text.h"

namespace gfs::s3 {

namespace {

struct AlgorithmTraits {
  std::string_view name;
  std::size_t size = 0;
  std::uint64_t polynomial = 0;  // reflected
  gnutls_digest_algorithm_t hash = GNUTLS_DIG_UNKNOWN;
};

constexpr std::array<AlgorithmTraits, 7> kAlgorithms{{{"", 0},
                                                      {"CRC32", 4, 0xedb88320},
                                                      {"CRC32C", 4, 0x82f63b78},
                                                      {"CRC64NVME", 8, 0x9a6c9329ac4bc9b5},
                                                      {"SHA1", 20, 0, GNUTLS_DIG_SHA1},
                                                      {"SHA256", 32, 0, GNUTLS_DIG_SHA256},
                                                      {"MD5", 16, 0, GNUTLS_DIG_MD5}}};

constexpr const AlgorithmTraits& traits_of(Algorithm algorithm) { return kAlgorithms[std::to_underlying(algorithm)]; }

constexpr std::uint64_t times_x(std::uint64_t value, Algorithm algorithm) {
  return value >> 1 ^ ((value & 1) != 0 ? traits_of(algorithm).polynomial : 0);
}

// ISA-L 2.30 lacks this CRC. Row n has the remainder of a byte that is followed by n zero bytes.
constexpr auto kCrc64Table = [] {
  std::array<std::array<std::uint64_t, 256>, 8> table{};
  for (std::uint64_t byte = 0; byte < 256; ++byte) {
    std::uint64_t value = byte;
    for (auto& row : table) {
      for (int bit = 0; bit < 8; ++bit) value = times_x(value, Algorithm::crc64nvme);
      row[byte] = value;
    }
  }
  return table;
}();

std::uint64_t extend_crc64(std::uint64_t crc, std::string_view bytes) {
  static_assert(std::endian::native == std::endian::little);
  crc = ~crc;
  for (; bytes.size() >= 8; bytes.remove_prefix(8)) {
    std::uint64_t word = 0;
    std::memcpy(&word, bytes.data(), 8);
    word ^= std::exchange(crc, 0);
    for (std::size_t i = 0; i < 8; ++i) crc ^= kCrc64Table[7 - i][word >> 8 * i & 255];
  }
  for (const unsigned char byte : bytes) crc = crc >> 8 ^ kCrc64Table[0][(crc ^ byte) & 255];
  return ~crc;
}

std::string to_big_endian(std::uint64_t value, std::size_t size) {
  std::string bytes;
  while (size-- > 0) bytes += static_cast<char>(value >> 8 * size);
  return bytes;
}

std::uint64_t from_big_endian(std::string_view bytes) {
  std::uint64_t value = 0;
  for (const unsigned char byte : bytes) value = value << 8 | byte;
  return value;
}

void free_hash(void* hash) { gnutls_hash_deinit(static_cast<gnutls_hash_hd_t>(hash), nullptr); }

}  // namespace

std::string algorithm_name(Algorithm algorithm) { return std::string(traits_of(algorithm).name); }

std::string checksum_header(Algorithm algorithm) { return "x-amz-checksum-" + lowercase(traits_of(algorithm).name); }

std::optional<Algorithm> checksum_named(std::string_view name) {
  for (const Algorithm algorithm : kChecksumAlgorithms) {
    if (lowercase(name) == lowercase(traits_of(algorithm).name)) return algorithm;
  }
  return std::nullopt;
}

std::size_t digest_size(Algorithm algorithm) { return traits_of(algorithm).size; }

Digest::Digest(Algorithm algorithm) : algorithm_(algorithm), hash_(nullptr, &free_hash) {
  if (traits_of(algorithm).hash == GNUTLS_DIG_UNKNOWN) return;
  gnutls_hash_hd_t hash = nullptr;
  const int status = gnutls_hash_init(&hash, traits_of(algorithm).hash);
  CHECK(status == 0, "GnuTLS has MD5, SHA-1 and SHA-256");
  hash_.reset(hash);
}

void Digest::add(std::string_view bytes) {
  if (bytes.empty()) return;
  const auto crc32 = static_cast<std::uint32_t>(crc_);
  if (hash_) gnutls_hash(static_cast<gnutls_hash_hd_t>(hash_.get()), bytes.data(), bytes.size());
  if (algorithm_ == Algorithm::crc32)
    crc_ = crc32_gzip_refl(crc32, reinterpret_cast<const unsigned char*>(bytes.data()), bytes.size());
  if (algorithm_ == Algorithm::crc32c) crc_ = crc32c(bytes, crc32);
  if (algorithm_ == Algorithm::crc64nvme) crc_ = extend_crc64(crc_, bytes);
}

std::string Digest::take() {
  if (!hash_) return to_big_endian(std::exchange(crc_, 0), digest_size(algorithm_));
  std::string result(digest_size(algorithm_), '\0');
  gnutls_hash_output(static_cast<gnutls_hash_hd_t>(hash_.get()), result.data());
  return result;
}

std::string digest(Algorithm algorithm, std::string_view bytes) {
  Digest state(algorithm);
  state.add(bytes);
  return state.take();
}

std::string hmac(Algorithm algorithm, std::string_view key, std::string_view bytes) {
  std::string result(digest_size(algorithm), '\0');
  const int status = gnutls_hmac_fast(static_cast<gnutls_mac_algorithm_t>(traits_of(algorithm).hash), key.data(),
                                      key.size(), bytes.data(), bytes.size(), result.data());
  CHECK(status == 0, "GnuTLS has HMAC with SHA-1 and SHA-256");
  return result;
}

// Appending n bytes multiplies the first CRC by x^(8n), modulo the polynomial.
std::string combine_crcs(Algorithm algorithm, std::string_view first, std::string_view second, std::uint64_t size) {
  const std::uint64_t one = 1ull << (8 * digest_size(algorithm) - 1);
  const auto multiply = [&](std::uint64_t left, std::uint64_t right) {
    std::uint64_t product = 0;
    for (std::uint64_t term = one; term != 0; term >>= 1, right = times_x(right, algorithm))
      product ^= (left & term) != 0 ? right : 0;
    return product;
  };
  std::uint64_t crc = from_big_endian(first);
  for (std::uint64_t power = one >> 8; size > 0; size >>= 1, power = multiply(power, power)) {
    if ((size & 1) != 0) crc = multiply(crc, power);
  }
  return to_big_endian(crc ^ from_big_endian(second), digest_size(algorithm));
}

}  // namespace gfs::s3
