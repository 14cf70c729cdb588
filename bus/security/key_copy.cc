#include "bus/security/key_copy.h"

#include <sodium.h>

#include <algorithm>
#include <filesystem>

#include "base/encoding/crc32c.h"
#include "base/log.h"

namespace gfs::bus {

namespace {

std::string key_copy_path(const std::string& path) { return path + ".copy"; }

std::string with_checksum(const KeyFile& key) {
  const std::string text = key.text();
  return fmt::format("{}# crc32c = {:08x}\n", text, crc32c(text));
}

Result<KeyFile> load_key_copy(const std::string& path) {
  Result<std::string> text = read_private_file(key_copy_path(path));
  if (!text) return fail(std::move(text));
  Result<KeyFile> key = KeyFile::parse(*text, key_copy_path(path));
  if (key && with_checksum(*key) != *text) return fail(Code::malformed, "{} is damaged", key_copy_path(path));
  return key;
}

bool halves_match(const KeyPair& pair) {
  PublicKey derived;
  return crypto_scalarmult_base(derived.bytes.data(), pair.secret.bytes.data()) == 0 && derived == pair.key;
}

// Different addresses are the operator's choice. So is a different key, unless the copy has replaced it.
bool is_worse_than(const Result<KeyFile>& key, const KeyFile& copy) {
  if (!key) return key.error().code != Code::refused;
  if (!halves_match(key->pair)) return true;
  if (key->pair.key != copy.pair.key)
    return key->cluster == copy.cluster && key->name == copy.name && key->version != 0 && key->version < copy.version;
  const bool is_cut = (key->masters.empty() && !copy.masters.empty()) ||
                      (key->version == copy.version && key->text() != copy.text() && key->beside == copy.beside &&
                       copy.text().starts_with(key->text()));
  const auto same = [&](auto field) { return std::ranges::equal(key->masters, copy.masters, {}, field, field); };
  const bool has_wrong_master = key->version == copy.version && same(&KnownMaster::address) && !same(&KnownMaster::key);
  return is_cut || has_wrong_master || key->version < copy.version || key->cluster != copy.cluster ||
         key->role != copy.role;
}

}  // namespace

bool has_key_or_copy(const std::string& path) {
  std::error_code unknown;
  return std::filesystem::exists(path, unknown) || std::filesystem::exists(key_copy_path(path), unknown);
}

Result<KeyFile> load_key_or_copy(const std::string& path) {
  Result<KeyFile> key = KeyFile::load(path);
  if (std::error_code unknown; std::filesystem::is_symlink(path, unknown)) return key;
  Result<KeyFile> copy = load_key_copy(path);
  if (copy) return is_worse_than(key, *copy) ? copy : key;
  const bool only_copy_exists = !key && key.error().code == Code::not_found && copy.error().code != Code::not_found;
  return only_copy_exists ? copy : key;
}

void repair_key_and_copy(const std::string& path) {
  if (std::error_code unknown; std::filesystem::is_symlink(path, unknown)) {
    std::filesystem::remove(key_copy_path(path), unknown);
    return;
  }
  const Result<KeyFile> key = KeyFile::load(path), copy = load_key_copy(path);
  Result<> written;
  if (copy && is_worse_than(key, *copy)) {
    written = copy->save(path);
    if (written)
      log::warn("file_repaired", {{"file", path}, {"why", key ? "it differs from its copy" : key.error().message}});
  } else if (key && halves_match(key->pair) && (!copy || copy->text() != key->text())) {
    written = write_private_file(key_copy_path(path), with_checksum(*key), true);
  }
  if (!written)
    log::write_limited(log::Level::warn, "file_not_repaired", {{"file", path}, {"why", written.error().message}});
}

Result<> save_key_and_copy(const KeyFile& key, const std::string& path) {
  Result<> saved = key.save(path);
  if (std::error_code unknown; saved && !std::filesystem::is_symlink(path, unknown))
    (void)write_private_file(key_copy_path(path), with_checksum(key), true);
  return saved;
}

void remove_key_and_copy(const std::string& path) {
  std::error_code unknown;
  std::filesystem::remove(key_copy_path(path), unknown);
  std::filesystem::remove(path, unknown);
}

}  // namespace gfs::bus
