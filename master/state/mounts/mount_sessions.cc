// The format of MountSessions in a checkpoint.
//
//   piece    := 1 u8  mount u64  key  host  mountpoint  path  noted u64  term u64  revoked u8  number u64  result...
//             | 2 u8  mount u64  file...
//   result   := code u16  text  inode u64  replaced u64  token u8
//   file     := inode u64  count u32  lock[count]                    a count of 0 stands for the token
//   lock     := begin u64  end u64  exclusive u8  flock u8
#include "master/state/mounts/mount_sessions.h"

#include <algorithm>
#include <utility>

#include "base/encoding/little_endian.h"
#include "base/map_lookup.h"
#include "base/mutant.h"

namespace gfs::master {

namespace {

constexpr std::uint8_t kSessionPiece = 1, kLocksPiece = 2;
constexpr std::size_t kLocksPieceFull = 16 << 10;

std::size_t weight_of(const HeldLocks& held) { return held.token ? 1 : held.locks.size(); }

std::string begin_piece(std::uint8_t kind, std::uint64_t mount) {
  std::string piece;
  put(piece, kind);
  put(piece, mount);
  return piece;
}

void put_session(std::string& piece, const MountSession& session) {
  for (const std::string* text : {&session.key, &session.host, &session.mountpoint, &session.path})
    put_text(piece, *text);
  put(piece, static_cast<std::uint64_t>(session.noted));
  put(piece, session.term);
  put(piece, static_cast<std::uint8_t>(session.revoked));
  put(piece, session.number);
  for (const bus::MountApply::StepResult& result : session.results) {
    put(piece, result.code);
    put_text(piece, result.text);
    put(piece, result.inode.value);
    put(piece, result.replaced.value);
    put(piece, static_cast<std::uint8_t>(result.token));
  }
}

MountSession take_session(ByteReader& reader) {
  MountSession session;
  for (std::string* text : {&session.key, &session.host, &session.mountpoint, &session.path}) *text = reader.text();
  session.noted = static_cast<WallMs>(reader.u64());
  session.term = reader.u64();
  session.revoked = reader.u8() != 0;
  session.number = reader.u64();
  while (!reader.done()) {
    bus::MountApply::StepResult& result = session.results.emplace_back();
    result.code = reader.number<std::uint16_t>();
    result.text = reader.text();
    result.inode = InodeId{reader.u64()};
    result.replaced = InodeId{reader.u64()};
    result.token = reader.u8() != 0;
  }
  return session;
}

void put_locks(std::string& piece, const HeldLocks& held) {
  put(piece, static_cast<std::uint32_t>(held.locks.size()));
  for (const bus::FileLock& lock : held.locks) {
    put(piece, lock.begin);
    put(piece, lock.end);
    put(piece, static_cast<std::uint8_t>(lock.exclusive));
    put(piece, static_cast<std::uint8_t>(lock.flock));
  }
}

HeldLocks take_locks(ByteReader& reader) {
  const std::uint32_t count = reader.u32();
  HeldLocks held{.token = count == 0, .locks = {}};
  while (held.locks.size() < count && !reader.failed())
    held.locks.push_back({reader.u64(), reader.u64(), reader.u8() != 0, reader.u8() != 0});
  return held;
}

}  // namespace

bool HeldLocks::allows_writes() const { return token || std::ranges::any_of(locks, &bus::FileLock::exclusive); }

const bus::FileLock* HeldLocks::conflict_with(const bus::FileLock& wanted) const {
  const auto found = std::ranges::find_if(locks, [&](const bus::FileLock& lock) { return lock.conflicts(wanted); });
  return found == locks.end() ? nullptr : &*found;
}

const MountSession* MountSessions::find(std::uint64_t mount) const { return find_or_null(sessions_, mount); }

Result<const MountSession*> MountSessions::find(std::uint64_t mount, std::string_view key) const {
  const MountSession* session = find(mount);
  if (session == nullptr) return fail(Code::not_found, "mount {:016x} has no session", mount);
  if (session->key != key) return fail(Code::not_allowed, "the session of mount {:016x} belongs to another key", mount);
  return session;
}

Result<> MountSessions::check_holder(const bus::LockHolder& holder) const {
  if (holder.mount == 0 || MUTANT("mount_skips_fence")) return {};
  const MountSession* session = find(holder.mount);
  if (session != nullptr && session->term == holder.term) return {};
  return fail(Code::refused, "mount {:016x} has lost its locks", holder.mount);
}

const MountSessions::Holders& MountSessions::holders(InodeId file) const {
  static const Holders kNobody;
  const auto found = holders_.find(file);
  return found == holders_.end() ? kNobody : found->second;
}

bool MountSessions::has_token(std::uint64_t mount, InodeId file) const {
  const auto found = holders(file).find(mount);
  return found != holders(file).end() && found->second.token;
}

MountSessions::Share MountSessions::share_of(std::string_view key) const {
  Share share{0, 0};
  for (const auto& [mount, session] : sessions_) {
    if (session.key != key) continue;
    ++share.sessions;
    share.locks += session.locks;
  }
  return share;
}

void MountSessions::open(std::uint64_t mount, MountSession session) { sessions_.emplace(mount, std::move(session)); }

void MountSessions::close(std::uint64_t mount) {
  release(mount);
  sessions_.erase(mount);
}

void MountSessions::record_batch(std::uint64_t mount, std::uint64_t number, StepResults results) {
  MountSession& session = sessions_.at(mount);
  session.number = number;
  session.results = std::move(results);
}

Result<bool> MountSessions::lock(std::uint64_t mount, InodeId file, std::vector<bus::FileLock> locks, bool wants_token,
                                 bool limited_key) {
  const bool wants_any = wants_token || !locks.empty();
  if (sessions_.at(mount).revoked) {
    if (!wants_any) return false;
    return fail(Code::conflict, "the locks that this mount has lost are not released yet");
  }
  bool alone = true;
  std::size_t own = 0;
  for (const auto& [holder, held] : holders(file)) {
    if (holder == mount) {
      own = weight_of(held);
      continue;
    }
    alone = false;
    const auto conflicts = [&held](const bus::FileLock& lock) { return held.conflict_with(lock) != nullptr; };
    const bool hidden = held.token && !locks.empty() && !MUTANT("mount_skips_recall");
    if (hidden || std::ranges::any_of(locks, conflicts))
      return fail(Code::conflict, "file {} is locked by mount {:016x}", file, holder);
  }
  HeldLocks next{.token = wants_token && alone, .locks = {}};
  if (!next.token) next.locks = std::move(locks);
  // A recalled token must always be exchangeable for its locks, so it may exceed the limit by a bounded amount.
  const std::size_t slack = has_token(mount, file) ? 2 : 1;
  const std::size_t more = weight_of(next) - std::min(own, weight_of(next));
  if (more > 0 && locks_ + more > slack * kLocksMax)
    return fail(Code::too_large, "the mounts have reached the limit of {} locks", kLocksMax);
  if (more > 0 && limited_key && share_of(sessions_.at(mount).key).locks + more > slack * kLimitedShare.locks)
    return fail(Code::too_large, "the mounts of this key have reached the limit of {} locks", kLimitedShare.locks);
  const bool token = next.token;
  set(mount, file, std::move(next));
  return token;
}

void MountSessions::revoke(std::uint64_t mount) {
  MountSession& session = sessions_.at(mount);
  ++session.term;
  session.revoked = true;
}

void MountSessions::release(std::uint64_t mount, const std::vector<InodeId>& remaining) {
  MountSession& session = sessions_.at(mount);
  for (auto next = session.files.begin(); next != session.files.end();) {
    const InodeId file = *next++;
    if (!std::ranges::binary_search(remaining, file)) set(mount, file, {});
  }
  session.revoked = !session.files.empty();
}

void MountSessions::set(std::uint64_t mount, InodeId file, HeldLocks held) {
  Holders& all = holders_[file];
  for (std::size_t* count : {&locks_, &sessions_.at(mount).locks})
    *count = *count - weight_of(all[mount]) + weight_of(held);
  if (weight_of(held) > 0) {
    all[mount] = std::move(held);
    sessions_.at(mount).files.insert(file);
    return;
  }
  all.erase(mount);
  sessions_.at(mount).files.erase(file);
  if (all.empty()) holders_.erase(file);
}

std::vector<std::string> MountSessions::freeze() const {
  std::vector<std::string> pieces;
  for (const auto& [mount, session] : sessions_) {
    put_session(pieces.emplace_back(begin_piece(kSessionPiece, mount)), session);
    for (const InodeId file : session.files) {
      if (file == *session.files.begin() || pieces.back().size() >= kLocksPieceFull)
        pieces.push_back(begin_piece(kLocksPiece, mount));
      put(pieces.back(), file.value);
      put_locks(pieces.back(), holders(file).at(mount));
    }
  }
  return pieces;
}

Result<> MountSessions::load(std::string_view piece) {
  ByteReader reader(piece);
  const std::uint8_t kind = reader.u8();
  const std::uint64_t mount = reader.u64();
  bool sound = mount != 0 && kind == (sessions_.contains(mount) ? kLocksPiece : kSessionPiece);
  if (sound && kind == kSessionPiece) {
    open(mount, take_session(reader));
    sound = sessions_.size() <= kMax && find(mount)->noted >= 0 &&
            find(mount)->results.size() <= bus::MountApply::kStepsMax;
  }
  while (sound && !reader.done()) {
    const InodeId file{reader.u64()};
    HeldLocks held = take_locks(reader);
    sound = check_locks(held.locks) && !holders(file).contains(mount);
    set(mount, file, std::move(held));
  }
  if (!sound || reader.failed()) return fail(Code::malformed, "the session of mount {:016x} is damaged", mount);
  return {};
}

std::string MountSessions::dump() const {
  std::string text;
  for (const auto& [mount, session] : sessions_) {
    text += fmt::format("mount {:016x} {} {} {} {} noted {} term {} {} batch {}\n", mount, session.key, session.host,
                        session.mountpoint, session.path, session.noted, session.term, session.revoked, session.number);
    for (const bus::MountApply::StepResult& result : session.results)
      text += fmt::format("  result {} {} {} {} {}\n", result.code, result.text, result.inode, result.replaced,
                          result.token);
    for (const InodeId file : session.files) {
      const HeldLocks& held = holders(file).at(mount);
      text += fmt::format("  locks {}{}", file, held.token ? " token" : "");
      for (const bus::FileLock& lock : held.locks)
        text += fmt::format(" {}-{} {} {}", lock.begin, lock.end, lock.exclusive, lock.flock);
      text += '\n';
    }
  }
  return text;
}

Result<> check_locks(const std::vector<bus::FileLock>& locks) {
  if (locks.size() > bus::MountStep::kLocksMax)
    return fail(Code::too_large, "{} locks on one file: the limit is {}", locks.size(), bus::MountStep::kLocksMax);
  if (std::ranges::any_of(locks, [](const bus::FileLock& lock) { return lock.begin >= lock.end; }))
    return fail(Code::invalid_argument, "a lock must cover at least one byte");
  return {};
}

}  // namespace gfs::master
