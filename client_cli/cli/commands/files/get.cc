#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>

#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/commands/files/incomplete_option.h"
#include "client_cli/cli/commands/files/update_options.h"
#include "client_cli/cli/demo/demo_cluster.h"
#include "client_cli/cli/session/exit_code.h"
#include "client_cli/cli/transfer/copy_target.h"
#include "client_cli/cli/transfer/remote_stream.h"
#include "client_cli/cli/transfer/remote_tree.h"
#include "client_cli/cli/transfer/shown_copy.h"
#include "client_cli/cli/transfer/walk.h"
#include "client_cli/client/special_files.h"
#include "client_cli/transfer/local/local_attributes.h"
#include "client_cli/transfer/local/local_tree.h"
#include "client_cli/transfer/paths.h"

namespace gfs::cli {

namespace {

Destination destination_here(const std::string& text) {
  struct stat found{};
  Destination destination{text, Destination::Is::missing, text.size() > 1 && text.ends_with('/')};
  if (::stat(text.c_str(), &found) == 0) {
    destination.is = S_ISDIR(found.st_mode) ? Destination::Is::directory : Destination::Is::other;
  }
  return destination;
}

// Writes a file into a device, fifo or socket, which stays what it is. Waits for the reader of a fifo.
Result<int> get_into(Session& session, const std::string& path, const std::string& local, client::Accept accept) {
  RemoteReader reader(session, accept);
  Result<> opened = reader.open(path, std::nullopt);
  if (!opened) return fail(std::move(opened));
  const int target = ::open(local.c_str(), O_WRONLY | O_CLOEXEC);
  if (target < 0 && errno == EINTR) return fail(Code::cancelled, "interrupted");
  if (target < 0) return fail(local_error(local, errno));
  std::uint64_t size = 0;
  Result<> done;
  while (done) {
    Result<Bytes> piece = reader.next();
    if (!piece) done = fail(std::move(piece));
    if (!piece || piece->empty()) break;
    size += piece->size();
    const int number = write_all(target, piece->view());
    if (number != 0) done = fail(local_error(local, number));
  }
  ::close(target);
  if (!done) return fail(std::move(done));
  if (session.out().json()) session.out().object({{"path", path}, {"local", local}, {"files", 1}, {"size", size}});
  return kOk;
}

class Get {
 public:
  Get(Session& session, const Arguments& arguments, Choice choice, const std::string& local)
      : session_(session),
        destination_(destination_here(local)),
        sources_(arguments.rest().data(), std::max<std::size_t>(1, arguments.count() - 1)),
        recursive_(arguments.has("recursive")),
        several_(sources_.size() > 1),
        choice_(choice),
        copy_(session,
              {.kind = Route::download,
               .stop = interrupted,
               .lost = arguments.has("salvage") ? &lost_ : nullptr,
               .accept = arguments.has("salvage") ? client::Accept::any : accept_of(arguments)},
              {.verb = "get",
               .choice = choice,
               .label = std::string(base_name(sources_.front())),
               .sources_overlap = may_overlap(sources_)},
              choice.update || ((recursive_ || several_) && session.out().errors_to_terminal())),
        to_(destination_.path) {}

  Result<int> run() {
    for (const std::string& source : sources_) {
      if (copy_.stopped()) break;
      Result<> added = add(source);
      if (!added && !several_) return fail(std::move(added));
      if (!added) copy_.refuse(added.error());
    }
    const CopyDone done = copy_.finish_and_print(resume_);
    if (choice_.dry_run || done.stopped) return exit_of(done);
    const int exit = print_done(done);
    return exit_of(done) == kOk ? exit : exit_of(done);
  }

 private:
  Result<> add(const std::string& text) {
    bool contents = false;
    Result<std::string> source = session_.path(without_dot(text, contents));
    if (!source) return fail(std::move(source));
    const std::string given = *source;
    Result<FileInfo> info = stat_followed(session_, *source);
    if (!info) return fail(std::move(info));
    if (Result<> plain = client::refuse_special(*info); !plain && !recursive_) return plain;
    const Named named{std::string(base_name(given)), info->type == FileType::directory, contents};
    if (named.directory && !recursive_) return fail(Code::is_a_directory, "{} is a directory", *source);
    Result<CopyTarget> target =
        choose_target(destination_, named, several_, choice_, [&] { return sides(given, *info); });
    if (!target) return fail(on_this_machine(std::move(target).error()));
    if (Result<> safe = check_spares_cluster(*source, target->path); !safe) return safe;
    Result<Tree> tree = remote_tree(session_, *info, true);
    if (!tree) return fail(std::move(tree));
    Result<Tree> there = local_target(target->path, true, interrupted);
    if (!there) return fail(std::move(there));
    if (path_.empty()) path_ = *source;
    if (!several_) to_ = target->path;
    if (named.directory) {
      resume_ =
          several_ ? "the same with --update" : update_command("get", {}, join(*source, ".")) + " " + quote_word(to_);
    }
    copy_.add(**tree, **there, std::move(target->created));
    return {};
  }

  CopySides sides(const std::string& given, const FileInfo& source) {
    return {.record = CopyRecord("get", given, absolute_path(destination_.path) + (destination_.slash ? "/" : "")),
            .open_source = [this, source] { return remote_tree(session_, source); },
            .source_has =
                [this, source](const std::string& name) { return stat(session_, join(source.path, name)).has_value(); },
            .open_target = [](const std::string& path) { return local_target(path, true, interrupted); },
            .identity = [this] { return local_identity(destination_.path); },
            .destination_name = local_base_name(destination_.path),
            .contents = update_command("get", choice_, join(given, "."))};
  }

  // Refuses a copy that would change the files of the cluster that this process runs.
  Result<> check_spares_cluster(const std::string& source, const std::string& directory) {
    const std::string& cluster = session_.demo() ? session_.demo()->path() : session_.options().local;
    if (cluster.empty()) return {};
    std::error_code error;
    const std::filesystem::path inside =
        std::filesystem::relative(absolute_path(cluster), absolute_path(directory), error);
    if (!inside.empty() && *inside.begin() == "..") return {};
    const char* owner = session_.demo() ? "the demo" : "--local";
    if (choice_.remove)
      return fail(Code::refused, "{} holds the cluster of {}: --delete would delete it", directory, owner);
    if (inside.empty()) return {};
    const std::string copy = inside == "." ? source : join(source, inside.native());
    const Result<bool> exists = session_.run<bool>([&](Filesystem& filesystem) { return filesystem.exists(copy); });
    if (!exists) return fail(exists.error());
    if (!*exists) return {};
    return fail(Code::refused, "{} would overwrite the cluster of {}; choose another directory", copy, owner);
  }

  // Returns kPartly if anything is lost.
  int print_done(const CopyDone& done) {
    Json gone = Json::array();
    for (const auto& [of, parts] : lost_) {
      for (const Lost& part : parts) {
        session_.warn(fmt::format("{}: {} bytes at {} are damaged in every replica; wrote zeros instead",
                                  escape_for_terminal(of), part.size, part.offset));
        gone.push_back({{"path", of}, {"offset", part.offset}, {"size", part.size}});
      }
    }
    const int exit = gone.empty() ? kOk : kPartly;
    if (!session_.out().json() || !has_result(done)) return exit;
    Json json{{"path", path_}, {"local", to_}, {"files", done.jobs.files}, {"size", done.jobs.bytes}};
    if (!gone.empty()) json["lost"] = std::move(gone);
    add_totals(json, done);
    session_.out().object(std::move(json));
    return exit;
  }

  Session& session_;
  const Destination destination_;
  const std::span<const std::string> sources_;
  const bool recursive_, several_;
  const Choice choice_;
  LostByPath lost_;
  ShownCopy copy_;
  std::string path_;    // of the first source
  std::string to_;      // the target of a single source, or else the destination
  std::string resume_;  // the command that continues after an interruption
};

// A device, fifo or socket. A disk is written to only with -f.
bool takes_bytes(const std::string& local, bool force) {
  struct stat found{};
  if (::stat(local.c_str(), &found) != 0 || S_ISDIR(found.st_mode) || S_ISREG(found.st_mode)) return false;
  return force || !S_ISBLK(found.st_mode);
}

Result<int> run_get(Session& session, const Arguments& arguments) {
  const std::string local = arguments.count() > 1 ? arguments[arguments.count() - 1] : ".";
  const std::size_t sources = std::max<std::size_t>(1, arguments.count() - 1);
  if (local.empty()) return fail(Code::invalid_argument, "the local path is empty");
  if (local == "-" && arguments.has("salvage")) {
    return fail(Code::invalid_argument, "--salvage needs a file to write to, not -");
  }
  if (sources == 1 && (local == "-" || takes_bytes(local, arguments.has("force")))) {
    Result<std::string> path = session.path(arguments[0]);
    if (!path) return fail(std::move(path));
    if (local != "-") return get_into(session, *path, local, accept_of(arguments));
    const Result<> written = write_to_output(session, *path, std::nullopt, accept_of(arguments));
    if (!written) return fail(written.error());
    return kOk;
  }
  Result<Choice> choice = choice_of(arguments);
  if (!choice) return fail(std::move(choice));
  return Get(session, arguments, *choice, local).run();
}

}  // namespace

const Command kGet{
    .name = "get",
    .group = "Files",
    .usage = "[-f] [-r [--update [--delete]]] [--dry-run] [--salvage] PATH... [LOCAL]",
    .summary = "download files and directories",
    .help =
        "LOCAL defaults to the current directory; use - for standard output. If LOCAL is\n"
        "a directory, the files are placed in it. PATH/. means the contents of PATH.\n"
        "A file appears once it is synced to disk, with its mode, modification time and\n"
        "(for root) owner. An existing file is overwritten only with -f. If the target is\n"
        "a device or a FIFO, the data is written into it.\n"
        "--update downloads only entries whose type, size or time differs, and files that\n"
        "were written since an earlier --update downloaded them. It therefore also\n"
        "resumes an interrupted transfer. If the directory LOCAL is an earlier copy of\n"
        "PATH, --update continues that copy. If that is not clear, nothing is copied;\n"
        "write PATH/. to update LOCAL itself, or LOCAL/ to copy into it.\n"
        "--delete deletes last, and only if nothing failed. If PATH has no files, it also\n"
        "needs -f.\n"
        "Of a file with a retention policy, the part that is still kept is downloaded.\n"
        "A file that is being rewritten, or that changes during the download, is not\n"
        "stored. One that its writer has not closed never overwrites a local file.\n"
        "--salvage downloads a file even if some blocks are damaged in every replica. It\n"
        "writes zeros in their place, lists their positions, and exits with status 7.\n"
        "It implies --incomplete.\n"
        "Example: get -r --update /photos ./photos-back",
    .options = {{'f', "force", "", "overwrite existing files"},
                {'r', "recursive", "", "download directories and their contents"},
                {'u', "update", "", "download only what differs; overwrites without -f"},
                {0, "delete", "", "with --update: permanently delete local entries that are not in PATH"},
                {'n', "dry-run", "", "print the planned actions without performing them"},
                {0, "salvage", "", "download the intact parts of a damaged file"},
                kIncompleteOption},
    .arguments_min = 1,
    .arguments_max = kManyArguments,
    .run = run_get,
    .takes = {Takes::path, Takes::local},
};

}  // namespace gfs::cli
