// Witnesses: what the chunkservers have seen of the log, held against the log of this member of a group.
//
// A chunkserver only hears of committed entries. A master that lacks one could not win an election anyway, unless a
// majority has lost entries, as when a disk is restored from an image. So such a master does not stand for election,
// which leaves the way open for the master that has them. If it leads already, it serves no clients.
//
// Pure: time is an argument. Owned by RaftDriver.
#pragma once

#include <map>
#include <optional>

#include "bus/messages/log_position.h"
#include "master/log/consensus/raft/raft.h"

namespace gfs::master {

class Witnesses {
 public:
  struct Seen {
    ServerId server;
    bus::LogPosition position;
    Instant since{};  // when the server first reported this position
  };

  // `window`: how long after its last message a server counts as heard.
  Witnesses(const raft::Raft& raft, std::uint64_t epoch, Duration window)
      : raft_(raft), epoch_(epoch), window_(window) {}

  void note(ServerId server, const bus::LogPosition& seen, Instant now);
  // The server has sent a message of its own accord, so it can reach this master.
  void note_heard(ServerId server, Instant now) { heard_[server] = now; }
  // Drops the servers for which `gone` is true.
  template <class Gone>
  void forget(Gone gone) {
    std::erase_if(unconfirmed_, [&](const auto& one) { return gone(one.first); });
    std::erase_if(heard_, [&](const auto& one) { return gone(one.first); });
  }

  bool lacks(const bus::LogPosition& seen) const;
  // A server that has seen an entry that this log lacks, and has said so by `reported_by`.
  std::optional<Seen> ahead(Instant reported_by = Instant::max()) const;
  bool hears(ServerId server, Instant now) const;
  std::uint32_t heard(Instant now) const;

 private:
  const raft::Raft& raft_;
  const std::uint64_t epoch_;
  const Duration window_;
  std::map<ServerId, Seen> unconfirmed_;  // positions that were not committed here when they were reported
  std::map<ServerId, Instant> heard_;
};

}  // namespace gfs::master
