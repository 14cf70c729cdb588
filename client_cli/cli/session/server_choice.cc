#include "client_cli/cli/session/server_choice.h"

#include <algorithm>
#include <cctype>

#include "bus/address.h"

namespace gfs::cli {

namespace {

// Not where it only begins a longer one: port 751 is not port 7510.
void replace_word(std::string& text, const std::string& word, const std::string& by) {
  for (std::size_t at = text.find(word); at != std::string::npos; at = text.find(word, at)) {
    const bool whole = std::isalnum(static_cast<unsigned char>(text[at + word.size()])) == 0;
    if (whole) text.replace(at, word.size(), by);
    at += whole ? by.size() : word.size();
  }
}

std::string known_servers(const std::vector<bus::ServerInfo>& servers) {
  constexpr std::size_t kListedMax = 10, kIdShown = 8;
  if (servers.empty()) return ": the cluster has no chunkservers";
  if (servers.size() > kListedMax) return ": give a name, an address, or four or more digits of an id";
  std::vector<std::string> names;
  names.reserve(servers.size());
  for (const bus::ServerInfo& one : servers)
    names.push_back(one.name.empty() ? one.server.text().substr(0, kIdShown) : one.name);
  std::ranges::sort(names);
  return fmt::format(": the servers are {}", fmt::join(names, ", "));
}

}  // namespace

Result<bus::ServerInfo> choose_server(const std::string& named, const std::vector<bus::ServerInfo>& servers) {
  for (const bus::ServerInfo& server : servers) {
    if (!named.empty() && server.name == named) return server;
  }
  const bus::ServerInfo* chosen = nullptr;
  for (const bus::ServerInfo& server : servers) {
    const bool begins = named.size() >= 4 && server.server.text().starts_with(named);
    if (!begins && server.address != bus::complete_address(named, bus::kChunkserverPort)) continue;
    if (chosen != nullptr) {
      return fail(Code::invalid_argument, "{} matches both server {} and server {}", named, chosen->server,
                  server.server);
    }
    chosen = &server;
  }
  if (chosen == nullptr)
    return with_advice("`server ls` lists the servers",
                       fail(Code::not_found, "no server {}{}", named.substr(0, 100), known_servers(servers)));
  return *chosen;
}

Result<Servers> list_servers(Session& session) {
  return session.run<Servers>([](Filesystem& filesystem) { return filesystem.servers(); });
}

Result<bus::ServerInfo> choose_server(Session& session, const std::string& named) {
  Result<Servers> servers = list_servers(session);
  if (!servers) return fail(std::move(servers));
  return choose_server(named, *servers);
}

Result<ServerId> choose_servers(const std::string& named, const Servers& servers) {
  if (named.empty() || named == "all") return ServerId{};
  Result<bus::ServerInfo> chosen = choose_server(named, servers);
  if (!chosen) return fail(std::move(chosen));
  return chosen->server;
}

ServerNames::ServerNames(Session& session) {
  if (!session.out().to_terminal() || session.out().json()) return;
  const Result<Servers> servers = list_servers(session);
  if (servers) *this = ServerNames(session.out(), *servers);
}

ServerNames::ServerNames(const Output& out, const std::vector<bus::ServerInfo>& servers) {
  if (!out.to_terminal() || out.json()) return;
  for (const bus::ServerInfo& server : servers) {
    const bool own = std::ranges::count(servers, server.address, &bus::ServerInfo::address) == 1;
    if (!server.name.empty()) names_[server.server] = {out.name(server.name), own ? server.address : bus::Address()};
  }
}

std::string ServerNames::of(ServerId server) const {
  const auto found = names_.find(server);
  return found == names_.end() ? server.text() : found->second.name;
}

std::string ServerNames::in(std::string text) const {
  for (const auto& [server, named] : names_) {
    replace_word(text, server.text(), named.name);
    if (!named.address.empty()) replace_word(text, named.address, named.name);
  }
  return text;
}

}  // namespace gfs::cli
