#include "tests/master/log/consensus/raft/random_fixture.h"

#include <algorithm>
#include <vector>

#include "tests/master/log/consensus/raft/group_fixture.h"

namespace gfs::master::raft {

namespace {

constexpr std::uint64_t kMastersMax = 6;

class Run {
 public:
  explicit Run(std::uint64_t seed)
      : random_(seed), group_(random_.chance(0.2) ? 1 : random_.between(2, 5), Settings{}, random_.next()) {
    set_clocks();
    if (random_.chance(0.8)) {
      group_.faults.lost = random_.unit() * 0.2;
      group_.faults.repeated = random_.unit() * 0.2;
      group_.faults.late = random_.unit() * 0.2;
      group_.faults.delay = Duration(random_.between(100'000, 20'000'000));
      group_.faults.write = Duration(random_.between(100'000, 50'000'000));
    }
  }

  RandomRun go() {
    const std::uint64_t steps = random_.between(20, 80);
    for (std::uint64_t i = 0; i < steps && group_.wrong().empty(); ++i) {
      group_.run(Duration(random_.between(1, random_.chance(0.2) ? 400 : 40)) * 1'000'000);
      disturb();
    }
    std::string wrong = group_.wrong();
    if (wrong.empty()) wrong = recover();
    return {wrong, group_.show(), group_.invariants().committed().size(), group_.invariants().reigns().size()};
  }

 private:
  // True speeds that differ by at most 1 %.
  void set_clocks() {
    for (std::uint64_t id : group_.ids())
      group_.set_clock(id, {random_.chance(0.5) ? 1 : 1.0099, Duration(1h) * random_.between(1, 9)});
  }

  std::uint64_t any() { return random_.pick(group_.ids()); }
  // Returns a master that considers itself the leader.
  std::uint64_t any_leader() {
    std::vector<std::uint64_t> leaders;
    for (std::uint64_t id : group_.ids()) {
      if (group_[id].up() && group_.raft(id).leads()) leaders.push_back(id);
    }
    return leaders.empty() ? 0 : random_.pick(leaders);
  }

  void disturb() {
    const std::uint64_t id = any(), leader = any_leader();
    switch (random_.below(14)) {
      case 0:
      case 1:
        if (group_[id].up()) return group_.crash(id, random_.below(group_[id].parts() + 1));
        return start(id);
      case 2:
        for (std::uint64_t each : group_.ids()) start(each);
        return;
      case 3:
        return group_.isolate(id);
      case 4:
        return group_.cut(id, any());
      case 5:
        return group_.connect();
      case 6:
        return group_.stick(id, random_.chance(0.3));
      case 7:
        if (group_[id].up()) group_.compact(id, random_.below(4));
        return;
      case 8:
        if (leader != 0) group_.hand_over(leader, id);
        return;
      case 9:
      case 10:
        if (leader != 0) change_members(leader);
        return;
      default:
        for (std::uint64_t i = random_.below(6); leader != 0 && i > 0; --i) group_.propose(leader, ++value_);
    }
  }

  void start(std::uint64_t id) {
    if (group_[id].up()) return;
    const std::uint64_t known = group_.invariants().committed().size();
    std::uint64_t commit = random_.chance(0.5) ? 0 : random_.below(known + 1);
    // The remembered commit index must be an entry that this master has in its committed form.
    const Entries& log = group_[id].disk().log;
    while (commit > 0 &&
           (commit > log.size() || chain_at(log, commit) != group_.invariants().committed()[commit - 1].entry.chain))
      --commit;
    group_.start(id, commit);
  }

  void change_members(std::uint64_t leader) {
    Members members = group_.raft(leader).members();
    const MasterId id{random_.between(1, kMastersMax)};
    if (members.votes(id)) {
      std::erase(members.voters, id);
      if (random_.chance(0.3)) members.learners.push_back(id);
    } else {
      if (!group_.has(id.value)) group_.create(id.value);
      std::erase(members.learners, id);
      (random_.chance(0.5) ? members.voters : members.learners).push_back(id);
    }
    std::ranges::sort(members.voters);
    std::ranges::sort(members.learners);
    group_.propose(leader, members);
  }

  // Without faults there is soon a leader, and what it accepts reaches all members.
  std::string recover() {
    group_.faults = {};
    group_.connect();
    for (std::uint64_t id : group_.ids()) {
      group_.stick(id, false);
      start(id);
    }
    std::string wrong;
    for (Duration waited{}; waited < 4s; waited += 100ms) {
      group_.run(100ms);
      if (!group_.wrong().empty()) return group_.wrong();
      wrong = works();
      if (wrong.empty()) return {};
    }
    return wrong;
  }

  // Proposes an entry, and waits for it.
  std::string works() {
    const std::uint64_t leader = group_.leader();
    if (leader == 0) return "no leader after 4 s without faults";
    const std::uint64_t index = group_.propose(leader, ++value_);
    group_.run(50ms);
    if (index == 0 || !group_.raft(leader).leads() || group_.raft(leader).commit() < index)
      return "the leader commits nothing after 4 s without faults";
    const Members& members = group_.raft(leader).members();
    for (std::uint64_t id : group_.ids()) {
      if (members.has({id}) && group_.raft(id).commit() < index)
        return fmt::format("{} does not follow after 4 s without faults", id);
    }
    return group_.wrong();
  }

  Random random_;
  Group group_;
  std::uint64_t value_ = 0;
};

}  // namespace

RandomRun random_run(std::uint64_t seed) { return Run(seed).go(); }

}  // namespace gfs::master::raft
