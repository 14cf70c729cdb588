#include "client_cli/cli/commands/snapshots/snapshot_names.h"

#include "base/after_effects.h"
#include "client_cli/cli/session/exit_code.h"
#include "client_cli/cli/session/request_option.h"
#include "client_cli/client/snapshots.h"

namespace gfs::cli {

namespace {

constexpr std::string_view kDirectory = "/.snapshots/";
constexpr std::size_t kNameMax = 255;

Task<bus::CreateSnapshot::Reply> create_and_lock(Filesystem& filesystem, std::string source, std::string target,
                                                 bool lock) {
  if (lock) co_await client::lock_snapshots(filesystem, {.locked = true});
  const bus::CreateSnapshot::Reply made = co_await filesystem.create_snapshot(source, target);
  const Result<> locked =
      lock ? co_await client::lock_snapshots(filesystem, {true, target, made.info.inode}).outcome() : Result<>();
  if (!locked) co_await fail(after_effects(locked.error(), "the snapshot was created, but may not be locked"));
  co_return made;
}

}  // namespace

std::string snapshot_path(std::string_view name) { return std::string(kDirectory) + std::string(name); }

Result<std::string> snapshot_name(std::string_view text) {
  std::string_view name = text.starts_with(kDirectory) ? text.substr(kDirectory.size()) : text;
  const bool valid = !name.empty() && name.size() <= kNameMax && name != "." && name != ".." &&
                     name.find_first_of(std::string_view("/\0", 2)) == std::string_view::npos;
  if (valid) return std::string(name);
  return fail(Code::invalid_argument,
              "\"{}\" is not a valid snapshot name: it must have 1 to {} bytes and no slash, and must not be . or ..",
              escape_for_terminal(text.substr(0, 100)), kNameMax);
}

Result<> walk_snapshots(Session& session, std::string after, const VisitSnapshot& visit) {
  while (true) {
    auto ask = [after](Filesystem& filesystem) { return filesystem.snapshots_page(after); };
    Result<bus::ListSnapshots::Reply> page = session.run<bus::ListSnapshots::Reply>(ask);
    if (!page) return fail(std::move(page));
    for (const Snapshot& snapshot : page->snapshots) {
      if (snapshot.name <= after) {
        return fail(Code::malformed, "snapshots: the master's pages are not in order at {}", snapshot.name);
      }
      if (!visit(snapshot)) return {};
      after = snapshot.name;
    }
    if (!page->more || page->snapshots.empty()) return {};
  }
}

Result<Snapshot> find_snapshot(Session& session, const std::string& name) {
  std::optional<Snapshot> found;
  // Starts the listing shortly before the name: the name without its last byte sorts before it.
  Result<> walked = walk_snapshots(session, name.substr(0, name.size() - 1), [&](const Snapshot& snapshot) {
    if (snapshot.name == name) found = snapshot;
    return snapshot.name < name;
  });
  if (!walked) return fail(std::move(walked));
  if (!found) return fail(Code::not_found, "there is no snapshot {}", name);
  return *std::move(found);
}

Result<int> make_snapshot(Session& session, const Arguments& arguments, std::string source, std::string target) {
  using Made = bus::CreateSnapshot::Reply;
  Output& out = session.out();
  auto make = [&](Filesystem& filesystem) {
    return create_and_lock(filesystem, source, target, arguments.has("lock"));
  };
  Result<Made> made = mutate<Made>(session, arguments, 1, make);
  if (!made) return fail(std::move(made));
  const std::string path = made->info.path;
  const bool show_request = arguments.has("show-req");
  if (out.json() || (show_request && out.to_terminal())) {
    print_mutation(session, arguments,
                   {{"path", path},
                    {"source", source},
                    {"files", made->files},
                    {"directories", made->directories},
                    {"chunks", made->chunks}});
  } else if (out.to_terminal()) {
    out.line(fmt::format("{}: {} files  {} directories  {} chunks", out.name(path), made->files, made->directories,
                         made->chunks));
  } else {
    std::string line = fmt::format("{}\t{}\t{}\t{}", path, made->files, made->directories, made->chunks);
    std::optional<RequestId> request = session.request();
    if (show_request && request) line += "\t" + request->text();
    out.line(line);
  }
  return kOk;
}

Result<> set_lock(Session& session, bus::LockSnapshots ask) {
  return session.run<void>([&ask](Filesystem& filesystem) { return client::lock_snapshots(filesystem, ask); });
}

}  // namespace gfs::cli
