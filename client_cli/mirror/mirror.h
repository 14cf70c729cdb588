// Mirror: keeps a directory of another cluster, or of a local disk, equal to a directory of the source cluster.
//
//   events --> EventReader --> Backlog --> Reconciler --> directories, links, renames, removals, small files
//                                 |
//                                 +------> Transfers ---> FileCopy (larger and open files), DatabaseCopy, LogShipper (logs)
//
// Events say where to look, and the present state is what gets copied. Pairing checks that the two sides belong together,
// and Run connects the parts. docs/operations/mirror.md describes the guarantees.
//
// Used on the thread of the source's Filesystem, which outlives the mirror, as does the target.
#pragma once

#include "base/random.h"
#include "client_cli/client/cluster/outage_notice.h"
#include "client_cli/mirror/options.h"
#include "client_cli/mirror/pairing.h"
#include "client_cli/mirror/state/names.h"

namespace gfs::mirror {

class Mirror {
 public:
  Mirror(Filesystem& source, Target& target, Random& random, Options options)
      : source_(source), target_(target), random_(random), options_(std::move(options)) {}

  // Runs until it is cancelled or meets an error that a retry cannot fix. Code::refused needs an operator. With
  // Options::once it ends when the target is equal, or when the remaining names keep failing (Totals::failed).
  Task<> run();

  const Totals& totals() const { return totals_; }
  // Fails with the reason while the mirror waits to start, or to start again.
  const Result<>& state() const { return state_; }

 private:
  Task<> attempt();
  Task<> copy(Pairing& pairing, bus::EventPosition start);

  Filesystem& source_;
  Target& target_;
  Random& random_;
  const Options options_;
  const std::string snapshot_ = cursor_name(options_.name);
  Totals totals_;
  Result<> state_ = fail(Code::unavailable, "the source and the target are being checked");
  ProcessMemory process_;
  client::OutageNotice outage_;
};

}  // namespace gfs::mirror
