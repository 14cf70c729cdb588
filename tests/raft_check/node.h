// Node: one master in a test: a Raft, the contents of its entries, and its disk. It plays the role of the driver, and
// checks the invariants that concern a single master (invariants.h).
//
// A write is durable only after finish_write(). A power failure keeps an arbitrary prefix of the write in progress.
//
// Pure; copies are independent.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "master/log/consensus/raft/raft.h"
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
    Entries log;                   // includes the entries in the checkpoint
    std::uint64_t begin = 0;       // entries up to here are only in the checkpoint
    std::uint64_t checkpoint = 0;  // the last entry in the checkpoint
    Members first_members;         // the membership before the first change
  };

  // `members` is the initial membership. If it is empty, this master waits to be added to a group.
  Node(MasterId self, Members members, Settings settings);

  // Starts from what is on the disk. `commit`: what it remembers of the committed index.
  void start(std::uint64_t seed, Instant now, std::uint64_t commit = 0);
  // Keeps the first `parts` parts of the write in progress. The parts are the vote, the truncation and each entry.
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
  // Returns the outgoing messages, each with up to `most` entries.
  std::vector<Packet> send(Instant now, std::uint64_t most = 1000);

  // Makes a checkpoint of all that is committed, and drops the entries before its last `trailing` ones.
  void compact(std::uint64_t trailing);
  // Fetches the wanted checkpoint if `source` has it.
  bool fetch(const Node& source, Instant now);

  MasterId id() const { return self_; }
  bool up() const { return raft_.has_value(); }
  const Raft& raft() const { return *raft_; }
  const Entries& log() const { return log_; }
  const Disk& disk() const { return disk_; }
  bool writes() const { return write_.has_value(); }
  // The violated invariant, or an empty string.
  const std::string& wrong() const { return wrong_; }
  View view(Instant now) const;
  // Encodes all state that determines the future behaviour, except time.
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
