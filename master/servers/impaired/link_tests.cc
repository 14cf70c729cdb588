#include "master/servers/impaired/link_tests.h"

#include <algorithm>

#include "base/log.h"
#include "bus/messages/cluster/link_test.h"

namespace gfs::master {

namespace {

constexpr Duration kDelayGapMax = 1min;  // between the delays of one episode
constexpr Duration kConfirmAfter = 5s;
constexpr Duration kTestLinkTime = 15s;

}  // namespace

void LinkTests::note_delay(const std::vector<ServerId>& members) {
  if (now() >= delayed_until_) {
    delayed_since_ = now();
    pause_ = kPauseFirst;
  }
  delayed_until_ = now() + kDelayGapMax;
  if (now() < std::max(delayed_since_ + kDelayedFor, next_search_) || !searching_.empty()) return;
  if (std::ranges::any_of(members, [this](ServerId member) { return followed_.contains(member); })) return;
  next_search_ = now() + pause_;
  pause_ = std::min(2 * pause_, kPauseMost);
  searching_.spawn(search(members));
}

Task<> LinkTests::search(std::vector<ServerId> members) {
  const auto first = static_cast<std::ptrdiff_t>(endpoint_.random().below(members.size()));
  std::ranges::rotate(members, members.begin() + first);
  const std::optional<Link> slow = co_await find_slow(std::move(members));
  if (slow && followed_.insert(slow->server).second)
    following_.spawn(follow(slow->server), [this, server = slow->server](const Result<>&) { followed_.erase(server); });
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
  for (const auto& [id, server] : servers_.all()) {
    if (servers_.up(id, now()) && !followed_.contains(id) && std::ranges::count(servers, id) == 0)
      servers.push_back(id);
  }
  ImpairedServers::Links links;
  if (servers.size() < links.size()) co_return std::nullopt;
  for (std::size_t i = 0; i < links.size(); ++i) {
    const Server* server = servers_.find(servers[i]);
    if (server == nullptr || !server->registered()) co_return std::nullopt;
    bus::TestLink ask{
        {health_.member(servers[(i + 1) % links.size()]), health_.member(servers[(i + 2) % links.size()])}};
    const bus::CallOptions options{kTestLinkTime};
    const bus::TestLink::Reply reply = co_await endpoint_.call(bus::Peer::on(server->route), std::move(ask), options);
    links.at(i) = {servers[i], reply.rate};
    log::info("link_tested", {{"server", servers[i]}, {"bytes_per_second", reply.rate}});
  }
  co_return ImpairedServers::slow_link(links);
}

}  // namespace gfs::master
