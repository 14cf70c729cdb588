#include <chrono>

#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/session/exit_code.h"
#include "client_cli/cli/session/file_json.h"
#include "client_cli/cli/session/request_option.h"
#include "client_cli/cli/session/time_option.h"
#include "client_cli/cli/transfer/remote_tree.h"
#include "client_cli/cli/transfer/shown_copy.h"
#include "client_cli/transfer/local/local_attributes.h"

namespace gfs::cli {

namespace {

std::int64_t now_ms() {
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  return std::chrono::duration_cast<std::chrono::milliseconds>(now).count();
}

Result<bus::Attributes> time_to_set(Session& session, const Arguments& arguments) {
  bus::Attributes attributes;
  if (arguments.has("date") && arguments.has("reference")) {
    return fail(Code::invalid_argument, "--date and --reference exclude each other");
  }
  if (arguments.has("reference")) {
    Result<std::string> path = session.path(arguments.value("reference"));
    if (!path) return fail(std::move(path));
    Result<FileInfo> info = stat_followed(session, *path);
    if (!info) return fail(std::move(info));
    attributes.mtime_ms = info->mtime_ms;
    attributes.mtime_ns = info->mtime_ns;
    return attributes;
  }
  if (!arguments.has("date")) {
    attributes.mtime_ms = now_ms();
    return attributes;
  }
  Result<std::int64_t> seconds = parse_time(session, "date", arguments.value("date"));
  if (!seconds) return fail(std::move(seconds));
  attributes.mtime_ms = *seconds * 1000;
  return attributes;
}

Result<> touch(Session& session, const Arguments& arguments, const std::string& text, bus::Attributes time) {
  Result<std::string> path = session.path(text);
  if (!path) return fail(std::move(path));
  Result<FileInfo> info = stat_followed(session, *path, true);
  const bool missing = !info && info.error().code == Code::not_found;
  if (missing && arguments.has("no-create")) return {};
  if (!info && !missing) return fail(std::move(info));
  if (missing) {
    auto create = [path = *path](Filesystem& filesystem) { return filesystem.create(path); };
    info = mutate<FileInfo>(session, arguments, arguments.count(), create);
    // Another client has created the file meanwhile, so its time is current too.
    if (!info && info.error().code == Code::already_exists) {
      if (Result<FileInfo> created = stat_followed(session, *path, true)) info = std::move(created);
    }
    if (!info) return fail(std::move(info));
  }
  const bool given = arguments.has("date") || arguments.has("reference");
  if (!missing || given) {
    auto set = [path = *path, time](Filesystem& filesystem) { return filesystem.set_attributes(path, time); };
    info = missing ? session.run<FileInfo>(set) : mutate<FileInfo>(session, arguments, arguments.count(), set);
    if (!info) return fail(std::move(info));
  }
  print_mutation(session, arguments, file_json(*info));
  return {};
}

Result<int> run_touch(Session& session, const Arguments& arguments) {
  const Result<bus::Attributes> time = time_to_set(session, arguments);
  if (!time) return fail(Error(time.error()));
  JobsDone done;
  for (const std::string& text : arguments.rest()) {
    Result<> touched = touch(session, arguments, text, *time);
    if (touched) {
      ++done.files;
      continue;
    }
    if (arguments.count() == 1 || touched.error().code == Code::cancelled) return fail(std::move(touched));
    session.report("touch", touched.error());
    done.note_failure(touched.error().code);
  }
  return exit_of(done);
}

}  // namespace

const Command kTouch{
    .name = "touch",
    .group = "Files",
    .usage = "[-c] [-d TIME|-r PATH] PATH...",
    .summary = "update the mtime, or create an empty file",
    .help = "Example: touch -d 2026-11-24T10:30:00Z /logs/today",
    .options = with_request_options(
        {{'c', "no-create", "", "do not create missing files"},
         {'d', "date", "TIME", "use this time, in UTC unless it has an offset; @N is N seconds since 1970"},
         {'r', "reference", "PATH", "use the modification time of this file"}}),
    .arguments_min = 1,
    .arguments_max = kManyArguments,
    .run = run_touch,
};

}  // namespace gfs::cli
