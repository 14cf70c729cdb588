#include "master/state/versions/write_claims.h"

#include <utility>

#include "base/encoding/little_endian.h"
#include "base/id.h"
#include "base/time.h"
#include "bus/messages/client/inode.h"

namespace gfs::master {

namespace {

constexpr std::uint8_t kClaimRewrites = 1, kClaimMayOverwrite = 2, kClaimHasLastWriter = 4;

}  // namespace

bool WriteClaims::hold(InodeId file, std::uint64_t writer, WallMs now) {
  const auto earlier = claims_.find({file, writer});
  const Claim claim{since(file).value_or(now), now + bus::ClaimFile::kLastsMs, rewrites(file),
                    earlier != claims_.end() && earlier->second.may_overwrite};
  if (!release(file, writer) && claims_.size() >= kMax) return false;
  claims_[{file, writer}] = claim;
  by_end_.insert({claim.until, {file, writer}});
  return true;
}

void WriteClaims::note_last_writer(InodeId file, std::uint64_t mount) {
  if (const auto claim = claims_.find({file, kUnnamed}); claim != claims_.end()) claim->second.last_writer = mount;
}

bool WriteClaims::has_other_last_writer(InodeId file, std::uint64_t mount) const {
  const auto claim = claims_.find({file, kUnnamed});
  return claim != claims_.end() && claim->second.last_writer.value_or(mount) != mount;
}

bool WriteClaims::release(InodeId file, std::uint64_t writer) {
  const auto claim = claims_.extract({file, writer});
  if (claim) by_end_.erase({claim.mapped().until, claim.key()});
  return !claim.empty();
}

std::optional<WallMs> WriteClaims::since(InodeId file) const {
  const auto first = claims_.lower_bound({file, 0});
  if (first == claims_.end() || first->first.first != file) return std::nullopt;
  return first->second.since;
}

void WriteClaims::note_rewrite(InodeId file) {
  for (auto one = claims_.lower_bound({file, 0}); one != claims_.end() && one->first.first == file; ++one) {
    if (!std::exchange(one->second.rewrites, true) && one->first.second != kUnnamed) ++rewrites_begun_;
  }
}

void WriteClaims::end_rewrite(InodeId file) {
  const auto unnamed = claims_.find({file, kUnnamed}), named = claims_.upper_bound({file, kUnnamed});
  if (unnamed != claims_.end() && (named == claims_.end() || named->first.first != file))
    unnamed->second.rewrites = false;
}

std::set<InodeId> WriteClaims::rewritten_files() const {
  std::set<InodeId> files;
  for (const auto& [key, claim] : claims_) {
    if (claim.rewrites) files.insert(key.first);
  }
  return files;
}

std::optional<WriteClaims::Key> WriteClaims::first_lapsed(WallMs now) const {
  if (by_end_.empty() || by_end_.begin()->first > now) return std::nullopt;
  return by_end_.begin()->second;
}

bool WriteClaims::revoke_overwrites(Key key) {
  const auto found = claims_.find(key);
  return found != claims_.end() && std::exchange(found->second.may_overwrite, false);
}

std::vector<WriteClaims::Key> WriteClaims::overwriting() const {
  std::vector<Key> keys;
  for (const auto& [key, claim] : claims_) {
    if (claim.may_overwrite) keys.push_back(key);
  }
  return keys;
}

std::vector<std::string> WriteClaims::freeze() const {
  constexpr std::size_t kClaimsPiece = 16 << 10;
  std::vector<std::string> pieces;
  for (const auto& [key, claim] : claims_) {
    if (pieces.empty() || pieces.back().size() >= kClaimsPiece) pieces.emplace_back();
    put(pieces.back(), key.first.value);
    put(pieces.back(), key.second);
    put(pieces.back(), static_cast<std::uint64_t>(claim.since));
    put(pieces.back(), static_cast<std::uint64_t>(claim.until));
    put(pieces.back(), static_cast<std::uint8_t>((claim.rewrites ? kClaimRewrites : 0) |
                                                 (claim.may_overwrite ? kClaimMayOverwrite : 0) |
                                                 (claim.last_writer ? kClaimHasLastWriter : 0)));
    if (claim.last_writer) put(pieces.back(), *claim.last_writer);
  }
  return pieces;
}

Result<> WriteClaims::load(std::string_view piece) {
  for (ByteReader reader(piece); !reader.done();) {
    const Key key{InodeId{reader.u64()}, reader.u64()};
    const auto since = static_cast<WallMs>(reader.u64()), until = static_cast<WallMs>(reader.u64());
    const std::uint8_t flags = reader.u8();
    Claim claim{since, until, (flags & kClaimRewrites) != 0, (flags & kClaimMayOverwrite) != 0};
    if ((flags & kClaimHasLastWriter) != 0) claim.last_writer = reader.u64();
    if (reader.failed() || claim.since < 0 || !claims_.emplace(key, claim).second)
      return fail(Code::malformed, "a claim on file {} is damaged", key.first);
    by_end_.insert({claim.until, key});
  }
  return {};
}

std::string WriteClaims::dump() const {
  std::string text;
  for (const auto& [key, claim] : claims_)
    text += fmt::format("claim {} {:x} {} {} {}{}{}\n", key.first, key.second, claim.since, claim.until, claim.rewrites,
                        claim.may_overwrite ? " overwrites" : "",
                        claim.last_writer ? fmt::format(" last {:x}", *claim.last_writer) : "");
  return text;
}

}  // namespace gfs::master
