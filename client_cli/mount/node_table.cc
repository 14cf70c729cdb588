#include "client_cli/mount/node_table.h"

#include <algorithm>
#include <set>
#include <utility>

#include "base/mutant.h"
#include "base/probe.h"

namespace gfs::mount {

namespace {

constexpr std::size_t kChangesMax = 4096;  // in each of the two tables
constexpr int kEvictionsAtOnce = 2, kEvictionCandidates = 16;
constexpr std::size_t kDescribedMax = 4096;
constexpr Duration kRequestTravels = 100ms;  // from the kernel's use of a name to the arrival of the request

}  // namespace

NodeTable::NodeTable(Executor& executor, Kernel& kernel, std::size_t nodes_max)
    : executor_(executor), kernel_(kernel), nodes_max_(nodes_max) {
  Node& top = nodes_[kRootNode];
  top.id = kRootNode;
  top.record.type = bus::FileType::directory;
  top.record.links = 2;
  top.record.attributes.mtime_ms = 0;
}

void NodeTable::set_root(const InodeRecord& record, Stamp stamp) { store(nodes_.at(kRootNode), record, stamp); }

Node* NodeTable::find(NodeId id) {
  const auto found = nodes_.find(id);
  return found == nodes_.end() ? nullptr : &found->second;
}

Node* NodeTable::find(const DirectoryEntry& name) {
  const auto found = names_.find(name);
  return found == names_.end() ? nullptr : find(found->second);
}

std::string NodeTable::describe(NodeId id) const {
  std::string path;
  while (id != kRootNode) {
    const auto found = nodes_.find(id);
    if (found == nodes_.end() || found->second.names.empty() || path.size() > kDescribedMax)
      return fmt::format("(inode {}){}", InodeId{id}, path);
    const DirectoryEntry& name = found->second.names.back()->first;
    path.insert(0, "/" + name.name);
    id = id_of(name.directory);
  }
  return path.empty() ? "/" : path;
}

Node& NodeTable::add(const DirectoryEntry& name, const InodeRecord& record, Stamp stamp) {
  const NodeId id = id_of(record.inode);
  if (!nodes_.contains(id)) {
    evict();
    by_age_.push_back(id);
  }
  Node& node = nodes_[id];
  node.id = id;
  ++node.lookups;
  if (stamp >= node.stamp) store(node, record, stamp);
  set_name(name, node);
  return node;
}

void NodeTable::forget(NodeId id, std::uint64_t lookups) {
  Node* node = find(id);
  if (node == nullptr) return;
  node->lookups -= std::min(node->lookups, lookups);
  if (node->lookups > 0 || id == kRootNode) return;
  for (const Node::Names::iterator name : node->names) names_.erase(name);
  nodes_.erase(id);
  if (by_age_.size() <= 2 * nodes_.size() + kChangesMax) return;
  std::set<NodeId> seen;
  std::erase_if(by_age_, [&](NodeId one) { return !nodes_.contains(one) || !seen.insert(one).second; });
}

void NodeTable::update(const InodeRecord& record, Stamp stamp) {
  if (Node* node = find(record.inode); node != nullptr && stamp >= node->stamp) store(*node, record, stamp);
}

void NodeTable::store(Node& node, const InodeRecord& record, Stamp stamp) {
  if (node.record.pack != record.pack || node.record.offset != record.offset) node.placed = executor_.now();
  node.record = record;
  if (record.links > 0) node.watched = record.watched;
  node.stamp = stamp;
  node.expires = is_overtaken(record.inode, stamp) ? Instant{} : executor_.now() + kCacheTime;
}

void NodeTable::set_name(const DirectoryEntry& name, Node& node) {
  retiring_.erase(name);
  if (!node.names.empty() && node.names.back()->first == name) return;
  remove_name(name);
  node.names.push_back(names_.emplace(name, node.id).first);
  node.named = 0;
}

void NodeTable::confirm_name(const DirectoryEntry& name, Node& node, Stamp stamp) const {
  if (node.names.size() == 1 && node.names.front()->first == name && !is_overtaken(name.directory, stamp))
    node.named = std::max(node.named, stamp);
}

void NodeTable::remove_name(const DirectoryEntry& name) {
  const auto found = names_.find(name);
  if (found == names_.end()) return;
  std::erase(nodes_.at(found->second).names, found);
  names_.erase(found);
}

void NodeTable::retire_name(const DirectoryEntry& name) {
  const std::uint64_t ticket = group_.next_id();
  if (names_.contains(name) && retiring_.emplace(name, ticket).second) group_.spawn(remove_when_invalid(name, ticket));
}

Task<> NodeTable::remove_when_invalid(DirectoryEntry name, std::uint64_t ticket) {
  co_await kernel_.names_drained();
  co_await executor_.sleep(kRequestTravels);
  const auto found = retiring_.find(name);
  if (found == retiring_.end() || found->second != ticket) co_return;
  retiring_.erase(found);
  remove_name(name);
}

std::vector<DirectoryEntry> NodeTable::names_of(const Node& node) {
  std::vector<DirectoryEntry> names;
  for (auto name = node.names.rbegin(); name != node.names.rend() && names.size() < bus::MountLook::kNamesMax; ++name)
    names.push_back((*name)->first);
  return names;
}

void NodeTable::note_change(InodeId inode, Stamp stamp, bool own) {
  if (inode.value == 0) return;
  if (changes_.size() >= kChangesMax) {
    forgotten_ = {std::max(forgotten_.any, older_latest_.any), std::max(forgotten_.foreign, older_latest_.foreign)};
    older_changes_ = std::exchange(changes_, {});
    older_latest_ = latest_;
  }
  for (Change* change : {&changes_[inode.value], &latest_}) {
    change->any = std::max(change->any, stamp);
    if (!own) change->foreign = std::max(change->foreign, stamp);
  }
  if (!own) last_event_ = std::max(last_event_, stamp);
  if (Node* node = find(inode); node != nullptr && node->stamp < stamp) node->expires = {};
}

bool NodeTable::is_overtaken(InodeId inode, Stamp stamp) const {
  if (stamp < forgotten_.any) return true;
  for (const auto* changes : {&changes_, &older_changes_}) {
    const auto found = changes->find(inode.value);
    if (found == changes->end() || found->second.any <= stamp) continue;
    PROBE("an event overtook a reply to a mount");
    return !MUTANT("mount_caches_overtaken_reply");
  }
  return false;
}

bool NodeTable::had_event(InodeId inode, Stamp since) const {
  if (since < forgotten_.foreign) return true;
  return std::ranges::any_of(std::array{&changes_, &older_changes_}, [&](const auto* changes) {
    const auto found = changes->find(inode.value);
    return found != changes->end() && found->second.foreign > since;
  });
}

void NodeTable::invalidate_all(Stamp stamp) {
  forgotten_ = {std::max(forgotten_.any, stamp), std::max(forgotten_.foreign, stamp)};
  last_event_ = std::max(last_event_, stamp);
  nodes_.at(kRootNode).expires = {};
  kernel_.invalidate_attributes(kRootNode);
  for (const NodeId id : by_age_) {
    Node* node = find(id);
    if (node == nullptr) continue;
    node->expires = {};
    node->pages.reset();
    kernel_.invalidate_attributes(id);
  }
  for (const auto& [name, id] : names_) kernel_.expire_name(id_of(name.directory), name.name);
}

void NodeTable::invalidate_files(Stamp stamp, std::uint32_t links_min) {
  forgotten_.any = std::max(forgotten_.any, stamp);
  for (const NodeId id : by_age_) {
    Node* node = find(id);
    if (node == nullptr || !is_fresh(*node) || node->stamp >= stamp) continue;
    if (node->record.type == bus::FileType::directory || node->record.links < links_min) continue;
    node->expires = {};
    kernel_.invalidate_attributes(id);
  }
}

void NodeTable::drop_names(Node& node) {
  for (const Node::Names::iterator name : std::exchange(node.names, {})) {
    kernel_.drop_name(id_of(name->first.directory), name->first.name);
    names_.erase(name);
  }
}

// Dropping a directory's name also detaches what is mounted below it, so directories go only if files are not enough.
void NodeTable::evict() {
  if (nodes_.size() < nodes_max_) return;
  const bool directories_too = nodes_.size() > nodes_max_ + nodes_max_ / 2;
  int evicted = 0;
  for (int seen = 0; seen < kEvictionCandidates && evicted < kEvictionsAtOnce && !by_age_.empty(); ++seen) {
    Node* node = find(by_age_.front());
    by_age_.pop_front();
    if (node == nullptr) continue;
    by_age_.push_back(node->id);
    if (node->names.empty() || node->users > 0 || (node->record.type == bus::FileType::directory && !directories_too))
      continue;
    PROBE("a mount asked the kernel to forget an inode");
    drop_names(*node);
    ++evicted;
  }
}

}  // namespace gfs::mount
