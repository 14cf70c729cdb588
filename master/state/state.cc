#include "master/state/state.h"

#include <algorithm>

#include "base/check.h"
#include "base/encoding/hash64.h"
#include "base/map_lookup.h"
#include "base/mutant.h"
#include "master/state/expiry/write_order.h"
#include "master/state/migration/upgrade_groups.h"
#include "master/state/namespace/consistency.h"
#include "master/state/namespace/path.h"
#include "master/state/state_update.h"

namespace gfs::master {

namespace {

Result<> check_path(std::string_view path) {
  Result<std::vector<std::string_view>> components = split_path(path);
  if (!components) return fail(std::move(components));
  return {};
}

// A mirror with --every reads a snapshot, whose files count as limited if any directory has an expiry policy.
bool has_size_limit(const MasterState& state, InodeId directory) {
  if (state.expiry().all().empty()) return false;
  for (; directory.value != 0; directory = state.names().inode(directory)->parent) {
    if (directory == state.names().snapshots().directory()) return true;
    if (const ExpiryRule* rule = state.expiry().find(directory)) return rule->bytes > 0;
  }
  return false;
}

// Rejects ops that no state makes possible.
template <class T>
Result<> check_form(const T& op) {
  if constexpr (requires { op.named; }) {
    Result<> source = check_path(op.source);
    return source && !op.named ? check_path(op.target) : std::move(source);
  } else if constexpr (requires { check_path(op.source); }) {
    Result<> source = check_path(op.source);
    return source ? check_path(op.target) : std::move(source);
  } else if constexpr (requires { op.path; }) {
    return check_path(op.path);
  } else {
    return {};
  }
}

Result<> check_form(const SetCursorOp& op) { return op.path.empty() ? Result<>() : check_path(op.path); }

Result<> check_form(const TruncateOp& op) { return op.by_inode() ? Result<>() : check_path(op.path); }

// No leader logs such values. They would fail a check, or give a checkpoint that no master can load.
template <class T>
bool has_impossible_value(const T& op) {
  if constexpr (std::same_as<T, AddServerOp>) return !is_known_level(op.level);
  if constexpr (std::same_as<T, NoteServerOp>) return op.presence < Presence::heard || op.presence > Presence::left;
  if constexpr (std::same_as<T, SetPolicyOp>) return op.ack != bus::AckMode::all && op.ack != bus::AckMode::primary;
  if constexpr (std::same_as<T, SetMastersOp>) {
    const auto comes_twice = [&op](const auto& one) {
      return std::ranges::count(op.masters, one.id, &bus::MasterInfo::id) > 1;
    };
    return std::ranges::any_of(op.masters, comes_twice);
  }
  if constexpr (std::same_as<T, ReplaceChunkOp>) return op.handle.value == 0;
  if constexpr (std::same_as<T, MovePackedOp>) return has_impossible_value(op.first);
  if constexpr (std::same_as<T, RepackOp>) return has_impossible_value(op.copy);
  return false;
}

template <class T>
std::optional<Decision> decide_early(const MasterState& state, const T& op) {
  if constexpr (requires { already_done(state, op); }) {
    if (std::optional<Decision> done = already_done(state, op)) return done;
  }
  if constexpr (requires { precheck(state, op); }) {
    if (Result<> possible = precheck(state, op); !possible) return refusal(std::move(possible).error());
  }
  return std::nullopt;
}

}  // namespace

std::optional<Decision> MasterState::check(const Op& op) const {
  if (std::optional<Decision> before = repeated(op.header)) return before;
  Result<> sense = std::visit([](const auto& one) { return check_form(one); }, op.body);
  if (!sense) return refusal(std::move(sense).error());
  // A repeat of this request may come when the state is different. So the answer must be on record: apply() decides.
  if (!op.header.request.client.nil()) return std::nullopt;
  return std::visit([this](const auto& one) { return decide_early(*this, one); }, op.body);
}

Decision MasterState::apply(const Op& op, std::uint64_t index) {
  index_ = index;
  last_time_ = std::max(last_time_, op.header.time);
  const WallMs shown = last_time_ + std::clamp(op.header.ahead, -kShownMax, kShownMax);
  shown_time_ = std::clamp<WallMs>(shown, 0, std::max(last_time_, kShownMax));
  // The group has taken the members from the entry already, whatever its request was.
  const bool members = std::holds_alternative<SetMastersOp>(op.body);
  const bool had_versions = rules().has_versions;
  const bool counted_holes = rules().counts_holes;
  tables_.level = level_after(tables_.level, op);
  if (rules().counts_offsets) tables_.names.stop_counting_gaps();
  if (rules().orders_files && !std::holds_alternative<BeginEpochOp>(op.body))
    tables_.order_lead = std::max(tables_.order_lead, shown_time_ - last_time_);
  if (MUTANT("order_by_wall_clock")) tables_.order_lead = shown_time_ - last_time_;
  if (std::optional<Decision> before = repeated(op.header); before && !members) return *std::move(before);
  if (observer_ != nullptr) observer_->before(op);
  StateUpdate update(*this, tables_, dropped_, unmeasured_, attached_);
  update.has_readers = op.header.readers;
  Decision decision = std::visit(
      [&](const auto& one) {
        return rules().refuses_impossible_values && has_impossible_value(one)
                   ? refusal(Code::conflict, "the op has an impossible value")
                   : apply_op(update, one);
      },
      op.body);
  if (rules().counts_offsets) tables_.names.stop_counting_gaps();  // if the op has raised the level itself
  if (!had_versions && rules().has_versions) upgrade_directory_groups(update);
  if (!counted_holes && rules().counts_holes) count_all_holes(update);
  decision.index = index;
  if (!rules().counts_offsets) {
    decision.info.size += std::exchange(decision.info.gaps, 0);
    decision.info.begin += std::exchange(decision.info.expired_gaps, 0);
  }
  tables_.names.inodes().compact();
  if (observer_ != nullptr) observer_->after(op, decision, update.events.take());
  // A lost race is not recorded: it decides nothing about the request, and the master tries again under the same id.
  if (decision.code != Code::conflict) tables_.sessions.add(op.header.request, op.header.digest, decision, last_time_);
  return decision;
}

std::optional<Decision> MasterState::repeated(const OpHeader& header) const {
  if (header.request.client.nil() || MUTANT("reuse_requests")) return std::nullopt;
  if (const ClientSessions::Record* before = tables_.sessions.find(header.request)) {
    if (before->digest == header.digest) return before->decision;
    return refusal(Code::invalid_argument,
                   fmt::format("request {} was already used for a different request", header.request));
  }
  if (tables_.sessions.forgotten(header.request)) {
    return refusal(Code::record_expired,
                   fmt::format("request {} is too old: its outcome is no longer known", header.request));
  }
  return std::nullopt;
}

Presence MasterState::presence(ServerId server) const { return find_or(tables_.absent, server, Presence::heard); }

const SeenDisk* MasterState::seen_disk(ServerId server, DiskId disk) const {
  auto found = tables_.disks.find(server);
  if (found == tables_.disks.end()) return nullptr;
  auto seen = std::ranges::find(found->second, disk, &SeenDisk::disk);
  return seen == found->second.end() ? nullptr : &*seen;
}

Result<> MasterState::check_file(InodeId id) const {
  const Inode* inode = tables_.names.inode(id);
  if (inode == nullptr) return fail(Code::not_found, "file {} no longer exists", id);
  if (inode->type == FileType::link) return fail(Code::invalid_argument, "{} is a symbolic link", id);
  if (inode->type != FileType::file) return fail(Code::is_a_directory, "{} is a directory", id);
  if (!inode->is_regular()) return fail(Code::invalid_argument, "{} is not a regular file", id);
  return {};
}

Result<> MasterState::check_changeable_file(InodeId id) const {
  Result<> there = check_file(id);
  return there ? tables_.names.check_changeable(id) : std::move(there);
}

Result<> MasterState::check_kept(InodeId file, std::uint32_t index) const {
  const std::uint64_t begin = tables_.names.retention().begin(file);
  if (index >= begin / chunk_size_) return {};
  return fail(Code::not_kept, "{} is kept from byte {} on: earlier bytes have expired", tables_.names.name_of(file),
              shown_begin(file));
}

std::uint64_t MasterState::end_address(InodeId file, std::uint64_t size) const {
  return size == 0 ? 0 : names().gaps().of(file).stored_size(size + names().retention().expired_gaps(file));
}

std::uint64_t MasterState::shown_begin(InodeId file) const {
  const std::uint64_t begin = names().retention().begin(file);
  return rules().counts_offsets ? offset_of(file, begin) : begin;
}

Result<> MasterState::check_epoch(std::uint64_t expected) const {
  if (expected == 0 || expected == epoch() || MUTANT("sync_outlives_epoch")) return {};
  return fail(Code::stale_version, "the master was restored: its log has epoch {}, not {}", epoch(), expected);
}

std::uint64_t MasterState::synced_length(const Inode& file, const Chunk& chunk) const {
  if (chunk.sealed) return chunk.sealed_length;
  const std::uint64_t size = file.size;
  return std::min(size - std::min(size, chunk.index * chunk_size_), chunk_size_);
}

bus::FileInfo MasterState::info(InodeId id, std::string path) const {
  id = tables_.names.resolve(id);
  const Inode* inode = tables_.names.inode(id);
  CHECK(inode != nullptr, "only an existing inode is described");
  bus::FileInfo info;
  info.path = std::move(path);
  info.type = inode->type;
  info.inode = id;
  info.mtime_ms = inode->mtime;
  if (inode->has_mode) info.mode = inode->mode;
  if (const Owner owner = tables_.names.inodes().owner(*inode); owner != Owner()) {
    if (owner.uid != Owner::kNone) info.uid = owner.uid;
    if (owner.gid != Owner::kNone) info.gid = owner.gid;
  }
  info.mtime_ns = inode->mtime_ns;
  if (inode->type == FileType::link) {
    info.size = inode->size;
    info.target = tables_.names.links().find(id);
  }
  if (inode->type == FileType::file) {
    if (inode->appends) info.gaps = gaps_before(id, inode->size);
    info.size = inode->bytes() - info.gaps;
    info.special = static_cast<bus::SpecialFile>(inode->special);
    info.replicas = inode->replicas;
    info.chunks = inode->chunks;
    info.packed = inode->chunks == 1 && tables_.chunks.part(id).has_value();
    info.expired_gaps = tables_.names.retention().expired_gaps(id);
    info.begin = tables_.names.retention().begin(id) - info.expired_gaps;
    info.ack = inode->ack;
    info.appends = inode->appends;
    info.incomplete = inode->incomplete;
    info.written_ms = order_of(*inode);
    info.size_limited = has_size_limit(*this, inode->parent);
    info.watched = inode->is_regular() && is_watched(tables_.names, tables_.directory_groups, id);
  }
  info.xattrs = tables_.names.xattrs().size() > 0 && !tables_.names.xattrs().find(id).empty();
  return info;
}

std::string MasterState::dump() const {
  std::string text = fmt::format("epoch {} time {} last handle {}\n", tables_.epoch, last_time_, tables_.last_handle);
  text += dump_names(tables_.names) + tables_.chunks.dump() + tables_.sessions.dump();
  for (const auto& [id, server] : tables_.servers) {
    text += fmt::format("server {} {} {} {}{}{}\n", id, server.control, server.data, server.rack,
                        server.name.empty() ? "" : " ", server.name);
  }
  for (const auto& [id, presence] : tables_.absent)
    text += fmt::format("absent {} {}\n", id, static_cast<int>(presence));
  for (const auto& [id, disks] : tables_.disks) {
    for (const SeenDisk& one : disks)
      text += fmt::format("disk {} of {} {:x} {} {}\n", one.disk, id, one.generation, one.written, one.synced);
  }
  for (const bus::MasterInfo& one : tables_.masters)
    text += fmt::format("master {} {}{}\n", one.id, one.address, one.learner ? " learner" : "");
  if (rules().dumps_level) text += fmt::format("level {}\n", tables_.level);
  if (tables_.confirmed_epoch > 1) text += fmt::format("confirmed epoch {}\n", tables_.confirmed_epoch);
  if (const std::string records = tables_.deletions.freeze(); rules().records_deletions)
    text +=
        fmt::format("order lead {} deletions {:016x}\n", tables_.order_lead, hash64(records.data(), records.size()));
  if (const std::string point = tables_.restored.freeze(); !point.empty())
    text += fmt::format("restored {:016x}\n", hash64(point.data(), point.size()));
  return text + tables_.keys.dump() + tables_.directives.dump() + tables_.cursors.dump() + tables_.groups.dump() +
         tables_.alerts.dump() + tables_.pack_holds.dump() + tables_.schedules.dump() + tables_.mounts.dump() +
         tables_.directory_groups.dump() + tables_.expiry.dump() + tables_.claims.dump() + tables_.cuts.dump() +
         tables_.work.dump();
}

}  // namespace gfs::master
