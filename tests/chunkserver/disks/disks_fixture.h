// Chunkservers with several simulated disks each, and a master that records what they report.
#pragma once

#include <gmock/gmock.h>

#include "tests/chunkserver/server_fixture.h"

namespace gfs::chunkserver {

class DisksTest : public ServerTest {
 protected:
  // Starts this many servers with this many disks each.
  void start_with(int servers, std::size_t disks, Settings settings = {}) {
    further_disks = disks - 1;
    start(servers, std::move(settings));
  }
  SimDisk& disk(int server, std::size_t number) {
    ServerNode& node = *nodes[static_cast<std::size_t>(server)];
    return number == 0 ? node.platter : *node.more[number - 1];
  }
  void set_faults(int server, std::size_t number, const std::function<void(SimDisk::Faults&)>& change) {
    SimDisk::Faults faults = disk(server, number).faults();
    change(faults);
    disk(server, number).set_faults(faults);
  }
  // Its file system still answers, but every byte is an I/O error.
  void break_disk(int server, std::size_t number) {
    set_faults(server, number,
               [](SimDisk::Faults& faults) { faults.read_error = faults.write_error = faults.sync_error = 1; });
  }
  void make_chunks(int server, std::uint64_t from, std::uint64_t to) {
    for (std::uint64_t i = from; i <= to; ++i) {
      chunk = ChunkHandle{i};
      Result<bus::Configure::Reply> active = configure(1, {server}, true);
      ASSERT_TRUE(active) << active.error().text();
      ASSERT_TRUE(write({server}, 1, 0, "text " + std::to_string(i)));
    }
  }
  bool lies_on(std::uint64_t handle, int server, std::size_t number) {
    const std::vector<std::string> files = disk(server, number).files();
    return std::ranges::find(files, fmt::format("chunks/{:02x}/{:016x}.data", handle & 0xff, handle)) != files.end();
  }
  std::vector<std::uint64_t> on(int server, std::size_t number, std::uint64_t up_to) {
    std::vector<std::uint64_t> handles;
    for (std::uint64_t i = 1; i <= up_to; ++i) {
      if (lies_on(i, server, number)) handles.push_back(i);
    }
    return handles;
  }
  static std::map<std::string, std::optional<std::string>> contents(const SimDisk& of) {
    std::map<std::string, std::optional<std::string>> all;
    for (const std::string& path : of.files()) all[path] = of.read_now(path);
    return all;
  }
  // As in the last heartbeat of the only server.
  bus::DiskInfo told(std::size_t number) {
    return number < master.last_beat.disks.size() ? master.last_beat.disks[number] : bus::DiskInfo{};
  }
  bool until_told(std::size_t number, bus::DiskState state, Duration limit) {
    return until([&] { return number < master.last_beat.disks.size() && told(number).state == state; }, limit);
  }
  void start_again(Settings settings = {}) {
    nodes[0]->kill();
    master.last_beat = {};
    restart(0, std::move(settings));
  }
  std::vector<std::uint64_t> last_report() {
    std::vector<std::uint64_t> handles;
    for (const bus::ReportChunks::Held& one : master.reports.back().chunks) handles.push_back(one.handle.value);
    return handles;
  }
  std::optional<Error> fatal(int server) {
    std::optional<Error> error;
    TaskGroup group;
    group.spawn<Error>(nodes[static_cast<std::size_t>(server)]->server->fatal(), [&error](Result<Error> fatal) {
      if (fatal) error = *fatal;
    });
    world.run_for(10ms);
    return error;
  }
};

}  // namespace gfs::chunkserver
