// GroupSurvey: what a member of a group learns from the nodes around it, outside of Raft.
//
// Raft alone trusts any majority. That is wrong if the majority was superseded by a recovery, or has lost entries. So
// each master asks the chunkservers and the other masters what they have seen: once before it first stands for election,
// and then every two seconds, except for chunkservers that come by themselves. The same messages carry the masters'
// addresses and endorsements, and tell a master that it was removed.
//
// A node that refuses this master's key is asked for an introduction instead, which is signed and names its epoch.
//
// Owned by Replica; lives on its loop.
#pragma once

#include <algorithm>
#include <map>
#include <optional>
#include <set>

#include "bus/security/key_watch.h"
#include "master/log/consensus/endorser.h"
#include "master/log/consensus/quorum_watch.h"
#include "master/log/consensus/raft_driver.h"

namespace gfs::master {

class GroupSurvey {
 public:
  // What a master has in a cluster that has keys, or may get them.
  struct Keys {
    Keys(bus::Endpoint& endpoint, Disk& disk, bus::Keyring& given)
        : ring(given), watch(endpoint, given, true), endorser(disk, given, watch.introductions().held()) {}

    // Exchanges introductions with the node at this address. not_allowed: its key is not one of that role.
    Task<bus::Introductions::Met> introduce(bus::Address control, bus::Role role);

    bus::Keyring& ring;
    bus::KeyWatch watch;
    Endorser endorser;
  };

  // `keys` may be null. `hint`: the address of another master, from --join; may be empty.
  GroupSurvey(bus::Endpoint& endpoint, const MasterState& state, RaftDriver& group, Keys* keys, bus::Address hint)
      : endpoint_(endpoint), state_(state), group_(group), keys_(keys), hint_(std::move(hint)) {}

  // Serves `master.meet`. Call it before this master leads, or the service would end with that leadership.
  void serve();
  // Asks until it is cancelled.
  Task<> run();
  // The group has a leader, of which this master is no member.
  bool removed() const { return removed_; }
  const std::string& quorum_loss() const { return quorum_.loss(); }
  // Whether another master has refused this one for its protocol number.
  bool is_refused() const {
    return std::ranges::any_of(silent_, [](const auto& one) { return one.second != Silence::no_answer; });
  }
  const std::optional<QuorumWatch::Outage>& last_outage() const { return quorum_.last_outage(); }

  Task<bus::MeetMaster::Reply> meet(bus::MeetMaster ask, bus::Caller caller);

 private:
  struct Asked {
    bool running = false;
    Instant next{};
  };

  enum class Silence : std::uint8_t { no_answer, older, newer };

  Instant now() const { return endpoint_.executor().now(); }
  std::set<bus::Address> other_masters() const;
  // Asks the nodes that are due. `soon`: the masters, also if they were asked a moment ago.
  void ask_around(bool soon);
  void spawn_if_due(const bus::Address& address, bool soon, Task<> question);
  Task<> ask_server(ServerId server, bus::Address address);
  Task<> ask_master(bus::Address address);
  Task<> ask_for_introduction(bus::Address address, bus::Role role, Error failure);
  // Whether this master leads alone, although endorsements prove a change of the masters that its log lacks.
  bool is_outgrown() const;
  void watch_quorum();
  void note_removed(const bus::Address& by);

  bus::Endpoint& endpoint_;
  const MasterState& state_;
  RaftDriver& group_;
  Keys* const keys_;
  const bus::Address hint_;
  std::map<bus::Address, Asked> asked_;
  std::set<bus::Address> rumoured_;         // where other masters say that members are
  std::map<bus::Address, Silence> silent_;  // the masters that did not answer the latest question
  QuorumWatch quorum_;
  bool removed_ = false;
  Instant removal_logged_{};
  TaskGroup questions_;
};

}  // namespace gfs::master
