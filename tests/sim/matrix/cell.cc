#include "tests/sim/matrix/cell.h"

#include <fmt/format.h>

#include <array>
#include <utility>

#include "base/encoding/crc32c.h"

namespace gfs::sim::matrix {

namespace {

// Within this time, a daemon has verified all its files once.
constexpr Duration kVerified = 40s;

class CellRun {
 public:
  CellRun(Testbed& bed, const Inventory& inventory, const Cell& cell)
      : bed_(bed),
        site_(bed.site()),
        inventory_(inventory),
        cell_(cell),
        machine_(bed.after_leader(cell.on_leader ? 0 : bed.random().between(1, 2))),
        victim_(cell.role == bus::kMaster ? *machine_.master : *machine_.server) {
    for (Machine& machine : site_.machines()) {
      if (&machine != &machine_) others_.push_back(&machine);
    }
    bed.random().shuffle(others_);
  }

  RunResult run() {
    victim_.impaired = true;
    if (cell_.moment == Moment::running) damage_while_running();
    if (cell_.moment == Moment::boots_first) boot_first();
    if (cell_.moment == Moment::boots_last) boot_last();
    const Outcome outcome = what_.empty() ? Outcome::impossible : judge();
    return bed_.result(
        fmt::format("{} {} {}", std::to_underlying(bed_.failed() ? Outcome::failed : outcome), machine_.name, what_));
  }

 private:
  void damage_while_running() {
    if (!damage()) return;
    write();
    bed_.wait(bed_.random().chance(0.4) ? kVerified : kEndsRecorded);
    const std::uint64_t how = bed_.random().below(3);
    if (how == 0) return victim_.crash();
    if (how == 1) {
      bed_.run("a clean stop", victim_.stop());
      return victim_.start();
    }
    site_.power_off(machine_);
    bed_.wait(1s);
    site_.power_on(machine_);
  }

  // The writes may have to wait for the third machine.
  void boot_first() {
    bed_.cut_all_power();
    site_.power_on(machine_);
    if (!damage()) return;
    bed_.expect_no_quorum();
    site_.power_on(*others_[0]);
    bed_.begin("writing while the site boots", bed_.writer().change_files());
    bed_.wait(bed_.random().chance(0.3) ? 15s : 4s);
    site_.power_on(*others_[1]);
    bed_.finish();
  }

  void boot_last() {
    bed_.cut_all_power();
    for (Machine* other : others_) site_.power_on(*other);
    bed_.run("writing to the two intact machines", bed_.writer().add_file());
    site_.power_on(machine_);
    damage();
  }

  // A daemon starts a moment after power_on(), so it sees the damage from its start.
  bool damage() {
    path_ = inventory_.files_of(victim_)[cell_.file];
    what_ = inventory_.versions_of(victim_).damage(victim_.disk(), path_, cell_.fault, bed_.random()).value_or("");
    if (what_.empty()) return false;
    site_.note(fmt::format("damage on {}: {}", machine_.name, what_));
    damaged_ = victim_.disk().read_now(path_);
    // Without reads, the writes or the scrubber meet the damage first.
    if (bed_.random().chance(0.7)) bed_.keep_reading(8s);
    return true;
  }

  // Sometimes writes enough for a checkpoint.
  void write() {
    bed_.run("writing after the fault", bed_.writer().change_files());
    if (!bed_.random().chance(0.2)) return;
    for (int i = 0; i < (victim_.is_master() ? 10 : 5); ++i)
      bed_.run("writing more", victim_.is_master() ? bed_.writer().fill_log() : bed_.writer().overwrite(60'000));
  }

  Outcome judge() {
    Result<> healthy = bed_.wait_for_health();
    write();
    // A daemon cannot find the other two faults unless it writes to the file.
    if (healthy && cell_.fault != FileFault::write_error && cell_.fault != FileFault::sync_error)
      bed_.wait_until([this] { return !is_still_damaged(); }, kVerified);
    bed_.wait(2s);
    if (healthy) healthy = bed_.wait_for_health();
    bed_.expect_files();
    if (healthy) return is_still_damaged() ? Outcome::tolerated : Outcome::heals;
    (void)site_.world().run(bed_.reader().read_replicas());
    bed_.run("health detail", expect_report(healthy.error().message));
    return Outcome::reported;
  }

  bool is_still_damaged() const {
    const std::optional<std::string> content = victim_.disk().read_now(path_);
    if (!content) return cell_.fault == FileFault::deleted && cell_.file == path_;  // numbered files come and go
    const SimPlatter::Errors errors = victim_.disk().errors(path_);
    return cell_.fault < FileFault::read_error ? content == damaged_ : errors.read || errors.write || errors.sync;
  }

  Task<> expect_report(std::string problem) {
    const bus::Diagnose::Reply diagnosis = co_await bed_.admin().diagnose();
    for (const bus::Diagnose::Finding& finding : diagnosis.findings) {
      problem += "; " + finding.text;
      if (!finding.text.contains(machine_.name) || !finding.text.contains(path_)) continue;
      what_ += "; " + finding.text;
      co_return;
    }
    site_.found("health", "the damage is neither repaired nor named: " + problem);
  }

  Testbed& bed_;
  Site& site_;
  const Inventory& inventory_;
  const Cell& cell_;
  Machine& machine_;
  Daemon& victim_;
  std::vector<Machine*> others_;
  std::string path_, what_;
  std::optional<std::string> damaged_;  // the content just after the fault
};

}  // namespace

std::string Cell::row() const { return (role == bus::kMaster ? "master/" : "chunkserver/") + file; }

std::string Cell::name() const {
  constexpr std::array kMoments{"running", "first", "last"};
  return fmt::format("{}:{}:{}:{}", row(), kFileFaultNames[std::to_underlying(fault)],
                     on_leader ? "leader" : "follower", kMoments[std::to_underlying(moment)]);
}

RunResult run_cell(Testbed& bed, const Inventory& inventory, const Cell& cell) {
  bed.random() = Random(bed.site().plan().seed << 32 | crc32c(cell.name()));
  bed.site().procedure = cell.name();
  return CellRun(bed, inventory, cell).run();
}

}  // namespace gfs::sim::matrix
