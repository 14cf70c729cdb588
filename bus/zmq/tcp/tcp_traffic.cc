#include "bus/zmq/tcp/tcp_traffic.h"

#include <linux/sockios.h>
#include <linux/tcp.h>
#include <netinet/in.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#include <cstddef>

namespace gfs::bus {

std::optional<TcpTraffic> tcp_traffic(int descriptor) {
  tcp_info info{};
  socklen_t size = sizeof info;
  if (descriptor < 0 || getsockopt(descriptor, IPPROTO_TCP, TCP_INFO, &info, &size) != 0) return std::nullopt;
  if (size < offsetof(tcp_info, tcpi_bytes_received) + sizeof info.tcpi_bytes_received) return std::nullopt;
  int waiting = 0;
  if (ioctl(descriptor, SIOCOUTQ, &waiting) != 0) waiting = 0;
  const std::uint32_t round_trip_us = info.tcpi_min_rtt == UINT32_MAX ? 0 : info.tcpi_min_rtt;  // no sample yet
  return TcpTraffic{info.tcpi_bytes_acked, info.tcpi_bytes_received, static_cast<std::uint64_t>(waiting),
                    std::chrono::milliseconds(info.tcpi_last_data_recv), std::chrono::microseconds(round_trip_us)};
}

}  // namespace gfs::bus
