#include "client_cli/cli/transfer/copy_record.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>

#include <algorithm>
#include <fstream>
#include <utility>
#include <vector>

#include "base/encoding/hash64.h"
#include "base/home.h"

namespace gfs::cli {

namespace fs = std::filesystem;

namespace {

constexpr std::size_t kRecordsMax = 1000;
constexpr std::string_view kMirrorClaim = "mirror\n", kShared = "shared\n";

std::string read_record(const fs::path& path) {
  std::string text(16 << 10, '\0');  // more than two paths
  std::ifstream file(path);
  file.read(text.data(), static_cast<std::streamsize>(text.size()));
  text.resize(static_cast<std::size_t>(file.gcount()));
  return text;
}

fs::path records_directory() {
  const std::string state = state_directory();
  return state.empty() ? fs::path() : fs::path(state) / "gfs/copies";
}

void remove_oldest(const fs::path& directory) {
  std::error_code error;
  std::vector<std::pair<fs::file_time_type, fs::path>> records;
  for (fs::directory_iterator entry(directory, error); !error && entry != fs::directory_iterator();
       entry.increment(error)) {
    records.emplace_back(entry->last_write_time(error), entry->path());
  }
  std::ranges::sort(records, std::greater<>());
  for (std::size_t i = kRecordsMax; i < records.size(); ++i) fs::remove(records[i].second, error);
}

}  // namespace

CopyRecord::CopyRecord(std::string_view verb, std::string_view source, std::string_view destination)
    : command_(fmt::format("{}\n{}\n{}\n", verb, source, destination)), file_(records_directory()) {
  if (destination.size() > 1 && destination.ends_with('/')) destination.remove_suffix(1);
  const std::string key = fmt::format("{} {}", verb, destination);
  if (!file_.empty()) file_ /= fmt::format("{:016x}", hash64(key.data(), key.size()));
}

// The file holds the command and the identity, then optionally the lines "mirror" and "shared".
CopyRecord::Claim CopyRecord::claim(const std::string& identity) const {
  const std::string expected = command_ + identity + "\n";
  const std::string text = read_record(file_);
  if (identity.empty() || !text.starts_with(expected)) return Claim::none;
  std::error_code ignored;
  fs::last_write_time(file_, fs::file_time_type::clock::now(), ignored);
  if (text.ends_with(kShared)) return Claim::shared;
  return text.ends_with(kMirrorClaim) ? Claim::mirror : Claim::copy;
}

void CopyRecord::mark_shared() const {
  const std::string text = read_record(file_);
  if (!text.empty() && !text.ends_with(kShared)) std::ofstream(file_, std::ios::app) << kShared;
}

void CopyRecord::save(const std::string& identity, bool deletes) const {
  if (file_.empty() || identity.empty()) return;
  std::error_code ignored;
  fs::create_directories(file_.parent_path(), ignored);
  fs::permissions(file_.parent_path(), fs::perms::owner_all, ignored);
  std::ofstream(file_) << command_ << identity << "\n" << (deletes ? kMirrorClaim : "");
  remove_oldest(file_.parent_path());
}

std::string local_identity(const std::string& path) {
  struct statx found{};
  constexpr unsigned kNeeded = STATX_INO | STATX_BTIME;
  if (::statx(AT_FDCWD, path.c_str(), 0, kNeeded, &found) != 0 || (found.stx_mask & kNeeded) != kNeeded) return {};
  return fmt::format("inode {} created {}.{:09}", found.stx_ino, found.stx_btime.tv_sec, found.stx_btime.tv_nsec);
}

}  // namespace gfs::cli
