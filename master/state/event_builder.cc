#include "master/state/event_builder.h"

#include <algorithm>

namespace gfs::master {

void EventBuilder::before(const Op& op) {
  before_ = {};
  by_ = op.header.by;
  std::visit(
      [this](const auto& one) {
        if constexpr (requires { remember(*this, one); }) remember(*this, one);
      },
      op.body);
}

void EventBuilder::after(const Op& op, const Decision& decision) {
  first_ = events_.size();
  std::visit(
      [&](const auto& one) {
        if constexpr (requires { report(*this, one, decision); }) {
          if (decision.ok()) report(*this, one, decision);
        }
        if (decision.code == Code::quota_exceeded) report_quota(one, decision);
      },
      op.body);
}

InodeId EventBuilder::find(std::string_view path) const { return state_.names().find(path).value_or(InodeId{}); }

std::optional<Chunk> EventBuilder::chunk(ChunkHandle handle) const { return state_.chunks().find(handle); }

std::string_view EventBuilder::parent_of(std::string_view path) {
  const std::size_t slash = path.rfind('/');
  return slash == path.npos ? std::string_view() : path.substr(0, slash);
}

std::string EventBuilder::kind_of(InodeId inode, std::string_view what) const {
  const Inode* found = state_.names().inode(inode);
  const bool is_directory = found != nullptr && found->type == FileType::directory;
  return std::string(is_directory ? "dir." : "file.") += what;
}

bus::Event& EventBuilder::add(std::string kind) {
  bus::Event& event = events_.emplace_back();
  event.epoch = state_.epoch();
  event.index = state_.index();
  event.sub = static_cast<std::uint32_t>(events_.size() - 1 - first_);
  event.kind = std::move(kind);
  event.time_ms = state_.shown_time();
  event.by = by_;
  return event;
}

bus::Event& EventBuilder::add_of_file(std::string kind, InodeId inode) {
  bus::Event& event = add(std::move(kind));
  event.path = state_.names().path_of(inode);
  event.inode = inode;
  event.size = state_.names().inode(inode)->size;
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

void EventBuilder::remember_replaced(std::string_view path) {
  before_.inode = find(path);
  if (before_.inode.value != 0) before_.inode_kind = kind_of(before_.inode, "removed");
}

void EventBuilder::report_replaced(const std::string& path) {
  if (before_.inode.value == 0) return;
  bus::Event& gone = add(before_.inode_kind);
  gone.path = path;
  gone.inode = before_.inode;
  gone.reason = "replaced";
}

// A complete file has this name now.
void EventBuilder::report_whole(const std::string& path) {
  report_replaced(path);
  const InodeId inode = find(path);
  const Inode& file = *state_.names().inode(inode);
  add_of_file("file.created", inode).replicas = file.replicas;
  if (file.size > 0) add_of_file("file.grown", inode);
  add_of_file("file.complete", inode);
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
