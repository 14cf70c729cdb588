#include "tests/sim/mount/users/shared_log.h"

#include <charconv>

#include "client_cli/client/record_writer.h"

namespace gfs::sim::mounts {

namespace {

constexpr std::size_t kIdDigits = 8;

}  // namespace

Task<> SharedLog::round(MountProcess& process) {
  if (random_.chance(0.2)) {
    const Instant opened = scene_.world.now();
    process.note("read the log");
    check(process.host, co_await process.calls.read_file(kPath), opened);
    co_return;
  }
  const OpenFile file = co_await process.calls.open(kPath, Access::create);
  std::vector<std::size_t> written;
  for (std::uint64_t count = random_.between(1, 6); count > 0; --count) {
    process.note(fmt::format("append record {}", records_.size()));
    co_await file->append(bytes_of(add(written)));
    if (random_.chance(0.3)) co_await process.node.sleep(random_.jitter(500ms));
    if (random_.chance(0.9)) continue;
    co_await file->sync();
    mark_synced(written);
  }
  co_await file->close();
  mark_synced(written);
}

Task<> SharedLog::client_round() {
  const std::shared_ptr<client::Appender> appender = co_await scene_.client().open_appender(in_cluster(kPath));
  std::vector<std::size_t> written;
  (void)co_await appender->append(Bytes::of(bytes_of(add(written))));
  co_await appender->sync();
  mark_synced(written);
  co_await appender->close();
  if (random_.chance(0.7)) co_return;
  client::RecordWriter stranger(co_await scene_.client().open_appender(in_cluster(kPath)));
  if (co_await stranger.append("a framed record").outcome())
    scene_.found("append", "the log has taken a framed record");
}

Task<> SharedLog::check_from_outside() {
  const Instant opened = scene_.world.now();
  check("the ordinary client", co_await scene_.read_file(kPath), opened);
}

std::size_t SharedLog::add(std::vector<std::size_t>& written) {
  written.push_back(records_.size());
  records_.push_back({written.front(), kIdDigits + random_.below(random_.chance(0.06) ? 60'000 : 200)});
  return written.back();
}

std::string SharedLog::bytes_of(std::size_t id) const {
  std::string bytes = fmt::format("{:0{}}", id, kIdDigits);
  bytes.resize(records_[id].size, static_cast<char>('a' + id % 26));
  return bytes;
}

void SharedLog::mark_synced(const std::vector<std::size_t>& written) {
  for (const std::size_t id : written) records_[id].synced = records_[id].synced.value_or(scene_.world.now());
}

void SharedLog::check(const std::string& reader, std::string_view content, Instant opened) {
  const auto wrong = [&](const std::string& what) {
    scene_.found("append", fmt::format("{} reads {} bytes, and {}", reader, content.size(), what));
  };
  std::vector<bool> seen(records_.size());
  std::map<std::size_t, std::size_t> last;  // by writer
  for (std::size_t offset = 0; offset < content.size();) {
    const std::string_view rest = content.substr(offset);
    std::size_t id = SIZE_MAX;
    std::from_chars(rest.data(), rest.data() + std::min(kIdDigits, rest.size()), id);
    if (id >= records_.size() || !rest.starts_with(bytes_of(id)))
      return wrong(fmt::format("there is no whole record at {}: {:?}", offset, rest.substr(0, 12)));
    if (seen[id]) return wrong(fmt::format("record {} is there twice", id));
    if (std::exchange(last[records_[id].writer], id) > id) return wrong(fmt::format("record {} is out of order", id));
    seen[id] = true;
    offset += records_[id].size;
  }
  for (std::size_t id = 0; id < records_.size(); ++id) {
    if (!seen[id] && records_[id].synced && *records_[id].synced < opened)
      return wrong(fmt::format("the synced record {} is missing", id));
  }
}

}  // namespace gfs::sim::mounts
