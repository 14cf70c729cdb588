#include "bus/bus.h"

namespace gfs::bus {

std::string Peer::text() const {
  if (dialled()) return address;
  std::string text = "route ";
  for (char c : route) text += fmt::format("{:02x}", static_cast<unsigned char>(c));
  return text;
}

Result<> check_handshake_timeout(Duration timeout) {
  if (timeout >= 1s && timeout <= 5min) return {};
  return fail(Code::invalid_argument, "handshake_timeout is not between 1s and 5 minutes");
}

}  // namespace gfs::bus
