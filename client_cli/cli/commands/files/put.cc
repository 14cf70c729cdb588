#include <algorithm>
#include <cerrno>

#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/commands/files/update_options.h"
#include "client_cli/cli/output/progress.h"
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

void print_done(Session& session, const std::string& path, const CopyDone& done) {
  if (!session.out().json() || !has_result(done)) return;
  std::optional<RequestId> request = session.request();
  Json json{{"path", path}, {"files", done.jobs.files}, {"size", done.jobs.bytes}, {"req", nullptr}};
  if (request) json["req"] = request->text();
  add_totals(json, done);
  session.out().object(std::move(json));
}

Result<int> put_stream(Session& session, const Destination& target, NewFile::Settings settings) {
  if (session.input_is_script()) {
    return fail(Code::invalid_argument, "standard input is the script itself; put a file instead of -");
  }
  if (target.is == Destination::Is::directory || target.slash) {
    return fail(Code::is_a_directory, "{} is a directory; standard input needs a file's name", target.path);
  }
  if (target.is == Destination::Is::other) {
    Result<FileInfo> there = stat(session, target.path);
    if (Result<> plain = there ? client::refuse_special(*there) : Result<>(); !plain) return fail(std::move(plain));
    if (!settings.replace) return fail(Code::already_exists, "{} exists", target.path);
    // A stream has no mode or owner of its own: a private file stays private.
    if (there) settings.attributes = attributes_of(*there);
    settings.attributes.mtime_ms = bus::Attributes::kKeepTime;
    settings.attributes.mtime_ns = 0;
  }
  LocalSource source = LocalSource::borrowed(session.out().streams().input, "standard input", interrupted);
  Progress progress(session.out(), "-", std::nullopt);
  RemoteWriter writer(session);
  Result<> done = writer.begin(std::move(settings));
  CopyDone sum;
  sum.jobs.files = 1;
  while (done) {
    Result<std::string> piece = source.read();
    if (!piece) return fail(std::move(piece));
    if (piece->empty()) break;
    sum.jobs.bytes += piece->size();
    progress.add(piece->size());
    done = writer.append(std::move(*piece));
  }
  if (done) done = writer.finish();
  if (!done) return fail(std::move(done));
  print_done(session, target.path, sum);
  return kOk;
}

Task<std::string> identity_of(Filesystem& filesystem, std::string path) {
  const FileInfo info = co_await filesystem.stat_at_master(std::move(path));
  co_return fmt::format("cluster {} inode {}", filesystem.cluster().text(), info.inode.value);
}

class Put {
 public:
  Put(Session& session, const Arguments& arguments, Choice choice, Destination destination, std::uint32_t replicas)
      : session_(session),
        destination_(std::move(destination)),
        sources_(arguments.rest().data(), std::max<std::size_t>(1, arguments.count() - 1)),
        recursive_(arguments.has("recursive")),
        several_(sources_.size() > 1),
        choice_(choice),
        targets_(session, destination_, sources_),
        copy_(session, {Route::upload, choice.replace || choice.update, replicas},
              {.verb = "put",
               .choice = choice,
               .label = several_ ? std::string(base_name(destination_.path)) : local_base_name(sources_.front()),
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
    if (!choice_.dry_run) print_done(session_, to_, done);
    return exit_of(done);
  }

 private:
  Result<> add(const std::string& text) {
    bool contents = false;
    const std::string source = without_dot(text, contents);
    Result<Tree> tree = local_tree(source, [this](const Error& error) { copy_.refuse(error); }, interrupted);
    if (!tree) return fail(std::move(tree));
    const Node& top = *(*tree)->current();
    if (!top.special.empty() && !recursive_) {
      return fail(Code::invalid_argument, "{} is {}, not a plain file (put - reads from a pipe)", source, top.special);
    }
    if (top.is_directory() && !recursive_) return fail(local_error(source, EISDIR));
    const Named named{local_base_name(source), top.is_directory(),
                      contents || (source.size() > 1 && source.ends_with('/'))};
    Result<CopyTarget> target = choose_target(destination_, named, several_, choice_, [&] { return sides(source); });
    Result<std::string> path = target ? session_.path(target->path) : fail(target.error());
    if (!path) return fail(std::move(path));
    Result<Tree> there = targets_.open(*path);
    if (!there) return fail(std::move(there));
    if (!several_) to_ = *path;
    if (named.directory) {
      const std::string command = update_command("put", {}, source.ends_with('/') ? source : source + "/");
      resume_ = several_ ? "the same with --update" : command + " " + quote_word(*path);
    }
    if (may_merge(destination_, named)) copy_.allow_merge();
    copy_.add(**tree, **there, std::move(target->created));
    return {};
  }

  CopySides sides(const std::string& source) {
    auto identity = [this] {
      auto ask = [this](Filesystem& filesystem) { return identity_of(filesystem, destination_.path); };
      return session_.run_to_end<std::string>(ask).value_or("");
    };
    return {
        .record = CopyRecord("put", absolute_path(source), destination_.path + (destination_.slash ? "/" : "")),
        .open_source = [source] { return local_tree(source, [](const Error&) {}, interrupted); },
        .source_has = [source](const std::string& name) { return local_node(join(source, name), false).has_value(); },
        .open_target = [this](const std::string& path) { return targets_.open(path); },
        .identity = std::move(identity),
        .destination_name = std::string(base_name(destination_.path)),
        .contents = update_command("put", choice_, source + "/")};
  }

  Session& session_;
  const Destination destination_;
  const std::span<const std::string> sources_;
  const bool recursive_, several_;
  const Choice choice_;
  RemoteTargets targets_;
  ShownCopy copy_;
  std::string to_;      // the target of a single source, or else the destination
  std::string resume_;  // the command that continues after an interruption
};

Result<int> run_put(Session& session, const Arguments& arguments) {
  const bool has_target = arguments.count() > 1;
  if (!has_target && arguments.has("delete")) return fail(Code::invalid_argument, "--delete needs an explicit PATH");
  if (!has_target && arguments[0] == "-") return fail(Code::invalid_argument, "standard input needs a file's name");
  // With the slash, --update does not take the current directory for an earlier copy of the source.
  const std::string last = has_target ? arguments[arguments.count() - 1] : "./";
  Result<std::string> path = session.path(has_target ? last : session.directory());
  if (!path) return fail(std::move(path));
  Result<std::uint64_t> replicas = arguments.number("rep", 0, 1, 16);
  if (!replicas) return fail(std::move(replicas));
  Result<Choice> choice = choice_of(arguments);
  if (!choice) return fail(std::move(choice));
  Result<Destination> target = destination_in_cluster(session, *path, last);
  if (!target) return fail(std::move(target));
  const auto copies = static_cast<std::uint32_t>(*replicas);
  if (arguments[0] == "-" && arguments.count() == 2) {
    return put_stream(session, *target, {target->path, arguments.has("force"), {}, copies});
  }
  return Put(session, arguments, *choice, std::move(*target), copies).run();
}

}  // namespace

const Command kPut{
    .name = "put",
    .group = "Files",
    .usage = "[-f] [-r [--update [--delete]]] [--dry-run] [--rep N] LOCAL... [PATH]",
    .summary = "upload files and directories",
    .help =
        "Use - as LOCAL for standard input. If PATH is a directory, the files are placed\n"
        "in it. LOCAL/ means the contents of LOCAL. Symbolic links in a tree are stored\n"
        "as links. With a single LOCAL, PATH defaults to the shell's current directory,\n"
        "or to / outside the shell.\n"
        "A file appears once it is complete, with its mode, modification time and (for\n"
        "root) owner. An existing file is replaced only with -f, and is then moved to the\n"
        "trash.\n"
        "--update uploads only entries whose type, size or time differs, so it also\n"
        "resumes an interrupted transfer. If the directory PATH is an earlier copy of\n"
        "LOCAL, --update continues that copy. If that is not clear, nothing is copied;\n"
        "write LOCAL/ to update PATH itself, or PATH/ to copy into it.\n"
        "--delete deletes last, and only if nothing failed. If LOCAL has no files, it\n"
        "also needs -f.\n"
        "Example: put -r --update ./photos/ /photos",
    .options = {{'f', "force", "", "replace existing files"},
                {'r', "recursive", "", "upload directories and their contents"},
                {'u', "update", "", "upload only what differs; replaces without -f"},
                {0, "delete", "", "with --update: move entries that are not in LOCAL to the trash"},
                {'n', "dry-run", "", "print the planned actions without performing them"},
                {0, "rep", "N", "store N replicas instead of the cluster's default"}},
    .arguments_min = 1,
    .arguments_max = kManyArguments,
    .run = run_put,
    .takes = {Takes::local, Takes::new_path},
};

}  // namespace gfs::cli
