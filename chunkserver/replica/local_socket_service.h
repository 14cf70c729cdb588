// LocalSocketService: offers Unix sockets to clients that have proved their key.
//
// Owned by ChunkServer; lives on its executor's thread.
#pragma once

#include "bus/endpoint.h"

namespace gfs::chunkserver {

// A server that advertises another port than its own is reached through a proxy, which clients must not bypass.
inline bool is_behind_proxy(std::string_view bound, std::string_view advertised) {
  const auto port_of = [](std::string_view address) { return address.substr(address.rfind(':') + 1); };
  return !advertised.empty() && port_of(advertised) != port_of(bound);
}

class LocalSocketService {
 public:
  LocalSocketService(bus::Bus& bus, const bus::Address& bound, const bus::Address& advertised)
      : bus_(bus), is_proxied_(is_behind_proxy(bound, advertised)) {}

  Task<bus::GetLocalSockets::Reply> offer(bus::GetLocalSockets, bus::Caller caller) {
    if (!caller.sender) co_await fail(Code::refused, "a connection without a key needs no local socket");
    if (is_proxied_) co_await fail(Code::refused, "this server advertises another port than its own");
    co_return bus_.offer_local_sockets(*caller.sender);
  }

 private:
  bus::Bus& bus_;
  const bool is_proxied_;
};

}  // namespace gfs::chunkserver
