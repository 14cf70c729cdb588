// WorkRecords: what the cluster expects of its sources, workers, watchers and gateways, and the alarms that are raised
// about them. The leader decides about alarms (work_monitor.h), and logs them so that an election clears none.
//
// Pure: part of the state that the log rebuilds, from log level 9 on.
#pragma once

#include <compare>
#include <map>
#include <string>
#include <vector>

#include "base/result.h"
#include "base/time.h"
#include "bus/messages/client/work.h"

namespace gfs::master {

struct WorkSubject {
  // On disk: append, never reorder.
  enum class Type : std::uint8_t { cluster, directory, group, cursor, gateway };

  static WorkSubject directory(InodeId inode) { return {Type::directory, inode}; }
  static WorkSubject group(InodeId inode, std::string name) { return {Type::group, inode, std::move(name)}; }
  static WorkSubject cursor(std::string name) { return {Type::cursor, {}, std::move(name)}; }

  Type type = Type::cluster;
  InodeId inode = {};      // of a directory, or of a group's file or directory
  std::string name = {};   // of a group or a cursor; the address of a gateway
  std::string scope = {};  // of a gateway: the directory to which its key is limited
  auto operator<=>(const WorkSubject&) const = default;
  GFS_FIELDS(type, inode, name, scope);
};

struct WorkAlarm {
  // On disk: append, never reorder.
  enum class Kind : std::uint8_t {
    refused_bytes,
    refused_names,
    silent,
    died,
    behind,
    dead_letters,
    fills_bytes,
    fills_names,
    unfinished_upgrade,
  };
  Kind kind = Kind::refused_bytes;
  WorkSubject subject = {};
  auto operator<=>(const WorkAlarm&) const = default;
  GFS_FIELDS(kind, subject);
};

// A directory with `setpolicy --expect`.
struct ExpectedSource {
  WallMs every = 0;
  WallMs written = 0;      // the last write below it, or when the policy was set
  std::string scope = {};  // the directory of the limited key that set it
  GFS_FIELDS(every, written, scope);
};

// What is known of a group, a cursor or a gateway.
struct WorkService {
  // On disk: append, never reorder.
  enum class Presence : std::uint8_t { stopped, running, missing };
  static constexpr std::size_t kWorkersMax = 64;  // further workers are recorded when there is room

  Presence presence = Presence::stopped;
  WallMs missing_since = 0;
  WallMs due = 0;
  WallMs first_backlog_since = 0;  // when the due time was first set; 0: it has caught up since
  bool failing = false;
  std::vector<std::string> kinds = {};
  bus::GroupRules patterns = {};
  std::string path = {};
  std::vector<ClientId> workers = {};  // of a group: those that report, and have neither left nor fallen silent
  bool operator==(const WorkService&) const = default;
  GFS_FIELDS(presence, missing_since, due, first_backlog_since, failing, kinds, patterns, path, workers);
};

// Sets some fields of a WorkService. Each has a default that keeps the present value.
struct ServiceChange {
  WorkSubject subject;
  bool has_presence = false;
  WorkService::Presence presence = WorkService::Presence::stopped;
  WallMs missing_since = 0;
  WallMs due = bus::kKeepDue;
  bool caught_up = false;
  bus::ReportWatcher::Deliveries deliveries = bus::ReportWatcher::Deliveries::unknown;
  bool has_selection = false;
  std::vector<std::string> kinds = {};
  bus::GroupRules patterns = {};
  std::string path = {};
  ClientId joined = {};
  ClientId left = {};  // the group is stopped if no worker remains
  std::vector<ClientId> silent = {};
  GFS_FIELDS(subject, has_presence, presence, missing_since, due, caught_up, deliveries, has_selection, kinds, patterns,
             path, joined, left, silent);
};

class WorkRecords {
 public:
  static constexpr std::size_t kSourcesMax = 10'000;
  static constexpr std::size_t kSourcesInScope = 100;  // so that one limited key cannot use up all of them

  const std::map<InodeId, ExpectedSource>& sources() const { return sources_; }
  // too_large.
  Result<> check_source(InodeId directory, std::string_view scope) const;
  // A directory that already has the policy keeps the time of its last write. A period of 0 removes it.
  void expect(InodeId directory, ExpectedSource source);
  void note_written(InodeId directory, WallMs now);

  const std::map<WorkSubject, WorkService>& services() const { return services_; }
  // A subject without a record has the default values.
  const WorkService& service(const WorkSubject& subject) const;
  WorkService changed(const ServiceChange& change, WallMs now) const;
  void change(const ServiceChange& change, WallMs now);

  // The meaning of an alarm's number depends on its kind.
  const std::map<WorkAlarm, std::int64_t>& alarms() const { return alarms_; }
  void raise(const WorkAlarm& alarm, std::int64_t number);
  void clear(const WorkAlarm& alarm);
  void count_dead_letters(const WorkSubject& subject, std::uint64_t count);

  // Drops the service and the alarms of a subject.
  void forget(const WorkSubject& subject);

  // Changes with the services and the alarms. It is not part of the state.
  std::uint64_t revision() const { return revision_; }

  std::vector<std::string> freeze() const;
  // Adds a piece of freeze(); malformed.
  Result<> load(std::string_view piece);
  std::string dump() const;

 private:
  std::map<InodeId, ExpectedSource> sources_;
  std::map<WorkSubject, WorkService> services_;
  std::map<WorkAlarm, std::int64_t> alarms_;
  std::uint64_t revision_ = 0;
};

}  // namespace gfs::master

MSGPACK_ADD_ENUM(gfs::master::WorkSubject::Type)
MSGPACK_ADD_ENUM(gfs::master::WorkAlarm::Kind)
MSGPACK_ADD_ENUM(gfs::master::WorkService::Presence)
