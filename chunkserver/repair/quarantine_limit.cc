#include "chunkserver/repair/quarantine_limit.h"

#include <algorithm>

#include "base/mutant.h"
#include "bus/messages/cluster/garbage_collection.h"

namespace gfs::chunkserver {

namespace {

DeletionBudget::Settings in_bytes(const QuarantineLimit::Settings& settings) {
  DeletionBudget::Settings bytes = settings.replicas;
  bytes.least = std::min<std::uint64_t>(bytes.least, UINT32_MAX) * settings.chunk_size;
  return bytes;
}

}  // namespace

QuarantineLimit::QuarantineLimit(Settings settings)
    : settings_(settings), large_(settings.replicas), bytes_(in_bytes(settings)), small_(settings.replicas) {}

bool QuarantineLimit::allows(std::uint64_t length, const Stock& stock, Instant now) {
  expire(now);
  return has_credit(length) || has_allowance(length, stock) || is_permitted(now);
}

void QuarantineLimit::took(std::uint64_t length, const Stock& stock, Instant now) {
  if (!has_credit(length) && !has_allowance(length, stock) && permitted_ > 0) --permitted_;
  pay(length, now);
}

void QuarantineLimit::took_earlier(std::uint64_t length, Instant when) { pay(length, when); }

void QuarantineLimit::took_stale(const Stock& stock) {
  if (is_half_gone(stock) && permitted_ > 0) --permitted_;
}

// A new chunk's size is not known yet, so both budgets of replicas earn for it.
void QuarantineLimit::came(Amount amount, Amount held, Instant now) {
  expire(now);
  small_.earn(amount.replicas, held.replicas, now);
  large_.earn(amount.replicas, held.replicas, now);
  bytes_.earn(amount.bytes, held.bytes, now);
}

void QuarantineLimit::note_deleted(std::uint64_t length, Instant now, const FreeSpace& space) {
  if (MUTANT("short_lived_chunks_use_up_limit")) return;
  expire(now);
  const bool is_low = space.due_from_quarantine() > 0;
  if (!is_large(length)) {
    small_.set_aside(1, is_low);
    return;
  }
  large_.set_aside(1, is_low);
  bytes_.set_aside(length, is_low);
}

void QuarantineLimit::allow(std::uint64_t up_to, Instant until) {
  permitted_ = up_to;
  permitted_until_ = until;
}

void QuarantineLimit::resume(const Turnover& earlier, Instant then) {
  large_.resume(earlier.large, then);
  bytes_.resume(earlier.bytes, then);
  small_.resume(earlier.small, then);
}

bool QuarantineLimit::is_large(std::uint64_t length) const {
  return length >= bus::large_replica_size(settings_.chunk_size) || MUTANT("short_lived_chunks_use_up_limit");
}

bool QuarantineLimit::has_credit(std::uint64_t length) const {
  return is_large(length) ? large_.credit() > 0 && bytes_.credit() >= length : small_.credit() > 0;
}

bool QuarantineLimit::has_allowance(std::uint64_t length, const Stock& stock) {
  DeletionBudget& replicas = is_large(length) ? large_ : small_;
  if (replicas.allowance(stock.held.replicas, stock.quarantined.replicas) == 0) return false;
  return !is_large(length) || bytes_.allowance(stock.held.bytes, stock.quarantined.bytes) >= length;
}

bool QuarantineLimit::is_half_gone(const Stock& stock) const {
  return stock.quarantined.replicas >= std::max(settings_.replicas.least, stock.held.replicas);
}

void QuarantineLimit::pay(std::uint64_t length, Instant now) {
  const bool on_credit = has_credit(length);
  if (on_credit && is_large(length)) {
    large_.spend(1, now);
    bytes_.spend(length, now);
    small_.forfeit(1);
  } else if (on_credit) {
    small_.spend(1, now);
    bytes_.forfeit(length);
  } else if (is_large(length)) {
    large_.take(1, now);
    bytes_.take(length, now);
  } else {
    small_.take(1, now);
  }
}

void QuarantineLimit::expire(Instant now) {
  for (DeletionBudget* budget : {&large_, &bytes_, &small_}) budget->expire(now);
}

}  // namespace gfs::chunkserver
