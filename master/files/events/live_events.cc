#include "master/files/events/live_events.h"

#include <algorithm>

#include "base/mutant.h"
#include "base/text.h"
#include "bus/codec/codec.h"
#include "master/files/events/event_filter.h"

namespace gfs::master {

namespace {

constexpr Duration kLiveRound = 20ms;
constexpr Duration kPollTime = 3ms;  // from the start of a round until its events are released
constexpr Duration kBetweenRequests = 10s;
constexpr std::size_t kSizeBytesMax = 16 << 20, kNoticeBytesMax = 2 << 20;

struct LiveId {
  std::uint64_t stream = 0, number = 0;
};

Result<LiveId> parse_live_id(std::string_view text) {
  if (const std::size_t dash = text.find('-'); dash != std::string_view::npos) {
    const auto stream = parse_integer<std::uint64_t>(text.substr(0, dash), 16);
    const auto number = parse_integer<std::uint64_t>(text.substr(dash + 1));
    if (stream && number) return LiveId{*stream, *number};
  }
  return fail(Code::invalid_argument, R"(`live` must be "now", or the value of `live` in the previous reply)");
}

Instant round_after(Instant time) { return time + kLiveRound - time.time_since_epoch() % kLiveRound; }

}  // namespace

Task<> LiveEvents::wait_until_wanted(Topic topic) {
  while (!is_wanted(topic)) co_await wanted_.wait();
}

std::uint64_t LiveEvents::add(Topic topic, bus::Event event) {
  TopicState& state = topics_.at(std::to_underlying(topic));
  state.bytes += append(topic, std::move(event)).cost();
  state.numbers.insert(last_);
  while (state.bytes > (topic == Topic::sizes ? kSizeBytesMax : kNoticeBytesMax)) drop(*state.numbers.begin());
  if (releasing_ == 0) {
    const Instant now = executor_.now();
    const bool idle = now - released_at_ >= kLiveRound;
    releasing_ = executor_.at(idle ? now : round_after(now - kPollTime) + kPollTime, [this] { release(); });
  }
  return last_;
}

const LiveEvents::Entry& LiveEvents::append(Topic topic, bus::Event event) {
  event.id = id_of(++last_);
  event.time_ms = executor_.wall_now();
  Bytes encoded = bus::encode(event);
  return entries_[last_] = {topic, log_.last(), std::move(event), std::move(encoded)};
}

void LiveEvents::drop(std::uint64_t number) {
  const auto found = entries_.find(number);
  if (found == entries_.end()) return;
  TopicState& state = topics_.at(std::to_underlying(found->second.topic));
  state.bytes -= found->second.cost();
  state.numbers.erase(number);
  entries_.erase(found);
}

Instant LiveEvents::next_round() const { return round_after(executor_.now()); }

void LiveEvents::release() {
  releasing_ = 0;
  released_at_ = executor_.now();
  for (auto one = entries_.upper_bound(std::exchange(released_, last_)); one != entries_.end(); ++one)
    on_released(one->second.event);
}

Result<LiveEvents::Reader> LiveEvents::begin(std::string_view live, bus::EventFilter filter, Instant until) {
  const Result<LiveId> seen = live == bus::ReadEvents::kLiveFromNow ? LiveId() : parse_live_id(live);
  if (!seen) return fail(Error(seen.error()));
  if (last_ == 0) {
    // Only a subscriber that comes from another leader starts before this event. It is never evicted.
    stream_ = random_.next();
    bus::Event first = leader_();
    first.kind = "leader.changed";
    append(Topic::notices, std::move(first));
    released_ = last_;
  }
  Reader reader{std::move(filter), last_};
  if (live != bus::ReadEvents::kLiveFromNow) {
    reader.after = seen->stream == stream_ ? std::min(seen->number, last_) : 0;
    takeovers_ += seen->stream == stream_ ? 0 : 1;
  }
  want(Topic::notices, until);
  if (matches_kind(reader.filter.kinds, "file.grown")) want(Topic::sizes, until);
  if (matches_kind(reader.filter.kinds, "health.changed") && reader.filter.path.empty()) want(Topic::health, until);
  if (MUTANT("live_events_of_all_paths")) reader.filter.path.clear();
  return reader;
}

void LiveEvents::want(Topic topic, Instant until) {
  const bool was_wanted = is_wanted(topic);
  Instant& wanted_until = topics_.at(std::to_underlying(topic)).wanted_until;
  wanted_until = std::max(wanted_until, until + kBetweenRequests);
  if (!was_wanted) wanted_.tell();
}

const Bytes* LiveEvents::peek(Reader& reader, const bus::EventPosition& logged) const {
  for (auto one = entries_.upper_bound(reader.after); one != entries_.end() && one->first <= released_; ++one) {
    if (matches(reader.filter, one->second.event)) {
      reader.after = one->first - 1;
      return one->second.logged <= logged ? &one->second.encoded : nullptr;
    }
  }
  reader.after = std::max(reader.after, released_);
  return nullptr;
}

}  // namespace gfs::master
