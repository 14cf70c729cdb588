// ClientProcess: one run of a client program, with its own executor, bus and keyring.
//
// One thread.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "base/random.h"
#include "bus/security/key_file.h"
#include "client_cli/client/filesystem.h"
#include "tests/sim/environment/sim_bus.h"
#include "tests/sim/environment/sim_executor.h"

namespace gfs::sim {

// A client's key file. It is empty in a cluster without keys.
using ClientKey = std::optional<bus::KeyFile>;

// Returns null without a key.
std::shared_ptr<bus::Keyring> load_keyring(const ClientKey& key);
// Makes `bus` and the returned settings use `keys`, which may be null and must outlive the bus.
client::Settings with_keys(client::Settings settings, bus::SimBus& bus, std::shared_ptr<bus::Keyring> keys);

struct ClientProcess {
  ClientProcess(SimExecutor& world, bus::SimNetwork& network, std::string host, std::uint64_t seed,
                client::Settings settings, const ClientKey& key);

  // Returns the result of `work` at a point where the process may be destroyed, which is not the case while it delivers
  // a reply.
  template <class T>
  Task<T> run(Task<T> work) {
    Result<T> result = co_await std::move(work).outcome();
    co_await node.sleep(Duration::zero());
    if constexpr (std::is_void_v<T>) {
      co_await std::move(result);
    } else {
      co_return co_await std::move(result);
    }
  }

  NodeExecutor node;
  Random random;
  std::shared_ptr<bus::Keyring> keys;
  bus::SimBus bus;
  client::Filesystem filesystem;
};

}  // namespace gfs::sim
