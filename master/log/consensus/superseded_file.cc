#include "master/log/consensus/superseded_file.h"

#include <algorithm>
#include <charconv>

#include "master/log/consensus/text_file.h"

namespace gfs::master {

namespace {

constexpr const char* kSupersededPath = "superseded";

}  // namespace

Task<> note_superseded(Disk& disk, std::string why, std::uint64_t epoch) {
  std::ranges::replace(why, '\n', ' ');
  return save_lines(disk, kSupersededPath, {std::move(why), std::to_string(epoch)});
}

Task<> check_not_superseded(Disk& disk) {
  const std::vector<std::string> lines = co_await load_lines(disk, kSupersededPath);
  if (!lines.empty()) co_await fail(Code::refused, "{}", lines.front());
}

Task<std::uint64_t> superseding_epoch(Disk& disk) {
  const std::vector<std::string> lines = co_await load_lines(disk, kSupersededPath);
  std::uint64_t epoch = 0;
  if (lines.size() > 1) (void)std::from_chars(lines[1].data(), lines[1].data() + lines[1].size(), epoch);
  co_return epoch;
}

Task<> clear_superseded(Disk& disk) { co_await remove_if_there(disk, kSupersededPath); }

}  // namespace gfs::master
