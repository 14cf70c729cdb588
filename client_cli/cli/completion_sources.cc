#include "client_cli/cli/completion_sources.h"

#include <dirent.h>
#include <sys/stat.h>

#include <memory>

#include "base/runtime/task_group.h"
#include "client_cli/cli/commands/operands.h"
#include "client_cli/cli/commands/trash/trash_items.h"
#include "client_cli/cli/session/server_choice.h"
#include "client_cli/client/transfer/paths.h"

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

}  // namespace

Directories CompletionSources::directories() {
  return {[this](const std::string& directory) { return remote_names(directory); }, local_names,
          [this] { return servers(); }, [this] { return trashed(); }};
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

std::vector<std::string> CompletionSources::servers() {
  Result<Servers> found = ask<Servers>([](Filesystem& filesystem) { return filesystem.servers(); });
  std::vector<std::string> names;
  if (!found) return names;
  for (const bus::ServerInfo& server : *found) {
    if (!server.name.empty()) names.push_back(server.name);
    names.push_back(server.address);
    names.push_back(server.server.text());
  }
  return names;
}

std::vector<std::string> CompletionSources::trashed() {
  auto list = [](Filesystem& filesystem) { return filesystem.trash_page(); };
  Result<bus::ListTrash::Reply> page = ask<bus::ListTrash::Reply>(list);
  std::vector<std::string> names;
  if (!page) return names;
  for (const TrashItem& item : page->items) {
    names.push_back(item_text(item.item));
    names.push_back(item.path);
  }
  return names;
}

}  // namespace gfs::cli
