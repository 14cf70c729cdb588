// Some chunkservers in virtual time, a fake master that can register them, and a client that sends single messages.
#pragma once

#include <gtest/gtest.h>

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/log.h"
#include "bus/endpoint.h"
#include "bus/messages/client/chunkserver.h"
#include "bus/messages/client/master.h"
#include "bus/messages/cluster/chunk_replicas.h"
#include "bus/messages/cluster/chunkserver_master.h"
#include "bus/messages/cluster/new_server.h"
#include "bus/messages/cluster/written_chunks.h"
#include "chunkserver/chunkserver.h"
#include "chunkserver/format/block_checksums.h"
#include "tests/sim/environment/sim_bus.h"
#include "tests/sim/environment/sim_disk.h"
#include "tests/sim/environment/sim_executor.h"

namespace gfs::chunkserver {

inline const std::string kMasterAddress = "tcp://master:7500";

class FakeMaster {
 public:
  FakeMaster(SimExecutor& world, bus::SimNetwork& network, ClusterId cluster);

  Task<bus::Hello::Reply> hello(bus::Hello ask, bus::Caller caller);
  Task<bus::RegisterServer::Reply> enroll(bus::RegisterServer ask, bus::Caller caller);
  Task<bus::Heartbeat::Reply> heartbeat(bus::Heartbeat ask, bus::Caller caller);
  Task<bus::ReportChunks::Reply> report(bus::ReportChunks ask, bus::Caller caller);
  Task<bus::Done> damage(bus::ReportDamage ask, bus::Caller caller);
  Task<bus::AccuseMember::Reply> accuse(bus::AccuseMember ask, bus::Caller caller);
  Task<bus::Done> sealed(bus::ChunkSealed ask, bus::Caller caller);
  Task<bus::FindChunk::Reply> find_chunk(bus::FindChunk ask, bus::Caller caller);
  // Served only if a test says so.
  Task<bus::Done> check_new(bus::CheckNewServer ask, bus::Caller caller);
  std::function<Result<>(const bus::CheckNewServer&)> on_check_new;
  Task<bus::ReportWritten::Reply> report_written(bus::ReportWritten ask, bus::Caller caller);

  ClusterId cluster;
  std::map<ServerId, bus::RegisterServer> servers;
  std::map<ServerId, bus::Peer> peers;
  std::vector<bus::ReportChunks> reports;
  std::vector<bus::ReportDamage> damages;
  std::vector<bus::AccuseMember> member_reports;
  Version granted;  // the chunk's version after a report, if newer than the reported one
  std::vector<bus::ChunkSealed> seals;
  std::vector<bus::ReportWritten::Written> written;
  int written_again = 0;                                         // so many reports it cannot record
  std::map<ChunkHandle, std::vector<ServerId>> members, former;  // answers of find_chunk()
  std::int64_t now_ms = 1'000'000'000;
  Duration page_time{};  // if set, a page of the report has one chunk, and takes this long
  int heartbeats = 0;
  bus::Heartbeat last_beat;
  bool leaving_heard = false;
  bool knows_nobody = false;
  std::optional<SessionId> over;          // a session that the master has ended
  bus::LogPosition position{1, 1, 0, 0};  // as in the answers

 private:
  NodeExecutor node_;
  Random random_{77};
  bus::SimBus bus_;

 public:
  bus::Endpoint endpoint;
};

// The machine of one chunkserver. Its disks outlive its processes.
struct ServerNode {
  ServerNode(SimExecutor& world_of, bus::SimNetwork& network_of, int number_of);
  ~ServerNode() { kill(); }

  Result<> start(Settings settings = {});
  void kill();
  std::string control() const { return "tcp://cs" + std::to_string(number) + ":7510"; }
  std::string data() const { return "tcp://cs" + std::to_string(number) + ":7511"; }
  std::string events() const { return "tcp://cs" + std::to_string(number) + ":7512"; }

  SimExecutor& world;
  bus::SimNetwork& network;
  int number;
  bool wild = false;  // it listens on a wildcard
  std::uint64_t lives = 0;
  SimDisk platter;
  std::vector<std::unique_ptr<SimDisk>> more;  // further disks; null: missing
  std::unique_ptr<NodeExecutor> node;
  std::unique_ptr<Random> random;
  std::unique_ptr<bus::SimBus> bus;
  std::unique_ptr<Disk> disk;
  std::vector<std::unique_ptr<Disk>> more_disks;
  std::unique_ptr<ChunkServer> server;
};

class ServerTest : public ::testing::Test {
 protected:
  ServerTest();

  std::size_t further_disks = 0;  // of each server

  // Starts `count` servers and waits until they have registered.
  void start(int count, Settings settings = {});
  bool until(const std::function<bool()>& done, Duration limit = 20s) { return world.run_until(done, limit); }
  ServerId id_of(int server) const;
  bus::Member member(int server) const;

  // The master's order; the first member is the primary.
  bus::Configure configuration(std::uint64_t version, std::vector<int> members, bool virgin) const;
  Result<bus::Configure::Reply> configure(std::uint64_t version, std::vector<int> members, bool virgin);
  Result<bus::Configure::Reply> configure(bus::Configure order);
  // Starts the process again with its old disks and waits until it has registered.
  void restart(int server, Settings settings = {});
  RequestId next_request() { return {client_id, ++last_sequence}; }
  // Pushes along the chain; the first server gets the bytes from the client.
  void push(RequestId id, std::uint64_t offset, const std::string& text, std::vector<int> chain);
  Task<bus::WriteChunk::Reply> order(RequestId id, int primary, std::uint64_t version, std::uint64_t offset,
                                     std::string text, Duration deadline = 5s);
  Result<bus::WriteChunk::Reply> write(std::vector<int> members, std::uint64_t version, std::uint64_t offset,
                                       const std::string& text);
  // Appends one batch with its bytes in the message. Sequence numbers come from next_request().
  Task<bus::AppendChunk::Reply> append_as(RequestId id, int primary, std::uint64_t version, std::string text,
                                          std::uint64_t previous = 0, Duration deadline = 5s);
  Result<bus::AppendChunk::Reply> append(int primary, std::uint64_t version, const std::string& text,
                                         std::uint64_t previous = 0);
  Result<bus::InspectChunk::Reply> inspect(int server, bool verify = true);
  // Expects equal bytes, length, seal and append records on all of these servers.
  void expect_equal(std::vector<int> servers);
  Result<std::string> read(int server, std::uint64_t version, std::uint64_t offset = 0, std::uint64_t size = 1 << 20);
  Result<bus::SyncChunk::Reply> sync(int primary, std::uint64_t version);
  template <class M>
  Result<typename M::Reply> ask(const std::string& address, M message, bus::CallOptions options = {}) {
    return world.run(client.call(bus::Peer::at(address), std::move(message), options));
  }

  SimExecutor world;
  bus::SimNetwork network{world, 5};
  Random random{9};
  ClusterId cluster = ClusterId::random(random);
  ClientId client_id = ClientId::random(random);
  std::uint64_t last_sequence = 0;
  ChunkHandle chunk{0xab};
  NodeExecutor client_node{world};
  bus::SimBus client_bus{network, client_node, "client"};
  bus::Endpoint client{client_node, random, client_bus, {.role = bus::kClient, .program = "test"}};
  FakeMaster master{world, network, cluster};
  std::vector<std::unique_ptr<ServerNode>> nodes;
};

}  // namespace gfs::chunkserver
