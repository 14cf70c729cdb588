#include "client_cli/mirror/state/kept_versions.h"

#include "base/mutant.h"
#include "base/probe.h"
#include "client_cli/mirror/state/context.h"

namespace gfs::mirror {

Task<> KeptVersions::before_replacing(std::vector<std::string> names, bool together) {
  if (names.empty()) co_return;
  co_await context_.check_source_unchanged();
  if (!context_.marker.held || MUTANT("held_mirror_keeps_nothing")) co_return;
  std::vector<Entry> present;
  for (const std::string& name : names) {
    std::optional<Entry> old = is_reserved(name) ? std::nullopt : co_await context_.target.find(name);
    if (old && !old->is_directory()) present.push_back(*std::move(old));
  }
  names.clear();
  for (const Entry& old : present) {
    if (!together && needs_keeping(old)) (void)co_await keep({old.name});
    names.push_back(old.name);
  }
  if (together && !present.empty() && needs_keeping(present.front())) (void)co_await keep(std::move(names));
}

Task<> KeptVersions::erase(std::string name, Deletion how) {
  CHECK(!is_at_or_below(name, kKeptName) && name != kMarkerName,
        "a mirror deletes neither kept versions nor its marker");
  Target& target = context_.target;
  if (how != Deletion::working) co_await context_.check_source_unchanged();
  if (how == Deletion::working || !context_.marker.held || MUTANT("held_mirror_keeps_nothing"))
    co_return co_await (how == Deletion::to_trash ? target.remove(name) : target.discard(name));
  if (!co_await target.find(name)) co_return;
  const std::string directory = co_await directory_for(name);
  co_await target.rename(name, directory + name);
}

bool KeptVersions::needs_keeping(const Entry& old) {
  const WallMs since = context_.marker.held_ms;
  if (std::exchange(kept_since_, since) != since) kept_.clear();
  return !old.incomplete || !kept_.contains(old.name);
}

Task<std::string> KeptVersions::directory_for(std::string name) {
  Marker& marker = context_.marker;
  if (marker.held && !std::exchange(marker.has_kept, true)) co_await context_.marker_file.save();
  const WallMs now = context_.executor.wall_now() / 1000;
  for (WallMs second = marker.held && marker.held_ms > 0 ? marker.held_ms / 1000 : now;;
       second = std::max(now, second + 1)) {
    const std::string directory = fmt::format("{}/{}/", kKeptName, second);
    const std::string place = directory + name;
    if (!co_await context_.target.find(place) && co_await context_.make_directories(parent_name(place)))
      co_return directory;
  }
}

Task<std::string> KeptVersions::keep(std::vector<std::string> names) {
  constexpr std::size_t kKeptNamesMax = 4096;
  const std::string directory = co_await directory_for(names.front());
  for (const std::string& name : names) {
    if (!co_await context_.target.find(directory + name)) co_await context_.target.link(name, directory + name);
  }
  PROBE("a mirror kept a version that it replaced");
  if (context_.marker.held && kept_.size() < kKeptNamesMax) kept_.insert(names.front());
  co_return directory + names.front();
}

}  // namespace gfs::mirror
