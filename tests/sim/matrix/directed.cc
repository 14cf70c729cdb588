#include "tests/sim/matrix/directed.h"

#include <map>

#include "base/mutant.h"
#include "tests/sim/matrix/file_classes.h"
#include "tests/sim/matrix/testbed.h"

namespace gfs::sim::matrix {

namespace {

void lose_log_end(Testbed& bed) {
  Site& site = bed.site();
  Machine &leader = bed.after_leader(0), &victim = bed.after_leader(1), &lagging = bed.after_leader(2);
  site.power_off(lagging);
  bed.run("writing to two machines", bed.writer().add_file());
  bed.wait(bed.random().jitter(10s));
  SimDisk& disk = victim.master->disk();
  const std::string segment = classify_files(disk.files(), {}).at("log/last.log");
  const std::string older = disk.read_now(segment).value_or("");
  bed.run("writing the entries that will be lost", bed.writer().add_file());
  bed.wait(1s);
  bed.cut_all_power();
  site.power_on(victim);
  victim.master->impaired = true;
  disk.set_content(segment, older);
  site.power_on(lagging);
  bed.keep_reading(1s);
  bed.begin("writing while the site boots", bed.writer().add_file());
  bed.wait(20s);
  site.power_on(leader);
  bed.finish();
}

void lose_vote(Testbed& bed) {
  Machine& victim = bed.after_leader(bed.random().below(3));
  bed.cut_all_power();
  bed.site().power_on(victim);
  victim.master->impaired = true;
  victim.master->disk().lose_file("vote");
  bed.expect_no_quorum();
  for (Machine& machine : bed.site().machines()) bed.site().power_on(machine);
}

void forget_writes(Testbed& bed) {
  Site& site = bed.site();
  bed.wait(12s + bed.random().jitter(2s));
  const Result<bus::ChunkLayout> layout = site.world().run(bed.reader().locate(kOverwritten));
  if (!layout) return site.found("availability", layout.error().text());
  Machine& victim = bed.after_leader(bed.after_leader(1).server->id == layout->primary ? 2 : 1);
  const SimPlatter::Image image = victim.server->disk().image();
  bed.run("the write that will be forgotten", bed.writer().overwrite(600));
  site.power_off(victim);
  bed.wait(bed.random().pick(std::vector<Duration>{1s, 5s, 25s}));
  site.power_on(victim);
  victim.server->disk().restore(image);
  bed.keep_reading(40ms);
  bed.wait(5s);
  bed.keep_reading(2s);
}

}  // namespace

RunResult run_directed(const Plan& plan) {
  const std::map<std::string, void (*)(Testbed&)> scenarios = {
      {"lost_log_end", lose_log_end}, {"lost_vote", lose_vote}, {"forgotten_writes", forget_writes}};
  const std::string& name = *plan.procedures.begin();
  const ScopedMutant bug(plan.mutant);
  Plan one_segment = testbed_plan(plan.seed);
  one_segment.log_segment = one_segment.checkpoint_after = one_segment.journal_segment = 1 << 20;
  Testbed bed(one_segment);
  bed.set_up();
  bed.wait(kEndsRecorded);
  bed.site().procedure = name;
  scenarios.at(name)(bed);
  bed.expect_health();
  bed.run("writing after the repair", bed.writer().change_files());
  bed.expect_health();
  return bed.result(name);
}

}  // namespace gfs::sim::matrix
