#include "client_cli/client/retry_rules.h"

#include <algorithm>

#include "base/log.h"
#include "client_cli/client/record_writer.h"

namespace gfs::client {

Duration RetryRules::delay_after(std::uint32_t tries) const {
  Duration next = delay;
  for (; tries > 1 && next > Duration::zero() && next < max_delay; --tries) next *= 2;
  return std::min(next, max_delay);
}

Task<> append_dead_letter(Filesystem& filesystem, std::string path, Job job) {
  return append_dead_letter(filesystem, std::move(path), job.id(), std::move(job.bytes));
}

Task<> append_dead_letter(Filesystem& filesystem, std::string path, ClientId id, Bytes record) {
  AppendOptions options;
  options.client = id;
  RecordWriter writer(co_await filesystem.open_appender(path, options));
  Result<Appended> appended = co_await writer.append(record.view()).outcome();
  // Without a dead letter, the job would stay in the queue forever.
  if (!appended && appended.error().code == Code::record_expired && !id.nil()) {
    log::warn("dead_letter_may_repeat", {{"path", path}, {"job", id}, {"why", appended.error().message}});
    co_return co_await append_dead_letter(filesystem, std::move(path), ClientId(), std::move(record));
  }
  (void)co_await std::move(appended);
  co_await writer.appender().close();
}

}  // namespace gfs::client
