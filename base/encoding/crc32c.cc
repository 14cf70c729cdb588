#include "base/encoding/crc32c.h"

#include <isa-l.h>

#include <algorithm>
#include <array>

#ifdef __aarch64__
#include <asm/hwcap.h>
#include <sys/auxv.h>

#include <cstring>
#endif

namespace gfs {

namespace {

// Polynomials over GF(2) modulo Castagnoli's, in the bit order of the checksum: bit 31 is x^0.
constexpr std::uint32_t kPolynomial = 0x82f63b78;
constexpr std::uint32_t kOne = 1u << 31;

constexpr std::uint32_t multiply(std::uint32_t a, std::uint32_t b) {
  std::uint32_t product = 0;
  for (std::uint32_t bit = kOne; bit != 0; bit >>= 1) {
    if (a & bit) product ^= b;
    b = b & 1 ? (b >> 1) ^ kPolynomial : b >> 1;
  }
  return product;
}

// [k] = x^(8 * 2^k): what 2^k zero bytes do to a checksum.
constexpr std::array<std::uint32_t, 64> zero_powers() {
  std::array<std::uint32_t, 64> powers{};
  std::uint32_t power = kOne >> 1;
  for (int i = 0; i < 3; ++i) power = multiply(power, power);
  for (std::uint32_t& entry : powers) {
    entry = power;
    power = multiply(power, power);
  }
  return powers;
}
constexpr std::array<std::uint32_t, 64> kZeroPowers = zero_powers();

#ifdef __aarch64__
// Without PMULL, as on a Raspberry Pi 3, ISA-L falls back to a table although the CPU has CRC instructions.
bool has_only_crc_instructions() {
  static const bool has = (getauxval(AT_HWCAP) & (HWCAP_CRC32 | HWCAP_PMULL)) == HWCAP_CRC32;
  return has;
}

[[gnu::target("crc")]] std::uint32_t crc_by_instructions(const unsigned char* at, std::size_t size,
                                                         std::uint32_t state) {
#pragma clang loop unroll_count(4)
  for (std::uint64_t word = 0; size >= sizeof word; at += sizeof word, size -= sizeof word) {
    std::memcpy(&word, at, sizeof word);
    state = __builtin_arm_crc32cd(state, word);
  }
  for (; size > 0; --size) state = __builtin_arm_crc32cb(state, *at++);
  return state;
}
#endif

}  // namespace

std::uint32_t crc32c(const void* data, std::size_t size, std::uint32_t before) {
  // ISA-L leaves the inversions before and after to its caller, and takes lengths as int.
  constexpr std::size_t kPiece = std::size_t{1} << 30;
  const auto* at = static_cast<const unsigned char*>(data);
  std::uint32_t state = ~before;

#ifdef __aarch64__
  if (has_only_crc_instructions()) return ~crc_by_instructions(at, size, state);
#endif
  while (size > 0) {
    std::size_t piece = std::min(size, kPiece);
    state = crc32_iscsi(const_cast<unsigned char*>(at), static_cast<int>(piece), state);
    at += piece;
    size -= piece;
  }
  return ~state;
}

std::uint32_t crc32c_zeros(std::size_t size, std::uint32_t before) {
  std::uint32_t state = ~before;
  for (std::size_t k = 0; size != 0; size >>= 1, ++k) {
    if (size & 1) state = multiply(kZeroPowers[k], state);
  }
  return ~state;
}

}  // namespace gfs
