#include "master/state/queues/directory_group.h"

#include <algorithm>

#include "base/encoding/hash64.h"
#include "base/mutant.h"
#include "base/probe.h"

namespace gfs::master {

namespace {

std::uint64_t hash_of_path(std::string_view path) { return path.empty() ? 0 : hash64(path.data(), path.size()) | 1; }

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
  const WallMs settled = is_full() ? SettlingFiles::kNever : settling_.first().first;
  const WallMs due = by_time_.empty() ? settled : std::min(settled, by_time_.begin()->first);
  return due == SettlingFiles::kNever ? std::nullopt : std::optional(due);
}

bool DirectoryGroup::needs(InodeId file) const {
  return is_pending(file) || marked(Mark::unclosed).contains(file) || marked(Mark::appended).contains(file) ||
         marked(Mark::dead).contains(file);
}

bool DirectoryGroup::knows_no_file() const {
  return waiting_.size() == 0 && jobs_.empty() && stamps_.empty() && settling_.all().empty() &&
         std::ranges::none_of(marks_, &InodeSet::size);
}

void DirectoryGroup::add(InodeId file, WallMs now, std::uint64_t stamp, WallMs written) {
  if (stamp != 0) stamps_.note_arrival(file, stamp, is_waiting(file) || settling_.all().contains(file), written);
  waiting_.erase(file);
  withdraw(file, true);
  if (!settles()) return arrive(file, now);
  settling_.set(file, SettlingFiles::kNever);
}

void DirectoryGroup::set_due(InodeId file, WallMs due, WallMs now) {
  if (settling_.all().contains(file)) settling_.set(file, due);
  admit_settled(now);
}

void DirectoryGroup::admit_settled(WallMs now) {
  while (!settling_.all().empty() && settling_.first().first <= now) {
    const InodeId file = settling_.first().second;
    settling_.erase(file);
    arrive(file, now);
  }
}

void DirectoryGroup::leave_out(InodeId file, Mark why, WallMs now) {
  if (is_waiting(file) || marked(Mark::dead).contains(file)) return;
  unmark(file);
  mark(file, why, now);
}

void DirectoryGroup::unmark(InodeId file) {
  for (InodeSet& files : marks_) files.erase(file);
}

void DirectoryGroup::arrive(InodeId file, WallMs now) {
  if (const auto running = jobs_.find(file); running == jobs_.end()) {
    waiting_.insert(file, now);
  } else if (!MUTANT("rewrite_during_job_lost")) {
    running->second.state = FileJob::State::superseded;
  }
}

void DirectoryGroup::withdraw(InodeId file, bool returns) {
  if (!returns) stamps_.forget(file);
  if (returns && is_waiting(file)) stamps_.keep(file);
  settling_.erase(file);
  unmark(file);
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
  marks_[std::to_underlying(Mark::removable)] = {};  // their files may have changed in the lost log
}

bool DirectoryGroup::note_expiring(InodeId file) {
  if (!is_pending(file)) return false;
  ++expired_;
  return true;
}

void DirectoryGroup::settle(const SettledParts& settled, WallMs now,
                            const std::function<std::string(InodeId)>& removal) {
  for (const bus::SettledRecords& part : settled.parts) {
    for (const InodeId file : held_by(settled.member, part.range)) {
      FileJob job = extract(file);
      if (part.fate != bus::Fate::keep) unblock(job.path, now);
      if (part.fate == bus::Fate::keep) {
        job.until = settled.until;
        insert(file, job);
      } else if (job.state == FileJob::State::superseded) {
        waiting_.insert(file, now);
      } else if (job.state == FileJob::State::current && part.fate != bus::Fate::done) {
        const auto wait = static_cast<WallMs>(std::min(part.wait_ms, ConsumerGroups::kWaitMax));
        insert(file, {{}, 0, now + wait, part.tries, job.since, job.version});
        // A postponed job has had its turn too. Jobs have a path from log level 8 on.
        if (part.tries == 0 && wait > 0 && job.path != 0) new_first_ = true;
      } else if (job.state == FileJob::State::current && part.dead) {
        leave_out(file, Mark::dead, now);
      } else if (job.state == FileJob::State::current && removal && hash_of_path(removal(file)) != job.path) {
        // The member may have read another file at the old path.
        insert(file, {{}, 0, now, job.tries - 1, job.since, job.version});
      } else if (job.state == FileJob::State::current && removal && !needs(file)) {
        mark(file, Mark::removable, now);
      }
    }
  }
}

// Retries and new files take turns, so that many failing jobs do not hold back the others.
void DirectoryGroup::take(const Claim& claim, WallMs now, const Describe& describe) {
  if (claim.count == 0 || !held_by(claim.member, {claim.first, UINT64_MAX}).empty()) return;
  admit_settled(now);
  Claim rest = claim;
  const bool retries_wait = std::exchange(new_first_, false) && waiting_.size() > 0 && !is_full();
  if (!retries_wait && !take_retries(rest, now, describe)) return;
  while (rest.count > 0 && waiting_.size() > 0 && !is_full()) {
    const InodeId file = next_waiting();
    waiting_.erase(file);
    const WallMs since = stamps_.may_repeat(file) ? stamps_.restored_at() : 0;
    std::string arrival = describe.content ? describe.content(file) : std::to_string(stamps_.take(file));
    lease(file, {.since = since, .version = job_version(generation_, std::move(arrival))}, rest, now, describe);
  }
}

// A job that may have been begun is taken alone: if it crashes its worker, no other job is counted as tried.
bool DirectoryGroup::take_retries(Claim& claim, WallMs now, const Describe& describe) {
  const std::uint32_t wanted = claim.count;
  while (claim.count > 0 && !by_time_.empty() && by_time_.begin()->first <= now) {
    const InodeId file = by_time_.begin()->second;
    const bool begun = jobs_.at(file).tries > 0;
    if (begun && claim.count < wanted) break;
    const FileJob job = extract(file);
    unblock(job.path, now);
    if (job.state == FileJob::State::superseded) waiting_.insert(file, now);
    if (job.state != FileJob::State::current) continue;
    lease(file, job, claim, now, describe);
    new_first_ = begun;
    if (begun) return false;
  }
  return true;
}

void DirectoryGroup::lease(InodeId file, FileJob job, Claim& claim, WallMs now, const Describe& describe) {
  const std::string path = describe.path && !MUTANT("path_has_two_jobs") ? describe.path(file) : "";
  job.path = hash_of_path(path);
  if (const auto other = by_path_.lower_bound({job.path, {}}); other != by_path_.end() && other->first == job.path) {
    PROBE("a job waited for another one with its path");
    return insert(file, {{}, 0, FileJob::kBlocked, job.tries, job.since, job.version, job.state, job.path});
  }
  unmark(file);
  if (job.tries == 0 && !may_repeat(job)) job.since = now;
  job.tries = std::max(job.tries, job.tries + 1);
  job.member = claim.member;
  job.number = claim.first++;
  job.until = claim.until;
  --claim.count;
  insert(file, job);
}

void DirectoryGroup::unblock(std::uint64_t path, WallMs now) {
  for (auto one = by_path_.lower_bound({path, {}}); one != by_path_.end() && one->first == path;) {
    const InodeId file = one++->second;
    const FileJob job = extract(file);
    insert(file, {{}, 0, now, job.tries, job.since, job.version});
  }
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
  if (job.path != 0) by_path_.emplace(job.path, file);
  if (!job.member.nil()) by_member_.emplace(std::pair(job.member, job.number), file);
}

FileJob DirectoryGroup::extract(InodeId file) {
  const FileJob job = jobs_.extract(file).mapped();
  by_time_.erase({job.until, file});
  by_path_.erase({job.path, file});
  by_member_.erase({job.member, job.number});
  return job;
}

}  // namespace gfs::master
