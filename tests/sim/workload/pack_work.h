// PackWork: a client stores small files of its own and knows every byte of them. It stores them together, in a pack of
// their own, or separately, in open packs that it shares with the other clients. It reads them, writes or appends to
// some, which then leave their pack, takes snapshots, and removes them in any order.
//
// Files with an unknown outcome are not checked. Owned by a Client. One thread.
#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "base/random.h"
#include "client_cli/client/filesystem.h"
#include "tests/sim/workload/workload.h"

namespace gfs::sim {

class PackWork {
 public:
  // A tree takes up to a hundred calls, so the time limit applies to each of its steps.
  Duration take_longest_step() { return std::exchange(longest_step_, {}); }

  // `stood_still` is the total time for which the client's process has been paused.
  PackWork(SimExecutor& world, Shared& shared, Random& choices, client::Filesystem& filesystem,
           const Duration& stood_still)
      : world_(world), shared_(shared), choices_(choices), filesystem_(filesystem), stood_still_(stood_still) {}

  Task<> one_tree();
  // Stores files in `directory` that are never changed, and reads earlier ones. These must survive any power failure.
  Task<> lasting_files(std::string directory);

 private:
  using Files = std::map<std::string, std::string>;  // path -> content

  Task<> store(std::string folder, Files* files);
  Task<> store_alone(client::Filesystem::SmallFile file, bool streamed);
  Task<std::vector<Result<>>> store_separately(std::vector<client::Filesystem::SmallFile> files);
  Task<> change(std::string path, std::string* content);
  Task<> look(std::string path, std::string wanted, bool lasting = false);
  std::string any_bytes(std::uint64_t most);
  Instant running_time() const { return world_.now() - stood_still_; }

  SimExecutor& world_;
  Shared& shared_;
  Random& choices_;
  client::Filesystem& filesystem_;
  const Duration& stood_still_;
  Files lasting_;
  Duration longest_step_{};
};

}  // namespace gfs::sim
