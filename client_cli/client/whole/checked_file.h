// CheckedFile: a file that is open for reading, and gives one version of its content or an error (docs/design/versions.md).
// The shell, transfers and the library read through it.
//
//   const auto source = co_await CheckedFile::open(filesystem, path);
//   ... read source->file() to its end ...
//   co_await source->confirm();
//
// With Settings::stale_ok, the version is checked only while the master answers.
//
// Used on the Filesystem's thread. It may be released on any thread, and ends with the Filesystem.
#pragma once

#include "client_cli/client/whole/version_reader.h"

namespace gfs::client {

class CheckedFile {
 public:
  // Follows links. conflict: the file is in another state, and its writer does not close it within kWaitForClose.
  static Task<std::shared_ptr<CheckedFile>> open(Filesystem& filesystem, std::string path,
                                                 Accept accept = Accept::growing);
  CheckedFile(Filesystem& filesystem, const std::string& path, Accept accept)
      : filesystem_(filesystem), accept_(accept), version_(filesystem, path) {}

  // For one pass over the file. Its size includes all bytes that were acknowledged before open(). The file is kept until
  // confirm(), even if it is removed.
  const std::shared_ptr<File>& file() const { return file_; }
  // Call this at the end of file(). It fails if that end is in doubt, unless any state is accepted, and returns true if a
  // doubt has just ended, so that there may be more to read.
  Task<bool> has_more();
  // Fails if the end is in doubt, in any case.
  Result<> check_end() const;
  // File::next(), which confirms the version before it reports the end.
  Task<Bytes> next();
  // Call this after the last read. conflict: the file has changed, other than by growing, or Accept::printed has let it
  // be read in the middle of a rewrite.
  Task<> confirm();
  // After confirm(): the words that follow the file's name in a warning, or nothing.
  std::string warning() const;

  // For a file that stays open. Each of these calls confirms the version, and notices growth. The file is kept only for
  // a while after a read.
  void stay_open() { version_.stop_renewing(); }
  // A short result ends where the file does now. If that end is in doubt, a read that starts there fails.
  // A read of 0 bytes checks only that, and costs no request.
  Task<Bytes> read(std::uint64_t offset, std::uint64_t size);
  // Brings the size of file() up to date.
  Task<> refresh();
  // The same, but it fails if the end is in doubt, unless any state is accepted.
  Task<std::uint64_t> size();

 private:
  Task<> find(FileInfo info, bool is_last_try);
  Result<> admit(std::string_view path, bool is_last_try);
  // Asks the master for the file's state. conflict, unless any state is accepted.
  Task<> look(VersionReader::Hold hold);
  // Ends the checks instead of failing, if the client may do without the master.
  Task<> unless_stale_ok(Task<> request);
  // Takes the size from the chunkservers, if the latest state allows another one.
  Task<> measure();
  Task<Bytes> read_known(std::uint64_t offset, std::uint64_t size);
  bool doubts_end() const;

  // Set once.
  Filesystem& filesystem_;
  const Accept accept_;
  VersionReader version_;
  std::shared_ptr<File> file_;
  Result<> first_state_;  // only Accept::printed opens a file despite an error here

  // State.
  bus::MountLook::Reply latest_;
  enum class Master : std::uint8_t { answers, replaced_by_shadow, silent };
  Master master_ = Master::answers;
  bool has_changed_ = false;  // which only Accept::any allows
};

// Lets a file that is open for writing show what others have added to it.
Task<> notice_growth(std::shared_ptr<File> file);

}  // namespace gfs::client
