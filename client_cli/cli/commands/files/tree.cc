#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/session/exit_code.h"
#include "client_cli/cli/session/file_json.h"
#include "client_cli/cli/transfer/remote_tree.h"
#include "client_cli/cli/transfer/walk.h"
#include "client_cli/transfer/paths.h"

namespace gfs::cli {

namespace {

Result<int> run_tree(Session& session, const Arguments& arguments) {
  Output& out = session.out();
  Result<std::string> path = session.path(arguments.count() > 0 ? arguments[0] : session.in_shell() ? "." : "/");
  if (!path) return fail(std::move(path));
  Result<FileInfo> root = stat_followed(session, *path);
  if (!root) return fail(std::move(root));
  std::vector<std::string> bars;  // by depth: what is drawn before deeper entries
  std::uint64_t files = 0;
  std::uint64_t directories = 0;
  Result<> walked = walk(session, *root, [&](const Visit& visit) -> Result<> {
    bool directory = visit.info.type == FileType::directory;
    if (out.json()) {
      out.object(file_json(visit.info));
      return {};
    }
    if (visit.depth > 0) ++(directory ? directories : files);
    std::string line;
    bars.resize(visit.depth);
    for (std::size_t i = 1; i < visit.depth; ++i) line += bars[i];
    if (visit.depth > 0) line += visit.last ? "└── " : "├── ";
    bars.emplace_back(visit.last ? "    " : "│   ");
    std::string name = out.name(visit.depth == 0 ? visit.info.path : base_name(visit.info.path));
    line += directory ? out.colored(Output::Color::directory, name) : name;
    out.line(line);
    return {};
  });
  if (!walked) return fail(std::move(walked));
  if (out.to_terminal() && !out.json()) out.line(fmt::format("\n{} directories, {} files", directories, files));
  return kOk;
}

}  // namespace

const Command kTree{
    .name = "tree",
    .group = "Files",
    .usage = "[PATH]",
    .summary = "show a directory tree",
    .help = "Example: tree /logs",
    .options = {},
    .arguments_max = 1,
    .run = run_tree,
    .takes = {Takes::path},
};

}  // namespace gfs::cli
