// The fault matrix: every file of a master and a chunkserver, with every fault, in both roles and at three moments.
//
// The site is prepared once, and each cell runs in a forked copy of the process. A cell therefore depends only on the
// seed and on its name, and a failed CHECK ends only that cell.
#pragma once

#include <cstdint>
#include <string>

namespace gfs::sim::matrix {

struct Selection {
  std::uint64_t seed = 1;
  unsigned jobs = 1;
  std::string cells = "*";  // a shell pattern for Cell::name()
  std::size_t sample = 0;   // runs only this many of these cells, chosen by the seed; 0: all
  std::string mutant;
};

// Prints the cells that failed or were only reported, and the table. Returns the exit status of gfs-sim.
int run_matrix(const Selection& selection);

}  // namespace gfs::sim::matrix
