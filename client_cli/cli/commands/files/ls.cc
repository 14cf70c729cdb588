#include <algorithm>

#include "base/units.h"
#include "client_cli/cli/commands/attributes/file_mode.h"
#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/output/table.h"
#include "client_cli/cli/session/exit_code.h"
#include "client_cli/cli/session/file_json.h"
#include "client_cli/cli/transfer/remote_tree.h"
#include "client_cli/cli/transfer/walk.h"
#include "client_cli/transfer/paths.h"

namespace gfs::cli {

namespace {

// What is shown of a path.
enum class Shown {
  name,
  below,  // the path below `root`
  path,   // all of it, so that any verb takes it
};

struct Listing {
  Session& session;
  const Arguments& arguments;
  std::string root;
  Shown shown = Shown::name;
  int exit = kOk;

  bool for_people() const { return session.out().to_terminal() && !arguments.has("null"); }
};

std::string shown(const Listing& listing, const FileInfo& info) {
  Output& out = listing.session.out();
  bool directory = info.type == FileType::directory;
  std::string name(listing.shown == Shown::path    ? std::string_view(info.path)
                   : listing.shown == Shown::below ? below(listing.root, info.path)
                                                   : base_name(info.path));
  if (name.empty()) name = info.path;
  if (listing.for_people()) name = out.name(name);
  const bool marked = directory && name != "/" && (listing.for_people() || listing.arguments.has("classify"));
  if (marked) name += "/";
  return directory && listing.for_people() ? out.colored(Output::Color::directory, name) : name;
}

void sort(std::vector<FileInfo>& entries, const Arguments& arguments) {
  const bool by_size = arguments.has("size");
  auto rank = [by_size](const FileInfo& info) {
    return by_size ? static_cast<std::int64_t>(info.size) : info.mtime_ms;
  };
  if (by_size || arguments.has("time")) {  // else by name, as they came
    std::ranges::sort(entries, [&](const FileInfo& a, const FileInfo& b) {
      return std::pair(-rank(a), std::string_view(a.path)) < std::pair(-rank(b), std::string_view(b.path));
    });
  }
  if (arguments.has("reverse")) std::ranges::reverse(entries);
}

// Prints names in as many columns as fit, column by column.
void print_columns(Output& out, const std::vector<std::string>& names) {
  std::size_t width = 1;
  for (const std::string& name : names) width = std::max(width, shown_width(name) + 2);
  std::size_t columns = std::max<std::size_t>(1, out.width() / width);
  std::size_t rows = (names.size() + columns - 1) / columns;
  for (std::size_t row = 0; row < rows; ++row) {
    std::string line;
    for (std::size_t i = row; i < names.size(); i += rows) {
      line += names[i];
      if (i + rows < names.size()) line += std::string(width - shown_width(names[i]), ' ');
    }
    out.line(line);
  }
}

void print_entries(const Listing& listing, const std::vector<FileInfo>& entries) {
  Output& out = listing.session.out();
  if (out.json()) {
    for (const FileInfo& info : entries) out.object(file_json(info));
    return;
  }
  if (listing.arguments.has("long")) {
    // A pipe keeps the five columns that programs know.
    const bool people = out.to_terminal();
    Table table(people ? std::vector<std::string>{"MODE", "OWNER", "GROUP", ">SIZE", ">REPLICAS", "MODIFIED", "NAME"}
                       : std::vector<std::string>(5));
    for (const FileInfo& info : entries) {
      bool human = listing.arguments.has("human");
      std::vector<std::string> row{human ? format_size(info.size) : std::to_string(info.size),
                                   std::to_string(info.replicas), format_wall(info.mtime_ms), shown(listing, info)};
      row.insert(row.begin(), people ? mode_text(info) : std::string(type_text(info)));
      if (people) row.insert(row.begin() + 1, {user_text(info.uid), group_text(info.gid)});
      if (people && info.type == FileType::link) row.back() += " -> " + out.name(info.target);
      table.add(std::move(row));
    }
    table.print(out, !entries.empty());
    return;
  }
  std::vector<std::string> names;
  for (const FileInfo& info : entries) names.push_back(shown(listing, info));
  if (listing.for_people() && !listing.arguments.has("one")) return print_columns(out, names);
  const std::string_view end = listing.arguments.has("null") ? std::string_view("\0", 1) : "\n";
  for (const std::string& name : names) {
    out.data(name);
    out.data(end);
  }
}

// `heading`: for people; may be empty.
Result<> list_directory(Listing& listing, const std::string& path, const std::string& heading) {
  Output& out = listing.session.out();
  Result<std::vector<FileInfo>> entries = list(listing.session, path);
  if (!entries) return fail(std::move(entries));
  sort(*entries, listing.arguments);
  const bool for_people = listing.for_people() && !out.json();
  if (!heading.empty() && for_people) out.line(out.name(heading) + ":");
  print_entries(listing, *entries);
  if (!listing.arguments.has("recursive")) return {};
  for (const FileInfo& info : *entries) {
    if (info.type != FileType::directory || skip_if_too_long(listing.session, "ls", info.path, listing.exit)) continue;
    if (for_people) out.line("");
    Result<> below = list_directory(listing, info.path, info.path);
    if (!below) return below;
  }
  return {};
}

struct Opened {
  std::string named;
  std::string path;  // differs if a link was named
};

// What was named, as far as it is there. Files are listed first, as they are.
struct Listed {
  std::vector<FileInfo> files;
  std::vector<Opened> directories;
  int failed = kOk;  // exit code of the first that could not be listed
};

// Reports an error after which the other paths still have their turn; gives back any other one.
Result<> pass_over(Session& session, Error error, bool several, int& failed) {
  const int code = exit_code(error.code);
  if (!several || code == kUnavailable || code == kInterrupted) return fail(std::move(error));
  session.report("ls", error);
  if (failed == kOk) failed = code;
  return {};
}

// Whether a link leads to a directory; then `path` becomes that one.
Result<bool> leads_to_directory(Session& session, std::string& path) {
  std::string end = path;
  Result<FileInfo> info = stat_followed(session, end);
  const int code = info ? kOk : exit_code(info.error().code);
  if (code == kUnavailable || code == kInterrupted) return fail(std::move(info));
  if (!info || info->type != FileType::directory) return false;
  path = std::move(end);
  return true;
}

Result<Listed> look_up(Session& session, const Words& paths, bool directories_themselves, bool links_themselves) {
  Listed found;
  for (const std::string& text : paths) {
    Result<std::string> path = session.path(text);
    if (!path) return fail(std::move(path));
    Result<FileInfo> info = stat(session, *path);
    if (!info) {
      Result<> passed = pass_over(session, std::move(info).error(), paths.size() > 1, found.failed);
      if (!passed) return fail(std::move(passed));
      continue;
    }
    std::string opened = info->path;
    Result<bool> opens = info->type == FileType::directory;
    if (info->type == FileType::link && !links_themselves) opens = leads_to_directory(session, opened);
    if (!opens) return fail(std::move(opens));
    if (*opens && !directories_themselves) {
      found.directories.push_back({info->path, std::move(opened)});
    } else {
      found.files.push_back(std::move(*info));
    }
  }
  return found;
}

Result<int> run_ls(Session& session, const Arguments& arguments) {
  if (arguments.has("null") && arguments.has("long"))
    return fail(Code::invalid_argument, "--null and --long exclude each other");
  Words paths = arguments.rest();
  if (paths.empty()) paths.push_back(session.in_shell() ? "." : "/");
  const bool several = paths.size() > 1, recursive = arguments.has("recursive"), itself = arguments.has("directory");
  Result<Listed> found = look_up(session, paths, itself, itself || arguments.has("long"));
  if (!found) return fail(std::move(found));
  Listing listing{session, arguments, {}, several || itself ? Shown::path : Shown::name};
  const bool for_people = listing.for_people() && !session.out().json();
  sort(found->files, arguments);
  if (!found->files.empty()) print_entries(listing, found->files);
  bool some = !found->files.empty();
  for (const Opened& directory : found->directories) {
    if ((&directory != &found->directories.front() || !found->files.empty()) && for_people) session.out().line("");
    Listing one{session, arguments, directory.path};
    if (!listing.for_people() && (several || recursive)) one.shown = several ? Shown::path : Shown::below;
    Result<> listed = list_directory(one, directory.path, several || recursive ? directory.named : "");
    some = some || listed;
    if (found->failed == kOk) found->failed = one.exit;
    if (!listed) listed = pass_over(session, std::move(listed).error(), several, found->failed);
    if (!listed) return fail(std::move(listed));
  }
  return found->failed != kOk && some ? kPartly : found->failed;
}

}  // namespace

const Command kLs{
    .name = "ls",
    .group = "Files",
    .usage = "[-lhRtSrd1] [PATH...]",
    .summary = "list directory contents",
    .help =
        "Names that begin with a dot are always shown. Piped output has one name per\n"
        "line. With -l, it has tab-separated columns: type, size, replicas, mtime and\n"
        "name. With -R, it has the paths below PATH. With several PATHs, it has full\n"
        "paths, which you can pass to other commands.\n"
        "Example: ls -lS /logs\n"
        "         ls -0 /a /b | xargs -0 gfs-cli checksum",
    .options = {{'l', "long", "", "show mode, owner, size, replicas, time (UTC) and name"},
                {'h', "human", "", "print sizes with units, such as 1.2 MiB"},
                {'R', "recursive", "", "list subdirectories recursively"},
                {'t', "time", "", "sort by time, newest first"},
                {'S', "size", "", "sort by size, largest first"},
                {'r', "reverse", "", "reverse the sort order"},
                {'d', "directory", "", "list a directory itself, not its contents"},
                {'1', "one", "", "print one name per line, even on a terminal"},
                {'0', "null", "", "end each name with a NUL byte, for xargs -0"},
                {'F', "classify", "", "append a slash to directories, even in a pipe"},
                {'a', "all", "", "ignored, because all names are always shown"},
                {'A', "almost-all", "", "ignored, like --all"}},
    .arguments_max = kManyArguments,
    .run = run_ls,
    .takes = {Takes::path},
};

}  // namespace gfs::cli
