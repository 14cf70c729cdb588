// The name of this host, and the name that it gives a machine of a cluster.
#pragma once

#include <unistd.h>

#include <array>
#include <cctype>
#include <climits>
#include <string>
#include <string_view>

namespace gfs {

// Returns an empty string if the host has no name.
inline std::string own_host_name() {
  std::array<char, HOST_NAME_MAX + 1> name{};
  return ::gethostname(name.data(), name.size()) == 0 ? name.data() : "";
}

// Drops the domain. A machine's name must not begin with a digit, as a container's host name often does.
inline std::string machine_name_of(std::string_view host) {
  const std::string name(host.substr(0, host.find('.')));
  return std::isdigit(static_cast<unsigned char>(name[0])) != 0 ? "host-" + name : name;
}

}  // namespace gfs
