#include "master/log/consensus/text_file.h"

#include <algorithm>

#include "base/disk/small_file.h"

namespace gfs::master {

namespace {

constexpr std::uint64_t kTextFileMax = 1 << 20;

}  // namespace

Task<> save_lines(Disk& disk, std::string path, std::vector<std::string> lines) {
  std::string text;
  for (const std::string& line : lines) text += line + "\n";
  co_await replace_small(disk, std::move(path), std::move(text));
}

Task<std::vector<std::string>> load_lines(Disk& disk, std::string path) {
  std::vector<std::string> lines;
  const bool there = co_await disk.exists(path);
  if (!there) co_return lines;
  std::shared_ptr<File> file = co_await disk.open(path, Disk::Mode::read);
  const std::uint64_t size = co_await file->size();
  const Bytes bytes = co_await file->read(0, std::min(size, kTextFileMax));
  for (std::string_view left = bytes.view(); !left.empty();) {
    const std::size_t end = std::min(left.find('\n'), left.size());
    lines.emplace_back(left.substr(0, end));
    left.remove_prefix(std::min(end + 1, left.size()));
  }
  co_return lines;
}

Task<std::vector<std::string>> load_hints(Disk& disk, std::string path) {
  Result<std::vector<std::string>> lines = co_await load_lines(disk, std::move(path)).outcome();
  if (!lines && is_damage(lines.error())) lines.emplace();
  co_return std::move(lines);
}

}  // namespace gfs::master
