#include "tests/sim/guarantees/objects/objects_run.h"

#include "tests/sim/cluster/hardware.h"
#include "tests/sim/guarantees/objects/interrupted_upload.h"
#include "tests/sim/guarantees/objects/object_users.h"
#include "tests/sim/guarantees/writers.h"
#include "tests/sim/site/inspections.h"

namespace gfs::sim::guarantees {
namespace {

// Each round has its own bucket, so that a key has few changes with an unknown outcome.
constexpr int kBucketRounds = 2, kBucketUsers = 4, kActionsPerUser = 10;

Task<> use_bucket(Stage& stage, ObjectUsers& users) {
  const Instant end = stage.site.now() + stage.site.plan().faulty;  // bounds the cost of slow hardware
  for (int i = 0; i < kActionsPerUser && stage.site.now() < end; ++i) {
    (void)co_await users.act().outcome();
    co_await stage.pause(100ms);
  }
}

Task<> disturb_gateways(Stage& stage, Gateways& gateways) {
  Site& site = stage.site;
  for (int i = 0; i < 3; ++i) {
    co_await stage.pause(allow_for(site.plan(), 600ms, 10));
    if (stage.random.chance(0.5)) gateways.restart_one();
  }
  if (stage.random.chance(0.25)) co_return;
  const bool whole_site = stage.random.chance(0.5);
  const Daemon* chosen = stage.random.pick(site.members(bus::kMaster));
  for (const Daemon* master : site.members(bus::kMaster)) {
    if (whole_site || master == chosen) site.power_off(master->machine());
  }
  // The long outage outlasts the deadline of a gateway's requests.
  co_await stage.pause(whole_site && stage.random.chance(0.2) ? 2 * stage.client_settings().deadline : 10s);
  for (Machine& machine : site.machines()) site.power_on(machine);
  co_await check_whole(stage.op);
}

}  // namespace

Task<std::uint64_t> store_objects(Stage& stage) {
  Writers writers(stage);
  Gateways gateways(stage);
  std::deque<ObjectUsers> buckets;
  for (int round = 0; round < kBucketRounds; ++round) {
    const S3Request create{"PUT", fmt::format("/bucket{}", round)};
    const auto create_bucket = [&](client::Filesystem&) -> Task<> {
      const s3::HttpResponse made = co_await gateways.send(create);
      if (made.status != 200 && made.status != 409) co_await fail(Code::unavailable, "{}", made.body);
    };
    co_await stage.op.command("create a bucket", create_bucket);
    ObjectUsers& users = buckets.emplace_back(stage, gateways, writers.mount(), create.target);
    TaskGroup running;
    for (int i = 0; i < kBucketUsers; ++i) running.spawn(use_bucket(stage, users));
    co_await disturb_gateways(stage, gateways);
    co_await running.idle();
    if (round == 0) co_await upload_across_power_cut(stage, gateways, create.target + "/interrupted");
  }
  co_await stage.op.pause(25s);  // late reports of primaries must not change an ETag
  std::uint64_t events = 0;
  for (ObjectUsers& users : buckets) {
    co_await stage.op.command("check the objects", std::bind_front(&ObjectUsers::check, &users));
    events += users.events();
  }
  co_return events;
}

}  // namespace gfs::sim::guarantees
