// What must hold in a group of masters at every moment, whatever was lost, repeated, reordered or restarted:
//
//   one leader           no term has two leaders
//   append-only          a leader never removes or replaces an entry of its log
//   log matching         two logs with the same term at an index are the same up to there
//   completeness         a leader has every entry that was committed in an earlier term
//   committed            committed entries never change, and are the same everywhere
//   durable              what a leader commits is on the disks of a majority of the voters
//   votes                a vote never changes within its term, and is not sent before it is durable
//   leases               while a leader has its lease no later leader exists, and it knows all that is committed
//   confirmed            at the time that a leader calls confirmed no later leader existed
//
// Call check() after every step of the group, and step() for the master that made it. Both return the violation, or an
// empty string. Used by unit tests, tests/raft_check and the simulators.
#pragma once

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "master/log/consensus/raft/raft.h"
#include "tests/raft_check/entry.h"

namespace gfs::master::raft {

// One master.
struct View {
  MasterId id;
  const Raft* raft = nullptr;     // null while it is down
  const Entries* log = nullptr;   // what it has in memory
  const Entries* disk = nullptr;  // the entries that would survive a power failure
  Instant now{};                  // by its own clock
  Instant confirmed{};            // raft->confirmed(now), as true time
};

// The state of a master before a step.
struct Before {
  std::uint64_t term = 0, last = 0, chain = 0;
  bool leads = false;

  static Before of(const Raft& raft, const Entries& log) {
    return {raft.term(), log.size(), chain_at(log, log.size()), raft.leads()};
  }
};

class Invariants {
 public:
  struct Committed {
    Entry entry;
    std::uint64_t term = 0;  // of the leader that committed it
  };
  struct Reign {
    MasterId leader;
    Instant since{};  // true time
  };

  static std::string step(const Before& before, const Raft& raft, const Entries& log) {
    if (raft.term() < before.term) return "the term went back";
    if (!before.leads || !raft.leads() || raft.term() != before.term) return {};
    if (log.size() < before.last || chain_at(log, before.last) != before.chain) return "a leader changed its own log";
    return {};
  }

  // Checks an outgoing message against the vote on the sender's disk.
  static std::string sent(const Message& message, const Vote& disk) {
    if (message.trial) return {};
    if (message.term > disk.term) return "others hear of a term that is not on the disk";
    const bool grants = message.kind == Message::Kind::vote && message.granted;
    const bool asks = message.kind == Message::Kind::ask_vote;
    if (message.term < disk.term || (!grants && !asks)) return {};
    return disk.given == (grants ? message.to : message.from) ? "" : "others hear of a vote that is not on the disk";
  }

  static std::string voted(const Vote& before, const Vote& after) {
    if (after.term < before.term) return "the term on the disk went back";
    const bool changed = after.term == before.term && before.given.value != 0 && after.given != before.given;
    return changed ? "a vote changed within its term" : "";
  }

  std::string check(const std::vector<View>& masters, Instant now) {
    for (const View& one : masters) {
      if (!one.raft) continue;
      if (std::string wrong = commit(one, masters); !wrong.empty()) return wrong;
    }
    for (const View& one : masters) {
      if (!one.raft) continue;
      if (std::string wrong = match(one, masters); !wrong.empty()) return wrong;
      if (!one.raft->leads()) continue;
      if (std::string wrong = lead(one, now); !wrong.empty()) return wrong;
      if (std::string wrong = lease(one, masters); !wrong.empty()) return wrong;
    }
    return {};
  }

  // Encodes all state that affects later checks, except time.
  void describe(const NameOf& name, Numbers& out) const {
    for (const Committed& one : committed_) {
      out.insert(out.end(), {one.term, one.entry.term, one.entry.value, one.entry.members != nullptr});
      if (one.entry.members) raft::describe(*one.entry.members, name, out);
    }
    for (const auto& [term, reign] : reigns_) out.insert(out.end(), {term, name(reign.leader)});
  }

  const std::vector<Committed>& committed() const { return committed_; }
  const std::map<std::uint64_t, Reign>& reigns() const { return reigns_; }

 private:
  std::string commit(const View& one, const std::vector<View>& masters) {
    const std::uint64_t commit = one.raft->commit();
    if (commit > one.log->size()) return fmt::format("{} committed entries that it does not have", one.id.value);
    const std::uint64_t known = std::min<std::uint64_t>(commit, committed_.size());
    if (known > 0 && committed_[known - 1].entry.chain != chain_at(*one.log, known))
      return fmt::format("{} has another committed entry {} than others had", one.id.value, known);
    if (commit == known) return {};
    for (std::uint64_t index = known; index < commit; ++index)
      committed_.push_back({(*one.log)[index], one.raft->term()});
    if (!one.raft->leads()) return {};
    std::size_t durable = 0;
    for (const View& other : masters) {
      const bool has = other.disk->size() >= commit && chain_at(*other.disk, commit) == chain_at(*one.log, commit);
      if (has && one.raft->members().votes(other.id)) ++durable;
    }
    if (durable >= one.raft->members().majority()) return {};
    return fmt::format("{} committed entry {}, which is on {} disks only", one.id.value, commit, durable);
  }

  std::string lead(const View& one, Instant now) {
    const std::uint64_t term = one.raft->term();
    const Reign& reign = reigns_.try_emplace(term, Reign{one.id, now}).first->second;
    if (reign.leader != one.id) return fmt::format("{} and {} lead in term {}", reign.leader.value, one.id.value, term);
    std::uint64_t known = committed_.size();
    while (known > 0 && committed_[known - 1].term > term) --known;
    if (known == 0) return {};
    if (one.log->size() >= known && chain_at(*one.log, known) == committed_[known - 1].entry.chain) return {};
    return fmt::format("{} leads in term {} without the committed entry {}", one.id.value, term, known);
  }

  static std::string match(const View& one, const std::vector<View>& masters) {
    for (const View& other : masters) {
      if (!other.raft || other.id <= one.id) continue;
      std::uint64_t index = std::min(one.log->size(), other.log->size());
      while (index > 0 && (*one.log)[index - 1].term != (*other.log)[index - 1].term) --index;
      if (chain_at(*one.log, index) != chain_at(*other.log, index))
        return fmt::format("{} and {} differ before entry {} of the same term", one.id.value, other.id.value, index);
    }
    return {};
  }

  std::string lease(const View& one, const std::vector<View>& masters) const {
    const std::uint64_t term = one.raft->term();
    if (one.raft->has_lease(one.now)) {
      for (const View& other : masters) {
        if (other.raft && other.raft->leads() && other.raft->term() > term)
          return fmt::format("{} leads while {} has its lease", other.id.value, one.id.value);
      }
      if (one.raft->commit() < committed_.size())
        return fmt::format("{} has its lease, and does not know what was committed", one.id.value);
    }
    for (auto next = reigns_.upper_bound(term); next != reigns_.end(); ++next) {
      if (one.confirmed > next->second.since)
        return fmt::format("{} calls itself confirmed after {} led", one.id.value, next->second.leader.value);
    }
    return {};
  }

  std::vector<Committed> committed_;
  std::map<std::uint64_t, Reign> reigns_;  // by term
};

}  // namespace gfs::master::raft
