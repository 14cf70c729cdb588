#include "client_cli/client/job.h"

#include <algorithm>

#include "base/encoding/hash64.h"
#include "base/encoding/little_endian.h"
#include "client_cli/client/filesystem_parts.h"
#include "client_cli/client/job_source.h"
#include "client_cli/client/whole/version_reader.h"

namespace gfs::client {

using bus::Fate;
using bus::SettledRecords;

namespace {

constexpr std::size_t kReportMax = 1024;

bool same_fate(const SettledRecords& left, const SettledRecords& right) {
  return left.fate == right.fate && left.tries == right.tries && left.wait_ms == right.wait_ms &&
         left.dead == right.dead;
}

}  // namespace

ClientId job_id_of(std::string text) {
  std::string id;
  for (int half = 0; half < 2; ++half) {
    text += 'j';
    put(id, hash64(text.data(), text.size()));
  }
  ClientId job;
  std::ranges::copy(id, job.bytes.begin());
  return job;
}

std::int64_t Job::since_ms() const { return consumer_->filesystem_.parts().context.jobs.since_ms(id()).value_or(0); }

void Job::done() { consumer_->settle(number_, {range_, Fate::done}); }
void Job::give_up() { consumer_->settle(number_, {.range = range_, .dead = true}); }

void Job::postpone() { consumer_->settle(number_, {range_, Fate::again, tries_ - 1, 1000}); }

Task<> Job::read_content(std::function<Result<>(const Bytes&)> sink) const {
  VersionReader reader(consumer_->filesystem_, path);
  Result<> read = co_await reader.open_now({.inode = file.inode}).outcome();
  const bus::MountLook::Reply& found = reader.found();
  const bool is_other =
      file.revision >= 0 && (found.writes.revision != file.revision || found.record.size != file.size);
  if (read && !is_other && !is_about_to_change(found.writes)) {
    read = co_await reader.read_all(std::move(sink)).outcome();
    if (read) co_return;
  }
  if (read || read.error().code == Code::not_found)
    co_await fail(Code::conflict, "{} has changed since its job began", path);
  co_await std::move(read);
}

void Job::again(Duration pause) {
  const auto wait = static_cast<std::uint64_t>(std::max<std::int64_t>(to_ms(pause), 0));
  consumer_->settle(number_, {range_, Fate::again, tries_, wait});
}
void Job::give_back() { consumer_->settle(number_, {range_, Fate::again, tries_ - 1}); }
void Job::extend() { consumer_->settle(number_, {range_, Fate::keep}); }

std::uint64_t JobLedger::open(bus::RecordRange range, std::uint32_t tries) {
  auto job = open_.lower_bound(range.from);
  if (job != open_.begin() && std::prev(job)->second.range.to > range.from) --job;
  while (job != open_.end() && job->first < range.to) job = open_.erase(job);
  open_[range.from] = {range, tries, ++last_number_};
  return last_number_;
}

void JobLedger::settle(std::uint64_t number, SettledRecords settled) {
  auto job = open_.find(settled.range.from);
  if (job == open_.end() || job->second.number != number) return;
  if (settled.fate == Fate::done && number <= distrusted_) {
    settled = {settled.range, Fate::again, job->second.tries};
    redone_ = true;
  }
  if (settled.fate != Fate::keep) open_.erase(job);
  note(settled);
}

void JobLedger::distrust_results() {
  distrusted_ = last_number_;
  for (auto& [from, note] : notes_) {
    if (note.fate != Fate::done) continue;
    note = {note.range, Fate::again, 1};
    redone_ = true;
  }
}

void JobLedger::extend_all() {
  for (const auto& [from, job] : open_) note({job.range, Fate::keep});
}

void JobLedger::give_back_all() {
  for (const auto& [from, job] : open_) note({job.range, Fate::again, job.tries});
  open_.clear();
}

// Failed records are not merged, so that each keeps its own count of attempts.
std::vector<SettledRecords> JobLedger::report() const {
  std::vector<SettledRecords> report;
  for (const auto& [from, note] : notes_) {
    const bool joins = !report.empty() && report.back().range.to == from && same_fate(report.back(), note) &&
                       (note.fate != Fate::again || note.tries == 0);
    if (joins) {
      report.back().range.to = note.range.to;
      continue;
    }
    if (report.size() == kReportMax) break;
    report.push_back(note);
  }
  return report;
}

// Keeps the results that have changed since the report was built.
void JobLedger::reported(const std::vector<SettledRecords>& told) {
  for (const SettledRecords& one : told) {
    for (auto note = notes_.lower_bound(one.range.from); note != notes_.end() && note->first < one.range.to;) {
      note = same_fate(note->second, one) ? notes_.erase(note) : std::next(note);
    }
  }
}

}  // namespace gfs::client
