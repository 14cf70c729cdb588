#include "client_cli/mount/invalidator.h"

#include <utility>

#include "base/log.h"
#include "base/probe.h"
#include "client_cli/client/subscriber.h"

namespace gfs::mount {

namespace {

// If a reply is lost, the caches are stale until its request times out, so the wait of an active mount is short.
constexpr Duration kEventsWait = 3s;
constexpr Duration kFindAgain = 2s, kFollowAgain = 20ms;

Stamp stamp_of(const bus::EventPosition& position) { return bus::stamp_of(position.epoch, position.index); }

bus::EventPosition position_after(Stamp stamp) {
  const std::uint64_t epoch = bus::epoch_of(stamp);
  return {epoch, stamp - bus::stamp_of(epoch, 0), bus::EventPosition::kWhole};
}

bool is_at_or_below(std::string_view path, std::string_view top) {
  return !top.empty() && path.starts_with(top) && (path.size() == top.size() || path[top.size()] == '/');
}

}  // namespace

Task<> Invalidator::run() {
  while (true) {
    const Result<> found = co_await find_root().outcome();
    root_error_ = found ? std::optional<Error>() : found.error();
    root_known_.tell();
    const Result<> ended = found ? co_await follow().outcome() : found;
    if (!ended) log::write_limited(log::Level::warn, "events_interrupted", {{"why", ended.error().text()}});
    if (!ended) invalidate_all(0);
    const bool soon = ended || ended.error().code == Code::events_lapsed;
    co_await services_.connection.executor().sleep(soon ? kFollowAgain : kFindAgain);
  }
}

Task<> Invalidator::root_found() {
  while (services_.nodes.root().value == 0) {
    if (root_error_) co_await fail(*root_error_);
    co_await root_known_.wait();
  }
}

// The mount stays with its directory when that is renamed. If the directory is gone, it takes the one at the source.
Task<> Invalidator::find_root() {
  Connection& connection = services_.connection;
  NodeTable& nodes = services_.nodes;
  Result<bus::MountLook::Reply> found = fail(Code::not_found, "the root is not known yet");
  if (nodes.root().value != 0) {
    bus::MountLook by_inode{.inode = nodes.root(), .wants = bus::MountLook::kPath};
    found = co_await connection.ask(std::move(by_inode)).outcome();
  }
  const Instant asked = connection.now();
  if (!found || found->path.empty()) {
    bus::MountLook by_path{.path = source_, .wants = bus::MountLook::kPath};
    found = co_await connection.ask(std::move(by_path)).outcome();
    if (found) connection.note_clock(found->wall_ms, asked);
  }
  const bus::MountLook::Reply reply = co_await std::move(found);
  if (reply.record.type != bus::FileType::directory)
    co_await fail(Code::not_a_directory, "{} is not a directory", source_);
  if (!reply.path.empty()) path_ = reply.path;
  services_.session.set_reader(!reply.writable);
  connection.note_activity();
  position_ = position_after(reply.stamp);
  invalidate_all(reply.stamp);
  nodes.set_root(reply.record, reply.stamp);
}

Task<> Invalidator::follow() {
  Connection& connection = services_.connection;
  while (true) {
    // The kernel would keep the pages of open files forever.
    const ScopedTimer cut_off(connection.executor(), connection.now() + kCacheTime, [this] { invalidate_all(0); });
    const Duration wait = connection.is_idle() ? client::kIdlePoll : kEventsWait;
    const bus::ReadEvents::Reply reply = co_await connection.ask(request(position_, wait), wait);
    if (reply.count > 0) connection.note_activity();
    const std::vector<bus::Event> events = co_await client::events_of(reply);
    for (const bus::Event& event : events) {
      if (!apply(event)) co_return;
    }
    invalidate_link_counts(events);
    position_ = reply.next;
  }
}

// It leaves the position alone, so follow() gets the same events again.
Task<> Invalidator::catch_up() {
  bus::EventPosition at = position_;
  for (std::optional<bus::EventPosition> last; !last || at < *last;) {
    const Result<bus::ReadEvents::Reply> reply = co_await services_.connection.ask(request(at, {})).outcome();
    if (!reply) {
      invalidate_all(0);
      co_return;
    }
    for (const bus::Event& event : co_await client::events_of(*reply)) {
      if (event.position() > position_ && !apply(event)) invalidate_all(stamp_of(event.position()));
    }
    at = reply->next;
    if (!last) last = reply->last;
  }
}

bus::ReadEvents Invalidator::request(bus::EventPosition after, Duration wait) const {
  bus::ReadEvents ask;
  ask.after = after;
  ask.filter.path = path_;
  ask.filter.kinds = {"file.", "dir.", "snapshot.", "chunk.created", "chunk.sealed"};
  ask.filter.except_mount = services_.session.holder().mount;
  ask.wait_ms = static_cast<std::uint32_t>(to_ms(wait));
  return ask;
}

bool Invalidator::apply(const bus::Event& event) {
  const std::string_view kind = event.kind;
  if (kind == "epoch.began") return false;
  const Stamp stamp = stamp_of(event.position());
  const bool of_file = kind.starts_with("file.") || kind.starts_with("chunk.");
  if (!of_file && kind != "dir.attributes") {
    const bool is_copy = kind == "snapshot.created";  // its path is the source
    if (is_at_or_below(path_, event.target) || (!is_copy && is_at_or_below(path_, event.path))) return false;
  }
  invalidate_name(event.parent, event.path, stamp, !of_file);
  invalidate_name(event.target_parent, event.target, stamp, !of_file);
  invalidate_inode(event, stamp);
  // Only clients other than mounts remove a directory with its content.
  if (kind == "dir.removed" && event.mount == 0) {
    files_.each([&](OpenFiles::Shared& shared) {
      services_.nodes.note_change(shared.file.view().inode(), stamp, false);
      services_.kernel.invalidate_attributes(shared.node.id);
      files_.keep_if_removed(shared);
    });
  }
  return true;
}

// The names in a removed or restored tree get no events of their own. This walks all nodes, so it runs once for a reply.
void Invalidator::invalidate_link_counts(const std::vector<bus::Event>& events) {
  Stamp stamp = 0;
  bool restored = false;
  for (const bus::Event& event : events) {
    if (event.mount != 0 || (event.kind != "dir.removed" && event.kind != "dir.restored")) continue;
    stamp = stamp_of(event.position());
    restored = restored || event.kind == "dir.restored";
  }
  if (stamp != 0) services_.nodes.invalidate_files(stamp, restored ? 0 : 2);
}

void Invalidator::invalidate_name(InodeId directory, std::string_view path, Stamp stamp, bool is_directory) {
  NodeTable& nodes = services_.nodes;
  nodes.note_change(directory, stamp, false);
  const Node* parent = nodes.find(directory);
  if (parent == nullptr) return;
  services_.kernel.invalidate_attributes(parent->id);
  const DirectoryEntry name{directory, std::string(path.substr(path.rfind('/') + 1))};
  if (is_directory) {
    services_.kernel.expire_name(parent->id, name.name);
  } else {
    services_.kernel.drop_name(parent->id, name.name);
  }
  nodes.retire_name(name);
}

// The pages of a file that is not open are checked when it is opened.
void Invalidator::invalidate_inode(const bus::Event& event, Stamp stamp) {
  services_.nodes.note_change(event.inode, stamp, false);
  Node* node = services_.nodes.find(event.inode);
  if (node == nullptr) return;
  services_.kernel.invalidate_attributes(node->id);
  const std::shared_ptr<OpenFiles::Shared> shared = files_.find(event.inode);
  if (!shared) return;
  const bool grown = event.kind == "file.grown" || event.kind == "chunk.sealed";
  const bool changed = event.kind == "file.changed" || event.kind == "file.truncated" || event.kind == "file.let_go";
  if (grown || changed) {
    shared->file.view().forget_layouts();
    // The kernel itself drops all pages when it learns of another size.
    services_.kernel.invalidate_pages(node->id, changed ? 0 : std::min(node->record.size, event.size));
  }
  if (changed) shared->file.view().forget_size();
  if (grown || changed) services_.note_change(event.inode);
  if (event.kind == "file.removed") files_.keep_if_removed(*shared);
}

void Invalidator::invalidate_all(Stamp stamp) {
  services_.nodes.invalidate_all(stamp);
  files_.each([this](OpenFiles::Shared& shared) {
    shared.file.view().forget_layouts();
    shared.file.view().forget_size();
    services_.kernel.invalidate_pages(shared.node.id, 0);
    services_.note_change(shared.node.record.inode);
    files_.keep_if_removed(shared);
  });
}

void Invalidator::step_applied(const MountStep& step, const Session::Applied& applied, bool awaited) {
  using enum MountStep::Kind;
  if (step.kind == keep || step.kind == lock || step.kind == claim) return;
  NodeTable& nodes = services_.nodes;
  const bus::MountApply::StepResult& result = applied.result;
  for (const InodeId inode : {step.entry.directory, step.to.directory, result.inode, result.replaced})
    nodes.note_change(inode, applied.stamp, true);
  // The kernel moves the inodes that it knows under the names of a rename, and another client may have replaced them.
  const auto is_known = [&nodes](const DirectoryEntry& name, InodeId inode) {
    const Node* node = nodes.find(name);
    return node != nullptr && node->record.inode == inode;
  };
  const bool exchanges = (step.flags & MountStep::kExchange) != 0;
  const bool surprises = step.kind == rename &&
                         (!is_known(step.entry, result.inode) || (exchanges && !is_known(step.to, result.replaced)));
  if (!awaited || surprises) step_unknown(step);
  if (step.kind == remove) {
    nodes.remove_name(step.entry);
    note_removed(result.inode, applied.stamp);
  } else if (step.kind == rename && result.inode != result.replaced) {
    nodes.remove_name(step.entry);
    nodes.remove_name(step.to);
    if (Node* moved = nodes.find(result.inode)) nodes.set_name(step.to, *moved);
    Node* other = nodes.find(result.replaced);
    if (other != nullptr && exchanges) nodes.set_name(step.entry, *other);
    note_removed(result.replaced, applied.stamp);
  } else if ((step.kind == set || step.kind == store) && applied.record.ctime_ns != step.time_ns) {
    services_.kernel.invalidate_attributes(nodes.id_of(step.inode));
  }
}

// A deleted inode has no new record, but a process may still have it as its directory.
void Invalidator::note_removed(InodeId inode, Stamp stamp) {
  const Node* node = services_.nodes.find(inode);
  if (node == nullptr) return;
  if (node->stamp < stamp) {
    InodeRecord deleted = node->record;
    deleted.links = 0;
    services_.nodes.update(deleted, stamp);
  }
  if (const std::shared_ptr<OpenFiles::Shared> shared = files_.find(inode)) files_.keep_if_removed(*shared);
}

// The kernel believes that nothing has happened.
void Invalidator::step_unknown(const MountStep& step) {
  NodeTable& nodes = services_.nodes;
  std::vector<Node*> affected{nodes.find(step.inode)};
  for (const DirectoryEntry& name : {step.entry, step.to}) {
    Node* directory = nodes.find(name.directory);
    if (directory == nullptr) continue;
    affected.insert(affected.end(), {directory, nodes.find(name)});
    services_.kernel.expire_name(directory->id, name.name);
  }
  for (Node* node : affected) {
    if (node == nullptr) continue;
    node->expires = {};
    services_.kernel.invalidate_attributes(node->id);
  }
}

}  // namespace gfs::mount
