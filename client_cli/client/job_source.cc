#include "client_cli/client/job_source.h"

#include <algorithm>
#include <utility>

#include "base/log.h"
#include "base/mutant.h"
#include "client_cli/client/cluster/long_poll.h"
#include "client_cli/client/filesystem_parts.h"

namespace gfs::client {

namespace {

constexpr Duration kReportEvery = 50ms;
constexpr Duration kSyncEvery = 500ms;
constexpr Duration kGoodbyeWithin = 1500ms;  // enough for an election

}  // namespace

JobSource::JobSource(Filesystem& filesystem, std::string path, GroupSettings settings)
    : filesystem_(filesystem),
      settings_(std::move(settings)),
      member_(filesystem.new_client()),
      path_(std::move(path)),
      losses_(filesystem.parts().appends.losses()) {}

Job JobSource::open_job(Record record, bus::RecordRange range, std::uint32_t tries, ClientId id,
                        std::int64_t since_ms) {
  filesystem_.parts().context.jobs.note(id, since_ms);
  return {std::move(record), range, tries, ledger_.open(range, tries), *this, id};
}

// One sync covers all the work that was done before it. Later work waits for the next request.
Task<std::optional<JobSource::Report>> JobSource::prepare_report(bool acknowledges_more) {
  UnsyncedAppends& appends = filesystem_.parts().appends;
  Report prepared{ledger_.report()};
  const bool acknowledges =
      acknowledges_more || std::ranges::count(prepared.settled, bus::Fate::done, &bus::SettledRecords::fate) > 0;
  if (acknowledges && !MUTANT("job_done_before_sync")) co_await appends.sync_all();
  if (const Result<> kept = appends.check(std::exchange(losses_, appends.losses())); !kept) {
    log::warn("results_lost", {{"queue", path_}, {"why", kept.error().message}, {"then", "the jobs are redelivered"}});
    ledger_.distrust_results();
    co_return std::nullopt;
  }
  if (acknowledges) prepared.epoch = appends.epoch();
  co_return prepared;
}

Task<bool> JobSource::must_repeat(Error error, std::uint64_t epoch) {
  co_return co_await filesystem_.parts().appends.check_restore(std::move(error), epoch);
}

Result<> JobSource::check_redone(bool redone) const {
  if (!redone) return {};
  return fail(Code::io_error, "records of {} will be redelivered, because appends of this client were lost", path_);
}

void JobSource::settle(std::uint64_t job, bus::SettledRecords settled) {
  ledger_.settle(job, settled);
  report_later();
}

void JobSource::extend_jobs() {
  ledger_.extend_all();
  report_later();
}

void JobSource::report_later() {
  if (!ledger_.all_reported() && !std::exchange(reporting_, true)) tasks_.spawn(report_soon());
}

// Jobs that end at nearly the same time are reported together.
Task<> JobSource::report_soon() {
  for (Duration pause = kReportEvery; !ledger_.all_reported();) {
    co_await filesystem_.executor().sleep(pause);
    if (ledger_.all_reported()) break;
    // A sync delays the appends of the next jobs.
    pause = filesystem_.parts().appends.all_synced() ? kReportEvery : std::min(kSyncEvery, settings_.lease / 6);
    const Result<> reported = co_await send_report().outcome();
    if (!reported && reported.error().code == Code::not_found) ledger_.clear();  // the queue was removed
    if (!reported) co_await filesystem_.executor().sleep(1s);
  }
  reporting_ = false;
}

Task<> JobSource::report() {
  co_await report_all();
  co_await check_redone(ledger_.take_redone());
}

Task<> JobSource::report_all() {
  while (!ledger_.all_reported()) co_await send_report();
}

Task<bool> JobSource::wait_for_turn(InodeId inode, Duration longest) {
  bus::WaitForTurn ask{inode, settings_.group, member_, static_cast<std::uint32_t>(to_ms(longest))};
  const bus::WaitForTurn::Reply reply =
      co_await long_poll(filesystem_.parts().context, std::move(ask), "wait for jobs");
  co_return reply.turn;
}

void JobSource::announce_running(InodeId inode) {
  if (!std::exchange(has_announced_, true)) announcing_.spawn(report_running(inode));
}

Task<> JobSource::report_running(InodeId inode) {
  Context& context = filesystem_.parts().context;
  while (true) {
    bus::ReportWorker ask{inode, settings_.group, member_, settings_.due_ms};
    (void)co_await context.master
        .ask(std::move(ask), "report to the leader", context.deadline(), MasterClient::AnswerFrom::master)
        .outcome();
    co_await context.executor.sleep(std::chrono::milliseconds(bus::ReportWorker::kEveryMs));
  }
}

Task<> JobSource::announce_leaving(InodeId inode) {
  announcing_.cancel();
  Context& context = filesystem_.parts().context;
  bus::WaitForTurn ask{inode, settings_.group, member_, 0, true, has_failed_ && has_announced_};
  const Instant deadline = context.executor.now() + kGoodbyeWithin;
  (void)co_await context.master.ask(std::move(ask), "leave the group", deadline, MasterClient::AnswerFrom::master)
      .outcome();
}

}  // namespace gfs::client
