// MastersService: lists, adds and removes the members of the Raft group, and transfers the leadership.
//
// A new master is a learner until it has caught up, and is then promoted automatically. Only one change runs at a time.
//
// Owned by Leadership; lives on its loop.
#pragma once

#include <functional>
#include <set>
#include <string>
#include <vector>

#include "base/runtime/task_group.h"
#include "bus/endpoint.h"
#include "bus/messages/client/masters.h"
#include "bus/messages/cluster/masters.h"
#include "master/log/checkpoint/checkpointer.h"
#include "master/log/consensus/raft_driver.h"
#include "master/log/journal/journal.h"

namespace gfs::master {

class MastersService {
 public:
  static constexpr std::size_t kMastersMax = 9;

  // `leave_alone` converts the directory of a single master to that of a group member, before a second master joins.
  MastersService(const MasterState& state, Journal& journal, Checkpointer& checkpointer, RaftDriver& group,
                 std::function<Task<>(std::uint64_t checkpoint)> leave_alone)
      : state_(state),
        journal_(journal),
        checkpointer_(checkpointer),
        group_(group),
        leave_alone_(std::move(leave_alone)) {}

  void serve(bus::Endpoint& endpoint);
  // Checks that the caller's key is valid for a joining master. `before` is the member that it replaces, or empty.
  using CheckKey = std::function<Task<>(bus::Caller, std::string node, bus::Address, std::string before)>;
  void on_joining(CheckKey check) { check_key_ = std::move(check); }
  // Promotes learners that have caught up, and logs the new addresses of masters that have moved.
  Task<> run();

  // Explains why stopping these machines would cost the group its quorum. Returns an empty string if it would not.
  std::string needs(const std::set<std::string>& hosts) const;

  Task<bus::JoinMasters::Reply> join(bus::JoinMasters ask, bus::Caller caller);
  Task<bus::ListMasters::Reply> list(bus::ListMasters ask, bus::Caller caller);
  Task<bus::Done> remove(bus::RemoveMaster ask, bus::Caller caller);
  Task<bus::TransferLead::Reply> transfer(bus::TransferLead ask, bus::Caller caller);

 private:
  Instant now() const { return endpoint_->executor().now(); }
  // Returns the current members. A single master is a group of one.
  std::vector<bus::MasterInfo> masters() const;
  Result<bus::MasterInfo> find(const std::string& text) const;
  bus::JoinMasters::Reply answer() const;
  // Checks that a new master may replace `before`. refused is permanent; conflict and unavailable are temporary.
  Result<> check_replaced(MasterId before) const;
  Result<> check_quorum_without(const bus::MasterInfo& gone) const;
  // `request` is recorded with the change, so that a delayed duplicate has no effect.
  Task<> set(std::vector<bus::MasterInfo> masters, OpHeader request = {}) {
    return detached(changes_, change(std::move(masters), request));
  }
  Task<> change(std::vector<bus::MasterInfo> masters, OpHeader request);

  const MasterState& state_;
  Journal& journal_;
  Checkpointer& checkpointer_;
  RaftDriver& group_;
  const std::function<Task<>(std::uint64_t)> leave_alone_;
  bus::Endpoint* endpoint_ = nullptr;
  CheckKey check_key_;
  bool changing_ = false;
  TaskGroup changes_;  // a change continues even if its request is cancelled
};

}  // namespace gfs::master
