#include "base/units.h"
#include "bus/monitoring/health_codes.h"
#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/session/exit_code.h"

namespace gfs::cli {

namespace {

using Status = bus::ClusterStatus::Reply;

Result<int> run_health(Session& session, const Arguments& arguments) {
  const bool detail = arguments.count() > 0;
  if (detail && arguments[0] != "detail")
    return fail(Code::invalid_argument, "health {}: there is detail, mute, unmute and test",
                escape_for_terminal(arguments[0]));
  Result<Status> status = session.run<Status>([](Filesystem& filesystem) { return filesystem.status(); });
  if (!status) return fail(std::move(status));
  Output& out = session.out();
  const int code = arguments.has("check") && status->health != "OK" ? kFailed : kOk;
  // An older master and a shadow know of none.
  using Mutes = std::vector<bus::ListMutes::Mute>;
  const auto ask = [](Filesystem& filesystem) { return filesystem.mutes(); };
  const Mutes mutes = status->follows.empty() ? session.run<Mutes>(ask).value_or(Mutes()) : Mutes();
  if (out.json()) {
    Json muted = Json::array();
    for (const bus::ListMutes::Mute& one : mutes) muted.push_back({{"code", one.code}, {"muted_ms", one.left_ms}});
    Json codes = Json::array();
    for (const std::string& one : status->codes) codes.push_back({{"code", one}, {"meaning", bus::meaning_of(one)}});
    out.object({{"health", status->health}, {"codes", codes}, {"muted", muted}});
    return code;
  }
  const Output::Color color = status->health == "OK"     ? Output::Color::good
                              : status->health == "WARN" ? Output::Color::warning
                                                         : Output::Color::bad;
  out.line(out.colored(color, status->health));
  for (const std::string& one : status->codes) {
    out.line(out.name(one));
    if (detail && !bus::meaning_of(one).empty()) out.line(fmt::format("  {}", bus::meaning_of(one)));
  }
  if (Result<> flushed = out.flush(); !flushed) return fail(std::move(flushed));
  for (const bus::ListMutes::Mute& one : mutes) {
    out.note(fmt::format("{} is muted for {}", escape_for_terminal(one.code),
                         format_duration(std::chrono::milliseconds(one.left_ms))));
  }
  return code;
}

}  // namespace

const Command kHealth{
    .name = "health",
    .group = "Monitoring",
    .usage = "[detail] [--check]",
    .summary = "show OK, WARN or ERROR, with health codes",
    .help =
        "Health codes are stable, so alerts can rely on them. `health detail` also\n"
        "explains each code and what to do about it.\n"
        "Example: health --check || echo unhealthy",
    .options = {{0, "check", "", "exit with status 1 unless the health is OK"}},
    .arguments_min = 0,
    .arguments_max = 1,
    .run = run_health,
    .takes = {Takes::text},
};

}  // namespace gfs::cli
