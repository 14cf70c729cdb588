#include "client_cli/client/objects/access_keys.h"

#include <sodium.h>

#include <algorithm>
#include <filesystem>

#include "bus/security/key_file.h"
#include "client_cli/client/settings.h"

namespace gfs::client {

namespace {

// An id is "GFS", 13 random characters and 4 check characters. Some clients expect the lengths that AWS uses.
constexpr std::string_view kIdPrefix = "GFS";
constexpr std::size_t kIdRandom = 13, kIdCheck = 4, kSecretKeyBytes = 20;
constexpr std::size_t kPublicRandom = 8, kPublicCheck = 12;

std::string id_characters(const bus::Secret& source, std::size_t count) {
  constexpr std::string_view kAlphabet = "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567";
  std::string text;
  for (std::size_t i = 0; i < count; ++i) text += kAlphabet[source.bytes[i] % kAlphabet.size()];
  return text;
}

std::string secret_text(const bus::Secret& source) {
  std::string text(2 * kSecretKeyBytes, '\0');
  sodium_bin2hex(text.data(), text.size() + 1, source.bytes.data(), kSecretKeyBytes);
  return text;
}

}  // namespace

std::string AccessKeys::default_path() {
  const std::string key = own_key_path();
  return key.empty() ? std::string() : std::filesystem::path(key).replace_filename("s3.secret").string();
}

Result<AccessKeys> AccessKeys::load(const std::string& path) {
  Result<std::string> text = bus::read_private_file(path);
  if (!text) return fail(std::move(text));
  const Result<bus::Secret> secret = bus::Secret::parse(bus::unwrap_token(*text));
  if (!secret) return fail(Code::malformed, "{} is not a secret file of `gfs-cli s3 key add`", path);
  return AccessKeys(*secret);
}

Result<AccessKeys> AccessKeys::load_or_create(const std::string& path) {
  Result<AccessKeys> found = load(path);
  if (found || found.error().code != Code::not_found) return found;
  Result<> made = bus::write_private_file(path, bus::Secret::random().text() + "\n", false);
  if (!made && made.error().code != Code::already_exists) return fail(std::move(made));
  return load(path);
}

std::string AccessKeys::new_id() const {
  return with_check_characters(std::string(kIdPrefix) + id_characters(bus::Secret::random(), kIdRandom));
}

bool AccessKeys::knows(std::string_view id) const {
  return id == with_check_characters(id.substr(0, kIdPrefix.size() + kIdRandom));
}

std::string AccessKeys::secret_key(std::string_view id) const { return secret_text(derive("secret", id)); }

std::string AccessKeys::page_signature(std::string_view text) const { return secret_text(derive("page", text)); }

bus::KeyPair AccessKeys::key_pair(std::string_view id) const { return bus::KeyPair::from(derive("pair", id)); }

std::string AccessKeys::new_public_name(std::string_view path, InodeId bucket) const {
  return public_name(path, bucket, id_characters(bus::Secret::random(), kPublicRandom));
}

std::string AccessKeys::public_id(std::string_view path, InodeId bucket, std::string_view name) const {
  const bool is_valid = name.starts_with(kPublicKeyPrefix) &&
                        name == public_name(path, bucket, name.substr(kPublicKeyPrefix.size(), kPublicRandom));
  return is_valid ? fmt::format("{} {}", name, path) : std::string();
}

std::string AccessKeys::public_name(std::string_view path, InodeId bucket, std::string_view nonce) const {
  return fmt::format("{}{}{}", kPublicKeyPrefix, nonce,
                     id_characters(derive("public", fmt::format("{} {} {}", nonce, bucket.value, path)), kPublicCheck));
}

bus::Secret AccessKeys::derive(std::string_view purpose, std::string_view id) const {
  const std::string input = fmt::format("gfs s3 {} {}", purpose, id);
  bus::Secret derived;
  crypto_auth_hmacsha256(derived.bytes.data(), reinterpret_cast<const unsigned char*>(input.data()), input.size(),
                         shared_.bytes.data());
  return derived;
}

std::string AccessKeys::with_check_characters(std::string_view start) const {
  return std::string(start) + id_characters(derive("check", start), kIdCheck);
}

Result<> check_bucket_name(std::string_view name) {
  const auto is_plain = [](char c) { return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9'); };
  const auto is_allowed = [&](char c) { return is_plain(c) || c == '.' || c == '-'; };
  if (name.size() >= 3 && name.size() <= 63 && is_plain(name.front()) && is_plain(name.back()) &&
      std::ranges::all_of(name, is_allowed) && !name.contains(".."))
    return {};
  return fail(Code::invalid_argument,
              "a bucket name has 3 to 63 lowercase letters, digits, dots and hyphens, and begins and ends with a "
              "letter or digit");
}

}  // namespace gfs::client
