#include "tests/sim/cluster/master_log.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <tuple>

#include "master/state/op.h"

namespace gfs::sim {

namespace {

const std::string kFolder = "log/";

// False: it is unreadable.
bool read_into(LogRecords& records, const std::string& path, const std::string& content) {
  Result<master::SegmentContent> segment = master::read_segment(path.substr(kFolder.size()), Bytes::of(content), true);
  if (!segment) return false;
  records.insert(records.end(), segment->records.begin(), segment->records.end());
  return true;
}

// The last entry that these records say to be committed.
std::uint64_t committed_in(const LogRecords& log) {
  std::uint64_t committed = 0;
  for (const master::LogRecord& record : log) committed = std::max(committed, record.header.committed());
  return committed;
}

std::tuple<std::uint64_t, std::uint64_t, std::uint64_t> end_of(const LogRecords& log) {
  if (log.empty()) return {};
  const master::RecordHeader& last = log.back().header;
  return {last.epoch, last.term, last.index};
}

std::string text(const master::LogRecord& record) {
  const Result<master::Op> op = master::decode_op(record.op);
  return fmt::format("entry {} of term {} with {}", record.header.index, record.header.term,
                     op ? master::name_of(op->body) : "nothing");
}

class Merged {
 public:
  void add(const master::LogRecord& record) {
    const auto [at, added] = records_.try_emplace(record.header.index, record);
    const master::LogRecord& known = at->second;
    const bool same = known.header.term == record.header.term && known.op.view() == record.op.view();
    if (!added && !same && wrong_.empty())
      wrong_ = fmt::format("one master has committed {}, another one {}", text(known), text(record));
  }
  WholeLog take() {
    WholeLog out;
    for (auto& [index, record] : records_) {
      const std::uint64_t next = out.records.size() + 1;
      if (index != next) {
        if (wrong_.empty()) wrong_ = fmt::format("no master's disk has entry {}", next);
        break;
      }
      out.records.push_back(std::move(record));
    }
    out.wrong = std::move(wrong_);
    return out;
  }

 private:
  std::map<std::uint64_t, master::LogRecord> records_;
  std::string wrong_;
};

}  // namespace

KeptLog::KeptLog(SimDisk& disk) : disk_(disk) {
  disk.on_remove([this](const std::string& path) { note_removal(path); });
}

LogRecords KeptLog::present() const {
  LogRecords records;
  for (const std::string& path : disk_.files()) {
    // A segment that a checkpoint has made needless may have rotted unseen. Another master's disk has its records.
    if (path.starts_with(kFolder)) (void)read_into(records, path, disk_.read_now(path).value_or(""));
  }
  return records;
}

// After a checkpoint the first segment goes, and all of it was committed. If another master's log takes the place of this
// one, or of its end, there may be entries that never were. Then the last segment goes first, and only it knows that
// the end of the one before is committed.
void KeptLog::note_removal(const std::string& path) {
  if (!path.starts_with(kFolder)) return;
  std::vector<std::string> segments = disk_.files();
  std::erase_if(segments, [](const std::string& one) { return !one.starts_with(kFolder); });
  const bool first = segments.size() > 1 && segments.front() == path;
  LogRecords gone = first ? LogRecords() : present();
  const std::uint64_t committed = first ? ~std::uint64_t{0} : committed_in(gone);
  if (first) (void)read_into(gone, path, disk_.read_now(path).value_or(""));
  std::erase_if(gone, [&](const master::LogRecord& one) { return one.header.index > committed; });
  removed_.insert(removed_.end(), gone.begin(), gone.end());
}

WholeLog whole_log(const MasterLogs& logs) {
  Merged merged;
  LogRecords newest;
  const auto add = [&](const KeptLog& log, bool member) {
    for (const master::LogRecord& record : log.removed()) merged.add(record);
    LogRecords present = log.present();
    const std::uint64_t committed = committed_in(present);
    for (const master::LogRecord& record : present) {
      if (record.header.index <= committed) merged.add(record);
    }
    if (member && end_of(present) > end_of(newest)) newest = std::move(present);
  };
  for (const KeptLog* log : logs.lost) add(*log, false);
  for (const KeptLog* log : logs.members) add(*log, true);
  for (const master::LogRecord& record : newest) merged.add(record);  // its end may not be committed yet
  return merged.take();
}

LogRecords master_log(const MasterLogs& logs) { return whole_log(logs).records; }

LogIndex log_index_of(const MasterLogs& logs) {
  LogIndex out;
  for (const master::LogRecord& record : master_log(logs)) {
    Result<master::Op> op = master::decode_op(record.op);
    if (op && !op->header.request.client.nil()) out.emplace(op->header.request, record.header.index);
  }
  return out;
}

}  // namespace gfs::sim
