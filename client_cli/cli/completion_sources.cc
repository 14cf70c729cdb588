#include "client_cli/cli/completion_sources.h"

#include <dirent.h>
#include <sys/stat.h>

#include <memory>

#include "base/runtime/task_group.h"
#include "bus/machines.h"
#include "bus/monitoring/health_codes.h"
#include "client_cli/cli/commands/operands.h"
#include "client_cli/cli/commands/trash/trash_items.h"
#include "client_cli/cli/demo/demo_cluster.h"
#include "client_cli/cli/session/server_choice.h"
#include "client_cli/client/operations/machine_removal.h"
#include "client_cli/mirror/options.h"
#include "client_cli/transfer/paths.h"

namespace gfs::cli {

namespace {

constexpr auto kCached = std::chrono::seconds(1);
constexpr Duration kCompletionTimeout = 2s;

std::vector<std::string> local_names(const std::string& typed) {
  const std::string directory = local_path(typed);
  std::unique_ptr<DIR, int (*)(DIR*)> open(opendir(directory.c_str()), closedir);
  std::vector<std::string> names;
  while (dirent* entry = open ? readdir(open.get()) : nullptr) {
    std::string name = entry->d_name;
    if (name == "." || name == "..") continue;
    struct stat found{};
    bool is_directory = ::stat(join(directory, name).c_str(), &found) == 0 && S_ISDIR(found.st_mode);
    names.push_back(name + (is_directory ? "/" : ""));
  }
  return names;
}

Task<KnownNames> server_names(Filesystem& filesystem) {
  const Servers servers = co_await filesystem.servers();
  KnownNames names;
  for (const bus::ServerInfo& server : servers) {
    names.usual.push_back(server.name.empty() ? server.address : server.name);
    names.others.push_back(server.address);
    names.others.push_back(server.server.text());
  }
  co_return names;
}

Task<KnownNames> trashed_names(Filesystem& filesystem) {
  const bus::ListTrash::Reply page = co_await filesystem.trash_page();
  KnownNames names;
  for (const TrashItem& item : page.items) {
    names.usual.push_back(item.path);
    names.others.push_back(item_text(item.item));
  }
  co_return names;
}

Task<KnownNames> machine_names(Filesystem& filesystem) {
  const std::vector<bus::Machine> machines = co_await client::list_machines(filesystem);
  KnownNames names;
  for (const bus::Machine& machine : machines) names.usual.push_back(machine.name);
  co_return names;
}

Task<KnownNames> master_names(Filesystem& filesystem) {
  const bus::ListMasters::Reply group = co_await filesystem.masters();
  KnownNames names;
  for (const bus::ListMasters::Master& master : group.masters) {
    names.usual.push_back(bus::name_of(master));
    names.others.push_back(master.address);
  }
  co_return names;
}

Task<KnownNames> raised_health_codes(Filesystem& filesystem, bool with_machines) {
  const bus::ClusterStatus::Reply status = co_await filesystem.status();
  KnownNames names;
  if (with_machines) names = co_await machine_names(filesystem);
  names.usual.insert(names.usual.end(), status.codes.begin(), status.codes.end());
  co_return names;
}

// The cursors whose names begin with `prefix`, without it.
Task<KnownNames> cursor_names(Filesystem& filesystem, std::string_view prefix) {
  const bus::ListCursors::Reply reply = co_await filesystem.cursors();
  KnownNames names;
  for (const bus::ListCursors::Cursor& cursor : reply.cursors) {
    if (cursor.name.starts_with(prefix)) names.usual.push_back(cursor.name.substr(prefix.size()));
  }
  co_return names;
}

Task<KnownNames> group_names(Filesystem& filesystem) {
  const bus::ListGroups::Reply reply = co_await filesystem.groups();
  KnownNames names;
  for (const bus::ListGroups::Group& group : reply.groups) names.usual.push_back(group.name);
  co_return names;
}

Task<KnownNames> key_names(Filesystem& filesystem) {
  const bus::ListKeys::Reply reply = co_await filesystem.keys();
  KnownNames names;
  for (const bus::KeyInfo& key : reply.keys) names.usual.push_back(key.name);
  co_return names;
}

Task<KnownNames> mount_ids(Filesystem& filesystem) {
  const std::vector<bus::ListMounts::Mount> mounts = co_await filesystem.mounts();
  KnownNames names;
  for (const bus::ListMounts::Mount& mount : mounts) names.usual.push_back(fmt::format("{:016x}", mount.mount));
  co_return names;
}

Task<KnownNames> names_in_cluster(Filesystem& filesystem, Takes takes) {
  switch (takes) {
    case Takes::server:
      co_return co_await server_names(filesystem);
    case Takes::trashed:
      co_return co_await trashed_names(filesystem);
    case Takes::machine:
      co_return co_await machine_names(filesystem);
    case Takes::master:
      co_return co_await master_names(filesystem);
    case Takes::health_code:
    case Takes::code_or_machine:
      co_return co_await raised_health_codes(filesystem, takes == Takes::code_or_machine);
    case Takes::cursor:
    case Takes::mirror:
      co_return co_await cursor_names(filesystem, takes == Takes::mirror ? mirror::kCursorPrefix : "");
    case Takes::group:
      co_return co_await group_names(filesystem);
    case Takes::key:
      co_return co_await key_names(filesystem);
    case Takes::mount:
      co_return co_await mount_ids(filesystem);
    default:
      co_return KnownNames();
  }
}

}  // namespace

Directories CompletionSources::directories() {
  return {[this](const std::string& directory) { return remote_names(directory); }, local_names,
          [this](Takes takes) { return known(takes); }};
}

template <class T>
Result<T> CompletionSources::ask(std::function<Task<T>(Filesystem&)> query) {
  auto in_time = [this, query = std::move(query)](Filesystem& filesystem) {
    Executor& executor = session_.executor();
    return with_deadline<T>(executor, executor.now() + kCompletionTimeout, "completion", query(filesystem));
  };
  Result<T> answer = session_.run<T>(in_time);
  set_interrupted(false);  // Ctrl-C here only ends the wait
  return answer;
}

std::vector<std::string> CompletionSources::remote_names(const std::string& directory) {
  Result<std::string> path = session_.path(directory);
  if (!path) return {};
  auto now = std::chrono::steady_clock::now();
  auto found = cache_.find(*path);
  if (found != cache_.end() && now - found->second.since < kCached) return found->second.names;
  // One page has more candidates than a user would read.
  auto list = [path = *path](Filesystem& filesystem) { return filesystem.list_page(path); };
  Result<bus::List::Reply> page = ask<bus::List::Reply>(list);
  if (!page) return {};
  std::vector<std::string> names;
  for (const FileInfo& info : page->entries) {
    names.push_back(std::string(base_name(info.path)) + (info.type == FileType::directory ? "/" : ""));
  }
  cache_.clear();
  cache_[*path] = {std::chrono::steady_clock::now(), names};
  return names;
}

KnownNames CompletionSources::known(Takes takes) {
  // A demo cannot be asked while two of its machines are off.
  if (takes == Takes::demo_machine) return session_.demo() ? KnownNames{session_.demo()->names()} : KnownNames();
  auto query = [takes](Filesystem& filesystem) { return names_in_cluster(filesystem, takes); };
  KnownNames names = ask<KnownNames>(query).value_or(KnownNames());
  if (takes == Takes::health_code || takes == Takes::code_or_machine) {
    for (const bus::HealthCode& one : bus::kHealthCodes) names.others.emplace_back(one.code);
  }
  return names;
}

}  // namespace gfs::cli
