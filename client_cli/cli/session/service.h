// Service: lets a command that runs until it is stopped, such as a mirror or a worker, behave like a daemon.
//
// Under a service manager, the client's loop feeds the watchdog and reports the status (ServiceReporter), and SIGHUP
// reopens the log. In a shell or script of gfs-cli, and without a service manager, only ready() has any effect.
//
// Created and destroyed on the calling thread. Its other methods are for the client's thread.
#pragma once

#include <functional>
#include <optional>

#include "base/runtime/service_manager.h"
#include "client_cli/cli/session/session.h"

namespace gfs::cli {

class Service {
 public:
  explicit Service(Session& session);
  ~Service();
  Service(const Service&) = delete;
  Service& operator=(const Service&) = delete;

  // The command has checked its keys and paths, so an error no longer fails the start of the service.
  void ready();

  // While this object exists, `check` says why the command does not work although its master answers.
  class Condition {
   public:
    Condition(Service& service, std::function<Result<>()> check) : service_(service) {
      service_.condition_ = std::move(check);
    }
    ~Condition() { service_.condition_ = nullptr; }
    Condition(const Condition&) = delete;
    Condition& operator=(const Condition&) = delete;

   private:
    Service& service_;
  };

 private:
  Task<> begin_reports(Filesystem& filesystem);
  Task<> end_reports();
  Result<> serving(const Filesystem& filesystem) const;

  Session& session_;
  std::optional<ServiceReporter> reporter_;
  std::function<Result<>()> condition_;
  bool ready_ = false;
};

}  // namespace gfs::cli
