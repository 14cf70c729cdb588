// A real Master on a simulated disk and network, fake chunkservers whose answers a test sets, and a client: for tests of
// the services together, with power cuts and restarts.
#pragma once

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/log.h"
#include "bus/endpoint.h"
#include "bus/messages/client/chunkserver.h"
#include "bus/messages/client/master.h"
#include "bus/messages/client/policy.h"
#include "bus/messages/client/snapshot.h"
#include "bus/messages/client/trash.h"
#include "bus/messages/cluster/chunkserver_master.h"
#include "bus/messages/cluster/garbage_collection.h"
#include "bus/messages/cluster/log_seen.h"
#include "master/master.h"
#include "tests/sim/environment/sim_bus.h"
#include "tests/sim/environment/sim_disk.h"

namespace gfs::master {

inline const bus::Address kMasterAddress = "sim://master";

// What every node of the test shares.
struct World {
  World() { log::set_level(getenv("GFS_LOG") ? log::Level::info : log::Level::off); }
  SimExecutor clock;
  Random random{11};
  bus::SimNetwork network{clock, 12};
  SimDisk platter{clock, 13};
  std::map<ServerId, class FakeServer*> fakes;  // that run
};

// A chunkserver without data: it registers, sends heartbeats, reports the chunks that a test gives it, and obeys orders.
// After a Configure all members that run hold the version.
class FakeServer {
 public:
  FakeServer(World& world, std::uint8_t number, std::string rack = "r");
  ~FakeServer() { die(); }

  void live();  // a new process: another session
  void die();
  bool registered() const { return registered_; }
  void leave();

  Task<bus::Configure::Reply> configure(bus::Configure ask, bus::Caller caller);
  Task<bus::CloneChunk::Reply> clone(bus::CloneChunk ask, bus::Caller caller);
  Task<bus::CopyChunk::Reply> copy(bus::CopyChunk ask, bus::Caller caller);
  Task<bus::SealChunk::Reply> seal(bus::SealChunk ask, bus::Caller caller);
  Task<bus::Done> truncate(bus::TruncateChunk ask, bus::Caller caller);
  Task<bus::ReadOrigins::Reply> read_origins(bus::ReadOrigins ask, bus::Caller caller);
  Task<bus::Done> release(bus::ReleaseChunk ask, bus::Caller caller);
  Task<bus::ChunkLength::Reply> length(bus::ChunkLength ask, bus::Caller caller);
  Task<bus::SyncChunk::Reply> sync(bus::SyncChunk ask, bus::Caller caller);
  Task<bus::ProbeAddress::Reply> probe(bus::ProbeAddress ask, bus::Caller caller);
  Task<bus::Hello::Reply> hello(bus::Hello ask, bus::Caller caller);
  Task<bus::ListHeld::Reply> list_held(bus::ListHeld ask, bus::Caller caller);
  Task<bus::CollectChunks::Reply> collect(bus::CollectChunks ask, bus::Caller caller);
  Task<bus::AllowCollection::Reply> allow(bus::AllowCollection ask, bus::Caller caller);
  Task<bus::RestoreChunk::Reply> restore(bus::RestoreChunk ask, bus::Caller caller);
  Task<bus::AskLogSeen::Reply> log_seen(bus::AskLogSeen ask, bus::Caller caller);

  ServerId id;
  std::string rack;
  bus::Address control, data;
  std::optional<bus::Address> advertise;  // nothing: `control`
  bool beats = true;
  bus::Address other_master;  // it follows this one, and does not register here
  std::uint64_t capacity = 2ull << 40, free = 1ull << 40;
  std::vector<bus::DiskInfo> disks;
  std::vector<bus::ReportChunks::Held> held;
  bus::ReportChunks::Held* holding(ChunkHandle handle);  // nullptr: it does not hold the chunk
  void hold(ChunkHandle handle, Version version);
  std::deque<Code> configure_answers;  // the next ones; ok when empty
  std::string configure_says = "it has to fail";
  std::vector<Reason> configure_why;
  int configure_replies_lost = 0;  // of the next ones: the server obeys, but the answer never arrives
  std::vector<bus::Configure> configured;
  std::deque<Code> clone_answers, copy_answers, seal_answers, truncate_answers;  // the next ones; ok when empty
  std::vector<bus::CopyChunk> copied;
  Duration configure_takes{}, copy_takes{}, clone_takes{};
  std::uint32_t copy_digest = 7;
  std::vector<bus::CloneChunk> cloned;
  std::vector<bus::SealChunk> sealed;
  std::vector<ChunkHandle> synced;
  std::vector<bus::TruncateChunk> truncated;
  std::vector<bus::ReleaseChunk> released;
  Code release_answer = Code::ok;
  std::vector<bus::CollectChunks> collected;
  bus::CollectChunks::Done collect_answer = bus::CollectChunks::Done::quarantined;
  int collect_replies_lost = 0;
  std::vector<bus::AllowCollection> allowed;
  std::vector<bus::RestoreChunk> restored;
  std::uint64_t clone_copies = 100;  // bytes
  Duration truncate_takes{}, length_takes{};
  std::int64_t master_ms = 0;         // the master's time, from the last heartbeat
  std::uint64_t lease_ms = 0;         // from the registration
  std::int64_t followed_ms = -1;      // as in ListHeld::Reply
  bus::LogPosition seen;              // the furthest position of the master's log in its answers
  std::set<std::string> unreachable;  // addresses that its probes cannot reach
  std::string name;                   // for people
  bus::Bus::Ends ends;                // of its connection to the master, as it tells
  std::optional<Error> refused;       // the last answer to a registration
  std::optional<SessionId> session;   // nothing: a new one for each process
  bus::Endpoint& endpoint() { return *endpoint_; }
  SessionId session_now;

 private:
  Task<> run();
  Task<> join();
  template <class Reply>
  void remember(const Reply& reply) {
    const bus::LogPosition position{reply.epoch, reply.term, reply.index, reply.check};
    if (seen.behind(position)) seen = position;
  }

  World& world_;
  std::string host_;
  std::optional<bus::SimBus> bus_;
  std::optional<bus::Endpoint> endpoint_;
  std::set<std::pair<ChunkHandle, Version>> frozen_;
  std::map<ChunkHandle, std::uint64_t> lengths_;  // of chunks that were cut
  bool registered_ = false;
  TaskGroup group_;
};

class MasterTest : public testing::Test {
 protected:
  MasterTest();
  ~MasterTest() override;

  Result<> start_master(bool format = false);
  void kill_master(bool power_cut = false);
  void add_servers(int count);
  bool wait(const std::function<bool()>& done, Duration limit = 30s) { return world.clock.run_until(done, limit); }

  // One call of a client, without retries.
  template <class M>
  Result<typename M::Reply> call(M ask, RequestId request = {}, Duration deadline = 20s) {
    bus::CallOptions options{deadline, request};
    return world.clock.run(client->call(bus::Peer::at(kMasterAddress), std::move(ask), options));
  }
  // Until the call succeeds, as a client's retries do.
  template <class M>
  Result<typename M::Reply> call_until_ok(M ask, Duration limit = 30s) {
    Instant end = world.clock.now() + limit;
    while (true) {
      Result<typename M::Reply> reply = call(ask);
      if (reply || world.clock.now() > end) return reply;
      world.clock.run_for(100ms);
    }
  }
  // The log index in the master's answer.
  template <class M>
  std::uint64_t index_of(M ask, RequestId request = {}) {
    auto index = std::make_shared<std::uint64_t>(0);
    bus::CallOptions options{20s, request, index};
    (void)world.clock.run(client->call(bus::Peer::at(kMasterAddress), std::move(ask), options));
    return *index;
  }
  RequestId request(std::uint64_t sequence);
  // Copies the master's directory, and restores the copy while no master runs.
  std::map<std::string, std::string> copy_directory() const;
  void restore_directory(const std::map<std::string, std::string>& copy);
  InodeId make_file(const std::string& path) { return call(bus::CreateFile{path}).value().inode; }

  World world;
  Settings settings;
  std::unique_ptr<Disk> disk;
  std::optional<bus::SimBus> master_bus, gossip_bus;
  bool gossips = false;                      // the master joins the gossip, at sim://master.gossip
  std::optional<NodeExecutor> master_clock;  // for steps of its wall clock; nothing: the master uses that of the world
  std::unique_ptr<Master> master;
  std::optional<Error> fatal;
  std::vector<std::unique_ptr<FakeServer>> servers;
  std::optional<bus::SimBus> client_bus;
  std::optional<bus::Endpoint> client;
};

// With helpers for chunks and their members.
class ChunksTest : public MasterTest {
 protected:
  FakeServer& server(ServerId id);
  FakeServer& secondary(const bus::ChunkLayout& layout, std::size_t number = 0);
  Result<bus::ChunkLayout> locate(InodeId file, std::uint32_t index = 0, Version failed = {}) {
    return call(bus::LocateForWrite{file, index, failed});
  }
  std::size_t orders() const;
  // The primary reports a failed member. Gives the version in the master's answer; 0: an error.
  Version report_failure(const bus::ChunkLayout& layout, ServerId member, bool by_itself = false,
                         Code code = Code::deadline);
  Version report_failure(FakeServer& reporter, ChunkHandle handle, Version version, ServerId member,
                         bool by_itself = false, Code code = Code::deadline);
  bus::FindChunk::Reply found(ChunkHandle handle) { return call(bus::FindChunk{handle}).value(); }
  std::vector<ServerId> members(ChunkHandle handle);
  bool settled(ChunkHandle handle, std::size_t members, Duration limit = 30s);
  std::string state_of(ServerId id);
  // Its next report says that the replica may have lost bytes in a power cut.
  void put_in_doubt(FakeServer& one, ChunkHandle handle) { one.holding(handle)->suspect = true; }
  // A new process of the server, with the same chunks.
  void restart(FakeServer& one);
  bus::Configure last_order(ServerId to) { return server(to).configured.back(); }
  // Restarts the master, and waits until all servers have registered.
  void restart_master();
};

}  // namespace gfs::master
