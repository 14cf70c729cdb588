#include "client_cli/client/cluster/meter.h"

namespace gfs::client {

namespace {

std::string_view retry_reason(Code code) {
  if (code == Code::deadline || code == Code::expired) return "timeout";
  if (code == Code::unreachable || code == Code::lost_link) return "unreachable";
  if (code == Code::overloaded) return "overloaded";
  return is_fault(code) ? "failed" : "redirected";
}

}  // namespace

void Meter::note(Op op, Instant begun, trace::Span& span, Code code) {
  times_[std::to_underlying(op)].add(code, executor_.now() - begun);
  span.end(code);
}

void Meter::observe(Sheet& sheet) const {
  for (std::size_t op = 0; op < kNames.size(); ++op) {
    sheet.requests("gfs_client_op_duration_seconds", "Operations with all their tries.", times_[op], kNames[op]);
    for (const char* reason : {"timeout", "unreachable", "overloaded", "failed", "redirected"}) {
      std::uint64_t sum = 0;
      for (const auto& [key, count] : retries_) {
        if (std::to_underlying(key.first) == op && retry_reason(key.second) == reason) sum += count;
      }
      sheet.counter("gfs_client_retries_total", "Tries after the first.", sum,
                    {{"op", std::string(kNames[op])}, {"reason", reason}});
    }
  }
  sheet.counters("gfs_client_hedges_total", "Reads that also asked a second replica; won: that one was first.",
                 "result", {{"won", hedges_won_}, {"lost", hedges_lost_}});
}

}  // namespace gfs::client
