#include "base/disk/duplicated_file.h"

#include "base/encoding/crc32c.h"
#include "base/encoding/little_endian.h"
#include "base/log.h"

namespace gfs {

namespace {

struct FileCopy {
  std::string path;
  Bytes content;
  Result<std::uint64_t> rank;

  bool is_missing() const { return !rank && rank.error().code == Code::not_found; }
  // An unknown format is that of a newer program only if the checksum confirms it.
  bool is_damaged() const {
    if (rank) return false;
    if (rank.error().code != Code::wrong_version || content.size() < 4) return is_damage(rank.error());
    const std::size_t body = content.size() - 4;
    return ByteReader(content.view().substr(body)).u32() != crc32c(content.data(), body);
  }
};

std::string second_path(const DuplicatedFile& file) { return std::string(file.name) + ".copy"; }

Task<FileCopy> read_copy(Disk& disk, DuplicatedFile file, std::string path, SmallRead from) {
  constexpr std::size_t kRoomForNewerFormats = 1024;
  Result<Bytes> read = co_await read_small(disk, path, file.size_max + kRoomForNewerFormats, from).outcome();
  if (!read) co_return FileCopy{path, {}, fail(std::move(read))};
  if (read->empty()) co_return FileCopy{path, {}, fail(Code::not_found, "{} is missing", path)};
  co_return FileCopy{path, *read, file.rank(*read)};
}

}  // namespace

Task<bool> DuplicatedFile::exists(Disk& disk) const {
  Result<bool> first = co_await disk.exists(name).outcome();
  if (first.value_or(false) || co_await disk.exists(second_path(*this))) co_return true;
  co_return std::move(first);
}

Task<Bytes> DuplicatedFile::load(Disk& disk) const {
  FileCopy chosen = co_await read_copy(disk, *this, name, SmallRead::cached);
  if (chosen.is_damaged()) {
    FileCopy second = co_await read_copy(disk, *this, second_path(*this), SmallRead::cached);
    if (second.rank || chosen.is_missing()) chosen = std::move(second);
  }
  if (!chosen.is_missing()) (void)co_await std::move(chosen.rank);
  co_return chosen.content;
}

Task<> DuplicatedFile::save(Disk& disk, std::string content) const {
  co_await replace_small(disk, name, content);
  // The change has taken effect, and repair() completes it.
  (void)co_await replace_small(disk, second_path(*this), std::move(content)).outcome();
}

Task<std::string> DuplicatedFile::repair(Disk& disk) const {
  // In this order, a concurrent save() cannot make the first copy look outdated.
  const FileCopy second = co_await read_copy(disk, *this, second_path(*this), SmallRead::stored);
  const FileCopy first = co_await read_copy(disk, *this, name, SmallRead::stored);
  const bool second_wins = second.rank && (first.rank ? *second.rank > *first.rank : first.is_damaged());
  const FileCopy &good = second_wins ? second : first, &bad = second_wins ? first : second;
  if (!good.rank || good.content.view() == bad.content.view()) co_return "";
  const Result<> written = co_await replace_small(disk, bad.path, good.content.str(), ".new").outcome();
  if (!written) {
    log::write_limited(log::Level::warn, "file_not_repaired", {{"file", bad.path}, {"why", written.error().text()}});
  } else if (second_wins || (second.is_damaged() && !second.is_missing())) {
    log::warn("file_repaired", {{"file", bad.path}, {"why", bad.rank ? "it is outdated" : bad.rank.error().text()}});
  }
  co_return !written && written.error().code == Code::io_error ? written.error().message : "";
}

}  // namespace gfs
