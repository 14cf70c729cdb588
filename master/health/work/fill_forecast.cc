#include "master/health/work/fill_forecast.h"

#include <algorithm>
#include <limits>
#include <vector>

#include "base/mutant.h"
#include "base/units.h"
#include "master/state/expiry/expirable.h"
#include "master/state/namespace/rules.h"

namespace gfs::master {

namespace {

constexpr WallMs kFillSampleEvery = 600'000, kFillDay = 86'400'000;
constexpr std::size_t kSamplesInPeriod = 12, kFillPeriods = 3;
constexpr std::size_t kFillSamples = (kFillPeriods * kSamplesInPeriod) + 1;
constexpr double kUnlimited = std::numeric_limits<double>::infinity();
constexpr std::array kFillKinds{WorkAlarm::Kind::fills_bytes, WorkAlarm::Kind::fills_names};

std::array<double, 2> amounts_of(const Usage& usage) {
  return {static_cast<double>(usage.stored()), static_cast<double>(usage.names())};
}

double steady_rate(const std::deque<std::array<double, 2>>& samples, std::size_t unit) {
  if (samples.size() < kFillSamples) return 0;
  if (MUTANT("import_is_growth")) return 4 * (samples.back().at(unit) - samples.front().at(unit));
  double lowest = kUnlimited;
  for (std::size_t end = kSamplesInPeriod; end < samples.size(); end += kSamplesInPeriod)
    lowest = std::min(lowest, samples[end].at(unit) - samples[end - kSamplesInPeriod].at(unit));
  return std::max(lowest, 0.0) * kFillDay / (kSamplesInPeriod * kFillSampleEvery);
}

}  // namespace

void FillForecast::review(WorkReview& review) {
  if (samples_ == 0 || review.now - sampled_at_ >= kFillSampleEvery) {
    sampled_at_ = review.now;
    sample();
    forecast();
  }
  for (const auto& [alarm, growth] : growing_) check(review, alarm, growth);
  if (samples_ >= kFillSamples) return;
  for (const auto& [alarm, growth] : state_.work().alarms()) {
    if (std::ranges::count(kFillKinds, alarm.kind) > 0) check(review, alarm, static_cast<double>(growth));
  }
}

void FillForecast::find_directories() {
  const Namespace& names = state_.names();
  std::map<InodeId, Directory> before = std::exchange(directories_, {});
  const auto add = [&](InodeId id) {
    const Inode* inode = names.inode(id);
    if (inode != nullptr && inode->type == FileType::directory && is_live(names, id) && !directories_.contains(id))
      directories_[id] = std::move(before[id]);
  };
  add(Namespace::kRoot);
  (void)names.policies().all([&](InodeId id) {
    if (room_of_quota(id, 0) || room_of_quota(id, 1)) add(id);
    return true;
  });
  for (const auto& [id, rule] : state_.expiry().all()) add(id);
  for (const auto& [id, rule] : names.retention().rules()) add(id);
  std::vector<InodeId> outdated;
  for (auto& [id, directory] : directories_) {
    directory.above = names.inode(id)->parent;
    while (directory.above.value != 0 && !directories_.contains(directory.above))
      directory.above = names.inode(directory.above)->parent;
    // The samples above a new directory include its growth.
    if (directory.own.empty() && directory.above.value != 0) outdated.push_back(directory.above);
  }
  for (const InodeId id : outdated) directories_.at(id) = {directories_.at(id).above};
}

void FillForecast::sample() {
  find_directories();
  ++samples_;
  for (auto& [id, directory] : directories_) {
    directory.own.push_back(amounts_of(state_.names().usage(id)));
    if (directory.own.size() > kFillSamples) directory.own.pop_front();
  }
  for (const auto& [id, directory] : directories_) {
    if (directory.above.value == 0) continue;
    const Amounts usage = amounts_of(state_.names().usage(id));
    Amounts& above = directories_.at(directory.above).own.back();
    above = {above[0] - usage[0], above[1] - usage[1]};
  }
}

void FillForecast::forecast() {
  std::vector<std::pair<std::size_t, InodeId>> by_depth;
  for (auto& [id, directory] : directories_) {
    for (std::size_t unit = 0; unit < directory.peak.size(); ++unit) {
      const double rate = steady_rate(directory.own, unit);
      if (rate < directory.peak.at(unit) && sampled_at_ - directory.peaked.at(unit) < kFillDay) continue;
      directory.peak.at(unit) = rate;
      directory.peaked.at(unit) = sampled_at_;
    }
    directory.rate = directory.growth = directory.peak;
    std::size_t depth = 0;
    for (InodeId at = directory.above; at.value != 0; at = directories_.at(at).above) ++depth;
    by_depth.emplace_back(depth, id);
  }
  std::ranges::sort(by_depth, std::greater());
  growing_.clear();
  for (const auto& [depth, id] : by_depth) {
    Directory& directory = directories_.at(id);
    const Amounts room = room_of_rules(id, directory);
    for (std::size_t unit = 0; unit < room.size(); ++unit) {
      const double growth = std::clamp(room.at(unit), 0.0, directory.growth.at(unit));
      const std::optional<double> quota = room_of_quota(id, unit);
      if (growth > 0 && quota) growing_[{kFillKinds.at(unit), WorkSubject::directory(id)}] = growth;
      const double passed = std::min(growth, quota.value_or(kUnlimited));
      if (depth == 0 && unit == 0 && passed > 0) growing_[{WorkAlarm::Kind::fills_bytes, {}}] = passed;
      if (depth == 0) continue;
      directories_.at(directory.above).rate.at(unit) += directory.rate.at(unit);
      directories_.at(directory.above).growth.at(unit) += passed;
    }
  }
}

// At a steady rate, a directory stops growing when it holds the data of its age limit.
FillForecast::Amounts FillForecast::room_of_rules(InodeId id, const Directory& directory) const {
  const Namespace& names = state_.names();
  const Usage usage = names.usage(id);
  const Amounts used = amounts_of(usage);
  Amounts room{kUnlimited, kUnlimited};
  const auto limit_age = [&](WallMs age, std::size_t unit) {
    const double steady = directory.rate.at(unit) * static_cast<double>(age) / kFillDay;
    if (age > 0) room.at(unit) = std::min(room.at(unit), steady - used.at(unit));
  };
  if (const InodeId holder = expiry_holder(state_, id); holder.value != 0) {
    const ExpiryRule& rule = *state_.expiry().find(holder);
    limit_age(rule.age, 0);
    limit_age(rule.age, 1);
    if (rule.bytes > 0) {
      const double left = static_cast<double>(rule.bytes) - static_cast<double>(names.usage(holder).stored());
      room[0] = std::min(room[0], left);
      if (directory.rate[0] > 0) room[1] = std::min(room[1], left * directory.rate[1] / directory.rate[0]);
    }
  }
  // Retention deletes only whole chunks of each file.
  const Retention::Rule kept = keep_rule(names, id).rule;
  const double files = static_cast<double>(usage.files), slack = files * static_cast<double>(state_.chunk_size());
  if (kept.age > 0)
    room[0] = std::min(room[0], (directory.rate[0] * static_cast<double>(kept.age) / kFillDay) + slack - used[0]);
  if (kept.bytes > 0) room[0] = std::min(room[0], (files * static_cast<double>(kept.bytes)) + slack - used[0]);
  return room;
}

std::optional<double> FillForecast::room_of_quota(InodeId id, std::size_t unit) const {
  const bus::Policy* policy = state_.names().policies().find(id);
  if (policy == nullptr) return std::nullopt;
  const std::int64_t quota = unit == 0 ? policy->quota_bytes : policy->quota_files;
  if (quota < 0) return std::nullopt;
  return std::max(static_cast<double>(quota) - amounts_of(state_.names().usage(id)).at(unit), 0.0);
}

// A raised alarm lasts until there is room for two days, so that it does not come and go with the rate.
void FillForecast::check(WorkReview& review, const WorkAlarm& alarm, double growth) const {
  const bool of_cluster = alarm.subject.type == WorkSubject::Type::cluster;
  const bool of_names = alarm.kind == WorkAlarm::Kind::fills_names;
  const std::optional<std::int64_t> raised = review.raised(alarm);
  std::optional<double> room;
  if (of_cluster) {
    room = free_space_().transform([](std::uint64_t bytes) { return static_cast<double>(bytes); });
    if (!room && raised) review.add(alarm, "will be full within a day", *raised);
  } else {
    room = room_of_quota(alarm.subject.inode, of_names ? 1 : 0);
  }
  if (!room || *room >= growth * (raised ? 2 : 1)) return;
  const auto amount = [of_names](double count) {
    const auto whole = static_cast<std::uint64_t>(count);
    return of_names ? fmt::format("{} files", whole) : format_size(whole);
  };
  review.add(alarm,
             fmt::format("{}has room for {}, and is expected to grow by {} within a day",
                         of_cluster ? "" : "is near its quota: it ", amount(*room), amount(growth)),
             raised.value_or(static_cast<std::int64_t>(growth)));
}

}  // namespace gfs::master
