#include "master/cluster/servers/probes/lead_check.h"

#include "base/log.h"
#include "base/probe.h"
#include "bus/dial_errors.h"
#include "bus/embedded_address.h"
#include "bus/messages/cluster/log_seen.h"

namespace gfs::master {

LogComparison compare_log(const LogStore& log, const bus::LogPosition& seen) {
  const bus::LogPosition here = log.position();
  const std::uint32_t check = seen.epoch == here.epoch ? log.check_at(seen.index) : 0;
  const bool differs = check != 0 && seen.check != 0 && check != seen.check;
  return {here.behind(seen) || differs, differs};
}

bool LeadCheck::is_registered(ServerId id) const {
  const Server* server = servers_.find(id);
  return server != nullptr && !server->session.nil();
}

std::vector<ServerId> LeadCheck::missing() const {
  std::vector<ServerId> out;
  for (const auto& [id, known] : state_.servers()) {
    const bool inside = bus::is_embedded(known.control);
    const bool here = is_registered(id) && !servers_.gone(id, endpoint_.executor().now());
    if (!here && !inside) out.push_back(id);
  }
  return out;
}

std::vector<ServerId> LeadCheck::unheard() const {
  std::vector<ServerId> out = missing();
  std::erase_if(out, [&](ServerId id) { return is_registered(id) || answered_.contains(id); });
  return out;
}

Task<> LeadCheck::ask_first() {
  const Instant end = endpoint_.executor().now() + kNobodyTime;
  while (!unheard().empty()) {
    const bool any = co_await ask_all(unheard());
    if (any || endpoint_.executor().now() >= end) break;
    co_await endpoint_.executor().sleep(kAnswerTime / 5);
  }
  listening_ = true;
}

Task<> LeadCheck::run() {
  listening_ = true;  // also if a new directory was made, without ask_first()
  for (Duration pause = kAgain;; pause = std::min<Duration>(pause * 2, kAgainMax)) {
    co_await endpoint_.executor().sleep(pause);
    std::vector<ServerId> away = missing();
    if (away.empty()) pause = kAgain / 2;
    (void)co_await ask_all(std::move(away));
  }
}

Task<bool> LeadCheck::ask_all(std::vector<ServerId> asked) {
  bool any = false;
  for (std::size_t i = 0; i < asked.size(); i += kAtOnce) {
    std::vector<Task<bool>> batch;
    for (std::size_t j = i; j < std::min(asked.size(), i + kAtOnce); ++j) batch.push_back(ask(asked[j]));
    std::vector<Result<bool>> done = co_await all_of(std::move(batch));
    for (const Result<bool>& one : done) any = any || (one && *one);
  }
  co_return any;
}

Task<bool> LeadCheck::ask(ServerId server) {
  const auto known = state_.servers().find(server);
  if (known == state_.servers().end()) co_return false;
  const std::string address = known->second.control;
  bus::AskLogSeen question{"gfs-master " GFS_VERSION, {}};
  if (listening_ && own_) question.address = own_(endpoint_.bus().ends(address).here);
  bus::CallOptions options;
  options.deadline = listening_ ? kLaterAnswerTime : kAnswerTime;
  Result<bus::AskLogSeen::Reply> said =
      co_await endpoint_.call(bus::Peer::at(address), std::move(question), options).outcome();
  // Such a server runs, but cannot say what it has seen. Later rounds ask it again, and it tells when it registers.
  if (!said && said.error().cause == Cause::other_protocol) co_return true;
  if (!said && epoch_of_ && bus::is_key_failure(said.error())) {
    const std::uint64_t epoch = co_await epoch_of_(address);
    if (epoch > log_.position().epoch) said = bus::AskLogSeen::Reply{server, {epoch}, {}};
  }
  if (!said) co_return false;
  answered_.insert(server);
  if (said->server != server) co_return true;
  const LogComparison log = compare_log(log_, said->seen);
  // Once this master listens, the master that the server reports may be this master itself.
  const bool led = !said->master.empty() && !listening_;
  if (!log.outdated && !led) co_return true;
  PROBE("a master found before its first change that it may not lead");
  const std::string why =
      log.outdated ? bus::refusal_of(log_.position(), server, said->seen, log.differs)
                   : fmt::format("server {} follows another master of this cluster, at {}", server, said->master);
  log::error("master_may_not_lead", {{"server", server}, {"why", why}, {"then", "this master changes nothing"}});
  if (said->seen.epoch > log_.position().epoch) servers_.note_superseded();
  if (log.outdated) servers_.note_ahead(server, true, Instant::max());
  if (led) servers_.note_led_elsewhere(server, said->master);
  co_return true;
}

}  // namespace gfs::master
