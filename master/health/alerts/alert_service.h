// AlertService: notifies the operator of each change of a health code, and serves requests to mute codes.
//
// An alert is recorded in the log after its delivery. If the log rejects the entry because its disk is full, alerts are
// still sent, and the next leader repeats them.
//
// Owned by Leadership; lives on its loop.
#pragma once

#include "bus/messages/monitoring.h"
#include "master/health/alerts/alert_queue.h"
#include "master/health/report/health_service.h"
#include "master/log/journal/journal.h"

namespace gfs::master {

class AlertService {
 public:
  struct Settings {
    AlertPlanner::Settings planner;
    Duration settling;     // a new leader knows the cluster's health after this long
    SendAlert send;        // empty: no alerts are sent, but mutes still work
    bool to_chat = false;  // people read each alert, so an outage is reported only once
  };

  AlertService(Executor& executor, const MasterState& state, Journal& journal, HealthService& health, WorkMonitor& work,
               Settings settings);

  void serve(bus::Endpoint& endpoint);
  // Both run until they are cancelled.
  Task<> run();
  Task<> end_mutes();

  Task<bus::Done> mute(bus::MuteAlert ask, bus::Caller caller);
  Task<bus::ListMutes::Reply> list_mutes(bus::ListMutes ask, bus::Caller caller);
  Task<bus::TestAlert::Reply> test(bus::TestAlert ask, bus::Caller caller);

 private:
  // The marked subjects that are active but not reported yet, each with its area for the budget.
  using Fresh = std::map<AlertSubject, std::string>;

  Fresh fresh_subjects(const AlertPlanner::Health& health, const AlertPlanner& planner,
                       const Diagnosis& diagnosis) const;
  AlertMessage message_of(Alert alert, const HealthService::Report& report, const Fresh& fresh = {}) const;
  Task<> acknowledge(std::string code, bus::Caller caller);
  void inherit(AlertPlanner& planner) const;
  // Fails with invalid_argument.
  Task<> check_mutable(AlertSubject subject);
  void note_delivered(const Alert& alert);
  Task<> note_told();

  // Set once.
  Executor& executor_;
  const MasterState& state_;
  Journal& journal_;
  HealthService& health_;
  WorkMonitor& work_;
  const Settings settings_;

  // State.
  std::map<std::string, WallMs> unnoted_;  // by AlertSubject::key(), as NoteAlertOp::told
  AlertQueue queue_;
  TaskGroup noting_;
};

// Each master of a group sends an alert if it has had no leader for a long time. `look` returns the current
// message for kNoLeaderAlert. Runs until it is cancelled.
Task<> watch_for_leader(Executor& executor, AlertService::Settings settings, std::function<AlertMessage()> look);

}  // namespace gfs::master
