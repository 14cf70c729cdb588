#include "master/health/work/stoppage.h"

namespace gfs::master {

std::string_view Stoppage::health_code_of(const WorkAlarm& alarm) {
  using enum WorkAlarm::Kind;
  switch (alarm.kind) {
    case refused_bytes:
    case refused_names:
      return "GFS_QUOTA_EXCEEDED";
    case silent:
      return "GFS_SOURCE_SILENT";
    case died:
      return "GFS_SERVICE_DIED";
    case behind:
      return alarm.subject.type == WorkSubject::Type::group ? "GFS_GROUP_STALLED" : "GFS_WATCHER_BEHIND";
    case dead_letters:
      return "GFS_DEAD_LETTERS";
    case fills_bytes:
    case fills_names:
      return alarm.subject.type == WorkSubject::Type::cluster ? "GFS_CLUSTER_NEARLY_FULL" : "GFS_QUOTA_NEARLY_FULL";
    case unfinished_upgrade:  // may be stored, but no detector raises it
      break;
  }
  return "GFS_VERSIONS_DIFFER";
}

}  // namespace gfs::master
