#include "master/state/event_builder.h"

#include <algorithm>
#include <iterator>

#include "master/state/namespace/path.h"

namespace gfs::master {

namespace {

bool is_of_content(std::string_view kind) {
  return kind == "file.changed" || kind == "file.truncated" || kind == "file.let_go";
}

bool is_of_name(std::string_view kind) {
  return kind == "dir.created" || kind == "dir.restored" || kind == "file.restored" || kind == "snapshot.removed";
}

}  // namespace

std::string server_name(const MasterState& state, ServerId server) {
  const auto found = state.servers().find(server);
  return found == state.servers().end() ? std::string() : found->second.name;
}

void EventBuilder::before(const Op& op) {
  before_ = {};
  by_ = op.header.by;
  had_snapshots_ = state_.names().snapshots().directory().value != 0;
  std::visit(
      [this](const auto& one) {
        if constexpr (requires { remember(*this, one); }) remember(*this, one);
      },
      op.body);
}

void EventBuilder::after(const Op& op, const Decision& decision, std::vector<bus::Event> drafts) {
  const std::size_t first = events_.size();
  for (bus::Event& draft : drafts) add_draft(std::move(draft));
  const std::size_t reported = events_.size();
  std::visit(
      [&](const auto& one) {
        if constexpr (requires { report(*this, one, decision); }) {
          if (decision.ok()) report(*this, one, decision);
        }
        if (decision.code == Code::quota_exceeded) report_quota(one, decision);
      },
      op.body);
  complete_events(reported);
  for (std::size_t i = first; i < events_.size(); ++i) {
    events_[i].sub = static_cast<std::uint32_t>(i - first);
    if (state_.rules().counts_offsets) leave_out_gaps(events_[i]);
    if (events_[i].machine.empty()) events_[i].machine = server_name(state_, events_[i].server);
    for (std::string* path : {&events_[i].path, &events_[i].target}) {
      if (path->size() > kPathMax && path->starts_with('/')) *path = shorten_path(*path);
    }
  }
}

void EventBuilder::complete_events(std::size_t from) {
  const auto first = events_.begin() + static_cast<std::ptrdiff_t>(from);
  std::vector<bus::Event> own(std::make_move_iterator(first), std::make_move_iterator(events_.end()));
  events_.resize(from);
  std::size_t budget = kRepeatedBytesMax;
  for (bus::Event& event : own) {
    fill_in_parents(event);
    events_.push_back(std::move(event));
    if (is_of_content(events_.back().kind)) repeat_for_other_names(state_.names(), events_, budget);
  }
}

void EventBuilder::leave_out_gaps(bus::Event& event) const {
  if (event.size == 0 || !event.kind.starts_with("file.")) return;
  event.gaps = state_.gaps_before(event.inode, event.size);
  event.size -= event.gaps;
  if (event.kind != "file.let_go") return;
  event.expired_gaps = state_.gaps_before(event.inode, event.length);
  event.length -= event.expired_gaps;
}

void EventBuilder::fill_in_parents(bus::Event& event) const {
  const auto directory = [this](std::string_view path) {
    return parent_of(path).empty() ? Namespace::kRoot : find(parent_of(path));
  };
  if (is_of_name(event.kind)) event.parent = directory(event.path);
  if (event.kind == "snapshot.created") event.target_parent = directory(event.target);
  // The first snapshot also adds an entry to the root.
  if (!had_snapshots_ && state_.names().snapshots().directory().value != 0) event.parent = Namespace::kRoot;
}

InodeId EventBuilder::find(std::string_view path) const { return state_.names().find(path).value_or(InodeId{}); }

std::optional<Chunk> EventBuilder::chunk(ChunkHandle handle) const { return state_.chunks().find(handle); }

std::string_view EventBuilder::parent_of(std::string_view path) {
  const std::size_t slash = path.rfind('/');
  return slash == path.npos ? std::string_view() : path.substr(0, slash);
}

bus::Event& EventBuilder::add(std::string kind) {
  bus::Event& event = events_.emplace_back();
  event.epoch = state_.epoch();
  event.index = state_.index();
  event.kind = std::move(kind);
  event.time_ms = state_.shown_time();
  event.by = by_;
  return event;
}

void EventBuilder::add_for_audit(std::string kind, std::string path, std::string reason) {
  if (!state_.rules().records_deletions) return;
  bus::Event& event = add(std::move(kind));
  event.path = std::move(path);
  event.reason = std::move(reason);
}

void EventBuilder::add_draft(bus::Event draft) {
  draft.epoch = state_.epoch();
  draft.index = state_.index();
  draft.time_ms = state_.shown_time();
  if (draft.mount == 0) draft.by = by_;
  events_.push_back(std::move(draft));
}

bus::Event& EventBuilder::add_of_file(std::string kind, InodeId inode) {
  bus::Event& event = add(std::move(kind));
  event.path = state_.names().path_of(inode);
  event.inode = inode;
  event.size = state_.names().inode(inode)->bytes();
  return event;
}

bus::Event& EventBuilder::add_of_chunk(std::string kind, ChunkHandle handle) {
  bus::Event& event = add(std::move(kind));
  const std::optional<Chunk> found = chunk(handle);
  event.handle = handle;
  if (!found) return event;
  event.inode = found->inode;
  if (found->inode.value != 0) event.path = state_.names().planned_path_of(found->inode);
  event.chunk = found->index;
  event.version = found->configuration.version;
  event.sealed = found->sealed;
  if (found->sealed) event.length = found->sealed_length;
  return event;
}

void EventBuilder::remember_existing(std::string_view path) {
  while (!path.empty() && find(path).value == 0) path = parent_of(path);
  before_.path_existed = path.size();
}

void EventBuilder::report_made_directories(std::string_view path) {
  for (std::size_t count = 1; before_.path_existed < path.size(); ++count) {
    const std::size_t end =
        count > kMadeMax ? path.size() : std::min(path.find('/', before_.path_existed + 1), path.size());
    bus::Event& made = add("dir.created");
    made.path = path.substr(0, end);
    made.inode = find(made.path);
    if (count > kMadeMax) made.reason = fmt::format("and all behind {}", path.substr(0, before_.path_existed));
    before_.path_existed = end;
  }
}

void EventBuilder::report_lease(ChunkHandle handle) {
  const std::optional<Chunk> found = chunk(handle);
  if (!found || found->configuration.primary.nil()) return;
  bus::Event& event = add_of_chunk("lease.granted", handle);
  event.members = found->configuration.members;
  event.primary = found->configuration.primary;
}

template <class T>
void EventBuilder::report_quota(const T& op, const Decision& decision) {
  bus::Event& event = add("quota.exceeded");
  if constexpr (requires { op.target; }) {
    event.path = op.target;
  } else if constexpr (requires { op.path; }) {
    event.path = op.path;
  } else if constexpr (requires { op.inode; }) {
    event.path = state_.names().path_of(op.inode);
    event.inode = op.inode;
  }
  event.reason = decision.text;
}

}  // namespace gfs::master
