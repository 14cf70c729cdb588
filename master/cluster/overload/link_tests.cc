#include "master/cluster/overload/link_tests.h"

#include <algorithm>

#include "base/log.h"

namespace gfs::master {

namespace {

constexpr Duration kDelayGapMax = 1min;  // between the delays of one episode
constexpr Duration kConfirmAfter = 5s;
constexpr Duration kUnconfirmedHold = 30s;
constexpr Duration kTestLinkTime = 15s;
constexpr int kTestLinkTries = 3;

}  // namespace

void LinkTests::note_delay(const std::vector<ServerId>& members) {
  if (now() >= delayed_until_) {
    delayed_since_ = now();
    pause_ = kPauseFirst;
    common_ = members;
  }
  delayed_until_ = now() + kDelayGapMax;
  std::erase_if(common_, [&members](ServerId one) { return std::ranges::count(members, one) == 0; });
  const Duration wait = common_.size() == 1 ? kDelayedWithSuspect : kDelayedFor;
  if (now() < std::max(delayed_since_ + wait, next_search_) || !searching_.empty()) return;
  if (std::ranges::any_of(members, [this](ServerId member) { return followed_.contains(member); })) return;
  if (servers_.count_up(now()) < ImpairedServers::Links().size()) return;
  next_search_ = now() + pause_;
  pause_ = std::min(2 * pause_, kPauseMost);
  searching_.spawn(search(members));
}

void LinkTests::note_earlier_result(Link link) {
  if (has_tested_ || !earlier_rates_.emplace(link.server, link.rate).second) return;
  std::vector<Link> all;
  all.reserve(earlier_rates_.size());
  for (const auto& [server, rate] : earlier_rates_) all.push_back({server, rate});
  ImpairedServers::Links slowest;
  if (all.size() < slowest.size()) return;
  std::ranges::partial_sort_copy(all, slowest, {}, &Link::rate, &Link::rate);
  const std::optional<Link> slow = ImpairedServers::slow_link(slowest);
  if (!slow) return;
  servers_.impaired().note_slow_link(*slow, now(), kUnconfirmedHold);
  begin_following(slow->server);
}

Task<> LinkTests::search(std::vector<ServerId> members) {
  const auto first = static_cast<std::ptrdiff_t>(endpoint_.random().below(members.size()));
  std::ranges::rotate(members, members.begin() + first);
  const std::optional<Link> slow = co_await find_slow(std::move(members));
  if (slow) begin_following(slow->server);
}

void LinkTests::begin_following(ServerId suspect) {
  if (followed_.insert(suspect).second)
    following_.spawn(follow(suspect), [this, suspect](const Result<>&) { followed_.erase(suspect); });
}

Task<> LinkTests::follow(ServerId suspect) {
  for (Duration pause = kConfirmAfter;; pause = ImpairedServers::kLinkHold * 2 / 3) {
    co_await endpoint_.executor().sleep(pause);
    std::vector<ServerId> servers{suspect};
    const std::optional<Link> slow = co_await find_slow(std::move(servers));
    if (!slow || slow->server != suspect) co_return;
    servers_.impaired().note_slow_link(*slow, now());
    on_slow_(suspect);
  }
}

Task<std::optional<LinkTests::Link>> LinkTests::find_slow(std::vector<ServerId> servers) {
  has_tested_ = true;
  for (const auto& [id, server] : servers_.all()) {
    if (servers_.up(id, now()) && !followed_.contains(id) && std::ranges::count(servers, id) == 0)
      servers.push_back(id);
  }
  ImpairedServers::Links links;
  if (servers.size() < links.size()) co_return std::nullopt;
  for (std::size_t i = 0; i < links.size(); ++i) {
    bus::TestLink ask{
        {health_.member(servers[(i + 1) % links.size()]), health_.member(servers[(i + 2) % links.size()])}};
    const bus::TestLink::Reply reply = co_await test(servers[i], std::move(ask));
    links.at(i) = {servers[i], reply.rate};
    log::info("link_tested", {{"server", servers[i]}, {"bytes_per_second", reply.rate}});
  }
  co_return ImpairedServers::slow_link(links);
}

// The test of the leader's own link can delay heartbeats, so that the next server is just registering again.
Task<bus::TestLink::Reply> LinkTests::test(ServerId id, bus::TestLink ask) {
  for (int attempt = 1;; ++attempt) {
    Result<bus::TestLink::Reply> reply = fail(Code::unavailable, "server {} is not registered", id);
    if (const Server* server = servers_.find(id); server != nullptr && server->registered())
      reply = co_await endpoint_.call(bus::Peer::on(server->route), ask, {kTestLinkTime}).outcome();
    if (reply || attempt == kTestLinkTries) co_return std::move(reply);
    co_await endpoint_.executor().sleep(2s);
  }
}

}  // namespace gfs::master
