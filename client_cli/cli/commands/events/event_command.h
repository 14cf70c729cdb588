// EventCommand: runs the command of `watch --exec` for one event, and retries it by the same rules as `consume --exec`.
//
// Events are ordered, so a failing event holds back all later ones until it succeeds or goes to the dead-letter file.
//
// Used on the program's main thread.
#pragma once

#include <functional>
#include <string>

#include "bus/messages/events.h"
#include "client_cli/cli/commands/records/exec_options.h"

namespace gfs::cli {

class EventCommand {
 public:
  // `cursor` is part of the job id, and may be empty.
  EventCommand(Session& session, ExecOptions options, std::string cursor)
      : session_(session), options_(std::move(options)), cursor_(std::move(cursor)) {}

  // Events of the dead-letter file are skipped. Otherwise each failure would cause another event that fails.
  bool skips(const bus::Event& event) const;

  // Returns when the event is done, or with `cancelled` after an interruption. Calls `before_pause` before each retry.
  Result<> run(const bus::Event& event, const std::function<void()>& before_pause);

 private:
  Result<ClientId> job_id(const bus::Event& event);
  // False if the event could not be appended to the dead-letter file.
  bool set_aside(const bus::Event& event, ClientId job, const std::string& json);

  Session& session_;
  const ExecOptions options_;
  const std::string cursor_;
};

}  // namespace gfs::cli
