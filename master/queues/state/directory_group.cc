#include "master/queues/state/directory_group.h"

#include <algorithm>

#include "base/encoding/hash64.h"
#include "base/mutant.h"

namespace gfs::master {

namespace {

enum class GroupRow : std::uint8_t { head = 1, page = 2, job = 3, expired = 4, stamps = 5 };

std::string begin_row(GroupRow kind) { return {static_cast<char>(kind)}; }

// It depends only on the state, so that a job keeps its id if a restore makes the group deliver it again.
std::uint64_t job_version(std::uint64_t generation, std::string text) {
  put(text, generation);
  return hash64(text.data(), text.size());
}

}  // namespace

std::vector<InodeId> DirectoryGroup::held_by(ClientId member, bus::RecordRange numbers) const {
  std::vector<InodeId> files;
  for (auto one = by_member_.lower_bound({member, numbers.from});
       one != by_member_.end() && one->first < std::pair(member, numbers.to); ++one)
    files.push_back(one->second);
  return files;
}

std::optional<WallMs> DirectoryGroup::next_due() const {
  if (waiting_.size() > 0 && !is_full()) return 0;
  if (by_time_.empty()) return std::nullopt;
  return by_time_.begin()->first;
}

void DirectoryGroup::add(InodeId file, WallMs now, std::uint64_t stamp, WallMs written) {
  if (stamp != 0) stamps_.note_arrival(file, stamp, is_waiting(file), written);
  waiting_.erase(file);
  withdraw(file, true);
  if (const auto running = jobs_.find(file); running == jobs_.end()) {
    waiting_.insert(file, now);
  } else if (!MUTANT("rewrite_during_job_lost")) {
    running->second.state = FileJob::State::superseded;
  }
}

void DirectoryGroup::withdraw(InodeId file, bool returns) {
  if (!returns) stamps_.forget(file);
  if (returns && is_waiting(file)) stamps_.keep(file);
  waiting_.erase(file);
  const auto job = jobs_.find(file);
  if (job == jobs_.end()) return;
  job->second.state = FileJob::State::withdrawn;
  if (job->second.member.nil()) (void)extract(file);
}

void DirectoryGroup::note_restore(ArrivalStamps::Restore restore) {
  for (InodeId file = waiting_.next_after({}); file.value != 0; file = waiting_.next_after(file)) {
    if (stamps_.may_repeat(file)) restore.time = stamps_.restored_at();  // from an earlier restore
  }
  stamps_.note_restore(restore);
}

bool DirectoryGroup::note_expiring(InodeId file) {
  if (!jobs_.contains(file) && !is_waiting(file)) return false;
  ++expired_;
  return true;
}

void DirectoryGroup::settle(const SettledParts& settled, WallMs now) {
  for (const bus::SettledRecords& part : settled.parts) {
    for (const InodeId file : held_by(settled.member, part.range)) {
      FileJob job = extract(file);
      if (part.fate == bus::Fate::keep) {
        job.until = settled.until;
        insert(file, job);
      } else if (job.state == FileJob::State::superseded) {
        waiting_.insert(file, now);
      } else if (job.state == FileJob::State::current && part.fate != bus::Fate::done) {
        const auto wait = static_cast<WallMs>(std::min(part.wait_ms, ConsumerGroups::kWaitMax));
        insert(file, {{}, 0, now + wait, part.tries, job.since, job.version});
      }
    }
  }
}

// Retries and new files take turns, so that many failing jobs do not hold back the others.
void DirectoryGroup::take(const Claim& claim, WallMs now, const Describe& describe) {
  if (claim.count == 0 || !held_by(claim.member, {claim.first, UINT64_MAX}).empty()) return;
  Claim rest = claim;
  const bool retries_wait = std::exchange(new_first_, false) && waiting_.size() > 0 && !is_full();
  if (!retries_wait && !take_retries(rest, now)) return;
  while (rest.count > 0 && waiting_.size() > 0 && !is_full()) {
    const InodeId file = next_waiting();
    waiting_.erase(file);
    const WallMs since = stamps_.may_repeat(file) ? stamps_.restored_at() : 0;
    std::string arrival = describe ? describe(file) : std::to_string(stamps_.take(file));
    lease(file, {.since = since, .version = job_version(generation_, std::move(arrival))}, rest, now);
  }
}

// A job that may have been begun is taken alone: if it crashes its worker, no other job is counted as tried.
bool DirectoryGroup::take_retries(Claim& claim, WallMs now) {
  const std::uint32_t wanted = claim.count;
  while (claim.count > 0 && !by_time_.empty() && by_time_.begin()->first <= now) {
    const InodeId file = by_time_.begin()->second;
    const bool begun = jobs_.at(file).tries > 0;
    if (begun && claim.count < wanted) break;
    const FileJob job = extract(file);
    if (job.state == FileJob::State::superseded) waiting_.insert(file, now);
    if (job.state != FileJob::State::current) continue;
    lease(file, job, claim, now);
    new_first_ = begun;
    if (begun) return false;
  }
  return true;
}

void DirectoryGroup::lease(InodeId file, FileJob job, Claim& claim, WallMs now) {
  if (job.tries == 0 && !may_repeat(job)) job.since = now;
  job.tries = std::max(job.tries, job.tries + 1);
  job.member = claim.member;
  job.number = claim.first++;
  job.until = claim.until;
  --claim.count;
  insert(file, job);
}

// A sweep has a fixed end, so that neither new files nor a file that is rewritten often can starve the others.
InodeId DirectoryGroup::next_waiting() {
  sweep_at_ = waiting_.next_after(sweep_at_);
  if (sweep_at_.value == 0 || sweep_at_ > sweep_end_) {
    sweep_at_ = waiting_.next_after({});
    sweep_end_ = waiting_.last();
  }
  return sweep_at_;
}

void DirectoryGroup::insert(InodeId file, const FileJob& job) {
  jobs_.emplace(file, job);
  by_time_.emplace(job.until, file);
  if (!job.member.nil()) by_member_.emplace(std::pair(job.member, job.number), file);
}

FileJob DirectoryGroup::extract(InodeId file) {
  const FileJob job = jobs_.extract(file).mapped();
  by_time_.erase({job.until, file});
  by_member_.erase({job.member, job.number});
  return job;
}

std::vector<std::string> DirectoryGroup::freeze() const {
  std::vector<std::string> rows{begin_row(GroupRow::head)};
  put_text(rows.back(), match_);
  for (const std::uint64_t number : {generation_, sweep_at_.value, sweep_end_.value}) put(rows.back(), number);
  put(rows.back(), static_cast<std::uint8_t>(new_first_));
  if (expired_ > 0) put(rows.emplace_back(begin_row(GroupRow::expired)), expired_);
  for (const std::string& row : stamps_.freeze()) rows.push_back(begin_row(GroupRow::stamps) + row);
  for (const std::string& page : waiting_.freeze()) rows.push_back(begin_row(GroupRow::page) + page);
  for (const auto& [file, job] : jobs_) {
    std::string& row = rows.emplace_back(begin_row(GroupRow::job));
    put(row, file.value);
    put_uuid(row, job.member);
    put(row, job.number);
    put(row, static_cast<std::uint64_t>(job.until));
    put(row, job.tries);
    put(row, static_cast<std::uint64_t>(job.since));
    put(row, job.version);
    put(row, static_cast<std::uint8_t>(job.state));
  }
  return rows;
}

std::optional<DirectoryGroup> DirectoryGroup::load_head(ByteReader& row) {
  if (row.u8() != static_cast<std::uint8_t>(GroupRow::head)) return std::nullopt;
  std::string match(row.text());
  DirectoryGroup group(std::move(match), row.u64());
  group.sweep_at_ = InodeId{row.u64()};
  group.sweep_end_ = InodeId{row.u64()};
  group.new_first_ = row.u8() != 0;
  if (row.failed()) return std::nullopt;
  return group;
}

bool DirectoryGroup::load_row(ByteReader& row) {
  const std::uint8_t kind = row.u8();
  if (kind == static_cast<std::uint8_t>(GroupRow::page)) return waiting_.load(row);
  if (kind == static_cast<std::uint8_t>(GroupRow::stamps)) return stamps_.load(row);
  if (kind == static_cast<std::uint8_t>(GroupRow::expired)) {
    expired_ = row.u64();
    return !row.failed();
  }
  const InodeId file{row.u64()};
  FileJob job;
  job.member = row.uuid<ClientId>();
  job.number = row.u64();
  job.until = static_cast<WallMs>(row.u64());
  job.tries = row.u32();
  job.since = static_cast<WallMs>(row.u64());
  job.version = row.u64();
  job.state = static_cast<FileJob::State>(row.u8());
  const bool sound = kind == static_cast<std::uint8_t>(GroupRow::job) && !row.failed() && !is_full() &&
                     job.state <= FileJob::State::superseded && !jobs_.contains(file) &&
                     !by_member_.contains({job.member, job.number});
  if (sound) insert(file, job);
  return sound;
}

}  // namespace gfs::master
