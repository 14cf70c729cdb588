#include "client_cli/client/cluster/links.h"

#include <algorithm>
#include <string_view>
#include <vector>

namespace gfs::client {

namespace {

constexpr int kLinksMax = 40;

// Puts the names of a path onto a stack, the first one on top.
void push_names(std::string_view path, std::vector<std::string>& names) {
  while (!path.empty()) {
    const std::size_t slash = path.rfind('/');
    const std::string_view name = path.substr(slash == path.npos ? 0 : slash + 1);
    if (!name.empty() && name != ".") names.emplace_back(name);
    path = path.substr(0, slash == path.npos ? 0 : slash);
  }
}

}  // namespace

Task<std::string> without_links(MasterClient& master, std::string path, LastLink last, Instant deadline,
                                MasterClient::AnswerFrom from) {
  std::vector<std::string> names;
  push_names(path, names);
  std::string at;
  for (int links = 0; !names.empty();) {
    const std::string name = std::move(names.back());
    names.pop_back();
    if (name == "..") {
      at.resize(at.empty() ? 0 : at.rfind('/'));
      continue;
    }
    const std::string next = at + "/" + name;
    if (names.empty() && last == LastLink::kept) co_return next;
    bus::Stat ask{next};
    Result<bus::FileInfo> found = co_await master.ask(std::move(ask), "follow " + path, deadline, from).outcome();
    if (!found && found.error().code == Code::not_found && names.empty()) co_return next;
    // The caller may create the missing directories.
    if (!found && found.error().code == Code::not_found && links > 0 && std::ranges::count(names, "..") == 0) {
      for (at = next; !names.empty(); names.pop_back()) at += "/" + names.back();
      co_return at;
    }
    // The path has no links, and the namespace has changed since the first request. Its reply therefore stands.
    if (!found && links == 0 && last == LastLink::kept && found.error().outcome() == Outcome::did_not_happen &&
        (found.error().code == Code::not_found || found.error().code == Code::not_a_directory))
      co_return path;
    if (!found) co_await fail(std::move(found));
    if (found->type != bus::FileType::link) {
      at = next;
      continue;
    }
    if (++links > kLinksMax)
      co_await fail(Code::invalid_argument, "{}: too many levels of symbolic links (more than {})", path, kLinksMax);
    if (found->target.starts_with('/')) at.clear();
    push_names(found->target, names);
  }
  co_return at.empty() ? "/" : at;
}

}  // namespace gfs::client
