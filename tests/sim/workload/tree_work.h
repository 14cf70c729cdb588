// TreeWork: a client changes a tree of its own, one operation after the other, while the tree is snapshotted on request or
// on a schedule.
//
// The client knows every state that the tree has had: its names and the content of its files. A snapshot must be equal to
// one of them, and to none that began after the snapshot was complete. A schedule never has more than one snapshot too
// many. The client gives up a tree after the first operation that fails.
//
// Owned by a Client. One thread.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/random.h"
#include "client_cli/client/filesystem.h"
#include "tests/sim/workload/workload.h"

namespace gfs::sim {

class TreeWork {
 public:
  TreeWork(SimExecutor& world, Executor& node, Shared& shared, Random& choices, client::Filesystem& filesystem)
      : world_(world), node_(node), shared_(shared), choices_(choices), filesystem_(filesystem) {}

  Task<> one_tree();
  // Also those of clients that were killed.
  Task<> end_schedules();

 private:
  // The content of each file by its path below the source. A directory has the content "/".
  using State = std::map<std::string, std::string>;
  struct Node {
    std::string content = "/";
    std::shared_ptr<client::File> file = {};  // stays open, so that it is written with a cached layout
  };

  Task<> build();
  Task<> with_request();
  Task<> with_schedule();
  Task<> change();
  Task<> add_file(std::string path);
  Task<> write(std::string path);
  Task<> move(std::string from, std::string to);
  Task<> remove(std::string path);
  std::string any_path(bool directory);
  std::string new_path() { return fmt::format("{}/{}{}", any_path(true), choices_.below(10), ++last_number_); }
  void note_state();
  Task<> read_tree(std::string top, std::string below, State* state);
  // Only the first `states` states are allowed.
  Task<> check(std::string snapshot, std::size_t states);

  SimExecutor& world_;
  Executor& node_;
  Shared& shared_;
  Random& choices_;
  client::Filesystem& filesystem_;

  // Of the current tree. The source of the snapshots is root_ + "/in". Names also move to and from root_ + "/out".
  std::string root_;
  Instant began_{};
  std::uint64_t last_number_ = 0;
  std::map<std::string, Node> nodes_;  // by path below root_
  std::vector<State> states_;
};

}  // namespace gfs::sim
