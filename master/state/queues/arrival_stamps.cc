#include "master/state/queues/arrival_stamps.h"

#include "base/encoding/packing.h"

namespace gfs::master {

void ArrivalStamps::note_arrival(InodeId file, std::uint64_t stamp, bool is_waiting, WallMs written) {
  if (may_repeat(file) && written > restore_.time + 1) stamps_[file] = stamp;
  if (!is_waiting && file <= highest_taken_) stamps_.try_emplace(file, stamp);
}

std::uint64_t ArrivalStamps::take(InodeId file) {
  const std::uint64_t stamp = stamp_of(file);
  stamps_.erase(file);
  highest_taken_ = std::max(highest_taken_, file);
  return stamp;
}

std::vector<std::string> ArrivalStamps::freeze() const {
  constexpr std::size_t kRowMax = 4096;
  if (stamps_.empty() && highest_taken_.value == 0 && restore_.stamp == 0) return {};
  std::string head;
  for (const std::uint64_t number :
       {restore_.last_inode.value, restore_.stamp, static_cast<std::uint64_t>(restore_.time), highest_taken_.value})
    put(head, number);
  std::vector<std::string> rows{head};
  for (const auto& [file, stamp] : stamps_) {
    if (rows.back().size() >= kRowMax) rows.push_back(head);
    put(rows.back(), file.value);
    put(rows.back(), stamp);
  }
  for (std::string& row : rows) put(row, std::uint64_t{0});
  return rows;
}

bool ArrivalStamps::load(ByteReader& row) {
  restore_ = {InodeId{row.u64()}, row.u64(), static_cast<WallMs>(row.u64())};
  highest_taken_ = InodeId{row.u64()};
  for (InodeId file{row.u64()}; file.value != 0 && !row.failed(); file = InodeId{row.u64()}) stamps_[file] = row.u64();
  return !row.failed();
}

}  // namespace gfs::master
