// HeartbeatLoop: this server's connection to the master: hello, registration, a report of all replicas, then a
// heartbeat every second.
//
// * It tries the masters in turn. If a heartbeat fails, it goes on with the next address.
// * It attends the masters of a group that do not lead: each hears of it once a second. The next leader says that it leads
//   on that connection, and this server goes on with it in the same session.
// * If the master does not know this server (the master restarted, or has declared the server lost), the server
//   registers again and reports everything again.
// * Damage is reported until the master has received it.
// * It refuses a master whose log is behind the position that this server has seen (MasterMemory), at registration and
//   at every heartbeat, and tries the next address. This server obeys orders only from the master that it is registered
//   with.
// * If the master finds a disk older than it remembers, all replicas on it are in doubt before this server registers.
// * The first registration writes the cluster into the identity. A master of another cluster is a fatal error.
// * A server that listens on a wildcard advertises its machine's address on the connection to the master. When that
//   changes, it registers again.
//
// Owned by ChunkServer; lives on its executor's thread.
#pragma once

#include <deque>
#include <functional>
#include <string>
#include <vector>

#include "bus/adaptive_timeout.h"
#include "bus/endpoint.h"
#include "bus/messages/client/master.h"
#include "bus/messages/cluster/chunkserver_master.h"
#include "bus/messages/cluster/log_seen.h"
#include "bus/messages/cluster/masters.h"
#include "chunkserver/disks/disk_set.h"
#include "chunkserver/disks/identity.h"
#include "chunkserver/heartbeat/master_link.h"
#include "chunkserver/heartbeat/master_memory.h"
#include "chunkserver/heartbeat/peer_latencies.h"
#include "chunkserver/heartbeat/session.h"

namespace gfs::chunkserver {

class HeartbeatLoop final : public MasterLink {
 public:
  struct Settings {
    std::vector<bus::Address> masters;
    std::string control, data;  // as advertised; a wildcard stands for the address of this machine
    std::string rack, name;
  };

  HeartbeatLoop(bus::Endpoint& endpoint, Disk& disk, DiskSet& disks, Session& session, MasterMemory& memory,
                Identity identity, Settings settings);

  // Runs until an error that this server cannot go on with.
  Task<> run();
  // Tells the master that this server stops; waits 500 ms at most. `broken`: it cannot go on. Then that is no goodbye,
  // after which the master would wait long for its return, but the last news of its disks.
  Task<> leave(bool broken);
  // The set of replicas has changed at once (a disk was lost or came back): registers with a new session and reports
  // everything again.
  void report_again() { changed_ = true; }

  std::int64_t master_now() const override;
  std::int64_t master_says() const override;
  std::int64_t append_now() const override { return master_says() + append_lead_ms_; }
  void report_future_appends(std::int64_t time_ms) override { appended_ms_ = std::max(appended_ms_, time_ms); }
  std::int64_t epoch_since() const override { return memory_.epoch_since_ms(); }
  Task<bus::FindChunk::Reply> find_chunk(ChunkHandle handle) override;
  Task<Version> report_member(ChunkHandle handle, Version version, ServerId member, bool by_itself,
                              Error error) override;
  Task<> report_sealed(ChunkHandle handle, Version version, std::uint64_t length) override;
  Task<bus::ReportWritten::Reply> report_written(std::vector<bus::ReportWritten::Written> chunks) override;
  void report_damage(ChunkHandle handle, std::uint32_t block, std::string reason) override;
  void report_repaired(ChunkHandle handle) override;
  void note_latency(ServerId member, Duration took) override {
    latencies_.note(member, took, endpoint_.executor().now());
  }

  // Attends the masters that do not lead, for ever.
  Task<> attend();
  // Another master of the group leads from now on.
  Task<bus::Done> leader_changed(bus::LeaderChanged news, bus::Caller caller);

  // Answers any master of the cluster, this server's own one or not.
  Task<bus::AskLogSeen::Reply> log_seen(bus::AskLogSeen ask, bus::Caller caller);

  // unavailable: `from` is not the master that has registered this server.
  Result<> check_order(const bus::Peer& from) const;

  bool registered() const { return registered_; }
  // The master that leads, as far as known.
  const bus::Address& leader() const { return settings_.masters[at_]; }
  // Where others reach this machine, as far as known.
  std::string host() const;
  std::function<void()> on_registered;
  // Called with the session whose replicas the master is going to compare, or with nil if it does not do that.
  std::function<void(SessionId)> on_comparison = [](SessionId) {};
  // Called before the first answer from a later epoch of the master's log takes effect.
  std::function<void()> on_new_epoch;
  // Called when a master has answered as the leader.
  std::function<void(const bus::Address&)> on_leader;
  // Adds what other services have measured to a heartbeat; may be empty.
  std::function<void(bus::Heartbeat&)> add_measurements;

 private:
  Task<> join();
  Task<> say_hello();
  Task<> register_here();
  bus::RegisterServer registration() const;
  Task<> report_chunks();
  Task<> beat_during_report();
  Task<> report_damages();
  void queue(bus::ReportDamage damage);
  Task<bool> beat();
  // refused: the master's log is behind the position seen before.
  template <class Reply>
  Task<> follow(Reply reply);
  void note_ends();
  void move_on();
  // Goes on with the master at this address, which may be new.
  void turn_to(const bus::Address& address);
  void learn(const std::vector<std::string>& addresses);
  bus::Heartbeat heartbeat();
  Task<> attend(bus::Address master);
  Task<> pause(Duration time) { co_await endpoint_.executor().sleep(time); }
  // The task's result; cancelled if another master takes over meanwhile.
  template <class T>
  Task<T> unless_taken_over(Task<T> task);
  // A call to the master, with a deadline that follows how long such calls take.
  template <class M>
  Task<typename M::Reply> call(M ask);
  void heard(std::int64_t master_ms);
  bus::Peer master() const { return bus::Peer::at(settings_.masters[at_]); }

  bus::Endpoint& endpoint_;
  Disk& disk_;
  DiskSet& disks_;
  Session& session_;
  MasterMemory& memory_;
  Identity identity_;
  Settings settings_;

  std::size_t at_ = 0;
  bus::Bus::Ends ends_;      // of the connection to the master, the last one
  std::string master_host_;  // where others reach the master's machine
  std::string told_;         // host(), as registered
  bool accepted_ = false;    // this server is registered: it obeys this master's orders
  bool registered_ = false;  // and the master has the full report
  bool ever_registered_ = false;
  bool changed_ = false;
  bool taken_over_ = false;  // another master leads: no registration is needed ...
  bool report_due_ = false;  // ... but a full report
  std::function<void()> interrupt_;
  Duration lease_ = 60s;
  Duration interval_ = 1s;
  Instant last_beat_{};
  bus::AdaptiveTimeout call_time_{3s, 12s}, beat_time_{1s, 4s};
  std::size_t page_ = 4096;
  std::deque<bus::ReportDamage> damages_;
  int late_beats_ = 0;  // in a row
  PeerLatencies latencies_;
  struct {
    std::int64_t ms = 0;
    Instant at{};
  } said_;
  std::int64_t append_lead_ms_ = 0, appended_ms_ = 0;
  std::int64_t collected_goal_ = 0;  // kept for the next leader
  std::int64_t master_ms_ = 0;       // the master's time at its last answer ...
  Instant master_at_{};              // ... and our clock then
};

}  // namespace gfs::chunkserver
