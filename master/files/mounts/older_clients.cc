#include "master/files/mounts/older_clients.h"

#include "base/text.h"
#include "master/cluster/servers/program_versions.h"
#include "master/health/work/work_review.h"

namespace gfs::master {

namespace {

constexpr std::size_t kOlderClientsMax = 100;

// A part that is not a number counts as -1, so bus::kUnreportedVersion is older than any other.
std::vector<int> version_numbers(std::string_view version) {
  std::vector<int> numbers;
  for (const std::string_view part : split_at(version, '.')) numbers.push_back(parse_integer<int>(part).value_or(-1));
  return numbers;
}

// Empty if it is unknown. Only gossip has the version, but a registration shows whether it is older than 0.7.0.
std::string_view chunkserver_version(ServerId id, const Server& server, const gossip::Swim* swim) {
  if (!server.session.nil() && !server.punches) return bus::kUnreportedVersion;
  const gossip::Member* member = swim != nullptr ? swim->table().find(gossip::NodeId{id.bytes}) : nullptr;
  return member != nullptr ? program_version(member->record) : std::string_view();
}

}  // namespace

Task<std::vector<std::string>> list_older_clients(const ServerTable* servers, const gossip::Swim* swim,
                                                  SessionService* mounts, const GatewayReports* gateways) {
  std::vector<std::string> older;
  const auto add = [&older](const std::string& name, std::string_view version) {
    if (!version.empty() && version_numbers(version) < version_numbers(GFS_VERSION) && older.size() < kOlderClientsMax)
      older.push_back(fmt::format("the {} (version {})", shown_name(name), shown_name(version)));
  };
  for (const auto& [id, server] : servers->all())
    add("chunkserver " + (server.name.empty() ? id.text() : server.name), chunkserver_version(id, server, swim));
  for (bus::ListMounts ask;;) {
    const bus::ListMounts::Reply page = co_await mounts->list(ask, {});
    for (const bus::ListMounts::Mount& one : page.mounts) {
      ask.after = one.mount;
      add(fmt::format("mount {}:{}", one.host, one.mountpoint), one.version);
    }
    if (!page.more) break;
  }
  for (const GatewayReports::Gateway& one : gateways->list())
    add("S3 gateway " + one.report.address, one.report.version.empty() ? bus::kUnreportedVersion : one.report.version);
  co_return older;
}

}  // namespace gfs::master
