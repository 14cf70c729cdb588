// DirectoryGroup: its rows in a checkpoint.
#include "master/state/queues/directory_group.h"

namespace gfs::master {
namespace {

enum class GroupRow : std::uint8_t { head = 1, page, job, expired, stamps, rules, marks, settling, job_with_path };

std::string begin_row(GroupRow kind) { return {static_cast<char>(kind)}; }

}  // namespace

std::vector<std::string> DirectoryGroup::freeze() const {
  std::vector<std::string> rows{begin_row(GroupRow::head)};
  put_text(rows.back(), rules_.match.empty() ? std::string() : rules_.match.back());
  for (const std::uint64_t number : {generation_, sweep_at_.value, sweep_end_.value}) put(rows.back(), number);
  put(rows.back(), static_cast<std::uint8_t>(new_first_));
  if (rules_.match.size() > 1 || !rules_.has_only_matches() || members_.remove || members_.older) {
    put_rules(rows.emplace_back(begin_row(GroupRow::rules)), rules_);
    for (const bool flag : {members_.remove, members_.older}) put(rows.back(), static_cast<std::uint8_t>(flag));
  }
  for (std::size_t mark = 0; mark < marks_.size(); ++mark) {
    for (const std::string& page : marks_[mark].freeze())
      rows.push_back(begin_row(GroupRow::marks) + static_cast<char>(mark) + page);
  }
  for (const auto& [file, due] : settling_.all()) {
    put(rows.emplace_back(begin_row(GroupRow::settling)), file.value);
    put(rows.back(), static_cast<std::uint64_t>(due));
  }
  if (expired_ > 0) put(rows.emplace_back(begin_row(GroupRow::expired)), expired_);
  for (const std::string& row : stamps_.freeze()) rows.push_back(begin_row(GroupRow::stamps) + row);
  for (const std::string& page : waiting_.freeze()) rows.push_back(begin_row(GroupRow::page) + page);
  for (const auto& [file, job] : jobs_) {
    std::string& row = rows.emplace_back(begin_row(job.path != 0 ? GroupRow::job_with_path : GroupRow::job));
    put(row, file.value);
    put_uuid(row, job.member);
    put(row, job.number);
    put(row, static_cast<std::uint64_t>(job.until));
    put(row, job.tries);
    put(row, static_cast<std::uint64_t>(job.since));
    put(row, job.version);
    put(row, static_cast<std::uint8_t>(job.state));
    if (job.path != 0) put(row, job.path);
  }
  return rows;
}

std::optional<DirectoryGroup> DirectoryGroup::load_head(ByteReader& row) {
  if (row.u8() != static_cast<std::uint8_t>(GroupRow::head)) return std::nullopt;
  const std::string match(row.text());
  DirectoryGroup group(rules_of_pattern(match), row.u64());
  group.sweep_at_ = InodeId{row.u64()};
  group.sweep_end_ = InodeId{row.u64()};
  group.new_first_ = row.u8() != 0;
  if (row.failed()) return std::nullopt;
  return group;
}

bool DirectoryGroup::load_row(ByteReader& row) {
  switch (const auto kind = static_cast<GroupRow>(row.u8())) {
    case GroupRow::page:
      return waiting_.load(row);
    case GroupRow::stamps:
      return stamps_.load(row);
    case GroupRow::job:
    case GroupRow::job_with_path:
      return load_job(row, kind == GroupRow::job_with_path);
    case GroupRow::expired:
      expired_ = row.u64();
      return !row.failed();
    case GroupRow::rules:
      rules_ = take_rules(row);
      members_ = {row.u8() != 0, row.u8() != 0};
      return !row.failed();
    case GroupRow::marks: {
      const std::size_t mark = row.u8();
      return mark < marks_.size() && marks_[mark].load(row);
    }
    case GroupRow::settling: {
      const InodeId file{row.u64()};
      settling_.set(file, static_cast<WallMs>(row.u64()));
      return !row.failed();
    }
    default:
      return false;
  }
}

bool DirectoryGroup::load_job(ByteReader& row, bool has_path) {
  const InodeId file{row.u64()};
  FileJob job;
  job.member = row.uuid<ClientId>();
  job.number = row.u64();
  job.until = static_cast<WallMs>(row.u64());
  job.tries = row.u32();
  job.since = static_cast<WallMs>(row.u64());
  job.version = row.u64();
  job.state = static_cast<FileJob::State>(row.u8());
  if (has_path) job.path = row.u64();
  const bool sound = !row.failed() && !is_full() && job.state <= FileJob::State::superseded && !jobs_.contains(file) &&
                     !by_member_.contains({job.member, job.number});
  if (sound) insert(file, job);
  return sound;
}

}  // namespace gfs::master
