// Context: what the parts of a running mirror share. Owned by Run, which outlives them. One thread.
#pragma once

#include "client_cli/client/cluster/idle_pace.h"
#include "client_cli/client/cluster/retry_policy.h"
#include "client_cli/mirror/options.h"
#include "client_cli/mirror/state/backlog.h"
#include "client_cli/mirror/state/kept_versions.h"
#include "client_cli/mirror/state/marker.h"
#include "client_cli/mirror/state/throttle.h"
#include "client_cli/transfer/paths.h"

namespace gfs::mirror {

// How an attempt to copy a file has ended.
enum class Copied : std::uint8_t {
  done,
  compare_again,  // the name is not what it was when it was compared
  later,          // at Work::not_before
  held,
};

struct Context {
  // Reports the first failure of a name, and ends its work.
  void finish(Work work, const Result<>& result) {
    if (!result && work.failures == 0 && online && !client::is_temporary(result.error().code))
      options.warn(fmt::format("cannot mirror {}: {}", shown(work.name), result.error().message));
    backlog.finish(std::move(work), result);
  }
  // Ends the work here, and queues it in another lane.
  void pass_on(Lane lane, const Work& work) {
    backlog.finish(work);
    backlog.add(lane, work);
  }
  // The path for messages, which is never that of a snapshot.
  std::string shown(std::string_view name) const { return transfer::join(options.source, name); }
  std::uint64_t chunk_size() const { return source.filesystem().chunk_size(); }
  // Whether the mirror runs until it is stopped, and reads the source directory itself instead of a snapshot.
  bool continuous() const { return !options.once && options.every == Duration::zero(); }
  client::IdlePace idle_pace();

  // Fails if the source was restored or replaced since this run began. What was read from it may then be older than the copy.
  Task<> check_source_unchanged() const;
  // Whether the source was restored to a version of the file from before the one that this whole copy has.
  Task<bool> is_from_lost_log(std::optional<Entry> copy) const;
  // Whether copying this entry would undo a removal or a change of access that a restore has lost, before a fetch has seen it.
  Task<bool> awaits_fetch(Entry wanted, std::optional<Entry> there) const;
  // Returns the time of the source's restore if the target is ahead of that backup, and otherwise 0.
  Task<WallMs> restored_behind_target() const;
  // Creates a directory of the target with its parents. Returns false if something else is in the way.
  Task<bool> make_directories(std::string name) const;
  // Gives the copy `there`, whose content is right, the attributes of `wanted`, and completes it if its source was closed.
  Task<> update_attributes(Entry wanted, std::optional<Entry> there, std::string description = {});
  // The same for a copy that was not read. It keeps its order, which must always be that of its bytes.
  Task<> update_unread(Entry wanted, Entry there);
  // An object's description is added only from `description`, which is Staged::description. The description in `wanted`
  // may be of newer content, so it can only confirm the one that the copy has.
  Task<> copy_xattrs(transfer::Xattrs wanted, std::string name, std::string description = {}) const;
  // Whether the copy records another write than the last one of its source.
  bool has_other_order(const Entry& wanted, const Entry& there) const;
  // Whether the copy counts as equal without being read.
  bool is_current(const Entry& wanted, const Entry& there, Doubt doubt) const;
  // Whether the source is an object, and its copy has no description or a different one.
  Task<bool> lacks_description(Entry wanted, Entry there) const;

  const Options& options;
  Executor& executor;
  ClusterTree source;  // the source directory, or its snapshot
  Target& target;
  MarkerFile& marker_file;
  Totals& totals;
  mutable ClusterTree live{source.filesystem(), options.source};  // never the snapshot
  Marker& marker = marker_file.marker;
  Backlog backlog{executor, options.backlog_bytes};
  Throttle throttle{executor, options.rate};
  KeptVersions kept{*this};
  Semaphore names_turn{1};  // held by the Reconciler's rounds, and while the files of a database get their names
  bool online = true;       // no new work starts while the target does not respond
};

// Whether a file of the restored source was written in place after its backup, and the copy is the backup's version.
bool predates_writes(const Entry& copy, const Entry& present, WallMs restored_ms);

// Runs a task once a slot is free.
template <class T>
Task<T> with_slot(Semaphore& slots, Task<T> task) {
  const Semaphore::Held slot = co_await slots.take(1);
  co_return co_await std::move(task);
}

// Runs `step` for each piece of work, at most `limit` at a time. The results have the order of the batch.
template <class T, class Step>
Task<std::vector<Result<T>>> for_all(const std::vector<Work>& batch, std::size_t limit, Step step) {
  Semaphore slots(limit);
  std::vector<Task<T>> tasks;
  for (const Work& work : batch) tasks.push_back(with_slot(slots, step(work)));
  co_return co_await all_of(std::move(tasks));
}

}  // namespace gfs::mirror
