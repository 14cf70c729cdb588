#include "master/state/keys/key_table.h"

#include <fmt/format.h>

#include <algorithm>
#include <bit>

#include "base/encoding/little_endian.h"

namespace gfs::master {

namespace {

// Flags in the stored revision: the table is open, and each key has a path field. Older versions reject a table with
// paths, because they would not enforce the limits.
constexpr std::uint64_t kOpen = std::uint64_t{1} << 63, kPaths = std::uint64_t{1} << 62;

}  // namespace

bool is_key_name(std::string_view name) {
  const auto good = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '.' || c == '_' ||
           c == '-';
  };
  return !name.empty() && name.size() <= KeyTable::kNameMax && std::ranges::all_of(name, good);
}

Result<> KeyTable::check(const ChangeKeysOp& op) {
  if (op.doors > static_cast<std::uint8_t>(Doors::keys_only))
    return fail(Code::invalid_argument, "{} is not a valid mode of key enforcement", op.doors);
  for (const bus::KeyInfo& one : op.set) {
    if (one.key.nil()) return fail(Code::invalid_argument, "a key is missing");
    if (!is_key_name(one.name))
      return fail(Code::invalid_argument, "a key's name has 1 to {} letters, digits and . _ -", kNameMax);
    const bool guest = one.role == bus::kGuest;
    if (!std::has_single_bit(one.role) || (guest && (!std::has_single_bit(one.grants) || one.grants == bus::kGuest)))
      return fail(Code::invalid_argument, "the key of {} has no single role", one.name);
    const bool reached = one.addresses.size() <= 1 && (one.addresses.empty() || one.addresses[0].size() <= kAddressMax);
    const bus::Roles role = guest ? one.grants : one.role;
    if (!one.path.empty() && (role & (bus::kClient | bus::kReader)) == 0)
      return fail(Code::invalid_argument,
                  "the key of {} cannot be limited to a directory: only those of clients and readers can", one.name);
    if (one.path.size() > kPathMax) return fail(Code::invalid_argument, "the key of {} has too long a path", one.name);
    if (one.until_ms < 0 || one.node.size() > kNodeMax || !reached)
      return fail(Code::invalid_argument, "the key of {} has a wrong end or owner", one.name);
  }
  return {};
}

Result<> KeyTable::change(const ChangeKeysOp& op, std::uint64_t index) {
  if (op.after != revision_) return fail(Code::conflict, "other keys were changed at the same time");
  std::size_t size = keys_.size();
  for (const bus::KeyInfo& one : op.set) size += keys_.contains(one.key) ? 0 : 1;
  for (const bus::PublicKey& key : op.removed) size -= keys_.contains(key) ? 1 : 0;
  if (size > kMost)
    return fail(Code::too_large, "the cluster has {} keys already: revoke those that are not used", keys_.size());
  for (const bus::PublicKey& key : op.removed) keys_.erase(key);
  for (const bus::KeyInfo& one : op.set) keys_[one.key] = one;
  if (op.doors != 0) open_ = op.doors == static_cast<std::uint8_t>(Doors::open);
  revision_ = index;
  return {};
}

void KeyTable::forget(std::string_view node, std::uint64_t index) {
  if (std::erase_if(keys_, [&](const auto& one) { return one.second.node == node; }) > 0) revision_ = index;
}

const bus::KeyInfo* KeyTable::find(const bus::PublicKey& key, WallMs now) const {
  const auto found = keys_.find(key);
  if (found == keys_.end() || (found->second.until_ms != 0 && found->second.until_ms <= now)) return nullptr;
  return &found->second;
}

std::string KeyTable::freeze() const {
  std::string piece;
  if (revision_ == 0) return piece;
  const bool paths = std::ranges::any_of(keys_, [](const auto& one) { return !one.second.path.empty(); });
  put(piece, revision_ | (open_ ? kOpen : 0) | (paths ? kPaths : 0));
  for (const auto& [key, one] : keys_) {
    piece.append(reinterpret_cast<const char*>(key.bytes.data()), key.bytes.size());
    put(piece, one.role);
    put(piece, one.grants);
    put(piece, static_cast<std::uint64_t>(one.until_ms));
    put_text(piece, one.name);
    put_text(piece, one.node);
    put_text(piece, one.addresses.empty() ? std::string() : one.addresses.front());
    if (paths) put_text(piece, one.path);
  }
  return piece;
}

Result<> KeyTable::load(std::string_view piece) {
  ByteReader in(piece);
  revision_ = in.u64();
  open_ = (revision_ & kOpen) != 0;
  const bool paths = (revision_ & kPaths) != 0;
  revision_ &= ~(kOpen | kPaths);
  while (!in.done()) {
    ChangeKeysOp op;
    bus::KeyInfo& one = op.set.emplace_back();
    const std::string_view key = in.bytes(bus::PublicKey::kSize);
    std::ranges::copy(key, reinterpret_cast<char*>(one.key.bytes.data()));
    one.role = in.u8();
    one.grants = in.u8();
    one.until_ms = static_cast<std::int64_t>(in.u64());
    one.name = in.text();
    one.node = in.text();
    if (const std::string_view address = in.text(); !address.empty()) one.addresses.emplace_back(address);
    if (paths) one.path = in.text();
    if (in.failed() || !check(op) || keys_.size() >= kMost || !keys_.emplace(one.key, one).second)
      return fail(Code::malformed, "a key is damaged, or comes twice");
  }
  if (revision_ == 0) return fail(Code::malformed, "the keys have no revision");
  return {};
}

std::string KeyTable::dump() const {
  std::string text = open_ ? "keys: others are let in, too\n" : "";
  for (const auto& [key, one] : keys_)
    text += fmt::format("key {} {} role {}/{} until {} node '{}' {}{}\n", key.text(), one.name, one.role, one.grants,
                        one.until_ms, one.node, one.addresses.empty() ? "" : one.addresses.front(), one.path);
  return text;
}

}  // namespace gfs::master
