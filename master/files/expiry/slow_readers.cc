#include "master/files/expiry/slow_readers.h"

#include <nlohmann/json.hpp>

#include "base/mutant.h"
#include "master/state/expiry/expirable.h"

namespace gfs::master {

std::vector<ExpireFilesOp::Mirror> known_mirrors(const Cursors& cursors) {
  constexpr std::string_view kPrefix = "mirror:";
  std::vector<ExpireFilesOp::Mirror> mirrors;
  for (const auto& [name, cursor] : cursors.all()) {
    if (!name.starts_with(kPrefix) || MUTANT("silent_expiry_before_mirror")) continue;
    const nlohmann::json report = nlohmann::json::parse(cursor.status.note, nullptr, false);
    const auto source = report.find("source"), lag = report.find("lag_ms");
    if (source == report.end() || !source->is_string()) continue;
    const WallMs caught_up = cursor.status.caught_up;
    const WallMs lag_ms = lag != report.end() && lag->is_number_integer() ? lag->get<WallMs>() : 0;
    mirrors.push_back({name.substr(kPrefix.size()), *source == "/" ? "" : source->get<std::string>(),
                       lag_ms < 0 ? 0 : caught_up - std::min(caught_up, lag_ms)});
  }
  return mirrors;
}

std::vector<DeletionWarning> slow_readers(const MasterState& state, const ExpiringTree& tree, WallMs now) {
  constexpr WallMs kWaitMin = 15'000;  // a healthy mirror reports a new file sooner
  const auto is_late = [&](WallMs since) { return now - since > std::max(tree.lifetime / 4 * 3, kWaitMin); };
  std::vector<DeletionWarning> warnings;
  const auto warn = [&](DeletionRecords::Kind kind, const std::string& reader) {
    const std::string path = state.names().path_of(tree.holder);
    warnings.push_back({std::string(DeletionRecords::health_code(kind)),
                        fmt::format("files in {} are about to expire before the {} has caught up", path, reader)});
  };
  for (const ExpireFilesOp::Mirror& mirror : tree.mirrors) {
    const WallMs since = std::max(mirror.has_until, state.expiry().find(tree.holder)->since);
    if (tree.newest > mirror.has_until && is_late(since) && state.names().usage(tree.holder).files > 0)
      warn(DeletionRecords::Kind::missed_by_mirror, "mirror " + mirror.name);
  }
  for (const auto& [key, group] : state.directory_groups().all()) {
    const auto waits_too_long = [&](InodeId file) {
      const InodeId name = name_under_rule(state, tree.holder, file);
      return name.value != 0 && !has_running_job(state, name, now) &&
             is_late(ages_from(state.names(), name, *state.expiry().find(tree.holder)));
    };
    if (waits_too_long(group.waiting().next_after({})) ||
        (!group.jobs().empty() && waits_too_long(group.jobs().begin()->first)))
      warn(DeletionRecords::Kind::missed_by_group, "consumer group " + key.second);
  }
  return warnings;
}

}  // namespace gfs::master
