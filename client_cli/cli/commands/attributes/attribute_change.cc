#include "client_cli/cli/commands/attributes/attribute_change.h"

#include "client_cli/cli/session/exit_code.h"
#include "client_cli/cli/session/file_json.h"
#include "client_cli/cli/session/request_option.h"
#include "client_cli/cli/transfer/remote_tree.h"
#include "client_cli/cli/transfer/shown_copy.h"
#include "client_cli/cli/transfer/walk.h"

namespace gfs::cli {

namespace {

Task<Moved> set_one(Filesystem& filesystem, std::string path, bus::Attributes attributes) {
  Result<FileInfo> done = co_await filesystem.set_attributes(std::move(path), attributes).outcome();
  if (!done && done.error().code != Code::not_found) co_await fail(std::move(done));  // removed meanwhile
  co_return Moved{};
}

Result<> change_tree(Session& session, std::string_view verb, const FileInfo& top, bool with_links,
                     const AttributeChange& change, JobsDone& done) {
  std::vector<FileJob> jobs;
  int exit = kOk;
  Result<> walked = walk(session, top, [&](const Visit& visit) -> Result<> {
    if (visit.info.type == FileType::link && !with_links) return {};
    if (skip_if_too_long(session, verb, visit.info.path, exit)) return {};
    Result<bus::Attributes> wanted = change(visit.info);
    if (!wanted) return fail(std::move(wanted));
    auto set = [path = visit.info.path, attributes = *wanted](Filesystem& filesystem) {
      return set_one(filesystem, path, attributes);
    };
    jobs.push_back({visit.info.path, 0, std::move(set)});
    return {};
  });
  if (!walked) return walked;
  if (exit != kOk) done.note_failure(Code::too_large);
  JobsDone sum;
  Result<> ran = run_jobs(session, verb, std::move(jobs), sum);
  if (sum.failed > 0 && done.failed == 0) done.first_failure = sum.first_failure;
  done.failed += sum.failed;
  done.files += sum.files;
  if (!ran) return ran;
  if (session.out().json()) session.out().object({{"path", top.path}, {"files", sum.files}});
  return {};
}

Result<> change_path(Session& session, std::string_view verb, const Arguments& arguments, std::string_view text,
                     std::size_t paths, bool with_links, const AttributeChange& change, JobsDone& done) {
  Result<std::string> path = session.path(text);
  if (!path) return fail(std::move(path));
  Result<FileInfo> info = stat_followed(session, *path, true);
  if (!info) return fail(std::move(info));
  if (arguments.has("recursive") && info->type == FileType::directory) {
    return change_tree(session, verb, *info, with_links, change, done);
  }
  Result<bus::Attributes> wanted = change(*info);
  if (!wanted) return fail(std::move(wanted));
  auto set = [path = *path, attributes = *wanted](Filesystem& filesystem) {
    return filesystem.set_attributes(path, attributes);
  };
  Result<FileInfo> changed = mutate<FileInfo>(session, arguments, paths, set);
  if (!changed) return fail(std::move(changed));
  ++done.files;
  print_mutation(session, arguments, file_json(*changed));
  return {};
}

}  // namespace

Result<int> change_attributes(Session& session, std::string_view verb, const Arguments& arguments, std::size_t first,
                              bool with_links, const AttributeChange& change) {
  const std::size_t paths = arguments.count() - first;
  JobsDone done;
  for (std::size_t i = first; i < arguments.count(); ++i) {
    Result<> changed = change_path(session, verb, arguments, arguments[i], paths, with_links, change, done);
    if (changed) continue;
    if (paths == 1 || changed.error().code == Code::cancelled) return fail(std::move(changed));
    session.report(verb, changed.error());
    done.note_failure(changed.error().code);
  }
  return exit_of(done);
}

}  // namespace gfs::cli
