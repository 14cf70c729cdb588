// The daemons of a cluster, for commands that query each of them.
#pragma once

#include "bus/messages/monitoring.h"
#include "client_cli/cli/session/command.h"
#include "client_cli/client/filesystem_parts.h"

namespace gfs::cli {

struct ClusterNode {
  std::string role;  // master, chunkserver; "node" if only its address is known
  std::string name;  // the display name
  bus::Address address;
};

// The masters, then the chunkservers.
Task<std::vector<ClusterNode>> list_nodes(Filesystem& filesystem);
// Finds nodes by server name, id or address (including a shadow's). Addresses work without a leader.
Result<std::vector<ClusterNode>> named_nodes(Session& session, const Words& names);

// Makes only one attempt, so that an unreachable node does not delay the others.
template <class M>
Task<typename M::Reply> ask_node(Filesystem& filesystem, bus::Address address, M ask, Duration patience = 3s) {
  bus::Endpoint& endpoint = filesystem.parts().context.endpoint;
  const bus::CallOptions options{.deadline = patience, .longest = 1min};
  const bus::Peer node = bus::Peer::at(std::move(address));
  if (endpoint.cluster().nil()) {
    const bus::Hello hello{"gfs-cli " GFS_VERSION};
    endpoint.set_cluster((co_await endpoint.call(node, hello, options)).cluster);
  }
  co_return co_await endpoint.call(node, std::move(ask), options);
}

template <class M>
using Answers = std::vector<Result<typename M::Reply>>;

// Queries all nodes concurrently, and returns the replies in the order of `nodes`.
template <class M>
Result<Answers<M>> ask_nodes(Session& session, const std::vector<ClusterNode>& nodes, const M& ask,
                             Duration patience = 3s) {
  return session.run<Answers<M>>([&](Filesystem& filesystem) -> Task<Answers<M>> {
    bus::Endpoint& endpoint = filesystem.parts().context.endpoint;
    const ClusterId own = endpoint.cluster();  // restored below: later commands must learn the id from a master
    std::vector<Task<typename M::Reply>> questions;
    questions.reserve(nodes.size());
    for (const ClusterNode& node : nodes) questions.push_back(ask_node(filesystem, node.address, ask, patience));
    Answers<M> answers = co_await all_of(std::move(questions));
    endpoint.set_cluster(own);
    co_return answers;
  });
}

}  // namespace gfs::cli
