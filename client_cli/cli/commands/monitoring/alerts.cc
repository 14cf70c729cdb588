#include "base/units.h"
#include "bus/monitoring/health_codes.h"
#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/session/exit_code.h"
#include "client_cli/cli/session/request_option.h"

namespace gfs::cli {

namespace {

std::string health_code_of(std::string text) {
  for (char& one : text) one = static_cast<char>(std::toupper(static_cast<unsigned char>(one)));
  return text.starts_with("GFS_") ? text : "GFS_" + text;
}

Result<int> set_mute(Session& session, const Arguments& arguments, Duration time) {
  std::string code = health_code_of(arguments[0]), machine = arguments.value("machine");
  if (code.size() > arguments[0].size() && machine.empty() && bus::meaning_of(code).empty()) {
    machine = arguments[0];
    code.clear();
  }
  const std::string subject = machine.empty() ? code : code + "@" + machine;
  Result<> done =
      mutate<void>(session, arguments, 1, [&](Filesystem& filesystem) { return filesystem.mute(subject, time); });
  if (!done) return fail(std::move(done));
  Json json{{"code", code}, {"muted_ms", to_ms(time)}};
  if (!machine.empty()) json["machine"] = machine;
  print_mutation(session, arguments, std::move(json));
  return kOk;
}

Result<int> run_mute(Session& session, const Arguments& arguments) {
  Result<Duration> time = parse_duration(arguments[1]);
  if (!time) return fail(std::move(time));
  return set_mute(session, arguments, *time);
}

Result<int> run_unmute(Session& session, const Arguments& arguments) { return set_mute(session, arguments, {}); }

Result<int> run_acknowledge(Session& session, const Arguments& arguments) {
  const std::string code = health_code_of(arguments[0]);
  if (code.contains('@')) return fail(Code::invalid_argument, "`health ack` takes a health code without a machine");
  Result<> done =
      mutate<void>(session, arguments, 1, [&](Filesystem& filesystem) { return filesystem.acknowledge(code); });
  if (!done) return fail(std::move(done));
  print_mutation(session, arguments, {{"code", code}});
  return kOk;
}

Result<int> run_test_alert(Session& session, const Arguments&) {
  Result<> sent = session.run<void>([](Filesystem& filesystem) { return filesystem.test_alert(); });
  if (!sent && (sent.error().code == Code::conflict || sent.error().code == Code::io_error))
    return session.report("health test", sent.error(),
                          "check `alert` in the master's settings; it reads them at its start");
  if (!sent) return fail(std::move(sent));
  if (!session.out().json()) session.out().note("the alert GFS_TEST was delivered");
  return kOk;
}

}  // namespace

const Command kHealthAck{
    .name = "health ack",
    .group = "Monitoring",
    .usage = "CODE",
    .summary = "confirm a reported event, or retire a dead service",
    .help =
        "Clears a code that reports something that has happened: a loss such as\n"
        "GFS_MASS_DELETION, GFS_DEAD_LETTERS, or the refusals of GFS_QUOTA_EXCEEDED. The\n"
        "next such event raises it again. For GFS_SERVICE_DIED, the cluster forgets all\n"
        "dead gateways and workers that `health` names, and their due times.\n"
        "Other codes clear when their cause is gone; `health mute` silences them.\n"
        "Example: health ack GFS_MASS_DELETION",
    .options = with_request_options(),
    .arguments_min = 1,
    .arguments_max = 1,
    .run = run_acknowledge,
    .takes = {Takes::health_code},
};

const Command kHealthMute{
    .name = "health mute",
    .group = "Monitoring",
    .usage = "CODE|MACHINE TIME",
    .summary = "silence the alerts for a code or a machine",
    .help =
        "`health` still shows the code. When the mute expires, an alert reports any\n"
        "change that happened in the meantime. The mute applies to all masters and\n"
        "survives restarts. If you mute a machine, the failure of another one is still\n"
        "reported.\n"
        "Muting a reported loss, such as GFS_MASS_DELETION, also clears it, as\n"
        "`health ack` does.\n"
        "Example: health mute GFS_SERVERS_LOST 4h",
    .options = with_request_options({{0, "machine", "NAME", "with a CODE: only on this machine"}}),
    .arguments_min = 2,
    .arguments_max = 2,
    .run = run_mute,
    .takes = {Takes::code_or_machine, Takes::text},
};

const Command kHealthUnmute{
    .name = "health unmute",
    .group = "Monitoring",
    .usage = "CODE|MACHINE",
    .summary = "resume the alerts for a code or a machine",
    .help = "Example: health unmute GFS_SERVERS_LOST",
    .options = with_request_options({{0, "machine", "NAME", "with a CODE: only on this machine"}}),
    .arguments_min = 1,
    .arguments_max = 1,
    .run = run_unmute,
    .takes = {Takes::code_or_machine},
};

const Command kHealthTest{
    .name = "health test",
    .group = "Monitoring",
    .usage = "",
    .summary = "send a test alert",
    .help =
        "The leader sends the code GFS_TEST once to the webhook or command in its `alert`\n"
        "setting. If delivery fails, the error gives the reason.\n"
        "Example: health test",
    .run = run_test_alert,
};

}  // namespace gfs::cli
