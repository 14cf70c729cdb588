#include "master/state/state.h"

#include <algorithm>

#include "base/check.h"
#include "base/mutant.h"
#include "master/namespace/path.h"

namespace gfs::master {

namespace {

Result<> check_path(std::string_view path) {
  Result<std::vector<std::string_view>> components = split_path(path);
  if (!components) return fail(std::move(components));
  return {};
}

// Rejects ops that no state makes possible.
template <class T>
Result<> check_form(const T& op) {
  if constexpr (requires { op.named; }) {
    Result<> source = check_path(op.source);
    return source && !op.named ? check_path(op.target) : std::move(source);
  } else if constexpr (requires { op.source; }) {
    Result<> source = check_path(op.source);
    return source ? check_path(op.target) : std::move(source);
  } else if constexpr (requires { op.path; }) {
    return check_path(op.path);
  } else {
    return {};
  }
}

}  // namespace

bus::FileInfo MasterState::info(InodeId id, std::string path) const {
  const Inode* inode = namespace_.inode(id);
  CHECK(inode != nullptr, "only an existing inode is described");
  bus::FileInfo info;
  info.path = std::move(path);
  info.type = inode->type;
  info.inode = id;
  info.mtime_ms = inode->mtime;
  if (inode->has_mode) info.mode = inode->mode;
  if (const Owner owner = namespace_.owner(*inode); owner != Owner()) {
    if (owner.uid != Owner::kNone) info.uid = owner.uid;
    if (owner.gid != Owner::kNone) info.gid = owner.gid;
  }
  info.mtime_ns = inode->mtime_ns;
  if (inode->type == FileType::link) {
    info.size = inode->size;
    info.target = namespace_.link_target(id);
  }
  if (inode->type == FileType::file) {
    info.size = inode->size;
    info.replicas = inode->replicas;
    info.chunks = inode->chunks;
    info.packed = inode->chunks == 1 && chunks_.part(id).has_value();
    info.begin = namespace_.retention().begin(id);
    info.ack = inode->ack;
  }
  return info;
}

std::optional<Decision> MasterState::repeated(const OpHeader& header) const {
  if (header.request.client.nil() || MUTANT("reuse_requests")) return std::nullopt;
  if (const ClientSessions::Record* before = sessions_.find(header.request)) {
    if (before->digest == header.digest) return before->decision;
    return refusal(Code::invalid_argument, fmt::format("request {} asked for something else before", header.request));
  }
  if (sessions_.forgotten(header.request)) {
    return refusal(Code::record_expired,
                   fmt::format("request {} is too old: whether it happened is forgotten", header.request));
  }
  return std::nullopt;
}

std::optional<Decision> MasterState::check(const Op& op) const {
  if (std::optional<Decision> before = repeated(op.header)) return before;
  Result<> sense = std::visit([](const auto& one) { return check_form(one); }, op.body);
  if (!sense) return refusal(std::move(sense).error());
  // A repeat of this request may come when the state is different. So the answer must be on record: apply() decides.
  if (!op.header.request.client.nil()) return std::nullopt;
  if (const auto* make = std::get_if<MakeDirectoryOp>(&op.body); make != nullptr && make->parents) {
    Result<InodeId> there = namespace_.find(make->path);
    if (there && namespace_.inode(*there)->type == FileType::directory) {
      Decision nothing_to_do;
      nothing_to_do.info = info(*there, make->path);
      return nothing_to_do;
    }
  }
  if (const auto* close = std::get_if<CloseClientOp>(&op.body); close != nullptr && !sessions_.knows(close->client))
    return Decision();
  Result<> possible = std::visit([&](const auto& one) { return foresee(one); }, op.body);
  if (!possible) return refusal(std::move(possible).error());
  return std::nullopt;
}

Result<> MasterState::foresee(const CreateFileOp& op) const { return namespace_.check_create(op.path); }

Result<> MasterState::foresee(const MakeDirectoryOp& op) const {
  if (!op.parents) return namespace_.check_create(op.path);
  return namespace_.check_directory(op.path);
}

Result<> MasterState::foresee(const RenameOp& op) const { return namespace_.check_exists(op.source); }

Result<> MasterState::foresee(const RemoveOp& op) const { return namespace_.check_exists(op.path); }

Result<> MasterState::foresee(const SetSizeOp& op) const { return is_changeable_file(op.inode); }

Result<> MasterState::is_file(InodeId id) const {
  const Inode* inode = namespace_.inode(id);
  if (inode == nullptr) return fail(Code::not_found, "file {} does not exist any more", id);
  if (inode->type == FileType::link) return fail(Code::invalid_argument, "{} is a symbolic link", id);
  if (inode->type != FileType::file) return fail(Code::is_a_directory, "{} is a directory", id);
  return {};
}

Result<> MasterState::is_changeable_file(InodeId id) const {
  Result<> there = is_file(id);
  return there ? namespace_.check_changeable(id) : std::move(there);
}

Result<> MasterState::foresee(const SetPolicyOp& op) const { return namespace_.check_exists(op.path); }

Result<> MasterState::foresee(const TruncateOp& op) const { return namespace_.check_exists(op.path); }

Result<> MasterState::foresee(const SetDirectoryPolicyOp& op) const { return namespace_.check_exists(op.path); }

Decision MasterState::apply(const Op& op, std::uint64_t index) {
  index_ = index;
  last_time_ = std::max(last_time_, op.header.time);
  const WallMs shown = last_time_ + std::clamp(op.header.ahead, -kShownMax, kShownMax);
  shown_time_ = std::clamp<WallMs>(shown, 0, std::max(last_time_, kShownMax));
  // The group has taken the members from the entry already, whatever its request was.
  const bool members = std::holds_alternative<SetMastersOp>(op.body);
  level_ = std::max(level_, level_of(op.body));
  if (std::optional<Decision> before = repeated(op.header); before && !members) return *std::move(before);
  if (observer_ != nullptr) observer_->before(op);
  Decision decision = std::visit([&](const auto& one) { return run(one, last_time_); }, op.body);
  decision.index = index;
  if (observer_ != nullptr) observer_->after(op, decision);
  // A lost race is not recorded: it decides nothing about the request, and the master tries again under the same id.
  if (decision.code != Code::conflict) sessions_.add(op.header.request, op.header.digest, decision, last_time_);
  return decision;
}

Inode MasterState::new_file(std::string_view path, std::uint32_t replicas, bool unasked) const {
  Inode file{.type = FileType::file, .replicas = static_cast<std::uint8_t>(replicas)};
  const bus::Policy policy = rules_above(path);
  if (unasked && policy.replicas > 0) file.replicas = static_cast<std::uint8_t>(policy.replicas);
  if (policy.ack > 0) file.ack = static_cast<bus::AckMode>(policy.ack);
  return file;
}

Decision MasterState::run(const CreateFileOp& op, WallMs) {
  Result<InodeId> made = namespace_.create(op.path, new_file(op.path, op.replicas, op.unasked), shown_time_);
  if (!made) return refusal(std::move(made).error());
  Decision decision;
  decision.info = info(*made, {});
  return decision;
}

Decision MasterState::run(const MakeDirectoryOp& op, WallMs) {
  Result<InodeId> made = namespace_.make_directory(op.path, op.parents, shown_time_);
  if (!made) return refusal(std::move(made).error());
  Decision decision;
  decision.info = info(*made, {});
  return decision;
}

Decision MasterState::run(const RenameOp& op, WallMs now) {
  return named(namespace_.rename(op.source, op.target, {op.replace, kept(op.target, op.keep, now)}, shown_time_));
}

Namespace::Kept MasterState::kept(std::string_view path, WallMs keep, WallMs now) const {
  if (keep > 0) {
    const std::int64_t rule = rules_above(path).trash_ms;
    if (rule != bus::Policy::kInherit) keep = rule;
  }
  return {now, keep > 0 ? now + std::min(keep, kKeptMax) : 0};
}

Decision MasterState::run(const RemoveOp& op, WallMs now) {
  const Namespace::Kept keep = kept(op.path, op.keep, now);
  Result<Namespace::Removed> removed = namespace_.remove(op.path, op.recursive, keep, shown_time_);
  if (!removed) return refusal(std::move(removed).error());
  for (InodeId gone : removed->files) (void)drop_chunks(gone, 0);
  Decision decision;
  decision.files = removed->what.files;
  decision.directories = removed->what.directories;
  decision.info.inode = removed->item;
  if (removed->item.value != 0) decision.info.mtime_ms = keep.until + (shown_time_ - now);  // for people
  return decision;
}

bus::Policy MasterState::rules_above(std::string_view path) const {
  if (namespace_.policies().empty()) return {};
  const std::size_t slash = path.rfind('/');
  Result<InodeId> directory = namespace_.find(slash == 0 || slash == path.npos ? "/" : path.substr(0, slash));
  return directory ? namespace_.effective(*directory) : bus::Policy();
}

Decision MasterState::run(const SetSizeOp& op, WallMs now) {
  Result<> there = is_changeable_file(op.inode);
  if (!there) return refusal(std::move(there).error());
  namespace_.keep_unfinished(op.inode, now + kUnfinishedKept);
  Inode* inode = namespace_.change(op.inode);
  inode->touch(shown_time_);
  namespace_.resize(op.inode, std::max(inode->size, std::min(op.size, size_max())));
  return {};
}

Decision MasterState::run(const SetPolicyOp& op, WallMs) {
  Result<InodeId> file = namespace_.find(op.path);
  if (!file) return refusal(std::move(file).error());
  Result<> there = is_changeable_file(*file);
  if (!there) return refusal(std::move(there).error());
  Inode* inode = namespace_.change(*file);
  inode->ack = op.ack;
  inode->touch(shown_time_);
  Decision decision;
  decision.info = info(*file, {});
  return decision;
}

Decision MasterState::run(const AddServerOp& op, WallMs) {
  servers_[op.server] = KnownServer{op.control, op.data, op.rack, op.name};
  level_ = std::max(level_, op.level);
  return {};
}

Result<> MasterState::foresee(const SetLevelOp& op) const {
  if (op.level <= kLevel) return {};
  return fail(Code::invalid_argument, "level {} is unknown: this program writes up to {}", op.level, kLevel);
}

Decision MasterState::run(const SetLevelOp& op, WallMs) {
  Result<> possible = foresee(op);
  if (!possible) return refusal(std::move(possible).error());
  level_ = std::max(level_, op.level);
  return {};
}

Result<> MasterState::foresee(const MarkServerOp& op) const {
  if (!servers_.contains(op.server)) return fail(Code::not_found, "server {} is not known", op.server);
  if (!op.successor.nil() && !servers_.contains(op.successor))
    return fail(Code::not_found, "server {}, which is to take its chunks, is not known", op.successor);
  if (op.mark > bus::ServerMark::drain) return fail(Code::invalid_argument, "{} is no mark", static_cast<int>(op.mark));
  return {};
}

Decision MasterState::run(const MarkServerOp& op, WallMs) {
  Result<> possible = foresee(op);
  if (!possible) return refusal(std::move(possible).error());
  directives_.mark(op.server, {op.mark, op.until, op.successor});
  return {};
}

Result<> MasterState::foresee(const ForgetServerOp& op) const {
  if (!servers_.contains(op.server)) return fail(Code::not_found, "server {} is not known", op.server);
  return {};
}

Decision MasterState::run(const ForgetServerOp& op, WallMs) {
  Result<> possible = foresee(op);
  if (!possible) return refusal(std::move(possible).error());
  servers_.erase(op.server);
  directives_.forget(op.server);
  absent_.erase(op.server);
  disks_.erase(op.server);
  return {};
}

Decision MasterState::run(const SetRepairOp& op, WallMs) {
  const RepairRules change{op.paused, op.per_server, op.per_cluster, op.balance};
  Result<> possible = check_repair(change);
  if (!possible) return refusal(std::move(possible).error());
  directives_.change(change);
  return {};
}

Decision MasterState::run(const NoteAlertOp& op, WallMs now) {
  Result<> noted = alerts_.note(op, now);
  return noted ? Decision() : refusal(std::move(noted).error());
}

Decision MasterState::run(const SetMastersOp& op, WallMs) {
  for (const bus::MasterInfo& one : masters_) {
    if (std::ranges::find(op.masters, one.id, &bus::MasterInfo::id) == op.masters.end())
      keys_.forget(hex(one.id), index_);
  }
  masters_ = op.masters;
  std::ranges::sort(masters_, {}, &bus::MasterInfo::id);
  return {};
}

Decision MasterState::run(const ChangeKeysOp& op, WallMs) {
  Result<> changed = KeyTable::check(op);
  if (changed) changed = keys_.change(op, index_);
  return changed ? Decision() : refusal(std::move(changed).error());
}

Decision MasterState::run(const ChangeLimitedKeysOp& op, WallMs now) { return run(op.change, now); }

Decision MasterState::run(const CloseClientOp& op, WallMs) {
  sessions_.close(op.client);
  return {};
}

std::string MasterState::dump() const {
  std::string text = fmt::format("epoch {} time {} last handle {}\n", epoch_, last_time_, last_handle_);
  text += namespace_.dump() + chunks_.dump() + sessions_.dump();
  for (const auto& [id, server] : servers_) {
    text += fmt::format("server {} {} {} {}{}{}\n", id, server.control, server.data, server.rack,
                        server.name.empty() ? "" : " ", server.name);
  }
  for (const auto& [id, presence] : absent_) text += fmt::format("absent {} {}\n", id, static_cast<int>(presence));
  for (const auto& [id, disks] : disks_) {
    for (const SeenDisk& one : disks)
      text += fmt::format("disk {} of {} {:x} {} {}\n", one.disk, id, one.generation, one.written, one.synced);
  }
  for (const bus::MasterInfo& one : masters_)
    text += fmt::format("master {} {}{}\n", one.id, one.address, one.learner ? " learner" : "");
  if (level_ >= 3) text += fmt::format("level {}\n", level_);
  return text + keys_.dump() + directives_.dump() + cursors_.dump() + groups_.dump() + alerts_.dump();
}

}  // namespace gfs::master
