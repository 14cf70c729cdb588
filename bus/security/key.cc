#include "bus/security/key.h"

#include <sodium.h>

#include "base/check.h"

namespace gfs::bus {

namespace {

constexpr int kAlphabet = sodium_base64_VARIANT_URLSAFE_NO_PADDING;

std::string text_of(const std::array<std::uint8_t, 32>& bytes) {
  std::string text(sodium_base64_ENCODED_LEN(32, kAlphabet), '\0');
  sodium_bin2base64(text.data(), text.size(), bytes.data(), bytes.size(), kAlphabet);
  text.pop_back();  // the terminating zero
  return text;
}

bool parse_into(std::array<std::uint8_t, 32>& bytes, std::string_view text) {
  std::size_t size = 0;
  const char* end = nullptr;
  const int failed =
      sodium_base642bin(bytes.data(), bytes.size(), text.data(), text.size(), nullptr, &size, &end, kAlphabet);
  return failed == 0 && size == bytes.size() && end == text.data() + text.size();
}

}  // namespace

std::string PublicKey::text() const { return text_of(bytes); }

Result<PublicKey> PublicKey::parse(std::string_view text) {
  PublicKey key;
  if (!parse_into(key.bytes, text) || key.nil())
    return fail(Code::malformed, "a public key has 43 characters: letters, digits, - and _");
  return key;
}

Secret Secret::random() {
  CHECK(sodium_init() >= 0, "the machine has a source of randomness");
  Secret secret;
  randombytes_buf(secret.bytes.data(), secret.bytes.size());
  return secret;
}

std::string Secret::text() const { return text_of(bytes); }

Result<Secret> Secret::parse(std::string_view text) {
  Secret secret;
  if (!parse_into(secret.bytes, text))
    return fail(Code::malformed, "a secret key has 43 characters: letters, digits, - and _");
  return secret;
}

bool Secret::operator==(const Secret& other) const {
  return sodium_memcmp(bytes.data(), other.bytes.data(), bytes.size()) == 0;
}

void Secret::wipe() { sodium_memzero(bytes.data(), bytes.size()); }

KeyPair KeyPair::from(const Secret& seed) {
  KeyPair pair;
  static_assert(crypto_box_PUBLICKEYBYTES == PublicKey::kSize && crypto_box_SECRETKEYBYTES == Secret::kSize);
  crypto_box_seed_keypair(pair.key.bytes.data(), pair.secret.bytes.data(), seed.bytes.data());
  return pair;
}

}  // namespace gfs::bus
