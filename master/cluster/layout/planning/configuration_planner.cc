#include "master/cluster/layout/planning/configuration_planner.h"

#include <algorithm>

namespace gfs::master {

namespace {

bool cannot_stay(const MemberStatus& member) {
  return member.standing == Standing::missing || member.standing == Standing::away ||
         member.standing == Standing::failing;
}

template <class Condition>
std::size_t count(const std::vector<MemberStatus>& members, Condition condition) {
  return static_cast<std::size_t>(std::count_if(members.begin(), members.end(), condition));
}

bool contains(const std::vector<ServerId>& servers, ServerId server) {
  return std::find(servers.begin(), servers.end(), server) != servers.end();
}

std::string defects(const std::vector<MemberStatus>& members) {
  std::string text;
  for (const MemberStatus& member : members) {
    if (!member.why.empty())
      text += fmt::format("{}server {}: {}", text.empty() ? "" : "; ", member.server, member.why);
  }
  return text;
}

struct Choice {
  bool keep_all = false;  // no better member can be had
  bool salvage = false;
  bool damaged_stay = false;  // no member is known to be sound
  bool in_doubt_go = false;
  bool goes(const MemberStatus& member) const {
    if (keep_all) return false;
    if (member.standing == Standing::damaged) return !damaged_stay;
    return cannot_stay(member) || (in_doubt_go && member.standing == Standing::in_doubt);
  }
};

// Whether members may go, and whether damaged ones, or ones in doubt, become the source.
Result<Choice> choose_source(const Situation& situation) {
  const std::vector<MemberStatus>& members = situation.members;
  auto counting = [&](Standing standing) {
    return count(members, [&](const MemberStatus& one) { return one.counts && one.standing == standing; });
  };
  if (situation.unwritten || counting(Standing::sound) > 0) return Choice{};
  const bool gone = std::any_of(members.begin(), members.end(),
                                [](const MemberStatus& one) { return one.counts && cannot_stay(one); });
  if (counting(Standing::unknown) > 0) {
    if (!gone) return Choice{.damaged_stay = true};  // the primary will learn what they hold
    return fail(Code::unavailable, "no member has reported yet that is not in doubt ({})", defects(members));
  }
  const bool others = situation.absent || counting(Standing::away) + counting(Standing::failing) > 0;
  const std::size_t damaged = counting(Standing::damaged);
  if (damaged > 0 && (!others || situation.waited))
    return Choice{.damaged_stay = true, .in_doubt_go = damaged >= situation.minimum};
  if (damaged > 0) {
    return fail(Code::unavailable, "only members with bad blocks, or less, are here: the others are waited for ({})",
                defects(members));
  }
  if (counting(Standing::in_doubt) == 0) {
    if (!others) return Choice{.keep_all = true};  // all are missing
    return fail(Code::unavailable, "no member that holds the chunk is available ({})", defects(members));
  }
  if (situation.salvage) return Choice{.salvage = true};
  if (!others || situation.waited) return Choice{.salvage = true};
  return fail(Code::unavailable,
              "only members that may have lost bytes in a power cut are here: the others are waited for ({})",
              defects(members));
}

std::size_t least(const Situation& situation) { return std::max({situation.goal, situation.minimum, std::size_t{1}}); }

// All members are sound, and there are more than the goal.
bool has_surplus(const Situation& situation) {
  const bool sound = std::ranges::all_of(situation.members, [](const MemberStatus& one) {
    return one.counts && one.up && one.standing == Standing::sound;
  });
  return sound && !situation.unwritten && situation.settled && situation.new_member.nil() &&
         situation.members.size() > least(situation);
}

// A draining primary may acknowledge alone: it cannot go before another member is primary.
bool hands_over(const Situation& situation) {
  const bool stuck = std::ranges::any_of(situation.members, [&](const MemberStatus& one) {
    return one.leaving && one.server == situation.primary && contains(situation.lone, one.server);
  });
  const bool others = std::ranges::any_of(situation.members, [](const MemberStatus& one) { return !one.leaving; });
  return stuck && others && has_surplus(situation);
}

// The members above the goal, where all are sound: first those that drain, then the last one of the rack that has most
// members. Never the primary (unless it drains), nor a member that may acknowledge alone.
std::vector<ServerId> surplus(const Situation& situation) {
  if (!has_surplus(situation)) return {};
  std::vector<MemberStatus> kept = situation.members;
  std::vector<ServerId> dropped;
  auto may_go = [&](const MemberStatus& one) {
    return one.server != situation.wanted_primary && (one.leaving || one.server != situation.primary) &&
           !contains(situation.lone, one.server);
  };
  auto neighbours = [&](const MemberStatus& one) {
    return std::pair(one.leaving, std::ranges::count(kept, one.rack, &MemberStatus::rack));
  };
  while (kept.size() > least(situation)) {
    auto worst = kept.end();
    for (auto one = kept.begin(); one != kept.end(); ++one) {
      if (may_go(*one) && (worst == kept.end() || neighbours(*one) >= neighbours(*worst))) worst = one;
    }
    if (worst == kept.end()) break;
    // While a draining member cannot go yet, no other goes in its place.
    const bool drains = std::ranges::any_of(kept, &MemberStatus::leaving);
    if (drains && !worst->leaving) break;
    dropped.push_back(worst->server);
    kept.erase(worst);
  }
  return dropped;
}

// 0 is the best primary; nothing: it cannot be primary.
std::optional<int> rank(const MemberStatus& member, const Situation& situation) {
  if (!member.up || (!member.counts && !situation.unwritten) || cannot_stay(member)) return std::nullopt;
  int rank = member.server == situation.wanted_primary ? 0 : member.server == situation.primary ? 1 : 2;
  if (member.slow) rank += 3;
  if (member.leaving) rank += 6;  // after those that stay
  if (member.server == situation.unwanted_primary) rank += 12;
  if (member.standing == Standing::damaged) rank += 24;
  if (member.standing == Standing::in_doubt) rank += 48;
  return rank;
}

// Names the full members if they would be enough. A client without a deadline then stops waiting, as for a new chunk.
Error too_few_members(const Situation& situation, const NextConfiguration& next) {
  Error error{Code::not_enough_servers,
              fmt::format("{} of {} members can be written to, {} are needed ({})", next.members.size(),
                          situation.members.size(), situation.minimum, next.why),
              {}};
  for (const MemberStatus& member : situation.members) {
    if (member.full && contains(next.dropped, member.server))
      error.why.push_back({fmt::format("server {}", member.server), "its disks are full", Code::no_space});
  }
  if (next.members.size() + error.why.size() < situation.minimum) error.why.clear();
  return error;
}

}  // namespace

Result<std::optional<NextConfiguration>> plan_configuration(const Situation& situation) {
  Result<Choice> choice = choose_source(situation);
  if (!choice) return fail(std::move(choice));
  const std::vector<ServerId> above_goal = surplus(situation);
  auto goes = [&](const MemberStatus& member) { return choice->goes(member) || contains(above_goal, member.server); };
  const bool any_goes = std::any_of(situation.members.begin(), situation.members.end(), goes);
  const bool resyncs = std::any_of(situation.members.begin(), situation.members.end(), [](const MemberStatus& one) {
    return one.standing == Standing::in_doubt && !one.stale;
  });
  const bool wanted = hands_over(situation) || situation.renew || !situation.wanted_primary.nil() ||
                      !situation.unwanted_primary.nil() || !situation.new_member.nil();
  const bool salvages = choice->salvage && !situation.salvage;
  if (!any_goes && !resyncs && !wanted && !salvages) return std::optional<NextConfiguration>();

  NextConfiguration next;
  next.salvage = choice->salvage;
  next.why = defects(situation.members);
  std::vector<MemberStatus> kept;
  for (const MemberStatus& member : situation.members) {
    if (goes(member)) {
      next.dropped.push_back(member.server);
      continue;
    }
    kept.push_back(member);
    next.members.push_back(member.server);
    if (!member.counts) next.joining.push_back(member.server);
  }
  auto add = [&](ServerId server) {
    if (server.nil() || contains(next.members, server)) return;
    next.members.push_back(server);
    if (!situation.unwritten) next.joining.push_back(server);
    std::erase(next.dropped, server);
    kept.push_back(MemberStatus{.server = server, .counts = false});
  };
  add(situation.new_member);
  // Members of an unwritten chunk hold nothing, so it gets all it should have. Others get only the learners they need.
  const std::size_t wanted_members = situation.unwritten ? situation.goal : situation.minimum;
  for (ServerId learner : situation.learners) {
    if (next.members.size() < wanted_members) add(learner);
  }
  if (next.members.size() < situation.minimum) return fail(too_few_members(situation, next));
  std::optional<int> best;
  for (const MemberStatus& member : kept) {
    std::optional<int> one = rank(member, situation);
    if (choice->keep_all && !one && member.up && member.counts) one = 96;
    if (!one || (best && *best <= *one)) continue;
    best = one;
    next.primary = member.server;
  }
  if (!best) return fail(Code::unavailable, "no member that holds the chunk has registered yet ({})", next.why);
  return std::optional(std::move(next));
}

}  // namespace gfs::master
