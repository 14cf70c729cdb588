// Finds the chunkserver that a person means: by its name, its id, a unique beginning of the id, or its address. And the
// other way: what people are shown for a server.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/result.h"
#include "bus/messages/client/master.h"
#include "client_cli/cli/session/session.h"

namespace gfs::cli {

using Servers = std::vector<bus::ServerInfo>;

Result<Servers> list_servers(Session& session);

// Errors: not_found; invalid_argument if the name fits several servers.
Result<bus::ServerInfo> choose_server(const std::string& named, const std::vector<bus::ServerInfo>& servers);
// The same, but "all" or an empty name gives the nil id.
Result<ServerId> choose_servers(const std::string& named, const Servers& servers);
// Asks the master for the servers first.
Result<bus::ServerInfo> choose_server(Session& session, const std::string& named);

// Whether the server has stopped sending heartbeats.
inline bool is_down(const bus::ServerInfo& server) {
  return server.state == "suspect" || server.state == "lost" || server.state == "left";
}

// On a terminal a server has its name; in a pipe, and without a name, its id.
class ServerNames {
 public:
  ServerNames() = default;
  explicit ServerNames(Session& session);
  ServerNames(const Output& out, const std::vector<bus::ServerInfo>& servers);
  std::string of(ServerId server) const;
  // The text, with the name in place of each id and each address of a server.
  std::string in(std::string text) const;

 private:
  struct Named {
    std::string name;
    bus::Address address;  // empty: several servers have had it
  };

  std::map<ServerId, Named> names_;
};

}  // namespace gfs::cli
