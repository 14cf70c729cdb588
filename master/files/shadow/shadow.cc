#include "master/files/shadow/shadow.h"

#include <optional>
#include <utility>

#include "base/log.h"
#include "base/runtime/task_group.h"
#include "bus/endpoint.h"
#include "bus/messages/backup.h"
#include "bus/monitoring/node_metrics.h"
#include "bus/monitoring/node_service.h"
#include "bus/monitoring/status_json.h"
#include "bus/security/key_watch.h"
#include "master/cluster/servers/probes/takeover_check.h"
#include "master/files/shadow/shadow_service.h"

namespace gfs::master {

namespace {

constexpr Duration kAnswerLeaves = 200ms;

}  // namespace

struct Shadow::Parts {
  Parts(Executor& executor, Random& random, bus::Bus& bus_of, ShadowSettings settings_of)
      : bus(bus_of),
        settings(std::move(settings_of)),
        endpoint(executor, random, bus, {.role = bus::kShadow, .program = "gfs-master " GFS_VERSION}),
        kept(settings.disk == nullptr ? nullptr
                                      : std::make_unique<KeptCopy>(executor, *settings.disk, random, settings.kept)),
        follower(endpoint, settings.follower(), kept.get()),
        service(follower) {}

  Task<bus::PromoteShadow::Reply> promote(bus::PromoteShadow ask, bus::Caller caller);
  Task<bus::PromoteShadow::Reply> take_over(bool master_is_off);
  // unavailable: what is on the disk would not be the master's state.
  Result<> check_copy() const;
  void learn_keys();
  // Hears from the master which keys there are.
  void watch_keys();
  // refused: there may be another master.
  Task<TakeoverCheck> check_servers(bool master_is_off);
  // refused: a master answers.
  Task<> check_masters();

  bus::Bus& bus;
  const ShadowSettings settings;
  bus::Endpoint endpoint;
  const std::unique_ptr<KeptCopy> kept;  // null: it keeps nothing
  Follower follower;
  ShadowService service;
  bus::NodeService node{endpoint, settings.report};
  std::optional<bus::KeyWatch> key_watch;
  bus::Address listening;
  TaskGroup group, promotion;
};

Shadow::Shadow(Executor& executor, Random& random, bus::Bus& bus, ShadowSettings settings)
    : parts_(std::make_unique<Parts>(executor, random, bus, std::move(settings))) {}

Shadow::~Shadow() { stop(); }

Task<> Shadow::start() {
  Parts& parts = *parts_;
  parts.service.serve(parts.endpoint);
  parts.node.serve();
  parts.endpoint.serve<&Parts::promote>(parts);
  co_await parts.follower.open();
  // If the master is lost, only the copy knows the key of the admin who promotes this shadow.
  if (parts.follower.state() != nullptr) parts.learn_keys();
  parts.watch_keys();
  parts.endpoint.set_index([&parts] { return parts.follower.index(); });
  parts.endpoint.set_behind([&parts] { return to_ms(parts.follower.behind()); });
  bus::ListenAt at;
  at.control = parts.settings.listen;
  bus::ListenAt bound = co_await parts.bus.listen(at);
  parts.listening = bound.control;
  parts.service.set_address(parts.settings.advertise.empty() ? bound.control : parts.settings.advertise);
  parts.group.spawn(parts.follower.run(), [&parts](Result<> ended) {
    if (parts.settings.ended) parts.settings.ended(std::move(ended).error());
  });
  log::info("ready", {{"listen", bound.control},
                      {"follows", parts.settings.follow},
                      {"index", parts.follower.index()},
                      {"keeps", parts.kept ? "its copy on disk" : "nothing"}});
}

Task<bus::PromoteShadow::Reply> Shadow::Parts::promote(bus::PromoteShadow ask, bus::Caller) {
  if (!kept) {
    co_await fail(Code::refused,
                  "this shadow keeps nothing on disk, and cannot become the master: one with --data DIR can");
  }
  if (!promotion.empty()) co_await fail(Code::unavailable, "this shadow is about to become the master");
  // To its end, whatever becomes of the connection.
  co_return co_await detached(promotion, take_over(ask.master_is_off));
}

Task<> Shadow::Parts::check_masters() {
  const std::vector<bus::Address> masters = follower.masters();
  for (const bus::Address& one : masters) {
    bus::Hello hello{"gfs-master " GFS_VERSION};
    bus::CallOptions options;
    options.deadline = 1s;
    const Result<bus::Hello::Reply> said =
        co_await endpoint.call(bus::Peer::at(one), std::move(hello), options).outcome();
    if (said && said->cluster == endpoint.cluster())
      co_await fail(Code::refused, "the master at {} answers: stop it permanently first", one);
    if (!said && said.error().cause == Cause::other_protocol)
      co_await fail(Code::refused, "the master at {} runs another version, but answers: stop it permanently first",
                    one);
  }
}

// The servers that the state knows, as a master would.
void Shadow::Parts::learn_keys() {
  const KeyTable& table = follower.state()->keys();
  if (settings.keys == nullptr || table.empty()) return;
  std::vector<bus::Keyring::Known> known;
  for (const auto& [key, one] : table.all())
    known.push_back({{one.key, one.name, static_cast<bus::Role>(one.role), one.node, one.path}, one.addresses});
  settings.keys->set(std::move(known), table.open());
}

void Shadow::Parts::watch_keys() {
  if (settings.keys == nullptr) return;
  bus::KeyWatch::Following following;
  following.masters = settings.others;
  following.masters.push_back(settings.follow);
  key_watch.emplace(endpoint, *settings.keys).follow(std::move(following));
}

Result<> Shadow::Parts::check_copy() const {
  if (follower.state() == nullptr)
    return fail(Code::unavailable, "the copy of the master's state is not complete yet: {}", follower.lack());
  if (!follower.kept())
    return fail(Code::unavailable, "a checkpoint is not on the disk yet: try again in a moment ({})", follower.lack());
  return {};
}

Task<TakeoverCheck> Shadow::Parts::check_servers(bool master_is_off) {
  const TakeoverCheck check = co_await check_takeover(endpoint, *follower.state(), follower.epoch());
  if (!master_is_off) co_await check.expect_majority();
  co_return check;
}

Task<bus::PromoteShadow::Reply> Shadow::Parts::take_over(bool master_is_off) {
  co_await check_copy();
  co_await check_masters();
  co_await check_copy();
  learn_keys();
  Result<TakeoverCheck> checked = co_await check_servers(master_is_off).outcome();
  Result<> copied = check_copy();  // it went on meanwhile
  if (checked && !copied) checked = fail(std::move(copied));
  if (!checked) {
    watch_keys();  // those that it had learned before may be newer
    co_await fail(std::move(checked));
  }
  const TakeoverCheck check = *checked;
  const bus::PromoteShadow::Reply reply{check.epoch, follower.index(), to_ms(follower.behind())};
  group.cancel();  // from here on nothing is followed
  std::vector<bus::Address> followed = settings.others;
  followed.insert(followed.begin(), settings.follow);
  Result<> done = co_await kept->promote(check.epoch, followed_text(followed)).outcome();
  if (!done) {
    endpoint.executor().post([this, error = done.error()] { settings.ended(error); });
    co_await std::move(done);
  }
  log::warn("shadow_becomes_master", {{"epoch", check.epoch}, {"index", reply.index}, {"behind_ms", reply.behind_ms}});
  // The answer leaves first.
  endpoint.executor().after(kAnswerLeaves, [this] { settings.ended(std::nullopt); });
  co_return reply;
}

void Shadow::stop() {
  parts_->endpoint.stop();
  parts_->group.cancel();
  parts_->promotion.cancel();
}

bus::Address Shadow::listening() const { return parts_->listening; }
const Follower& Shadow::follower() const { return parts_->follower; }

Task<> Shadow::observe(Sheet& sheet) {
  bus::add_endpoint(sheet, parts_->endpoint);
  sheet.gauge("gfs_shadow_index", "The last log entry that it has applied.", follower().index());
  sheet.gauge("gfs_shadow_behind_seconds", "The highest age of its data.", follower().behind());
  co_return;
}

Task<std::string> Shadow::status() {
  nlohmann::ordered_json json{{"v", 1}};
  json.update(bus::json_of(co_await parts_->service.status({}, {})));
  co_return bus::json_line(json);
}

Result<> Shadow::ready() const {
  if (follower().state() != nullptr) return {};
  return fail(Code::unavailable, "the copy of the master's state is not complete yet");
}

}  // namespace gfs::master
