#include "tests/sim/keys/client_process.h"

namespace gfs::sim {

std::shared_ptr<bus::Keyring> load_keyring(const ClientKey& key) {
  return key ? std::make_shared<bus::Keyring>(*key) : nullptr;
}

client::Settings with_keys(client::Settings settings, bus::SimBus& bus, std::shared_ptr<bus::Keyring> keys) {
  if (keys) bus.use_keys(*keys);
  settings.keys = std::move(keys);
  return settings;
}

ClientProcess::ClientProcess(SimExecutor& world, bus::SimNetwork& network, std::string host, std::uint64_t seed,
                             client::Settings settings, const ClientKey& key)
    : node(world),
      random(seed),
      keys(load_keyring(key)),
      bus(network, node, std::move(host)),
      filesystem(node, random, bus, with_keys(std::move(settings), bus, keys)) {}

}  // namespace gfs::sim
