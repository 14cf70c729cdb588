// LocalSocketService: offers Unix sockets to clients that have proved their key.
//
// Owned by ChunkServer; lives on its executor's thread.
#pragma once

#include "bus/endpoint.h"

namespace gfs::chunkserver {

class LocalSocketService {
 public:
  // A server that advertises another port than its own is reached through a proxy, which clients must not bypass.
  LocalSocketService(bus::Bus& bus, const bus::Address& bound, const bus::Address& advertised)
      : bus_(bus), is_proxied_(!advertised.empty() && !advertised.ends_with(bound.substr(bound.rfind(':') + 1))) {}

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
