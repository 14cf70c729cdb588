// The Curve25519 key pairs that authenticate nodes and users, in the format of ZeroMQ's CURVE mechanism.
//
// A secret is wiped from memory when it is destroyed. It must never appear in a log, a message or an error.
#pragma once

#include <array>
#include <compare>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/result.h"

namespace gfs::bus {

struct PublicKey {
  static constexpr std::size_t kSize = 32;
  std::array<std::uint8_t, kSize> bytes{};

  auto operator<=>(const PublicKey&) const = default;
  bool nil() const { return *this == PublicKey{}; }
  // 43 characters: A-Z a-z 0-9 - _
  std::string text() const;
  // Fails with malformed. The error never quotes the input, which might be a secret that was pasted by mistake.
  static Result<PublicKey> parse(std::string_view text);
};

// 32 bytes that only their owner knows.
class Secret {
 public:
  static constexpr std::size_t kSize = 32;
  Secret() = default;
  Secret(const Secret&) = default;
  Secret& operator=(const Secret&) = default;
  ~Secret() { wipe(); }

  // Uses the system's randomness, so call it only from main() or a CLI command. Nodes receive their keys as arguments.
  static Secret random();
  std::string text() const;
  static Result<Secret> parse(std::string_view text);
  bool operator==(const Secret& other) const;  // compares in constant time

  std::array<std::uint8_t, kSize> bytes{};

 private:
  void wipe();
};

struct KeyPair {
  PublicKey key;
  Secret secret;

  // Derives a pair deterministically from the seed.
  static KeyPair from(const Secret& seed);
  static KeyPair random() { return from(Secret::random()); }
};

}  // namespace gfs::bus
