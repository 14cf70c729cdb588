#include "client_cli/client/mirror/state/turnover.h"

#include <algorithm>

#include "base/encoding/hash64.h"

namespace gfs::mirror {

void Turnover::note_removed(Removed files, Instant now) {
  if (minutes_.empty() || now - minutes_.back().first > 1min) minutes_.emplace_back(now, Removed());
  minutes_.back().second = minutes_.back().second + files;
}

std::pair<Turnover::Removed, Duration> Turnover::summary(Instant now) {
  while (!minutes_.empty() && now - minutes_.front().first > kPeriod) minutes_.pop_front();
  Removed all;
  for (const auto& [start, files] : minutes_) all = all + files;
  return {all, all.total() == 0 ? Duration() : now - minutes_.front().first};
}

void Turnover::note_created() {
  const auto found = std::ranges::find_if(minutes_, [](const auto& minute) { return minute.second.recent > 0; });
  if (found != minutes_.end()) --found->second.recent;
}

std::uint64_t Turnover::note_emptied(std::string_view name, Instant now) {
  constexpr std::size_t kEmptiedNamesMax = 10'000;
  if (now - std::exchange(emptied_at_, now) > kPeriod) {
    emptied_.clear();
    emptied_count_ = 0;
  }
  const std::uint64_t hash = hash64(name.data(), name.size());
  if (emptied_.contains(hash)) return emptied_count_;
  if (emptied_.size() < kEmptiedNamesMax) emptied_.insert(hash);
  return ++emptied_count_;
}

}  // namespace gfs::mirror
