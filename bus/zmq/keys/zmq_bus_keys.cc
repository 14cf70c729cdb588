// The key handling of ZmqBus: identifies the senders of messages, and closes connections whose key was revoked.
#include <sys/socket.h>

#include <utility>

#include "base/log.h"
#include "bus/address.h"
#include "bus/zmq/tcp/socket_ends.h"
#include "bus/zmq/zmq_bus.h"

namespace gfs::bus {

namespace {

constexpr Duration kKeyProbeInterval = 3s;  // the minimum time between connection attempts in reaches()

}  // namespace

void ZmqBus::use_keys(Keyring& keys) {
  keys_ = &keys;
  door_ = std::make_unique<ZapDoor>(keys, false);
  event_door_ = std::make_unique<ZapDoor>(keys, true);
  // Deferred, because the keys may have changed inside a callback of this bus.
  key_observer_ = keys.on_change([this](bool revoked) {
    loop_.post([this, alive = alive_, revoked] {
      if (*alive) follow_keys(revoked);
    });
  });
}

std::shared_ptr<const Identity> ZmqBus::sender_of(const Parts& parts) const {
  const Result<PublicKey> key = PublicKey::parse(parts.user());
  return key ? keys_->find(*key) : nullptr;
}

const std::shared_ptr<const Identity>& ZmqBus::sender_on(Route& route) const {
  if (std::exchange(route.generation, keys_->generation()) != keys_->generation())
    route.sender = keys_->find(route.key);
  return route.sender;
}

bool ZmqBus::reaches(const Address& to, bool data) {
  const ZmqLink::Kind kind = data ? ZmqLink::Kind::data : ZmqLink::Kind::control;
  const auto found = links(kind).find(to);
  if (found != links(kind).end()) return found->second->is_connected();
  const auto [tried, first] = tried_.try_emplace(to);
  if ((!first && loop_.now() < tried->second) || !keys_->knows(to)) return false;
  tried->second = loop_.now() + kKeyProbeInterval;
  ZmqLink::Owner& owner = *this;
  auto link = std::make_shared<ZmqLink>(poller_, hosts_, owner, kind, to, limits_, keys_);
  if (link->start({})) links(kind).emplace(to, std::move(link));
  return false;
}

bool ZmqBus::connect_recalled(const Address& to) {
  if (keys_ == nullptr || keys_->knows(to) || !check_dial_address(to)) return false;
  const auto recalled = std::ranges::find(keys_->recalled_servers(), to, &KnownMaster::address);
  if (recalled == keys_->recalled_servers().end()) return false;
  ZmqLink::Owner& owner = *this;
  auto link = std::make_shared<ZmqLink>(poller_, hosts_, owner, ZmqLink::Kind::control, to, limits_, keys_);
  if (link->start_unconfirmed(recalled->key)) {
    controls_.emplace(to, std::move(link));
  } else {
    link->close();
  }
  return true;
}

void ZmqBus::follow_keys(bool revoked) {
  follow_publishers();
  if (!revoked) return;
  close_revoked();
  for (Links* all : {&controls_, &pushes_, &spares_}) {
    const Links before = *all;
    for (const auto& [address, link] : before) {
      if (!link->peer().nil() && keys_->find(link->peer()) == nullptr) link->revoked();
    }
  }
  if (!xpub_ || !guards(listening_.events)) return;
  // ZeroMQ cannot disconnect a single subscriber, so disconnect all. Those that are still authorized will reconnect.
  subscribed_.clear();
  publish_again();
}

// ZeroMQ has no call to close one connection. After shutdown(), it behaves as if the peer had closed it.
void ZmqBus::close_revoked() {
  for (auto& [id, route] : routes_) {
    if (keys_->find(route.key) != nullptr || route.peer.empty()) continue;
    if (peer_of(route.descriptor) == std::exchange(route.peer, {})) ::shutdown(route.descriptor, SHUT_RDWR);
  }
}

std::unique_ptr<Bus> ZmqBus::sibling(Keyring& keys, BusLimits limits) {
  limits.handshake = limits_.handshake;
  auto bus = std::make_unique<ZmqBus>(loop_, random_, limits, names_);
  bus->use_keys(keys);
  return bus;
}

}  // namespace gfs::bus
