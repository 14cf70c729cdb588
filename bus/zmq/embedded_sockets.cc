#include "bus/zmq/embedded_sockets.h"

#include <unistd.h>

#include "bus/embedded_address.h"

namespace gfs::bus {

Address EmbeddedSockets::locate(const Address& advertised) {
  if (!advertised.starts_with("ipc:///")) return advertised;
  const std::string path = after_scheme(advertised);
  const std::string directory = path.substr(0, path.rfind('/') + 1), name = path.substr(directory.size());
  const bool is_master = name.substr(0, name.find('.')) == kEmbeddedMaster;
  if (directory_.empty() && is_master && ::access((directory + kEmbeddedHostLock).c_str(), F_OK) == 0)
    directory_ = directory;
  if (directory_.empty() || !(is_master || name.contains(kEmbeddedSuffix))) return advertised;
  return "ipc://" + directory_ + name;
}

}  // namespace gfs::bus
