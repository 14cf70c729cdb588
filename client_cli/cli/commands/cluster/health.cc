#include "base/units.h"
#include "bus/monitoring/health_codes.h"
#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/session/diagnosis.h"
#include "client_cli/cli/session/exit_code.h"
#include "client_cli/client/operations/files_at_risk.h"

namespace gfs::cli {

namespace {

using Status = bus::ClusterStatus::Reply;

using Diagnosis = bus::Diagnose::Reply;
using Mutes = std::vector<bus::ListMutes::Mute>;

// The code and the machine of a mute. One of them may be empty.
std::pair<std::string, std::string> subject_of(const bus::ListMutes::Mute& mute) {
  const std::size_t at = mute.code.find('@');
  return {mute.code.substr(0, at), at == std::string::npos ? "" : mute.code.substr(at + 1)};
}

Json health_json(const Status& status, const Diagnosis& diagnosis, const Mutes& mutes) {
  Json muted = Json::array(), muted_machines = Json::array(), codes = Json::array(), findings = Json::array();
  for (const bus::ListMutes::Mute& one : mutes) {
    const auto [code, machine] = subject_of(one);
    if (machine.empty()) muted.push_back({{"code", code}, {"muted_ms", one.left_ms}});
    if (!machine.empty()) muted_machines.push_back({{"machine", machine}, {"code", code}, {"muted_ms", one.left_ms}});
  }
  for (const std::string& one : status.codes) codes.push_back({{"code", one}, {"meaning", bus::meaning_of(one)}});
  for (const bus::Diagnose::Finding& one : diagnosis.findings) {
    findings.push_back({{"code", one.code}, {"machine", one.machine}, {"text", one.text}});
    if (!one.subject.empty()) findings.back()["subject"] = one.subject;
  }
  return {{"health", status.health},
          {"codes", codes},
          {"muted", muted},
          {"summary", diagnosis.summary},
          {"advice", diagnosis.advice},
          {"findings", findings},
          {"muted_machines", muted_machines}};
}

void print_health_for_people(Output& out, const Status& status, const Diagnosis& diagnosis, bool detail) {
  const bool explained = status.health != "OK" && !diagnosis.summary.empty();
  out.line(colored_health(out, status.health) + (explained ? fmt::format(": {}.", out.name(diagnosis.summary)) : ""));
  if (explained && !diagnosis.advice.empty()) out.line(out.name(diagnosis.advice));
  if (explained) out.line("");
  for (const std::string& code : status.codes) {
    out.line(out.name(code));
    for (const bus::Diagnose::Finding& one : diagnosis.findings) {
      if (one.code == code) out.line("  " + out.name(one.text));
    }
    if (detail && !bus::meaning_of(code).empty()) out.line(fmt::format("  {}", bus::meaning_of(code)));
  }
}

// Scripts rely on the health and the codes coming first.
void print_health_for_pipe(Output& out, const Status& status, const Diagnosis& diagnosis, bool detail) {
  out.line(status.health);
  for (const std::string& code : status.codes) {
    out.line(code);
    if (detail && !bus::meaning_of(code).empty()) out.line(fmt::format("  {}", bus::meaning_of(code)));
  }
  if (status.health == "OK" || diagnosis.summary.empty()) return;
  out.line(escape_for_terminal(diagnosis.summary));
  if (!detail) return;
  for (const bus::Diagnose::Finding& one : diagnosis.findings) out.line("  " + escape_for_terminal(one.text));
  if (!diagnosis.advice.empty()) out.line("  " + escape_for_terminal(diagnosis.advice));
}

using Risk = client::FilesAtRisk::Risk;

Task<> collect_first_files(Filesystem& filesystem, Risk risk, Words* paths) {
  constexpr std::size_t kFilesShown = 5;
  // The first pass starts behind /.snapshots, whose copies of a single file could fill the list.
  for (int pass = 0; pass < 2; ++pass) {
    client::FilesAtRisk files("/", risk, pass == 0 ? ".snapshots\x01" : "");
    while (paths->size() < kFilesShown) {
      const std::optional<FileInfo> file = co_await files.next(filesystem);
      if (!file || std::ranges::count(*paths, file->path) > 0) break;
      paths->push_back(file->path);
    }
  }
}

// The search ends early in a large namespace. The health is shown even if it fails.
Words first_files(Session& session, const Status& status, Risk risk) {
  constexpr Duration kSearchTime = 3s;
  Words paths;
  const std::uint64_t chunks = status.chunks_lost + (risk == Risk::endangered ? status.chunks_under : 0);
  if (chunks == 0 || !status.follows.empty()) return paths;
  (void)session.run<void>([&](Filesystem& filesystem) {
    Executor& executor = filesystem.executor();
    return with_deadline(executor, executor.now() + kSearchTime, "searching for affected files",
                         collect_first_files(filesystem, risk, &paths));
  });
  return paths;
}

void print_first_files(Output& out, std::string_view health, const Words& paths) {
  if (paths.empty()) return;
  out.line(fmt::format("  These files are {0}; `gfs-cli find / --health {0}` prints the full list:", health));
  for (const std::string& path : paths) out.line("    " + escape_for_terminal(path));
}

Result<int> run_health(Session& session, const Arguments& arguments) {
  const bool detail = arguments.count() > 0;
  if (detail && arguments[0] != "detail")
    return fail(Code::invalid_argument, "health {}: there is detail, ack, mute, unmute and test",
                escape_for_terminal(arguments[0]));
  Result<Status> status = session.run<Status>([](Filesystem& filesystem) { return filesystem.status(); });
  if (!status) return fail(std::move(status));
  Output& out = session.out();
  const int code = arguments.has("check") && status->health != "OK" ? kFailed : kOk;
  // A shadow knows of no mutes.
  const auto ask = [](Filesystem& filesystem) { return filesystem.mutes(); };
  const Mutes mutes = status->follows.empty() ? session.run<Mutes>(ask).value_or(Mutes()) : Mutes();
  const Diagnosis diagnosis = ask_diagnosis(session, *status);
  const Words unreadable = detail ? first_files(session, *status, Risk::unreadable) : Words();
  const Words endangered = detail ? first_files(session, *status, Risk::endangered) : Words();
  if (out.json()) {
    Json object = health_json(*status, diagnosis, mutes);
    if (detail) object["unreadable"] = unreadable;
    if (detail) object["endangered"] = endangered;
    out.object(object);
    return code;
  }
  (out.to_terminal() ? print_health_for_people : print_health_for_pipe)(out, *status, diagnosis, detail);
  print_first_files(out, "unreadable", unreadable);
  print_first_files(out, "endangered", endangered);
  if (Result<> flushed = out.flush(); !flushed) return fail(std::move(flushed));
  for (const bus::ListMutes::Mute& one : mutes) {
    const auto [muted, machine] = subject_of(one);
    const std::string_view on = muted.empty() || machine.empty() ? "" : " on ";
    out.note(fmt::format("{}{}{} is muted for {}", escape_for_terminal(muted), on, escape_for_terminal(machine),
                         format_duration(std::chrono::milliseconds(one.left_ms))));
  }
  return code;
}

}  // namespace

const Command kHealth{
    .name = "health",
    .group = "Monitoring",
    .usage = "[detail] [--check]",
    .summary = "show OK, WARN or ERROR, with the cause and the health codes",
    .help =
        "One sentence names the cause and the machine; in a pipe it follows the codes.\n"
        "Health codes are stable, so alerts can rely on them. `health detail` also\n"
        "explains each code and what to do about it, and names the first affected files.\n"
        "Example: health --check || echo unhealthy",
    .options = {{0, "check", "", "exit with status 1 unless the health is OK"}},
    .arguments_min = 0,
    .arguments_max = 1,
    .run = run_health,
    .takes = {Takes::text},
    .keywords = {"detail"},
};

}  // namespace gfs::cli
