#include "master/state/queues/processed_files.h"

#include "base/mutant.h"
#include "master/state/backup/lost_writes.h"
#include "master/state/deletion/areas.h"
#include "master/state/namespace/naming.h"
#include "master/state/state_update.h"

namespace gfs::master {

InodeId removable_name(const MasterState& state, InodeId file) {
  if (!state.check_file(file) || (state.claims().since(file) && !MUTANT("open_input_removed"))) return {};
  if (was_written_in_lost_log(state, file)) return {};  // its job's id may have the result of an earlier content
  InodeId removable;
  bool is_needed = false;
  each_covering(state.names(), state.directory_groups(), file, [&](const DirectoryGroup& group, InodeId name) {
    if (!is_live(state.names(), name)) return;
    is_needed = is_needed || (group.needs(file) && !MUTANT("removal_ignores_other_groups"));
    if (group.marked(DirectoryGroup::Mark::removable).contains(file)) removable = name;
  });
  return is_needed ? InodeId() : removable;
}

bool is_taken_for_removal(const MasterState& state, InodeId file) {
  bool is_taken = false;
  each_covering(state.names(), state.directory_groups(), file, [&](const DirectoryGroup& group, InodeId) {
    const auto job = group.jobs().find(file);
    const bool runs =
        job != group.jobs().end() && !job->second.member.nil() && job->second.state == FileJob::State::current;
    is_taken =
        is_taken || (runs && group.members().remove) || group.marked(DirectoryGroup::Mark::removable).contains(file);
  });
  return is_taken && !MUTANT("removal_ignores_overwrite");
}

Decision apply_op(StateUpdate& update, const RemoveProcessedOp& op) {
  Decision decision;
  update.is_turnover = true;
  for (const InodeId file : op.files) {
    const InodeId name = removable_name(update.state, file);
    if (name.value == 0) continue;
    for (const ExpireFilesOp::Mirror& mirror : op.mirrors) {
      if (!may_lack(mirror, update.state, name)) continue;
      const std::string area = update.names.path_of(area_of(update.state, name));
      update.tables.deletions.note_loss({DeletionRecords::Kind::processed_before_mirror, area, mirror.name}, 1,
                                        update.now);
    }
    (void)discard_name(update, name, update.trash_period(update.names.inode(name)->parent, op.keep), decision);
  }
  update.events.give_reason(bus::kProcessedReason);
  return decision;
}

}  // namespace gfs::master
