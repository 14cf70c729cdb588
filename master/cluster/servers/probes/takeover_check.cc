#include "master/cluster/servers/probes/takeover_check.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "bus/embedded_address.h"
#include "bus/messages/cluster/log_seen.h"
#include "master/state/epoch.h"

namespace gfs::master {

namespace {

constexpr Duration kAnswerTime = 6s;  // allows for a handshake over a slow link; a failed connection ends sooner
constexpr Duration kNobodyTime = 3s, kAskAgainAfter = 200ms;
constexpr std::size_t kAtOnce = 64;

struct TakeoverReplies {
  std::size_t answers = 0;
  std::uint64_t epoch = 0;
  std::string master;  // the address of an active master, if any
  ServerId server;
  std::optional<Error> other_protocol;
};

Task<bus::AskLogSeen::Reply> ask(bus::Endpoint& endpoint, bus::Address server) {
  bus::AskLogSeen question{"gfs-master " GFS_VERSION, {}};
  bus::CallOptions options;
  options.deadline = kAnswerTime;
  co_return co_await endpoint.call(bus::Peer::at(std::move(server)), std::move(question), options);
}

Task<TakeoverReplies> ask_all(bus::Endpoint& endpoint, std::vector<bus::Address> servers) {
  TakeoverReplies replies;
  for (std::size_t i = 0; i < servers.size(); i += kAtOnce) {
    std::vector<Task<bus::AskLogSeen::Reply>> batch;
    for (std::size_t j = i; j < std::min(servers.size(), i + kAtOnce); ++j) batch.push_back(ask(endpoint, servers[j]));
    const std::vector<Result<bus::AskLogSeen::Reply>> answers = co_await all_of(std::move(batch));
    for (const Result<bus::AskLogSeen::Reply>& one : answers) {
      if (!one && one.error().cause == Cause::other_protocol) replies.other_protocol = one.error();
      if (!one) continue;
      ++replies.answers;
      replies.epoch = std::max(replies.epoch, one->seen.epoch);
      if (one->master.empty()) continue;
      replies.master = one->master;
      replies.server = one->server;
    }
  }
  co_return replies;
}

}  // namespace

Task<TakeoverCheck> check_takeover(bus::Endpoint& endpoint, const MasterState& state, std::uint64_t epoch) {
  std::vector<bus::Address> servers;
  for (const auto& [id, known] : state.servers()) {
    if (!bus::is_embedded(known.control)) servers.push_back(known.control);
  }
  const Instant end = endpoint.executor().now() + kNobodyTime;
  TakeoverReplies replies;
  while (!servers.empty()) {
    replies = co_await ask_all(endpoint, servers);
    const bool most = replies.answers * 2 > servers.size();
    if (most || !replies.master.empty() || replies.other_protocol || endpoint.executor().now() >= end) break;
    co_await endpoint.executor().sleep(kAskAgainAfter);
  }
  if (!replies.master.empty()) {
    co_await fail(Code::refused,
                  "the cluster has a master: {} answers server {}. Stop that master permanently before you replace it",
                  replies.master, replies.server);
  }
  if (replies.other_protocol) {
    co_await fail(Code::refused,
                  "a chunkserver runs another version of gfs, so it cannot say whether it has a master ({}). Run the "
                  "same version on all machines, or stop that server",
                  replies.other_protocol->message);
  }
  const std::uint64_t next = epoch_after(std::max(epoch, replies.epoch), state.names().inodes().last());
  co_return TakeoverCheck{next, servers.size(), replies.answers};
}

Result<> TakeoverCheck::expect_majority() const {
  if (asked == 0 || answers * 2 > asked) return {};
  return fail(Code::refused,
              "no master answers, but only {} of {} chunkservers say that they have none, and a master could lead the "
              "others. If its machine is off, or will never come back to this network: --master-is-off",
              answers, asked);
}

}  // namespace gfs::master
