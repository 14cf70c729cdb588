#include "client_cli/cli/history_file.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <string_view>

#include "base/home.h"
#include "base/secrets.h"
#include "client_cli/cli/output/output.h"
#include "client_cli/transfer/paths.h"

namespace gfs::cli {

using namespace transfer;

namespace {

constexpr std::size_t kLinesMax = 1000;
constexpr std::size_t kBytesMax = 8 << 20;  // of a file that somebody else may have filled

std::string read_from(int descriptor, off_t from) {
  std::string text;
  char piece[1 << 16];
  ssize_t got = 0;
  while (text.size() < kBytesMax && (got = ::pread(descriptor, piece, sizeof piece, from)) > 0) {
    text.append(piece, static_cast<std::size_t>(got));
    from += got;
  }
  return text;
}

std::vector<std::string> lines_of(std::string_view text) {
  std::vector<std::string> lines;
  for (std::size_t end = text.find('\n'); end != std::string_view::npos; end = text.find('\n')) {
    lines.emplace_back(text.substr(0, end));
    text.remove_prefix(end + 1);
  }
  if (lines.size() > kLinesMax) lines.erase(lines.begin(), lines.end() - kLinesMax);
  return lines;
}

// The file, locked, as long as it still has this name: a shell that shortens the file replaces it. -1: not possible.
int open_locked(const std::string& path) {
  constexpr int kTries = 10;
  for (int i = 0; i < kTries; ++i) {
    const int descriptor = ::open(path.c_str(), O_RDWR | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
    if (descriptor < 0) return -1;
    (void)::flock(descriptor, LOCK_EX);  // some network file systems have no locks; one write is whole even so
    struct stat opened{}, named{};
    const bool same = ::fstat(descriptor, &opened) == 0 && ::stat(path.c_str(), &named) == 0 &&
                      opened.st_ino == named.st_ino && opened.st_dev == named.st_dev;
    if (same) return descriptor;
    ::close(descriptor);
  }
  return -1;
}

// Replaces the file by its last lines.
void shorten(const std::string& path, int descriptor) {
  const std::vector<std::string> lines = lines_of(read_from(descriptor, 0));
  std::string text;
  for (const std::string& line : lines) text += line + "\n";
  const std::string temporary = temporary_beside(path);
  const int shorter = ::open(temporary.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
  if (shorter < 0) return;
  const bool written = write_all(shorter, text) == 0;
  ::close(shorter);
  if (!written || ::rename(temporary.c_str(), path.c_str()) != 0) ::unlink(temporary.c_str());
}

}  // namespace

std::string history_path() {
  const std::string state = state_directory();
  return state.empty() ? "" : state + "/gfs-cli/history";
}

std::vector<std::string> HistoryFile::news() {
  const int descriptor = path_.empty() ? -1 : ::open(path_.c_str(), O_RDONLY | O_CLOEXEC);
  if (descriptor < 0) return {};
  struct stat found{};
  std::string text;
  if (::fstat(descriptor, &found) == 0) {
    // After another shell has shortened the file, what was known is somewhere in it: only what comes next is news.
    const bool replaced = file_ != 0 && file_ != found.st_ino;
    if (replaced) known_ = found.st_size;
    file_ = found.st_ino;
    if (found.st_size > known_) text = read_from(descriptor, known_);
    text.resize(text.rfind('\n') + 1);  // npos + 1 is 0
    known_ += static_cast<off_t>(text.size());
  }
  ::close(descriptor);
  return lines_of(text);
}

void HistoryFile::add(const std::string& line) {
  if (path_.empty()) return;
  for (std::size_t slash = path_.find('/', 1); slash != std::string::npos; slash = path_.find('/', slash + 1)) {
    ::mkdir(path_.substr(0, slash).c_str(), 0700);
  }
  const int descriptor = open_locked(path_);
  if (descriptor < 0) return;
  (void)write_all(descriptor, line + "\n");
  const std::string text = read_from(descriptor, 0);
  if (std::ranges::count(text, '\n') >= static_cast<std::ptrdiff_t>(2 * kLinesMax)) shorten(path_, descriptor);
  struct stat named{};
  if (::stat(path_.c_str(), &named) == 0) {
    file_ = named.st_ino;
    known_ = named.st_size;
  }
  ::close(descriptor);
}

bool worth_remembering(const std::string& line, const std::string& last) {
  return !line.empty() && line[0] != ' ' && line != last && line.find('\n') == std::string::npos && !has_secret(line);
}

}  // namespace gfs::cli
