// Ops on the records of sources, services and alarms (op_traits.h).
#pragma once

#include "master/state/op_traits.h"
#include "master/state/work/work_records.h"

namespace gfs::master {

class Namespace;

// See bus::SetExpected.
struct SetExpectedOp {
  static constexpr OpTraits traits{"set_expected"};
  std::string path;
  WallMs every = 0;
  std::string scope = {};  // the directory of the caller's key
  GFS_FIELDS(path, every, scope);
};
Result<> precheck(const MasterState& state, const SetExpectedOp& op);
Decision apply_op(StateUpdate& update, const SetExpectedOp& op);
void report(EventBuilder& events, const SetExpectedOp& op, const Decision& decision);

// Records what services have reported and what the leader has observed. Parts about subjects that no longer exist are
// ignored. An empty op only records the master's time.
struct NoteWorkOp {
  static constexpr OpTraits traits{"note_work"};
  struct Raised {
    WorkAlarm alarm;
    std::int64_t number = 0;
    GFS_FIELDS(alarm, number);
  };
  std::vector<ServiceChange> services = {};
  std::vector<Raised> raised = {};
  std::vector<WorkAlarm> cleared = {};
  std::vector<Raised> dead_letters = {};  // their numbers are added
  std::vector<WorkSubject> forgotten = {};

  std::size_t parts() const {
    return services.size() + raised.size() + cleared.size() + dead_letters.size() + forgotten.size();
  }
  GFS_FIELDS(services, raised, cleared, dead_letters, forgotten);
};
Decision apply_op(StateUpdate& update, const NoteWorkOp& op);

// The directory for which the growth of a file counts as a write; {0} for a pack, which holds files of other directories.
InodeId source_directory(const Namespace& names, InodeId file);
// Whether the state still has the directory, the group or the cursor. A removed directory exists while it is in the trash.
bool subject_exists(const MasterState& state, const WorkSubject& subject);

}  // namespace gfs::master
