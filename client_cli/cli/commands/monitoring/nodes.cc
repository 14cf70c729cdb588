#include "client_cli/cli/commands/monitoring/nodes.h"

#include "bus/address.h"
#include "client_cli/cli/session/server_choice.h"

namespace gfs::cli {

namespace {

ClusterNode node_at(std::string role, const bus::Address& address) {
  return {std::move(role), address.starts_with("tcp://") ? address.substr(6) : address, address};
}

ClusterNode node_of_server(const bus::ServerInfo& server) {
  return server.name.empty() ? node_at("chunkserver", server.address)
                             : ClusterNode{"chunkserver", server.name, server.address};
}

Result<ClusterNode> named_node(Session& session, const std::string& name) {
  if (name.contains(':')) {
    Result<bus::Address> address = bus::master_address(name);
    if (!address) return fail(std::move(address));
    return node_at("node", *address);
  }
  Result<bus::ServerInfo> server = choose_server(session, name);
  if (!server) return fail(std::move(server));
  return node_of_server(*server);
}

}  // namespace

Task<std::vector<ClusterNode>> list_nodes(Filesystem& filesystem) {
  const bus::ListMasters::Reply group = co_await filesystem.masters();
  const std::vector<bus::ServerInfo> servers = co_await filesystem.servers();
  std::vector<ClusterNode> nodes;
  nodes.reserve(group.masters.size() + servers.size());
  // A single master may not know its own external address.
  for (const bus::ListMasters::Master& one : group.masters)
    nodes.push_back(
        node_at("master", group.masters.size() == 1 ? filesystem.parts().context.master.address() : one.address));
  for (const bus::ServerInfo& one : servers) nodes.push_back(node_of_server(one));
  std::ranges::sort(nodes, {}, [](const ClusterNode& one) { return std::pair(one.role != "master", one.name); });
  co_return nodes;
}

Result<std::vector<ClusterNode>> named_nodes(Session& session, const Words& names) {
  std::vector<ClusterNode> nodes;
  for (const std::string& name : names) {
    Result<ClusterNode> node = named_node(session, name);
    if (!node) return fail(std::move(node));
    nodes.push_back(std::move(*node));
  }
  return nodes;
}

}  // namespace gfs::cli
