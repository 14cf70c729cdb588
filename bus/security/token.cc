#include "bus/security/token.h"

#include <sodium.h>

#include <algorithm>

#include "base/encoding/crc32c.h"
#include "base/encoding/little_endian.h"

namespace gfs::bus {

namespace {

constexpr std::string_view kBegin = "gfs1.";
constexpr int kAlphabet = sodium_base64_VARIANT_URLSAFE_NO_PADDING;
constexpr std::size_t kAddressMax = 255;
constexpr std::size_t kBytesMax = 32 + 16 + 1 + Token::kMastersMax * (32 + 1 + kAddressMax) + 4;

constexpr std::size_t kPastedMax = 64 << 10;
constexpr std::size_t kTypicalDomainMax = 15;  // the longest domain expected after a host name "gfs1."

Error malformed() {
  return with_advice(kBadTokenAdvice,
                     fail(Code::malformed, "this token is cut off or was changed; copy all of it again"))
      .error();
}

bool is_part_of_token(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' || c == '_' || c == '.';
}

}  // namespace

std::string unwrap_token(std::string_view pasted) {
  std::string token(pasted.substr(0, kPastedMax));
  std::erase_if(token, [](char c) { return !is_part_of_token(c); });
  while (token.ends_with('.')) token.pop_back();
  return token;
}

bool Token::looks_like_one(std::string_view text) {
  const std::string token = unwrap_token(text);
  // Host names are written in lower case, and base64 has capitals.
  return token.starts_with(kBegin) && token.size() > kBegin.size() + kTypicalDomainMax && !text.contains(':') &&
         std::ranges::any_of(token, [](char c) { return c >= 'A' && c <= 'Z'; });
}

std::string Token::text() const {
  std::string bytes;
  const auto put_key = [&](const auto& key) {
    bytes.append(reinterpret_cast<const char*>(key.bytes.data()), key.bytes.size());
  };
  put_key(secret);
  put_uuid(bytes, cluster);
  const std::size_t count = std::min(masters.size(), kMastersMax);
  put(bytes, static_cast<std::uint8_t>(count));
  for (std::size_t i = 0; i < count; ++i) {
    put_key(masters[i].key);
    const std::string_view address = std::string_view(masters[i].address).substr(0, kAddressMax);
    put(bytes, static_cast<std::uint8_t>(address.size()));
    bytes += address;
  }
  put(bytes, crc32c(bytes));
  std::string text(sodium_base64_ENCODED_LEN(bytes.size(), kAlphabet), '\0');
  sodium_bin2base64(text.data(), text.size(), reinterpret_cast<const unsigned char*>(bytes.data()), bytes.size(),
                    kAlphabet);
  text.pop_back();
  sodium_memzero(bytes.data(), bytes.size());
  return std::string(kBegin) + text;
}

Result<Token> Token::parse(std::string_view pasted) {
  const std::string unwrapped = unwrap_token(pasted);
  std::string_view text = unwrapped;
  if (!text.starts_with(kBegin))
    return with_advice(kBadTokenAdvice, fail(Code::malformed, "this is not a token: a token begins with `{}`", kBegin));
  if (text.size() > 2 * kBytesMax) return fail(malformed());
  text.remove_prefix(kBegin.size());
  std::string bytes(kBytesMax, '\0');
  std::size_t size = 0;
  const char* end = nullptr;
  const int failed = sodium_base642bin(reinterpret_cast<unsigned char*>(bytes.data()), bytes.size(), text.data(),
                                       text.size(), nullptr, &size, &end, kAlphabet);
  if (failed != 0 || end != text.data() + text.size() || size < 32 + 16 + 1 + 4) return fail(malformed());
  bytes.resize(size);
  const std::string_view checked = std::string_view(bytes).substr(0, size - 4);
  ByteReader check(std::string_view(bytes).substr(size - 4));
  if (check.u32() != crc32c(checked)) return fail(malformed());
  Token token;
  ByteReader in(checked);
  const auto take_key = [&](auto& key) {
    const std::string_view raw = in.bytes(32);
    if (raw.size() == 32) std::copy(raw.begin(), raw.end(), reinterpret_cast<char*>(key.bytes.data()));
  };
  take_key(token.secret);
  token.cluster.bytes = in.id();
  const std::size_t count = in.u8();
  if (count == 0 || count > kMastersMax) return fail(malformed());
  for (std::size_t i = 0; i < count; ++i) {
    KnownMaster& master = token.masters.emplace_back();
    take_key(master.key);
    master.address = in.bytes(in.u8());
  }
  sodium_memzero(bytes.data(), bytes.size());
  if (!in.done() || token.cluster.nil()) return fail(malformed());
  return token;
}

}  // namespace gfs::bus
