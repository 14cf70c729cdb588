#include "master/log/failed_start.h"

#include <set>

#include "base/disk/small_file.h"
#include "base/log.h"
#include "base/probe.h"
#include "bus/monitoring/directory_fault.h"
#include "master/log/log_part.h"

namespace gfs::master {

namespace {

// Returns 0 if the id is lost.
Task<MasterId> find_own_id(LogPart* part) {
  const auto place = co_await part->votes.load(part->identity.cluster, true).outcome();
  if (const std::optional<GroupPlace> found = place.value_or(std::nullopt)) co_return found->self;
  co_return (co_await part->log_end.load(part->identity.epoch)).self;
}

Task<std::vector<bus::Address>> find_other_masters(LogPart* part, MasterId self) {
  const Settings& settings = part->settings;
  std::vector<bus::Address> all = co_await load_masters(part->disk);
  if (all.empty() && settings.keys != nullptr) all = settings.keys->masters();
  if (all.empty()) {
    for (const bus::MasterInfo& one : part->state.masters()) {
      if (one.id != self) all.push_back(one.address);
    }
  }
  all.push_back(settings.join);
  std::set<bus::Address> seen{bus::Address(), settings.listen.control, settings.advertise};
  std::erase_if(all, [&seen](const bus::Address& one) { return !seen.insert(one).second; });
  co_return all;
}

}  // namespace

Task<bool> handle_failed_start(LogPart* part, Error why) {
  const Settings& settings = part->settings;
  Disk& disk = part->disk;
  if (settings.recover_alone || settings.format || settings.restore || why.code == Code::in_use) co_return fail(why);
  // The other masters have a better log than `log repair` would leave.
  if (part->identity.grouped && is_damage(why)) why.advice.clear();
  Mending mending{part->identity.cluster, {}, {}, false};
  if (part->identity.grouped) mending.before = (co_await find_own_id(part).outcome()).value_or(MasterId());
  mending.masters = (co_await find_other_masters(part, mending.before).outcome()).value_or(mending.masters);
  part->endpoint.set_cluster(mending.cluster);
  co_await bus::report_failed_start(part->endpoint, mending.masters, hex(mending.before), why);
  if (!is_damage(why) || !part->identity.grouped) co_return fail(why);
  if (mending.before.value == 0) {
    co_return fail(why.code,
                   "{}. Remove this master from the group, empty the directory, and let it join again; if all other "
                   "masters are lost, use --recover-alone",
                   why.message);
  }
  if (mending.masters.empty())
    co_return fail(why.code, "{}; with --join ADDRESS of another master it gets everything from there", why.message);
  if (const Duration delay = co_await mending_delay(disk); delay > 0s) {
    log::error("directory_damaged_again", {{"why", why.text()}, {"wait_s", to_ms(delay) / 1000}});
    co_await part->executor.sleep(delay);
  }
  // Unless the other masters have a leader, this directory may hold the only copy of some entries.
  const Newcomer newcomer{mending.masters, mending.cluster, mending.before, {}};
  const Result<> replaceable = co_await ask_to_replace(part->endpoint, newcomer).outcome();
  if (!replaceable) {
    why.message += "; the other masters cannot replace it now: " + replaceable.error().text();
    if (replaceable.error().code != Code::unavailable) co_return fail(why);
    log::error("waits_for_masters",
               {{"why", why.text()}, {"try", "start them; if they are lost, see docs/operations/recovery.md"}});
    co_return false;
  }
  PROBE("a damaged master gets everything from the others");
  log::error("directory_damaged",
             {{"why", why.text()}, {"kept", "damaged"}, {"then", "the other masters have it all"}});
  co_await begin_mending(disk, std::move(mending));
  co_return true;
}

}  // namespace gfs::master
