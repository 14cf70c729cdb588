// LedgerWriter: writes the files of the fault matrix, and records every content that they have had.
//
// Each file fits in one chunk, and each change is synced. One change runs at a time. One thread.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "client_cli/client/filesystem.h"

namespace gfs::sim::matrix {

struct Contents {
  std::vector<std::string> versions;
  std::size_t acknowledged = 0;  // how many of them; one more may be in progress
};
using Ledger = std::map<std::string, Contents>;  // by path

inline const std::string kClosed = "/closed", kPacked = "/packed", kOverwritten = "/overwritten",
                         kAppended = "/appended";

class LedgerWriter {
 public:
  LedgerWriter(client::Filesystem& filesystem, Random& random) : filesystem_(filesystem), random_(random) {}

  // Creates the four files above.
  Task<> create_files();
  // Overwrites, appends, and adds a file.
  Task<> change_files();
  Task<> overwrite(std::size_t size);
  // Adds a packed file or one with its own chunk, in turn.
  Task<> add_file();
  // Creates a chunk that no file references.
  Task<> leave_garbage();
  // Adds about 2 KiB to the masters' log and to their events.
  Task<> fill_log();

  const Ledger& ledger() const { return ledger_; }

 private:
  Task<> store(std::string path, std::size_t size);
  Task<> store_packed(std::string path);
  Task<> append();
  std::string any_bytes(std::size_t size);

  client::Filesystem& filesystem_;
  Random& random_;
  Ledger ledger_;
};

}  // namespace gfs::sim::matrix
