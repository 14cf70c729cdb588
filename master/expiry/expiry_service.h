// ExpiryService: sets expiry rules, and removes the files that they make due.
//
// A round costs time for each rule and for each file that is due, not for each file that is stored (expiry_queue.h).
// Nothing is removed while the master's state is in doubt.
//
// Owned by Leadership; lives on its loop.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "bus/endpoint.h"
#include "bus/messages/client/policy.h"
#include "master/expiry/expiry_queue.h"
#include "master/expiry/restore_pause.h"
#include "master/journal/journal.h"

namespace gfs::master {

class ExpiryService {
 public:
  // `in_doubt` returns why nothing may be deleted now, or nothing. `trash` is the default time in the trash.
  ExpiryService(Executor& executor, const MasterState& state, Journal& journal, OpenInodes& open, RestorePause& pause,
                std::function<std::string()> in_doubt, WallMs trash)
      : executor_(executor),
        state_(state),
        journal_(journal),
        open_(open),
        pause_(pause),
        in_doubt_(std::move(in_doubt)),
        trash_(trash) {}

  void serve(bus::Endpoint& endpoint);
  // Runs until it is cancelled.
  Task<> run();
  // An existing inode is getting a name in this directory.
  void note_attached(InodeId directory, InodeId inode);
  // Finds the files that these events may have given holes, and notices full quotas.
  void note(const std::vector<bus::Event>& events);

  Task<bus::SetExpiry::Reply> set_expiry(bus::SetExpiry ask, bus::Caller caller);

 private:
  struct Tree {
    std::optional<ExpiryQueue> queue;  // none: the tree must be scanned
    Instant scanned{};
    Instant next_scan{};  // not before, so that scans take a small share of the time
  };

  Task<> round();
  void take_attached();
  Task<> enforce(InodeId holder, Tree* tree);
  Task<> scan(InodeId holder, Tree* tree);
  Task<bus::SetExpiry::Reply> estimate(InodeId holder, ExpiryRule rule, InodeId ignored_rule);
  bool has_limit(InodeId holder) const;

  Executor& executor_;
  const MasterState& state_;
  Journal& journal_;
  OpenInodes& open_;
  RestorePause& pause_;
  const std::function<std::string()> in_doubt_;
  const WallMs trash_;

  std::map<InodeId, ExpiryRule> rules_;  // for which the trees were scanned
  std::map<InodeId, Tree> trees_;
  std::vector<std::pair<InodeId, InodeId>> attached_;  // since the last round: the rule's directory, and the inode
  bool has_missed_attached_ = false;
};

}  // namespace gfs::master
