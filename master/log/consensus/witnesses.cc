#include "master/log/consensus/witnesses.h"

#include <algorithm>

#include "base/mutant.h"

namespace gfs::master {

void Witnesses::note(ServerId server, const bus::LogPosition& seen, Instant now) {
  if (seen.index <= raft_.commit() && !lacks(seen)) {
    unconfirmed_.erase(server);
    return;
  }
  Seen& known = unconfirmed_[server];
  if (known.position != seen) known = {server, seen, now};
}

// A leader reports a position only after an entry of its own term is committed, so the term is that of the entry.
bool Witnesses::lacks(const bus::LogPosition& seen) const {
  if (seen.epoch != epoch_ || seen.index == 0 || MUTANT("higher_term_is_ahead")) return false;
  const raft::TermLog& log = raft_.log();
  if (seen.index <= log.base()) return seen.term > log.term_at(log.base());
  return log.term_at(seen.index) != seen.term;
}

std::optional<Witnesses::Seen> Witnesses::ahead(Instant reported_by) const {
  for (const auto& [server, seen] : unconfirmed_) {
    if (seen.since <= reported_by && lacks(seen.position)) return seen;
  }
  return std::nullopt;
}

bool Witnesses::hears(ServerId server, Instant now) const {
  const auto found = heard_.find(server);
  return found != heard_.end() && now - found->second < window_;
}

std::uint32_t Witnesses::heard(Instant now) const {
  return static_cast<std::uint32_t>(
      std::ranges::count_if(heard_, [&](const auto& one) { return now - one.second < window_; }));
}

}  // namespace gfs::master
