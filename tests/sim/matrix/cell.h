// One cell of the fault matrix: one fault of one file on one machine, and what becomes of it.
#pragma once

#include <cstdint>
#include <string>

#include "tests/sim/matrix/inventory.h"

namespace gfs::sim::matrix {

enum class Moment : std::uint8_t {
  running,      // the daemon is restarted later
  boots_first,  // after a power cut of the whole site
  boots_last,
};

struct Cell {
  bus::Role role = bus::kMaster;
  std::string file;  // a class of file_classes.h
  FileFault fault = FileFault::deleted;
  bool on_leader = false;  // the machine's master leads before the fault
  Moment moment = Moment::running;

  std::string row() const;   // "master/log/last.log"
  std::string name() const;  // "master/log/last.log:zeros:leader:first"
};

// The values are the marks in the table.
enum class Outcome : char {
  heals = '.',
  tolerated = 'o',  // the site is healthy, but the file is still damaged
  reported = 'R',
  impossible = '-',  // the file is missing, or the fault would not change it
  failed = 'X',
};

// Uses up the testbed. The first character of the result's `counts` is the Outcome, and the rest describes the damage.
RunResult run_cell(Testbed& bed, const Inventory& inventory, const Cell& cell);

}  // namespace gfs::sim::matrix
