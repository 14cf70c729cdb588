// The data connections of a SimBus, which carry the messages of push().
#include "bus/security/keyring.h"
#include "tests/sim/environment/sim_bus.h"

namespace gfs::bus {

namespace {

// The limit of the bytes that wait for one connection, in payloads of full size, as in ZmqLink.
constexpr std::size_t kQueuedPayloadsMax = 64;

}  // namespace

Result<> SimBus::send_pushed(const Address& to, Frames frames) {
  SimBus* target = network_.listener(network_.data_, host_, to);
  if (target == nullptr) {
    close_data_link(to);
    return {};  // push() may lose messages silently
  }
  DataLink& link = data_link_to(to, *target);
  if (link.on_the_way >= limits_.data_queue_max ||
      traffic(to).waiting + frames.size() > kQueuedPayloadsMax * limits_.frame_max)
    return fail(Code::overloaded, "{}: its queue is full", to);
  if (keys_ != nullptr && keys_->waits_for(to)) {
    link.held_bytes += frames.size();
    node_.after(10ms, [&network = network_, process = process_, number = link.number, to, frames = std::move(frames)] {
      SimBus* bus = network.find(process);
      DataLink* live = find_data_link(bus, to, number);
      if (live == nullptr) return;
      live->held_bytes -= frames.size();
      (void)bus->send_pushed(to, frames);
    });
    return {};
  }
  if (std::optional<LinkLoss> refusal = shake_hands(to, *target).second) {
    close_data_link(to);
    (void)refusals_.judge(to, *std::move(refusal), keys_, network_.world_.now());
    return {};
  }
  const auto arrive = [&network = network_, to](const SimNetwork::Lane& data, Frames arrived) {
    if (DataLink* live = find_data_link(network.find(data.dialler), to, data.link)) --live->on_the_way;
    SimBus* bus = network.find(data.listener);
    Receiver* receiver = bus == nullptr ? nullptr : bus->receiving(arrived.size());
    if (receiver != nullptr && bus->identify(arrived)) receiver->on_data(std::move(arrived));
  };
  const SimNetwork::Lane lane{process_, link.number, link.target, SimNetwork::Lane::Kind::data};
  link.on_the_way += network_.carry(lane, link.connection, *this, *target, std::move(frames), arrive);
  return {};
}

SimBus::DataLink& SimBus::data_link_to(const Address& to, const SimBus& target) {
  const auto found = data_links_.find(to);
  if (found != data_links_.end() && found->second.target == target.process_) return found->second;
  close_data_link(to);
  DataLink& link = data_links_[to] = {++last_link_, target.process_, network_.connect(*this, target)};
  watch_data_link(to, link);
  return link;
}

SimBus::DataLink* SimBus::find_data_link(SimBus* bus, const Address& to, std::uint64_t number) {
  if (bus == nullptr) return nullptr;
  const auto found = bus->data_links_.find(to);
  return found != bus->data_links_.end() && found->second.number == number ? &found->second : nullptr;
}

void SimBus::close_data_link(const Address& to) {
  if (const auto link = data_links_.extract(to)) link.mapped().connection.close();
}

void SimBus::watch_data_link(const Address& to, DataLink& link) {
  if (link.connection.is_open() || std::exchange(link.watched, true)) return;
  network_.world_.after(SimNetwork::kSilence, [&network = network_, process = process_, number = link.number, to] {
    SimBus* bus = network.find(process);
    DataLink* live = find_data_link(bus, to, number);
    if (live == nullptr) return;
    live->watched = false;
    if (!live->connection.is_open()) bus->close_data_link(to);
  });
}

}  // namespace gfs::bus
