#include "chunkserver/store/evicted_appends.h"

#include <algorithm>
#include <ranges>

#include "base/mutant.h"

namespace gfs::chunkserver {
namespace {

constexpr std::size_t kHistoriesMax = 1024, kAncestorsMax = 128;

}  // namespace

Result<std::optional<AppendRecord>> EvictedAppends::check(ChunkHandle chunk, const AppendRecords& records,
                                                          AppendRecords::Ask ask, std::uint64_t pending_last) const {
  Result<std::optional<AppendRecord>> stored = records.check(ask, pending_last);
  const auto found = histories_.find(chunk);
  const bool decided = stored ? stored->has_value() : stored.error().code == Code::invalid_argument;
  if (decided || found == histories_.end()) return stored;
  const History& history = found->second;
  const auto [first, last] = entries_.equal_range(ask.id.client);
  for (auto at = first; at != last && !MUTANT("evicted_appends_forgotten"); ++at) {
    const auto& [owner, number, record] = at->second;
    // A writer may start its sequence again after an hour.
    if (!history.owns(owner, number) || record.time_ms + AppendRecords::kKeptMs < ask.asked_ms) continue;
    pending_last = std::max(pending_last, record.first + record.count - 1);
    if (record.first == ask.id.sequence) return ask.answer_from(record);
  }
  if (ask.asked_ms > std::max(history.missing_ms, dropped_ms_)) ask.asked_ms = INT64_MAX;  // nothing is forgotten
  return records.check(ask, pending_last);
}

void EvictedAppends::add(ChunkHandle chunk, AppendRecords& records, ClientId client, const AppendRecord& record) {
  const AppendRecords::Evicted collect = collector(chunk, records.expired_ms());
  records.expire(record.time_ms, collect);
  records.add(client, record, collect);
  drop_old(record.time_ms);
}

void EvictedAppends::import(ChunkHandle chunk, AppendRecords& records, const AppendRecords& earlier,
                            std::int64_t now_ms) {
  if (records.empty() && earlier.expired_ms() != 0) {
    const auto before =
        std::ranges::find(histories_, earlier.digest(), [](const auto& one) { return one.second.sealed_digest; });
    if (before != histories_.end()) note_forked(before->first, chunk);
  } else if (earlier.expired_ms() > records.expired_ms()) {
    forget(chunk);
  }
  const AppendRecords::Evicted collect = collector(chunk, std::max(records.expired_ms(), earlier.expired_ms()));
  records.import(earlier, collect);
  records.expire(now_ms, collect);
  drop_old(now_ms);
}

void EvictedAppends::note_sealed(ChunkHandle chunk, const AppendRecords& records) {
  if (const auto found = histories_.find(chunk); found != histories_.end())
    found->second.sealed_digest = records.digest();
}

void EvictedAppends::note_forked(ChunkHandle source, ChunkHandle copy) {
  const auto found = histories_.find(source);
  if (found == histories_.end()) return;
  History history = found->second;
  history.inherited[history.id] = history.used;
  history.sealed_digest = 0;
  const std::uint64_t oldest = next_number_ - order_.size();
  std::erase_if(history.inherited, [oldest](const auto& one) { return one.second <= oldest; });
  if (history.inherited.size() > kAncestorsMax) {
    const auto [ancestor, end] = *history.inherited.begin();
    for (const auto& entry : order_ | std::views::take(end - oldest)) {
      if (entry->second.history == ancestor)
        history.missing_ms = std::max(history.missing_ms, entry->second.record.time_ms);
    }
    history.inherited.erase(ancestor);
  }
  (void)begin_history(copy, std::move(history));
}

void EvictedAppends::copy_from(const EvictedAppends& other, ChunkHandle chunk) {
  forget(chunk);
  const auto found = other.histories_.find(chunk);
  if (found == other.histories_.end()) return;
  const History& history = found->second;
  const std::int64_t missing_ms = std::max(history.missing_ms, other.dropped_ms_);
  begin_history(chunk, {.missing_ms = missing_ms, .used = next_number_}).sealed_digest = history.sealed_digest;
  const AppendRecords::Evicted collect = collector(chunk, missing_ms);
  for (const Entries::iterator& entry : other.order_) {
    if (history.owns(entry->second.history, entry->second.number)) collect(entry->first, entry->second.record);
  }
  drop_old(0);  // only for the limit on entries
}

bool EvictedAppends::History::owns(std::uint64_t history, std::uint64_t number) const {
  const auto ancestor = inherited.find(history);
  return history == id || (ancestor != inherited.end() && number < ancestor->second);
}

AppendRecords::Evicted EvictedAppends::collector(ChunkHandle chunk, std::int64_t expired_ms) {
  return [this, chunk, expired_ms](ClientId client, const AppendRecord& record) {
    const auto found = histories_.find(chunk);
    History& history = found != histories_.end() ? found->second : begin_history(chunk, {.missing_ms = expired_ms});
    order_.push_back(entries_.emplace(client, Entry{history.id, next_number_, record}));
    history.used = ++next_number_;
  };
}

EvictedAppends::History& EvictedAppends::begin_history(ChunkHandle chunk, History history) {
  if (histories_.size() >= kHistoriesMax)
    histories_.erase(std::ranges::min_element(histories_, {}, [](const auto& one) { return one.second.used; }));
  history.id = ++last_history_;
  return histories_[chunk] = std::move(history);
}

void EvictedAppends::drop_old(std::int64_t now_ms) {
  while (!order_.empty()) {
    const std::int64_t time_ms = order_.front()->second.record.time_ms;
    if (order_.size() <= entries_max_ && time_ms >= now_ms - kKeptMs) return;
    dropped_ms_ = std::max(dropped_ms_, time_ms);
    entries_.erase(order_.front());
    order_.pop_front();
  }
}

}  // namespace gfs::chunkserver
