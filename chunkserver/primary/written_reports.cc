#include "chunkserver/primary/written_reports.h"

#include "base/log.h"

namespace gfs::chunkserver {

namespace {

constexpr Duration kEvery = 1s;
constexpr std::size_t kReportMax = 1024;  // chunks

}  // namespace

Task<> WrittenReports::run() {
  for (bool more = false;;) {
    if (!more) co_await executor_.sleep(kEvery);
    const auto taken = chunks_.take(executor_.now(), kReportMax);
    more = taken.size() == kReportMax;
    if (taken.empty()) continue;
    std::vector<bus::ReportWritten::Written> report;
    for (const auto& [handle, written] : taken) {
      const std::optional<CommittedTo> to = order_.committed(handle, order_.leads(handle));
      const std::int64_t overwritten_ms = written.date(executor_.now(), master_.master_says());
      report.push_back({handle, to ? to->length : 0, overwritten_ms, written.synced});
      if (written.overwritten_ms != 0) in_flight_.insert(handle);
    }
    const Result<bus::ReportWritten::Reply> reply = co_await master_.report_written(std::move(report)).outcome();
    in_flight_.clear();
    if (!reply) {
      more = false;
      log::write_limited(log::Level::debug, "written_not_reported", {{"why", reply.error().text()}});
    }
    for (const auto& [handle, written] : taken) {
      const bool again = !reply || std::ranges::find(reply->again, handle) != reply->again.end();
      if (again) chunks_.put_back(handle, written, executor_.now());
    }
  }
}

}  // namespace gfs::chunkserver
