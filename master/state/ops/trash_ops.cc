#include "master/state/ops/trash_ops.h"

#include <algorithm>
#include <set>

#include "bus/files/database_files.h"
#include "master/state/deletion/areas.h"
#include "master/state/event_builder.h"
#include "master/state/namespace/hard_links.h"
#include "master/state/namespace/removal.h"
#include "master/state/namespace/rules.h"
#include "master/state/namespace/uploads.h"
#include "master/state/ops/name_ops.h"
#include "master/state/state_update.h"

namespace gfs::master {

namespace {

std::vector<TrashItem> restorable_items(const MasterState& state, const ExpireOp& op) {
  std::vector<TrashItem> items;
  for (const InodeId id : std::set(op.items.begin(), op.items.end())) {
    std::optional<TrashItem> item = state.names().trash().find(id);
    if (item && item->removed != kLingering && item->until > state.last_time()) items.push_back(*std::move(item));
  }
  return items;
}

void note_purged_early(StateUpdate& update, const ExpireOp& op) {
  for (const TrashItem& item : restorable_items(update.state, op)) {
    const Usage lost = update.names.whole(item.inode);
    if (item.removed >= op.needed_since || lost.bytes == 0 || item.path.contains("/.gfs-") ||
        turnover_around(update.state, item) > 0)
      continue;
    const std::string area = update.names.path_of(area_of(update.state, item.path));
    update.tables.deletions.note_loss({DeletionRecords::Kind::purged_early, area}, lost.files, update.now);
  }
}

// Removes nothing unless the item can take the place afterwards.
Result<> displace(StateUpdate& update, const RestoreOp& op) {
  const Namespace& names = update.names;
  if (Result<TrashItem> item = find_restorable(names, op.item, update.now); !item) return fail(std::move(item));
  const Result<Namespace::Place> at = names.place(op.path);
  if (!at) return fail(at.error());
  if (Result<> changeable = names.check_changeable(at->parent); !changeable) return changeable;
  std::set<std::string> paths(op.displaces.begin(), op.displaces.end());
  if (!paths.contains(op.path)) return fail(Code::invalid_argument, "{} itself must be displaced", op.path);
  Usage freed;
  for (const std::string& path : paths) {
    const Result<Namespace::Place> its = names.place(path);
    if (!its || its->parent != at->parent || (path != op.path && main_file_of(path) != op.path))
      return fail(Code::invalid_argument, "{} is no journal of {}", path, op.path);
    const InodeId entry = names.entries().find(its->parent, its->name);
    if (entry.value == 0) continue;
    if (Result<> changeable = names.check_changeable(entry); !changeable) return changeable;
    freed += names.whole(entry);
  }
  if (Result<> room = check_quota(names, at->parent, names.whole(op.item), {}, {}, freed); !room) return room;
  for (const std::string& path : paths) (void)apply_op(update, RemoveOp{path, true, op.keep});
  return {};
}

}  // namespace

Decision apply_op(StateUpdate& update, const RestoreOp& op) {
  if (Result<> free = op.displaces.empty() ? Result<>() : displace(update, op); !free)
    return refusal(std::move(free).error());
  const InodeId last_existing = update.names.inodes().last();
  const TrashItem item = update.names.trash().find(op.item).value_or(TrashItem());
  Result<InodeId> restored = restore_item(update.names, op.item, op.path, op.parents && !op.puts_back, update.now,
                                          update.shown, op.puts_back || !op.displaces.empty());
  if (!restored) return refusal(std::move(restored).error());
  if (update.rules().records_undeletes) {
    InodeId existing = update.names.inode(*restored)->parent;
    while (existing > last_existing) existing = update.names.inode(existing)->parent;
    inherit_access(update.names, *restored, existing);
    const Inode& top = *update.names.inode(*restored);
    const bool is_empty = top.type == FileType::directory && top.size == 0;
    if (!op.puts_back)
      update.tables.undeletes.note({item, {update.state.index()}, item.path == op.path ? update.now : 0, is_empty},
                                   update.now);
  }
  Decision decision;
  decision.info = update.state.info(*restored, {});
  return decision;
}

void remember(EventBuilder& events, const RestoreOp& op) { events.remember_existing(EventBuilder::parent_of(op.path)); }

void report(EventBuilder& events, const RestoreOp& op, const Decision& decision) {
  events.report_made_directories(EventBuilder::parent_of(op.path));
  bus::Event& event = events.add(event_kind_of(events.state().names(), decision.info.inode, "restored"));
  event.path = op.path;
  event.inode = decision.info.inode;
}

Decision apply_op(StateUpdate& update, const ExpireOp& op) {
  Decision decision;
  if (op.needed_since > 0 && update.rules().records_deletions) note_purged_early(update, op);
  for (InodeId item : std::set<InodeId>(op.items.begin(), op.items.end()))
    decision.files += update.names.trash().expire(item);
  return decision;
}

void remember(EventBuilder& events, const ExpireOp& op) {
  for (const TrashItem& item : restorable_items(events.state(), op)) events.earlier().files.push_back(item.inode);
}

// The events of one op must fit into one block, so after many long paths they name only the top directory.
void report(EventBuilder& events, const ExpireOp& op, const Decision&) {
  constexpr std::size_t kPurgedPathBytesMax = 1 << 20;
  std::size_t bytes = 0;
  for (const InodeId id : events.earlier().files) {
    std::string path = events.state().names().trash().find(id)->path;
    bytes += path.size();
    if (bytes > kPurgedPathBytesMax) path = path.substr(0, path.find('/', 1));
    events.add_for_audit("trash.purged", std::move(path), op.needed_since > 0 ? "early" : "");
  }
}

// Deleting a leaf counts more the deeper it is, because it updates all directories above it.
Decision apply_op(StateUpdate& update, const PurgeOp& op) {
  constexpr std::uint64_t kLevelsForOne = 8;
  Decision decision;
  update.tables.undeletes.drop_expired(update.now, op.limit);
  std::uint64_t done = 0;
  while (done < op.limit) {
    const std::optional<UnfinishedFile> given_up = update.names.unfinished().first();
    if (!given_up || given_up->until > update.now) break;
    ++done;
    for (InodeId gone : *drop_unfinished(update.names, given_up->inode, update.shown))
      done += update.drop_chunks(gone, 0);
  }
  while (done < op.limit) {
    std::optional<TrashItem> item = update.names.trash().first();
    if (!item || item->until > std::max(update.now, Trash::kNow)) break;
    InodeId at = item->inode;
    for (bool whole = false; !whole && done < op.limit;) {
      const InodeId first_leaf = leaf_of(update.names, at);
      // A file that has another name moves there, and that name is deleted in its place.
      const InodeId leaf = vacate_name(update.names, first_leaf);
      if (first_leaf == item->inode) at = item->inode = leaf;
      const Inode found = *update.names.inode(leaf);
      const bool is_file = found.type == FileType::file;
      if (is_file) {
        const std::uint32_t end = update.chunks.end(leaf);
        const std::uint64_t left = op.limit - done;
        const std::uint32_t first = end > left ? static_cast<std::uint32_t>(end - left) : 0;
        done += update.drop_chunks(leaf, first);
        update.names.change(leaf)->chunks = update.chunks.end(leaf);
        if (first > 0) {
          ++done;
          continue;
        }
      }
      (found.type != FileType::directory ? decision.files : decision.directories) += 1;
      whole = leaf == item->inode;
      done += 1 + erase_leaf(update.names, leaf, item->inode) / kLevelsForOne;
      if (!whole) at = found.parent;
    }
  }
  return decision;
}

}  // namespace gfs::master
