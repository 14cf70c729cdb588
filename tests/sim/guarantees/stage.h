// Stage: what the users and checkers of the guarantees simulation share.
#pragma once

#include "tests/sim/site/operator.h"

namespace gfs::sim::guarantees {

inline const std::string kDirectory = "/guarantees";

struct Stage {
  explicit Stage(Operator& given) : op(given), site(given.site), random(given.random.next()) {}

  // Its deadline is long enough to outlive most outages.
  client::Settings client_settings() const;
  ClientKey key() const { return site.plan().keys ? ClientKey(op.admin_key()) : std::nullopt; }
  std::unique_ptr<ClientProcess> new_client(bool stale_ok = false);
  // Repeats `round` in a new client process each time, until the stage stops. Faults make rounds fail.
  Task<> repeat(std::string user, Operator::Command round);
  Task<> pause(Duration about) { co_await site.world().sleep(random.jitter(about)); }

  // A chunkserver has one journal, so any sync also saves the data of all other users. Before a power cut, only one kind of
  // user therefore continues. The others wait here.
  Task<> wait_for_turn(int user) {
    while (only_user && only_user != user) co_await pause(100ms);
  }
  static constexpr int kWriters = 7, kPipeline = kWriters;  // the writers are numbered from 0

  Operator& op;
  Site& site;
  Random random;
  bool stopping = false;
  std::optional<int> only_user;
};

// Runs many checks at once, because the users keep writing meanwhile. Fails with the first error.
Task<> check_each(std::size_t count, std::function<Task<>(std::size_t)> check);
// Reads from the file's position to its end, without gaps.
Task<std::string> read_rest(std::shared_ptr<client::File> file);
Task<std::vector<std::string>> read_records(client::Filesystem& filesystem, std::string path);

}  // namespace gfs::sim::guarantees
