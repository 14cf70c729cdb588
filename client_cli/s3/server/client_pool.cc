#include "client_cli/s3/server/client_pool.h"

#include <fmt/ranges.h>

#include <algorithm>

#include "bus/zmq/zmq_bus.h"
#include "client_cli/client/cluster/idle_pace.h"
#include "client_cli/client/filesystem_parts.h"

namespace gfs::s3 {

namespace {

constexpr std::size_t kClientsMax = 32;
constexpr Duration kClientKept = 5min;

struct PooledClient {
  PooledClient(EventLoop& loop, Random& random, const client::Settings& settings)
      : keys(settings.keys), bus(loop, random, client::bus_limits(settings)) {
    if (keys) bus.use_keys(*keys);
    filesystem.emplace(loop, random, bus, settings).parts().context.master.limit_wait_for_space();
  }

  std::shared_ptr<bus::Keyring> keys;
  bus::ZmqBus bus;
  std::optional<client::Filesystem> filesystem;
};

}  // namespace

ClientPool::ClientPool(EventLoop& loop, Random& random, client::Settings settings)
    : loop_(loop), random_(random), settings_(std::move(settings)), own_(create(settings_)) {}

Result<std::shared_ptr<client::Filesystem>> ClientPool::connect(const std::string& id,
                                                                const std::function<bus::KeyPair()>& pair) {
  if (!settings_.keys) return own_;
  if (!clients_.contains(id) && clients_.size() == kClientsMax) {
    const auto oldest = std::ranges::min_element(
        clients_, {}, [](const auto& one) { return std::pair(one.second.filesystem.use_count(), one.second.used); });
    if (oldest->second.filesystem.use_count() > 1)
      return fail(Code::overloaded, "{} access keys have requests in progress", kClientsMax);
    clients_.erase(oldest);
  }
  Entry& entry = clients_[id];
  entry.used = loop_.now();
  if (entry.filesystem) return entry.filesystem;
  // The masters may have changed since the gateway started.
  const bus::Keyring& known = *settings_.keys;
  client::Settings settings = settings_;
  settings.master = fmt::format("{}", fmt::join(own_->parts().context.master.addresses(), ","));
  settings.keys = std::make_shared<bus::Keyring>(bus::KeyFile{.cluster = known.cluster(),
                                                              .pair = pair(),
                                                              .masters = known.known_masters(),
                                                              .beside = known.beside(),
                                                              .version = known.version()});
  return entry.filesystem = create(std::move(settings));
}

void ClientPool::close_unused() {
  std::erase_if(clients_, [this](const auto& one) {
    return one.second.filesystem.use_count() == 1 && loop_.now() - one.second.used > kClientKept;
  });
}

std::shared_ptr<client::Filesystem> ClientPool::create(client::Settings settings) {
  const auto made = std::make_shared<PooledClient>(loop_, random_, settings);
  return {made, &*made->filesystem};
}

}  // namespace gfs::s3
