#include "tests/sim/cluster/group_operator.h"

#include <algorithm>

#include "base/probe.h"
#include "tests/sim/cluster/hardware.h"

namespace gfs::sim {

namespace {

constexpr Duration kLook = 200ms;
constexpr Duration kHeard = 1s;
constexpr std::uint64_t kLagMax = 100;  // there are always new entries

}  // namespace

GroupOperator::GroupOperator(SimExecutor& world, bus::SimNetwork& network, Cluster& cluster, const Plan& plan)
    : cluster_(cluster),
      plan_(plan),
      node_(world),
      random_(plan.seed + 0x09e7a702),
      keys_(load_keyring(cluster.admin_key())),
      bus_(network, node_, "operator"),
      filesystem_(node_, random_, bus_, with_keys(operator_settings(plan), bus_, keys_)) {}

Task<bool> GroupOperator::is_whole() {
  const Result<bus::ListMasters::Reply> group = co_await filesystem_.masters().outcome();
  const std::int64_t heard_max = to_ms(allow_for(plan_, kHeard, 2));
  co_return group && group->masters.size() == static_cast<std::size_t>(plan_.masters) &&
      std::ranges::all_of(group->masters, [heard_max](const bus::ListMasters::Master& one) {
        return one.role == "leader" ||
               (one.role == "follower" && one.heard_ms >= 0 && one.heard_ms < heard_max && one.lag <= kLagMax);
      });
}

Task<> GroupOperator::until_whole() {
  while (replacing_ || !co_await is_whole()) co_await node_.sleep(kLook);
}

void GroupOperator::replace(int number) {
  if (std::exchange(replacing_, true)) return;
  tasks_.spawn(exchange(number), [this](Result<>) { replacing_ = false; });
}

Task<> GroupOperator::while_others_are_intact(Task<> fault) {
  if (std::exchange(replacing_, true)) co_return;
  if (co_await is_whole()) {
    co_await std::move(fault);
    while (!co_await is_whole()) co_await node_.sleep(kLook);
  }
  replacing_ = false;
}

void GroupOperator::transfer() {
  tasks_.spawn(filesystem_.transfer_lead(""), [](const Result<std::string>& led) {
    if (led) PROBE("an operator let another master lead");
  });
}

Task<> GroupOperator::exchange(int number) {
  if (!co_await is_whole()) co_return;
  if (random_.chance(0.5)) {
    cluster_.damage_master(number);  // the master recovers without an operator
    while (cluster_.damaged(number) || !co_await is_whole()) co_await node_.sleep(kLook);
    co_return;
  }
  PROBE("the disk of a master was lost for good");
  cluster_.lose_master(number);
  Result<> removed = fail(Code::unavailable, "not yet");
  while (!removed && removed.error().code != Code::not_found) {
    co_await node_.sleep(random_.jitter(5s));
    removed = co_await filesystem_.remove_master(master_address(number)).outcome();
  }
  cluster_.replace_master(number);
  while (!co_await is_whole()) co_await node_.sleep(kLook);
}

}  // namespace gfs::sim
