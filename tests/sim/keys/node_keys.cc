#include "tests/sim/keys/node_keys.h"

#include "bus/security/roles.h"

namespace gfs::sim {

namespace {

bus::KeyFile as_admin(bus::KeyFile file, Random& random) {
  file.role = file.name = bus::name_of(bus::kAdmin);
  file.pair = key_pair(random);
  return file;
}

}  // namespace

bus::KeyPair key_pair(Random& random) {
  bus::Secret seed;
  for (std::uint8_t& byte : seed.bytes) byte = static_cast<std::uint8_t>(random.next());
  return bus::KeyPair::from(seed);
}

bus::KeyFile create_first_keys(KeyFiles& files, Random& random, master::Settings& settings) {
  bus::KeyFile own;
  own.role = own.name = bus::name_of(bus::kMaster);
  own.pair = key_pair(random);
  own.masters = {{settings.listen.control, own.pair.key}};
  bus::KeyFile admin = as_admin(own, random);
  settings.first_admin = admin.pair.key;
  settings.save_keys = [&files, own, admin](ClusterId cluster) mutable -> Result<> {
    own.cluster = admin.cluster = cluster;
    files.own = own;
    files.admin = admin;
    return {};
  };
  return own;
}

void create_admin_key(KeyFiles& files, Random& random) { files.admin = as_admin(*files.own, random); }

NodeKeys::NodeKeys(bus::KeyFile file, KeyFiles& files) : file_(std::move(file)), files_(files), keyring_(file_) {}

void NodeKeys::secure(bus::SimBus& bus) { bus.use_keys(keyring_); }

void NodeKeys::configure(master::Settings& settings) {
  settings.keys = &keyring_;
  settings.keep_key = keep();
  if (settings.format) return;
  settings.key_cluster = file_.cluster;
  if (files_.admin) settings.first_admin = files_.admin->pair.key;
}

bus::KeepKey NodeKeys::keep() {
  return [this](ClusterId cluster, std::vector<bus::KnownMaster> masters, bool beside) -> Result<> {
    if (cluster.nil()) return fail(Code::unavailable, "the cluster is not known yet");
    file_.cluster = cluster;
    file_.masters = std::move(masters);
    file_.version = keyring_.version();
    file_.beside = beside;
    files_.own = file_;
    return {};
  };
}

}  // namespace gfs::sim
