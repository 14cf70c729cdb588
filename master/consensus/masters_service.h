// MastersService: the members of the group: who they are, who joins and leaves, and who leads.
//
// A new master is a learner until it has caught up; then it becomes a voter by itself. One change at a time.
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
#include "master/checkpoint/checkpointer.h"
#include "master/consensus/raft_driver.h"
#include "master/journal/journal.h"

namespace gfs::master {

class MastersService {
 public:
  static constexpr std::size_t kMastersMax = 9;

  // `leave_alone`: marks the directory as that of a member of a group, before there is a second one.
  MastersService(const MasterState& state, Journal& journal, Checkpointer& checkpointer, RaftDriver& group,
                 std::function<Task<>(std::uint64_t checkpoint)> leave_alone)
      : state_(state),
        journal_(journal),
        checkpointer_(checkpointer),
        group_(group),
        leave_alone_(std::move(leave_alone)) {}

  void serve(bus::Endpoint& endpoint);
  // Called before a master joins: whether its key may speak for it. `before`: the member whose place it takes, or empty.
  using CheckKey = std::function<Task<>(bus::Caller, std::string node, bus::Address, std::string before)>;
  void on_joining(CheckKey check) { check_key_ = std::move(check); }
  // Makes voters of learners that have caught up, and logs the addresses of masters that have moved.
  Task<> run();

  // Why the group could not go on if these machines were stopped; empty: it could, or has no master there.
  std::string needs(const std::set<std::string>& hosts) const;

  Task<bus::JoinMasters::Reply> join(bus::JoinMasters ask, bus::Caller caller);
  Task<bus::ListMasters::Reply> list(bus::ListMasters ask, bus::Caller caller);
  Task<bus::Done> remove(bus::RemoveMaster ask, bus::Caller caller);
  Task<bus::TransferLead::Reply> transfer(bus::TransferLead ask, bus::Caller caller);

 private:
  Instant now() const { return endpoint_->executor().now(); }
  // The group as it is now, with this master if it is alone.
  std::vector<bus::MasterInfo> masters() const;
  Result<bus::MasterInfo> find(const std::string& text) const;
  bus::JoinMasters::Reply answer() const;
  // Whether a new master may take the place of this one. refused: never; conflict, unavailable: not now.
  Result<> check_replaced(MasterId before) const;
  Result<> check_without(const bus::MasterInfo& gone) const;
  // `request`: what is recorded, so that a late copy of it changes nothing.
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
  TaskGroup changes_;  // they go on when their callers are gone
};

}  // namespace gfs::master
