#include "chunkserver/replica/staging.h"

#include <algorithm>
#include <string>

#include "base/encoding/crc32c.h"
#include "base/runtime/scoped_timer.h"
#include "base/scope_exit.h"
#include "chunkserver/format/chunk_format.h"
#include "chunkserver/monitoring/counters.h"

namespace gfs::chunkserver {

namespace {

constexpr std::size_t kReleasedMax = 4096, kExpectedMax = 4096;
constexpr Duration kNeedless = 3s;  // an order names its bytes sooner, unless its client has gone to another chunk

}  // namespace

std::size_t Staging::HashOfId::operator()(const RequestId& id) const noexcept {
  return crc32c(id.client.bytes.data(), id.client.bytes.size()) + id.sequence;
}

Staging::~Staging() {
  if (sweep_timer_) executor_.cancel(*sweep_timer_);
}

Result<> Staging::put(RequestId id, std::uint32_t part, StagedFragment fragment) {
  sweep();
  if (released_.contains(id)) return {};
  const Key key{id, part};
  auto found = entries_.find(key);
  if (found != entries_.end()) {
    const StagedFragment& had = found->second.fragment;
    if (had.handle == fragment.handle && had.offset == fragment.offset && had.digest == fragment.digest &&
        had.bytes.size() == fragment.bytes.size()) {
      return {};
    }
    if (found->second.pinned)
      return fail(Code::conflict, "request {}: other bytes under this id are being written", id);
    erase(found);
  }
  const std::uint64_t size = fragment.bytes.size();
  if (bytes_ + size > bytes_max_ && !make_room(key, size)) {
    return fail(Code::overloaded, "staging is full: {} of {} bytes wait for their orders", bytes_, bytes_max_);
  }
  bytes_ += size;
  const Instant now = executor_.now();
  entries_[key] = Entry{std::move(fragment), now, false};
  by_age_.emplace(now, key);
  sweep_later();
  wake(key);
  return {};
}

// Otherwise appends that wait for an earlier one could keep its bytes out. Theirs are pushed again.
bool Staging::make_room(const Key& key, std::uint64_t size) {
  const std::size_t before = entries_.size();
  const bool expected = is_expected(key.first);
  auto next = entries_.upper_bound({RequestId{key.first.client, ~std::uint64_t{0}}, ~std::uint32_t{0}});
  while (bytes_ + size > bytes_max_ && next != entries_.begin()) {
    const auto last = std::prev(next);
    if (last->first.first.client != key.first.client || last->first.first <= key.first) break;
    if (last->second.pinned || is_expected(last->first.first)) {
      next = last;
    } else {
      erase(last);
    }
  }
  for (auto oldest = by_age_.begin(); bytes_ + size > bytes_max_ && oldest != by_age_.end();) {
    if (!expected && oldest->first + kNeedless > executor_.now()) break;
    const auto entry = entries_.find((oldest++)->second);
    if (!entry->second.pinned && !is_expected(entry->first.first)) erase(entry);
  }
  counted.evictions += before - entries_.size();
  return bytes_ + size <= bytes_max_ + (expected ? kAppendMax : 0);
}

// The table must be up to date before any waiter runs.
void Staging::wake(Key key) {
  std::vector<Promise<void>> waiters;
  auto it = waiting_.lower_bound({key, 0});
  while (it != waiting_.end() && it->first.first == key) {
    waiters.push_back(std::move(it->second));
    it = waiting_.erase(it);
  }
  for (Promise<void>& waiter : waiters) waiter.set({});
}

const StagedFragment* Staging::find(RequestId id, std::uint32_t part) const {
  auto found = entries_.find({id, part});
  return found == entries_.end() ? nullptr : &found->second.fragment;
}

Task<StagedFragment> Staging::wait(RequestId id, std::uint32_t part, ChunkHandle handle, Instant until) {
  const Key key{id, part};
  while (true) {
    const StagedFragment* fragment = find(id, part);
    if (fragment != nullptr && fragment->handle == handle) co_return *fragment;
    released_.erase(id);  // the same request in a new version needs its bytes again
    if (executor_.now() >= until) co_await fail(Code::missing_data, "request {}: its bytes have not arrived", id);
    Promise<void> promise;
    Future<void> come = promise.future();
    const std::uint64_t number = ++last_waiter_;
    waiting_.emplace(std::pair(key, number), std::move(promise));
    const ScopeExit leave([&] { waiting_.erase({key, number}); });  // in case the waiter is cancelled
    const ScopedTimer timer(executor_, until, [this, key] { wake(key); });
    co_await std::move(come);
  }
}

void Staging::expect(RequestId id) {
  const Instant now = executor_.now();
  if (expected_.size() >= kExpectedMax) std::erase_if(expected_, [now](const auto& one) { return one.second <= now; });
  if (expected_.size() < kExpectedMax) expected_[id] = now + kNeedless;
}

bool Staging::is_expected(RequestId id) const {
  const auto found = expected_.find(id);
  return found != expected_.end() && executor_.now() < found->second;
}

void Staging::pin(RequestId id) {
  auto it = entries_.lower_bound({id, 0});
  for (; it != entries_.end() && it->first.first == id; ++it) it->second.pinned = true;
}

void Staging::unpin(RequestId id) {
  auto it = entries_.lower_bound({id, 0});
  for (; it != entries_.end() && it->first.first == id; ++it) it->second.pinned = false;
}

void Staging::release(RequestId id) {
  expected_.erase(id);
  auto it = entries_.lower_bound({id, 0});
  while (it != entries_.end() && it->first.first == id) erase(it++);
  if (!released_.insert(id).second) return;
  released_order_.push_back(id);
  if (released_order_.size() > kReleasedMax) {
    released_.erase(released_order_.front());
    released_order_.pop_front();
  }
}

// Frees expired bytes even if no further push comes.
void Staging::sweep_later() {
  if (sweep_timer_ || by_age_.empty()) return;
  sweep_timer_ = executor_.at(by_age_.begin()->first + age_max_, [this] {
    sweep_timer_.reset();
    sweep();
    sweep_later();
  });
}

void Staging::sweep() {
  const Instant now = executor_.now();
  while (!by_age_.empty() && by_age_.begin()->first + age_max_ <= now) {
    const auto [since, key] = *by_age_.begin();
    auto found = entries_.find(key);
    if (found == entries_.end() || found->second.since != since) {
      by_age_.erase(by_age_.begin());
    } else if (found->second.pinned) {
      by_age_.erase(by_age_.begin());
      found->second.since = now;
      by_age_.emplace(now, key);
    } else {
      ++counted.evictions;
      erase(found);
    }
  }
}

void Staging::erase(std::map<Key, Entry>::iterator entry) {
  bytes_ -= entry->second.fragment.bytes.size();
  auto [first, last] = by_age_.equal_range(entry->second.since);
  for (auto it = first; it != last; ++it) {
    if (it->second == entry->first) {
      by_age_.erase(it);
      break;
    }
  }
  entries_.erase(entry);
}

Task<StagedBytes> staged_bytes(Staging& staging, RequestId id, ChunkHandle handle, std::uint64_t offset,
                               std::uint64_t size, Instant until) {
  StagedBytes out;
  std::string whole;
  std::uint32_t part = 0;
  for (std::uint64_t at = 0; at < size; ++part) {
    const std::uint64_t expected = std::min<std::uint64_t>(size - at, kFragmentMax);
    StagedFragment fragment = co_await staging.wait(id, part, handle, until);
    if (fragment.offset != offset + at || fragment.bytes.size() != expected) {
      co_await fail(Code::missing_data, "request {}: the bytes that arrived are for another place", id);
    }
    if (expected == size) {
      out.bytes = fragment.bytes;
      out.checksums = std::move(fragment.checksums);
      co_return out;
    }
    whole.reserve(size);
    whole.append(fragment.bytes.view());
    out.checksums.insert(out.checksums.end(), fragment.checksums.begin(), fragment.checksums.end());
    at += expected;
  }
  out.bytes = Bytes::of(std::move(whole));
  co_return out;
}

}  // namespace gfs::chunkserver
