#include "client_cli/cli/transfer/remote_tree.h"

#include <algorithm>

#include "base/text.h"
#include "client_cli/cli/transfer/walk.h"
#include "client_cli/transfer/paths.h"

namespace gfs::cli {

namespace {

constexpr int kLinksMax = 40;  // the longest chain of links, as on Linux

// Where a link in `directory` leads.
std::string resolve(const std::string& directory, std::string_view target) {
  std::string path = target.starts_with('/') ? "/" : directory;
  for (const std::string_view part : split_at(target, '/')) {
    if (part.empty() || part == ".") continue;
    path = part == ".." ? parent_of(path) : join(path, part);
  }
  return path;
}

}  // namespace

Result<FileInfo> stat_followed(Session& session, std::string& path, bool for_change) {
  const std::string given = path;
  for (int links = 0; links < kLinksMax; ++links) {
    Result<FileInfo> info = for_change ? stat_for_change(session, path) : stat(session, path);
    if (!info) return info;
    path = info->path;
    if (info->type != FileType::link) return info;
    path = resolve(parent_of(path), info->target);
  }
  return fail(Code::invalid_argument, "{} is part of a loop of symbolic links", given);
}

Result<std::string> followed_path(Session& session, std::string_view text, bool for_change) {
  Result<std::string> path = session.path(text);
  if (!path) return path;
  Result<FileInfo> info = stat_followed(session, *path, for_change);
  if (info || info.error().code == Code::not_found || info.error().code == Code::not_a_directory) return path;
  return fail(std::move(info));
}

Result<Destination> destination_in_cluster(Session& session, std::string path, std::string_view text, bool for_change) {
  Result<FileInfo> there = stat_followed(session, path, for_change);
  if (!there && there.error().code != Code::not_found) return fail(std::move(there));
  Destination destination{std::move(path), Destination::Is::missing, text.size() > 1 && text.ends_with('/')};
  if (!there) return destination;
  const bool directory = there->type == FileType::directory;
  destination.is = directory ? Destination::Is::directory : Destination::Is::other;
  return destination;
}

RemoteTargets::RemoteTargets(Session& session, Destination destination, std::span<const std::string> sources)
    : session_(session), destination_(std::move(destination)) {
  constexpr std::size_t kAskedOneByOne = 16;
  if (sources.size() <= kAskedOneByOne) return;
  for (const std::string& source : sources) expected_.try_emplace(join(destination_.path, base_name(source)));
  expected_.erase(destination_.path);
}

Result<Tree> RemoteTargets::open(const std::string& path) {
  Result<std::optional<FileInfo>> found = find(path);
  if (!found) return fail(std::move(found));
  const std::optional<FileInfo>& there = *found;
  if (!there) return missing_remote_tree(session_, path);
  return remote_tree(session_, *there);
}

Result<std::optional<FileInfo>> RemoteTargets::find(const std::string& path) {
  if (destination_.is == Destination::Is::missing) return std::nullopt;
  if (!expected_.contains(path)) {
    Result<FileInfo> info = stat(session_, path);
    if (!info && info.error().code == Code::not_found) return std::nullopt;
    return info;
  }
  if (!listed_) {
    if (Result<> listed = list_destination(); !listed) return fail(std::move(listed));
    listed_ = true;
  }
  return std::move(expected_.extract(path).mapped());  // a second source with this name must see what the first one did
}

Result<> RemoteTargets::list_destination() {
  std::string after;
  while (true) {
    auto ask = [&](Filesystem& filesystem) { return filesystem.list_page(destination_.path, after); };
    Result<bus::List::Reply> page = session_.run<bus::List::Reply>(ask);
    if (!page) return fail(std::move(page));
    for (const FileInfo& info : page->entries) {
      if (const auto found = expected_.find(info.path); found != expected_.end()) found->second = info;
    }
    if (!page->more || page->entries.empty()) return {};
    const std::string_view last = base_name(page->entries.back().path);
    if (last <= after) return fail(Code::malformed, "{}: the master's pages are not in order", destination_.path);
    after = last;
  }
}

}  // namespace gfs::cli
