#include "base/units.h"
#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/output/table.h"
#include "client_cli/cli/session/exit_code.h"
#include "client_cli/cli/transfer/walk.h"

namespace gfs::cli {

namespace {

using client::DirectoryUsage;

// Each directory with itself; first those in it, as in du. The top is last.
Result<std::vector<DirectoryUsage>> sums(Session& session, const FileInfo& root, bool summary) {
  if (root.type != FileType::directory) return std::vector<DirectoryUsage>{{root.path, 1, 0, root.size - root.begin}};
  auto ask = [&](Filesystem& filesystem) { return filesystem.usage(root.path, !summary); };
  Result<std::vector<DirectoryUsage>> all = session.run<std::vector<DirectoryUsage>>(ask);
  if (!all) return fail(std::move(all));
  std::vector<DirectoryUsage> open, done;
  auto close_one = [&] {
    done.push_back(std::move(open.back()));
    open.pop_back();
  };
  for (DirectoryUsage& one : *all) {
    ++one.directories;
    while (open.size() > 1 && !one.path.starts_with(open.back().path + "/")) close_one();
    open.push_back(std::move(one));
  }
  while (!open.empty()) close_one();
  return done;
}

Result<int> run_du(Session& session, const Arguments& arguments) {
  Output& out = session.out();
  Words paths = arguments.rest();
  if (paths.empty()) paths.push_back(session.in_shell() ? "." : "/");
  const bool human = out.to_terminal() || arguments.has("human");
  Table table({">SIZE", "PATH"});
  for (const std::string& text : paths) {
    Result<std::string> path = session.path(text);
    if (!path) return fail(std::move(path));
    Result<FileInfo> info = stat(session, *path);
    if (!info) return fail(std::move(info));
    Result<std::vector<DirectoryUsage>> all = sums(session, *info, arguments.has("summary"));
    if (!all) return fail(std::move(all));
    for (const DirectoryUsage& sum : *all) {
      if (out.json()) {
        out.object({{"path", sum.path}, {"size", sum.bytes}, {"files", sum.files}, {"directories", sum.directories}});
      } else {
        table.add({human ? format_size(sum.bytes) : std::to_string(sum.bytes), out.name(sum.path)});
      }
    }
  }
  table.print(out, false);
  return kOk;
}

}  // namespace

const Command kDu{
    .name = "du",
    .group = "Files",
    .usage = "[-s] [-h] [PATH...]",
    .summary = "show total file sizes by directory",
    .help =
        "Each file counts once, regardless of its number of replicas.\n"
        "Example: du -sh /logs",
    .options = {{'s', "summary", "", "print only the total for each PATH"},
                {'h', "human", "", "print sizes with units, such as 1.2 MiB, also in a pipe"}},
    .arguments_max = kManyArguments,
    .run = run_du,
    .takes = {Takes::path},
};

}  // namespace gfs::cli
