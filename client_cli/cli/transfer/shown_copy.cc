#include "client_cli/cli/transfer/shown_copy.h"

#include "base/units.h"
#include "client_cli/cli/session/exit_code.h"

namespace gfs::cli {

namespace {

// "12 files, 3.4 MiB in 2.1s; 19988 unchanged, 3 deleted".
std::string totals_text(const CopyDone& done, std::optional<Duration> took) {
  std::string text =
      fmt::format("{} file{}, {}", done.jobs.files, done.jobs.files == 1 ? "" : "s", format_size(done.jobs.bytes));
  if (took) text += " in " + format_duration(*took);
  std::string rest;
  const auto add = [&rest](std::uint64_t count, std::string_view what) {
    if (count > 0) rest += fmt::format("{}{} {}", rest.empty() ? "; " : ", ", count, what);
  };
  add(done.unchanged, "unchanged");
  add(done.deleted, "deleted");
  add(done.jobs.failed, "failed");
  return text + rest;
}

CopyOptions printing_steps(CopyOptions options, Output& out) {
  options.show = [&out](std::string_view action, const std::string& path) {
    if (out.json()) {
      out.object({{"action", action}, {"path", path}});
    } else {
      out.line(fmt::format("{}\t{}", action, out.name(path)));
    }
  };
  return options;
}

}  // namespace

ShownCopy::ShownCopy(Session& session, Route::Settings route, const CopyOptions& options, bool summary)
    : TreeCopy(session, std::move(route), printing_steps(options, session.out())),
      out_(session.out()),
      verb_(options.verb),
      dry_run_(options.choice.dry_run),
      summary_(summary) {}

CopyDone ShownCopy::finish_and_print(const std::string& resume) {
  const CopyDone done = finish(resume);
  if (out_.json() || done.stopped == Code::refused) return done;
  const auto took = std::chrono::duration_cast<Duration>(std::chrono::steady_clock::now() - started_);
  if (dry_run_) {
    out_.note(fmt::format("{} would do: {}", verb_, totals_text(done, std::nullopt)));
  } else if (summary_) {
    out_.note(fmt::format("{}: {}", verb_, totals_text(done, took)));
  }
  return done;
}

int exit_of(const JobsDone& done) {
  if (done.failed == 0) return kOk;
  return done.files > 0 ? kPartly : exit_code(done.first_failure);
}

int exit_of(const CopyDone& done) {
  if (done.stopped) return exit_code(*done.stopped);
  return done.jobs.failed > 0 && done.unchanged > 0 ? static_cast<int>(kPartly) : exit_of(done.jobs);
}

bool has_result(const CopyDone& done) {
  return !done.stopped && (done.jobs.failed == 0 || done.jobs.files + done.unchanged > 0);
}

void add_totals(Json& json, const CopyDone& done) {
  json["unchanged"] = done.unchanged;
  json["deleted"] = done.deleted;
}

}  // namespace gfs::cli
