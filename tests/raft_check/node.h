// Node: one master of a group in a test: a Raft, the contents of its entries, and its disk. It does what the driver does
// around a Raft, and checks by itself what can be seen from one master alone (invariants.h).
//
// A write counts as kept only after finish_write(). A power cut loses the write under way, or keeps any first part of it.
//
// Pure; copies are independent.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "master/consensus/raft/raft.h"
#include "tests/raft_check/invariants.h"

namespace gfs::master::raft {

// A message with the entries that travel beside it.
struct Packet {
  Message message;
  Entries entries;
};

void describe(const Entries& entries, const NameOf& name, Numbers& out);
std::string text(const Message& message);

class Node {
 public:
  struct Disk {
    Vote vote;
    Entries log;                   // also what is only in the checkpoint
    std::uint64_t begin = 0;       // entries up to here are only there
    std::uint64_t checkpoint = 0;  // it holds the entries up to this one
    Members first_members;         // those before the first entry that sets them
  };

  // `members`: of the group at its beginning. Empty: this one waits until a group takes it in.
  Node(MasterId self, Members members, Settings settings);

  // Starts from what is on the disk. `commit`: what it remembers of the committed index.
  void start(std::uint64_t seed, Instant now, std::uint64_t commit = 0);
  // `parts` of the write under way (vote, cut, each entry) are on the disk.
  void cut_power(std::size_t parts = 0);
  std::size_t parts() const;

  void tick(Instant now);
  void campaign(Instant now);
  void receive(const Packet& packet, Instant now);
  Result<std::uint64_t> propose(std::uint64_t value);
  Result<std::uint64_t> propose(Members members);
  Result<> hand_over(MasterId to, Instant now);
  void step_down(Instant now);
  void begin_write();
  void finish_write(Instant now);
  // What it has to say. `most`: entries in a message.
  std::vector<Packet> send(Instant now, std::uint64_t most = 1000);

  // Makes a checkpoint of all that is committed, and drops the entries before its last `trailing` ones.
  void compact(std::uint64_t trailing);
  // Fetches the checkpoint that it wants from `source`, if that one has it.
  bool fetch(const Node& source, Instant now);

  MasterId id() const { return self_; }
  bool up() const { return raft_.has_value(); }
  const Raft& raft() const { return *raft_; }
  const Entries& log() const { return log_; }
  const Disk& disk() const { return disk_; }
  bool writes() const { return write_.has_value(); }
  // What is wrong here, or nothing.
  const std::string& wrong() const { return wrong_; }
  View view(Instant now) const;
  // All that decides what it will do, besides time.
  void describe(const NameOf& name, Numbers& out) const;

 private:
  struct Write {
    Raft::Write parts;
    Entries entries;
  };

  void step(const std::function<void()>& change);
  void blame(std::string wrong);
  Members members_at(std::uint64_t index) const;

  MasterId self_;
  Settings settings_;
  Disk disk_;
  std::optional<Raft> raft_;
  Entries log_;
  std::optional<Write> write_;
  std::string wrong_;
};

}  // namespace gfs::master::raft
