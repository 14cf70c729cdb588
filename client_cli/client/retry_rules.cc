#include "client_cli/client/retry_rules.h"

#include <algorithm>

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
  RecordWriter writer(co_await filesystem.open_appender(std::move(path), options));
  (void)co_await writer.append(record.view());
  co_await writer.appender().close();
}

}  // namespace gfs::client
