// What SimBus does in a cluster with keys. The keyring decides as it does for ZmqBus; nothing is encrypted.
#include <algorithm>

#include "bus/dial_errors.h"
#include "bus/security/keyring.h"
#include "tests/sim/environment/sim_bus.h"

namespace gfs::bus {

namespace {

constexpr Duration kLookForKey = 10ms;

// One-way trips, with those of TCP: until a listener with another key closes the connection, and until the end.
constexpr int kTripsToFail = 6, kTripsToFinish = 8;

}  // namespace

void SimBus::use_keys(Keyring& keys) {
  keys_ = &keys;
  identity_ = std::make_shared<const Identity>(Identity{keys.own().key, {}, kGuest, {}});
}

std::unique_ptr<Bus> SimBus::sibling(Keyring& keys, BusLimits limits) {
  if (keys_ == nullptr) return nullptr;
  auto bus = std::make_unique<SimBus>(network_, node_, host_, limits);
  bus->address_ = address_;
  bus->use_keys(keys);
  return bus;
}

void SimBus::wait_for_key(const Address& to) {
  node_.after(kLookForKey, [&network = network_, process = process_, number = dialling_.at(to).number, to] {
    SimBus* bus = network.find(process);
    if (bus == nullptr) return;
    const auto found = bus->dialling_.find(to);
    if (found == bus->dialling_.end() || found->second.number != number) return;
    if (bus->keys_->waits_for(to)) return bus->wait_for_key(to);
    std::vector<Frames> held = std::move(found->second.held);
    bus->dialling_.erase(found);
    for (Frames& frames : held) (void)bus->send_dialled(to, std::move(frames), number);
  });
}

std::pair<Duration, std::optional<LinkLoss>> SimBus::shake_hands(const Address& to, const SimBus& listener) {
  if (keys_ == nullptr && listener.keys_ == nullptr) return {};
  const Duration trip = network_.delay();
  if (keys_ == nullptr || listener.keys_ == nullptr)
    return {
        trip * 4,
        LinkLoss{true, fmt::format("{}: the cluster there has {}", kNotLetIn, keys_ == nullptr ? "keys" : "no keys"),
                 Cause::other_keys}};
  const std::vector<PublicKey> likely = keys_->keys_at(to);
  const PublicKey& answers = listener.keys_->own().key;
  const auto found = std::find(likely.rbegin(), likely.rend(), answers);
  const Duration wasted = trip * kTripsToFail * static_cast<int>(found - likely.rbegin());
  if (found == likely.rend())
    return {wasted + trip, LinkLoss{true, fmt::format("the connection was {}", kClosedEarly), Cause::handshake_closed}};
  const Duration took = wasted + trip * kTripsToFinish;
  if (!listener.keys_->lets_in(keys_->own().key, false))
    return {took, LinkLoss{true, std::string(kKeyRefused), Cause::key_refused}};
  keys_->learn(to, answers);
  refusals_.connected(to);
  return {took, {}};
}

bool SimBus::identify(Frames& frames) const {
  if (keys_ == nullptr) return true;
  if (frames.sender) frames.sender = keys_->find(frames.sender->key);
  return frames.sender != nullptr;
}

}  // namespace gfs::bus
