#include "tests/sim/matrix/inventory.h"

#include <algorithm>

namespace gfs::sim::matrix {

Inventory::Inventory(Testbed& bed) : bed_(bed) {
  TaskGroup recorder;
  recorder.spawn(record_versions());
  bed.set_up();
  bed.run("locating the chunks", label_chunks());
  fill_chunkservers();
  fill_masters();
  bed.run("writing before the fault", bed.writer().change_files());
  bed.wait(kEndsRecorded);
  bed.expect_health();
  expect_all_have(bus::kMaster, {"checkpoint/first.ckp", "events/last.events", "log/middle.log", "vote"});
  expect_all_have(bus::kChunkserver, {"index", "journal/middle.log", "chunks/packed.meta", "quarantine/last.data"});
}

std::map<std::string, std::string> Inventory::files_of(Daemon& daemon) const {
  return classify_files(daemon.disk().files(), labels_);
}

// A clean stop writes the metadata files and the index, and each start begins a journal segment.
void Inventory::fill_chunkservers() {
  const std::vector<Daemon*> servers = bed_.site().members(bus::kChunkserver);
  bed_.run("removing a file", bed_.writer().leave_garbage());
  bed_.wait_until([this] { return all_have(bus::kChunkserver, "quarantine/last.data"); }, 15min);
  for (const bool clean : {true, true, false, false}) {
    for (Daemon* server : servers) {
      clean ? bed_.run("a clean stop", server->stop()) : server->kill();
      server->start();
      bed_.wait(2s);
    }
    bed_.run("writing before the fault", bed_.writer().change_files());
    bed_.wait(1s);
  }
}

void Inventory::fill_masters() {
  // Elections change `vote`, and restarted masters do not count the restarts of the chunkservers as flapping.
  for (Daemon* master : bed_.site().members(bus::kMaster)) {
    master->crash();
    bed_.wait(8s);
  }
  for (int round = 0; round < 40; ++round) {
    bed_.run("filling the log", bed_.writer().fill_log());
    bed_.wait(500ms);
  }
}

Task<> Inventory::label_chunks() {
  for (const auto& [path, contents] : bed_.writer().ledger()) {
    const bus::ChunkLayout layout = co_await bed_.reader().locate(path);
    labels_[layout.handle.value] = path.substr(1);
  }
}

// Identities and labels change only in the first moments of a daemon.
Task<> Inventory::record_versions() {
  while (true) {
    const bool joining = labels_.empty();
    for (const Machine& machine : bed_.site().machines()) {
      for (Daemon* daemon : machine.daemons()) versions_[daemon->name()].record(daemon->disk());
    }
    co_await bed_.site().world().sleep(joining ? 10ms : 1000ms);
  }
}

bool Inventory::all_have(bus::Role role, const std::string& file) const {
  return std::ranges::all_of(bed_.site().members(role), [&](Daemon* one) { return files_of(*one).contains(file); });
}

void Inventory::expect_all_have(bus::Role role, const std::vector<std::string>& files) {
  for (const std::string& file : files) {
    if (!all_have(role, file)) bed_.site().found("coverage", "a machine has no " + file);
  }
}

}  // namespace gfs::sim::matrix
