#include "client_cli/cli/commands/events/event_command.h"

#include "base/units.h"
#include "client_cli/cli/commands/records/shell_job.h"
#include "client_cli/client/events/event_json.h"

namespace gfs::cli {

namespace {

// As `watch --json` prints it.
std::string event_as_json(const bus::Event& event) {
  Json whole{{"v", 1}};
  whole.update(with_raw_bytes(client::event_json(event)));
  return json_text(whole);
}

Task<> pause_for(Filesystem& filesystem, Duration pause) { co_await filesystem.executor().sleep(pause); }

Task<ClusterId> cluster_of(Filesystem& filesystem) { co_return filesystem.cluster(); }

}  // namespace

bool EventCommand::skips(const bus::Event& event) const {
  return !options_.retries.dead_letter.empty() && event.path == options_.retries.dead_letter;
}

Result<> EventCommand::run(const bus::Event& event, const std::function<void()>& before_pause) {
  const Result<ClientId> job = job_id(event);
  if (!job) return fail(Error(job.error()));
  const std::string json = event_as_json(event);
  for (std::uint32_t tries = 1; !interrupted(); ++tries) {
    const Environment variables{{"GFS_TRIES", std::to_string(tries)},
                                {"GFS_JOB", job->text()},
                                {"GFS_EVENT_KIND", event.kind},
                                {"GFS_EVENT_PATH", event.path},
                                {"GFS_EVENT_TARGET", event.target}};
    const Result<int> status = run_shell_job(options_.command, json + "\n", session_.out().streams(), variables);
    if (status && *status == 0) return {};
    if (interrupted()) break;  // the signal may be the reason for the failure
    if (status && options_.retries.is_last(tries) && set_aside(event, *job, json)) return {};
    const Duration pause = options_.retries.delay_after(tries);
    session_.warn(
        fmt::format("event {}: {}; retrying in {}", event.position().text(),
                    status ? fmt::format("the command exited with status {}", *status) : status.error().message,
                    format_duration(pause)));
    before_pause();
    Result<> waited = session_.run<void>([pause](Filesystem& filesystem) { return pause_for(filesystem, pause); });
    if (!waited) return waited;
  }
  return fail(Code::cancelled, "interrupted");
}

Result<ClientId> EventCommand::job_id(const bus::Event& event) {
  const Result<ClusterId> cluster = session_.run<ClusterId>(cluster_of);
  if (!cluster) return fail(Error(cluster.error()));
  return client::job_id_of(fmt::format("{} {} {}", cluster->text(), event.position().text(), cursor_));
}

bool EventCommand::set_aside(const bus::Event& event, ClientId job, const std::string& json) {
  const std::string& path = options_.retries.dead_letter;
  const auto append = [&](Filesystem& filesystem) {
    return client::append_dead_letter(filesystem, path, job, Bytes::of(json));
  };
  const Result<> appended = session_.run<void>(append);
  const std::string position = event.position().text();
  session_.warn(
      appended ? fmt::format("event {} failed {} times; it is in {} now", position, options_.retries.max_tries, path)
               : fmt::format("event {} could not be appended to {}: {}", position, path, appended.error().message));
  return appended.has_value();
}

}  // namespace gfs::cli
