#include "client_cli/client/directory_consumer.h"

#include <algorithm>
#include <utility>

#include "base/encoding/little_endian.h"
#include "base/log.h"
#include "bus/messages/client/file_job_id.h"
#include "client_cli/client/filesystem_parts.h"

namespace gfs::client {

Task<> DirectoryConsumer::begin() {
  if (directory_.value == 0) (void)co_await ask(0);
}

Task<std::vector<Job>> DirectoryConsumer::take_jobs(std::size_t most) {
  co_await begin();
  while (true) {
    if (!more_ && !taking_ && !co_await wait_for_turn(directory_, std::min(kIdlePoll, settings().lease))) continue;
    taking_ = true;
    const std::size_t count = std::min<std::size_t>({most, settings().records, bus::TakeFiles::kCountMax});
    std::vector<Job> taken = accept(co_await ask(std::max<std::size_t>(count, 1)));
    if (!taken.empty()) co_return taken;
  }
}

std::vector<Job> DirectoryConsumer::accept(const bus::TakeFiles::Reply& reply) {
  std::vector<Job> taken;
  for (const bus::TakeFiles::Job& one : reply.jobs) {
    next_number_ = one.number + 1;
    std::string identity = settings().group;
    for (const std::uint64_t number : {directory_.value, one.inode.value, one.version}) put(identity, number);
    Job job =
        open_job({0, 0, Bytes::of(std::string(one.path))}, {one.number, one.number + 1}, one.tries,
                 bus::as_file_job(job_id_of(std::move(identity))), one.tries > 1 || one.repeated ? one.since_ms : 0);
    job.path = one.path;
    job.file = one;
    if (job.path.empty()) {
      job.done();
    } else {
      taken.push_back(std::move(job));
    }
  }
  taking_ = false;
  more_ = reply.more;
  return taken;
}

Task<> DirectoryConsumer::send_report() { (void)co_await ask(0); }

Task<bus::TakeFiles::Reply> DirectoryConsumer::ask(std::size_t count) {
  const Semaphore::Held turn = co_await turn_.take(1);
  Context& context = filesystem().parts().context;
  bus::TakeFiles ask{directory_, settings().group, member(), settings().match, settings().from_now};
  ask.has_rules = true;
  ask.rules = settings().rules;
  ask.remove = settings().remove;
  if (!ask.match.empty()) ask.rules.match.push_back(ask.match);
  if (!ask.rules.match.empty()) ask.match = ask.rules.match.back();
  if (ask.inode.value == 0)
    ask.inode = (co_await filesystem().stat_at_master(co_await filesystem().real_path(path(), true))).inode;
  ask.lease_ms = static_cast<std::uint32_t>(to_ms(settings().lease));
  ask.first = next_number_;
  ask.count = static_cast<std::uint32_t>(count);
  while (true) {
    std::optional<Report> prepared = co_await prepare_report(false);
    if (!prepared) continue;
    ask.settled = std::move(prepared->settled);
    ask.epoch = prepared->epoch;
    Result<bus::TakeFiles::Reply> reply =
        co_await context.master
            .ask(ask, "take files of " + path(), context.deadline(), MasterClient::AnswerFrom::master)
            .outcome();
    if (!reply && co_await must_repeat(reply.error(), ask.epoch)) continue;
    if (reply) {
      warn_of(ask, *reply);
      directory_ = ask.inode;
      announce_running(directory_);
      ledger().reported(ask.settled);
    }
    co_return std::move(reply);
  }
}

void DirectoryConsumer::warn_of(const bus::TakeFiles& ask, const bus::TakeFiles::Reply& reply) {
  const auto warn = [this](const std::string& text) {
    if (settings().warn) return settings().warn(text);
    log::warn("files_left_out", {{"path", path()}, {"why", text}});
  };
  if (directory_.value == 0 && ask.rules.match.size() > 1 && !reply.has_rules)
    warn(fmt::format("the group {} has only the pattern {}; a new group takes them all", ask.group, ask.match));
  if (reply.appended <= 10 * warned_of_) return;
  warned_of_ = reply.appended;
  warn(
      fmt::format("the group {} leaves out files that were appended to or truncated ({} now); a group with a settle "
                  "time takes them",
                  ask.group, reply.appended));
}

Task<> DirectoryConsumer::leave() {
  if (directory_.value == 0) co_return;
  ledger().give_back_all();
  if (taking_) {
    for (Job& job : accept(co_await ask(0))) job.give_back();
  }
  co_await report_all();
  co_await announce_leaving(directory_);
}

}  // namespace gfs::client
