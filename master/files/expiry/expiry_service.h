// ExpiryService: sets expiry rules, and removes the files that they make due.
//
// A round costs time for each rule and for each file that is due, not for each file that is stored (expiry_queue.h).
// Nothing is removed while the master's state is in doubt.
//
// Owned by Leadership; lives on its loop.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/runtime/task_group.h"
#include "bus/endpoint.h"
#include "bus/messages/client/policy.h"
#include "master/cluster/layout/hole_survey.h"
#include "master/cluster/layout/write_barrier.h"
#include "master/files/expiry/expiry_queue.h"
#include "master/files/expiry/open_inodes.h"
#include "master/files/expiry/restore_pause.h"
#include "master/files/expiry/slow_readers.h"

namespace gfs::master {

class ExpiryService {
 public:
  // `in_doubt` returns why nothing may be deleted now, or nothing. `trash` is the default time in the trash.
  ExpiryService(Executor& executor, const MasterState& state, Journal& journal, OpenInodes& open, WriteBarrier& barrier,
                HoleSurvey& holes, RestorePause& pause, std::function<std::string()> in_doubt, WallMs trash)
      : executor_(executor),
        state_(state),
        journal_(journal),
        open_(open),
        barrier_(barrier),
        holes_(holes),
        pause_(pause),
        in_doubt_(std::move(in_doubt)),
        trash_(trash) {}

  void serve(bus::Endpoint& endpoint);
  // Runs until it is cancelled.
  Task<> run();
  // An existing inode is getting a name in this directory.
  void note_attached(InodeId directory, InodeId inode);
  // Finds the files that these events may have given holes or an earlier order, and notices full quotas.
  void note(const std::vector<bus::Event>& events);

  Task<bus::SetExpiry::Reply> set_expiry(bus::SetExpiry ask, bus::Caller caller);
  Task<bus::Done> check_fit(bus::CheckFit ask, bus::Caller caller);

  // While it exists, the bytes of an entry that is being brought back count as used.
  class Admission {
   public:
    Admission(std::shared_ptr<std::uint64_t> total, std::uint64_t bytes) : total_(std::move(total)), bytes_(bytes) {
      *total_ += bytes_;
    }
    Admission(const Admission&) = delete;
    Admission& operator=(const Admission&) = delete;
    ~Admission() { *total_ -= bytes_; }

   private:
    const std::shared_ptr<std::uint64_t> total_;
    const std::uint64_t bytes_;
  };
  // refused: at this path, the file, or the oldest file of the tree, would expire immediately. The paths in
  // `displaced` count as free.
  Task<std::unique_ptr<Admission>> admit(InodeId head, std::string path, std::vector<std::string> displaced = {});

  // Returns the recent losses, and the readers that expiry is about to overtake.
  std::vector<DeletionWarning> warnings() const;

 private:
  struct Tree {
    std::optional<ExpiryQueue> queue;  // none: the tree must be scanned
    Instant scanned{};
    Instant next_scan{};  // not before, so that scans take a small share of the time
    WallMs newest = 0;    // as in ExpiringTree
    DoubtfulFiles doubts = {};
    bool was_scanned = false;
    std::vector<DeletionWarning> warnings = {};
    std::shared_ptr<std::uint64_t> admitted = std::make_shared<std::uint64_t>(0);
  };

  Task<> round();
  void follow_rules();
  // Returns the directory whose size limit would apply to a new entry, or {0}.
  InodeId limit_at(std::string_view path) const;
  Task<std::unique_ptr<Admission>> reserve(std::string path, std::uint64_t bytes, WallMs order);
  std::vector<ExpireFilesOp::Mirror> mirrors_of(InodeId holder) const;
  void take_attached();
  Task<> enforce(InodeId holder, Tree* tree);
  // Takes the files that do not pass the barrier out of the op.
  Task<std::vector<Result<std::unique_ptr<WriteBarrier::Hold>>>> stop_writers(ExpireFilesOp* op);
  Task<> scan(InodeId holder, Tree* tree);
  Task<> measure(Tree* tree);
  Task<bus::SetExpiry::Reply> estimate(InodeId holder, ExpiryRule rule, InodeId ignored_rule);
  bool has_limit(InodeId holder) const;

  Executor& executor_;
  const MasterState& state_;
  Journal& journal_;
  OpenInodes& open_;
  WriteBarrier& barrier_;
  HoleSurvey& holes_;
  RestorePause& pause_;
  const std::function<std::string()> in_doubt_;
  const WallMs trash_;

  std::map<InodeId, ExpiryRule> rules_;         // for which the trees were scanned
  std::vector<ExpireFilesOp::Mirror> mirrors_;  // at the start of the round
  Semaphore turn_{1};                           // for the trees
  std::map<InodeId, Tree> trees_;
  std::vector<std::pair<InodeId, InodeId>> attached_;  // since the last round: the rule's directory, and the inode
  bool has_missed_attached_ = false;
};

}  // namespace gfs::master
