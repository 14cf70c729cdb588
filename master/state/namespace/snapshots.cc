#include "master/state/namespace/snapshots.h"

#include "base/encoding/little_endian.h"
#include "base/map_lookup.h"

namespace gfs::master {

const Snapshots::Origin* Snapshots::find(InodeId head) const { return find_or_null(origins_, head); }

std::string Snapshots::freeze() const {
  std::string piece;
  if (directory_.value == 0) return piece;
  put(piece, directory_.value);
  for (const auto& [head, origin] : origins_) {
    put(piece, head.value);
    put(piece, static_cast<std::uint64_t>(origin.time));
    put_text(piece, origin.path);
  }
  return piece;
}

Result<> Snapshots::load(std::string_view piece) {
  if (directory_.value != 0) return fail(Code::malformed, "the snapshots come twice");
  ByteReader taker(piece);
  directory_ = InodeId{taker.number<std::uint64_t>()};
  while (!taker.failed() && !taker.done()) {
    const InodeId head{taker.number<std::uint64_t>()};
    Origin origin;
    origin.time = static_cast<WallMs>(taker.number<std::uint64_t>());
    origin.path = taker.text();
    if (taker.failed()) break;
    if (size() >= kMaxWithLocked || !origins_.emplace(head, std::move(origin)).second)
      return fail(Code::malformed, "snapshot {} comes twice, or there are too many", head);
  }
  if (taker.failed() || directory_.value == 0) return fail(Code::malformed, "the last snapshot is cut off");
  return {};
}

std::string Snapshots::freeze_locks() const {
  std::string piece;
  for (const auto& [head, origin] : origins_) {
    if (origin.locked) put(piece, head.value);
  }
  return piece;
}

Result<> Snapshots::load_locks(std::string_view piece) {
  for (ByteReader reader(piece); !reader.done();) {
    const InodeId head{reader.u64()};
    if (reader.failed() || !origins_.contains(head)) return fail(Code::malformed, "a lock belongs to no snapshot");
    set_locked(head, true);
  }
  return {};
}

std::string Snapshots::dump() const {
  std::string text;
  if (directory_.value != 0) text += fmt::format("snapshots in {}\n", directory_);
  for (const auto& [head, origin] : origins_)
    text += fmt::format("snapshot {} of {} at {}{}\n", head, origin.path, origin.time, origin.locked ? " locked" : "");
  return text;
}

}  // namespace gfs::master
