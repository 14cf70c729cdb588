// Shadow: the composition root of a read-only follower of a master.
//
// It decides nothing and changes nothing anywhere. Every answer says how far it is behind (bus/envelope.h), so that
// clients use it only where old data is good enough.
//
// With a disk it keeps its copy there (kept_copy.h), and an operator can make it the master: then the directory is that of
// one, and the process starts anew.
//
// The same class runs in real clusters and in the simulator: only its environment differs.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "base/monitoring/sheet.h"
#include "base/random.h"
#include "base/runtime/executor.h"
#include "bus/bus.h"
#include "bus/security/keyring.h"
#include "master/files/shadow/follower.h"

namespace gfs::master {

struct ShadowSettings {
  bus::Address follow;                    // a master
  bus::Address listen;                    // control
  bus::Address advertise;                 // empty: as bound
  std::vector<bus::Address> others = {};  // more masters of the same cluster
  bus::Keyring* keys = nullptr;           // of this process; null: the cluster has none
  Disk* disk = nullptr;                   // for its copy; null: it keeps nothing
  KeptCopy::Settings kept = {};
  // The directory is a master's now, and this shadow does nothing any more. Or `error`: its disk cannot be trusted.
  std::function<void(std::optional<Error> error)> ended = {};
  std::function<Task<std::string>(std::string part)> report = {};  // of the process (bus::Monitor)
  Follower::Settings follower() const {
    Follower::Settings settings;
    settings.master = follow;
    settings.others = others;
    return settings;
  }
};

class Shadow {
 public:
  Shadow(Executor& executor, Random& random, bus::Bus& bus, ShadowSettings settings);
  ~Shadow();

  // Listens and begins to follow. The master may start later. in_use, and the errors of KeptCopy::open().
  Task<> start();
  void stop();

  bus::Address listening() const;  // after start()
  const Follower& follower() const;

  // For monitoring.
  Task<> observe(Sheet& sheet);
  // JSON, as `gfs-cli --json status` shows it.
  Task<std::string> status();
  // unavailable: it has no copy of the state yet.
  Result<> ready() const;

 private:
  struct Parts;
  std::unique_ptr<Parts> parts_;
};

}  // namespace gfs::master
