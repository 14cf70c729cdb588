#include "tests/sim/guarantees/objects/objects_run.h"

#include "tests/sim/cluster/hardware.h"
#include "tests/sim/guarantees/objects/interrupted_upload.h"
#include "tests/sim/guarantees/objects/object_users.h"
#include "tests/sim/guarantees/objects/page_user.h"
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

class Buckets final : public Feature {
 public:
  Buckets(Stage& stage, mounts::SystemCalls& mount) : stage_(stage), mount_(mount), gateways_(stage) {}

  Task<> start(TaskGroup&) override {
    co_await add_bucket();
    co_await during_outage();
    co_await after_outage();
  }

  Task<> during_outage() override {
    TaskGroup running;
    for (int i = 0; i < kBucketUsers; ++i) running.spawn(use_bucket(stage_, buckets_.back()));
    co_await running.idle();
  }

  Task<> after_outage() override {
    if (buckets_.back().events() > 0) co_await add_bucket();
  }

  Task<> check() override {
    co_await stage_.op.pause(25s);  // late reports of primaries must not change an ETag
    for (ObjectUsers& users : buckets_)
      co_await stage_.op.command("check the objects", std::bind_front(&ObjectUsers::check, &users));
  }

  Task<std::uint64_t> run() {
    for (int round = 0; round < kBucketRounds; ++round) {
      co_await add_bucket();
      TaskGroup running;
      running.spawn(during_outage());
      co_await disturb_gateways(stage_, gateways_);
      co_await running.idle();
      if (round == 0) co_await upload_across_power_cut(stage_, gateways_, "/bucket0/interrupted");
    }
    co_await check();
    co_await use_page_across_power_cut(stage_, gateways_);
    std::uint64_t events = 0;
    for (const ObjectUsers& users : buckets_) events += users.events();
    co_return events;
  }

 private:
  Task<> add_bucket() {
    const S3Request create{"PUT", fmt::format("/bucket{}", buckets_.size())};
    const auto create_bucket = [&](client::Filesystem&) -> Task<> {
      const s3::HttpResponse made = co_await gateways_.send(create);
      if (made.status != 200 && made.status != 409) co_await fail(Code::unavailable, "{}", made.body);
    };
    co_await stage_.op.command("create a bucket", create_bucket);
    buckets_.emplace_back(stage_, gateways_, mount_, create.target);
  }

  Stage& stage_;
  mounts::SystemCalls& mount_;
  Gateways gateways_;
  std::deque<ObjectUsers> buckets_;
};

}  // namespace

Task<std::uint64_t> store_objects(Stage& stage) {
  Writers writers(stage);
  Buckets buckets(stage, writers.mount());
  co_return co_await buckets.run();
}

std::unique_ptr<Feature> buckets_in_use(Stage& stage, mounts::SystemCalls& mount) {
  return std::make_unique<Buckets>(stage, mount);
}

}  // namespace gfs::sim::guarantees
