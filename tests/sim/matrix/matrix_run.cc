#include "tests/sim/matrix/matrix_run.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <fnmatch.h>

#include <array>
#include <set>
#include <utility>

#include "base/mutant.h"
#include "tests/sim/matrix/cell.h"
#include "tests/sim/seeds.h"

namespace gfs::sim::matrix {

namespace {

constexpr std::size_t kMomentCount = 3, kCasesOfFault = 2 * kMomentCount;

void add_row(std::vector<Cell>& cells, bus::Role role, const std::string& file) {
  for (std::size_t fault = 0; fault < kFileFaultNames.size(); ++fault) {
    for (std::size_t i = 0; i < kCasesOfFault; ++i)
      cells.push_back(
          {role, file, static_cast<FileFault>(fault), i < kMomentCount, static_cast<Moment>(i % kMomentCount)});
  }
}

std::vector<Cell> select_cells(Site& site, const Inventory& inventory, const Selection& selection) {
  std::vector<Cell> cells;
  for (const bus::Role role : {bus::kMaster, bus::kChunkserver}) {
    std::set<std::string> files;
    for (Daemon* daemon : site.members(role)) {
      for (const auto& [file, path] : inventory.files_of(*daemon)) files.insert(file);
    }
    for (const std::string& file : files) add_row(cells, role, file);
  }
  std::erase_if(cells, [&](const Cell& cell) { return fnmatch(selection.cells.c_str(), cell.name().c_str(), 0) != 0; });
  if (selection.sample > 0 && selection.sample < cells.size()) {
    Random(selection.seed).shuffle(cells);
    cells.resize(selection.sample);
  }
  return cells;
}

class OutcomeTable {
 public:
  void add(const Cell& cell, Outcome outcome) {
    std::string& marks = rows_[cell.row()][std::to_underlying(cell.fault)];
    marks.resize(kCasesOfFault, ' ');
    marks[(cell.on_leader ? 0 : kMomentCount) + std::to_underlying(cell.moment)] = std::to_underlying(outcome);
    ++counts_[outcome];
  }

  int count(Outcome outcome) const { return counts_.contains(outcome) ? counts_.at(outcome) : 0; }

  void print() const {
    fmt::print("{:<37}{:<9}\n", "file", fmt::join(kFileFaultNames, " "));
    for (const auto& [row, marks] : rows_) fmt::print("{:<37}{:<9}\n", row, fmt::join(marks, " "));
    fmt::print("The six marks are the leader's machine running, booting first and booting last, then a follower's.\n");
    fmt::print("{} heal (.), {} are tolerated (o), {} are reported (R), {} are impossible (-), {} failed (X)\n",
               count(Outcome::heals), count(Outcome::tolerated), count(Outcome::reported), count(Outcome::impossible),
               count(Outcome::failed));
  }

 private:
  std::map<std::string, std::array<std::string, kFileFaultNames.size()>> rows_;
  std::map<Outcome, int> counts_;
};

}  // namespace

int run_matrix(const Selection& selection) {
  const ScopedMutant bug(selection.mutant);
  Testbed bed(testbed_plan(selection.seed));
  const Inventory inventory(bed);
  for (const std::string& violation : bed.site().violations()) fmt::print(stderr, "checker {}\n", violation);
  if (bed.failed()) return 1;
  const std::vector<Cell> cells = select_cells(bed.site(), inventory, selection);
  if (cells.empty()) {
    fmt::print(stderr, "gfs-sim: no cell matches \"{}\"; an example is master/vote:deleted:leader:first\n",
               selection.cells);
    return 2;
  }
  const auto run_one = [&](std::uint64_t number) {
    RunResult ran = run_cell(bed, inventory, cells[number]);
    return SeedResult{number, std::move(ran.violations), ran.trace, ran.virtual_seconds, std::move(ran.counts)};
  };
  OutcomeTable table;
  std::uint64_t trace = 0;
  const auto report = [&](const SeedResult& result) {
    const Cell& cell = cells[result.seed];
    const Outcome outcome = result.violations.empty() ? static_cast<Outcome>(result.counts.front()) : Outcome::failed;
    table.add(cell, outcome);
    trace ^= result.trace;
    if (outcome == Outcome::failed || outcome == Outcome::reported)
      fmt::print(stderr, "{} {}\n", cell.name(), result.counts);
    if (outcome == Outcome::failed) {
      fmt::print(stderr, "checker {}\nreplay: gfs-sim --seed {} --matrix --cells {}{}\n", result.violations.front(),
                 selection.seed, cell.name(), selection.mutant.empty() ? "" : " --mutant " + selection.mutant);
    }
    return true;
  };
  run_seeds({.first = 0, .count = cells.size(), .jobs = selection.jobs, .isolated = true}, run_one, report);
  table.print();
  fmt::print("trace hash {:016x}\n", trace);
  return table.count(Outcome::failed) == 0 ? 0 : 1;
}

}  // namespace gfs::sim::matrix
