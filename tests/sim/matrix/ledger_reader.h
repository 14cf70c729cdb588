// LedgerReader: compares the files of a Ledger with what the cluster serves.
//
// A wrong answer is always a violation of `durability`, which is reported to the Site. A request that fails only makes
// the task fail, because it may succeed later. One thread.
#pragma once

#include <string>

#include "tests/sim/matrix/ledger_writer.h"
#include "tests/sim/site/site.h"

namespace gfs::sim::matrix {

class LedgerReader {
 public:
  LedgerReader(Site& site, client::Filesystem& filesystem, const Ledger& ledger)
      : site_(site), filesystem_(filesystem), ledger_(ledger) {}

  // Reads every file from each member in a fresh layout. Fails unless three members serve it.
  Task<> read_replicas();
  Task<> read_replicas_of(std::string path);
  // Reads every file as an application does. No change may be in progress.
  Task<> read_files();
  Task<bus::ChunkLayout> locate(std::string path);

 private:
  // `oldest`: the last version that was acknowledged before the layout was requested.
  Task<> read_replica(std::string path, std::size_t oldest, bus::ChunkLayout layout, bus::Address server);
  Result<> report(const std::string& what);

  Site& site_;
  client::Filesystem& filesystem_;
  const Ledger& ledger_;
};

}  // namespace gfs::sim::matrix
