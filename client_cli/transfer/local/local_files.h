// Local files in transfers: LocalSource reads a file, NewLocalFile writes one, and LocalArrivals publishes complete
// files.
#pragma once

#include <sys/stat.h>

#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/disk/posix_file.h"
#include "base/result.h"
#include "bus/messages/types.h"
#include "client_cli/transfer/local/direct_writer.h"
#include "client_cli/transfer/local/local_tree.h"

namespace gfs::transfer {

inline constexpr std::size_t kPiece = 1 << 20;

// A file or stream of this machine that is being read, on the client's thread or on the calling one.
class LocalSource {
 public:
  static Result<LocalSource> open(const std::string& path, bool follow_links);
  // `stop` is asked when a signal interrupts a read.
  static LocalSource borrowed(int descriptor, std::string name, Stop stop);

  // At most 1 MiB; empty at the end.
  Result<std::string> read();
  // Moves past a hole at the current position, and returns its size. read() stops at the next hole.
  std::uint64_t skip_hole();
  // The available bytes, without waiting for more; empty at the end.
  Result<std::string> read_some();

  // For a file from open(): its attributes at that time, and whether it has changed since or was not read completely.
  bus::Attributes attributes() const;
  bool changed() const;

 private:
  Result<std::string> read(std::size_t size, bool all);
  LocalSource(int descriptor, std::string name, Stop stop)
      : descriptor_(descriptor), name_(std::move(name)), stop_(std::move(stop)) {}

  int descriptor_;
  std::unique_ptr<Descriptor> owned_;  // null if it is borrowed
  std::string name_;
  struct stat opened_{};
  std::uint64_t have_ = 0;
  std::uint64_t data_end_ = 0;  // as skip_hole() has found it
  Stop stop_;
};

// A local file that is being written. It has no name until appear() is called. On a file system without O_TMPFILE it
// has a hidden temporary name, which the destructor removes.
class NewLocalFile {
 public:
  // How to treat an existing file. With `through_link`, the target of a link is replaced instead of the link.
  struct Onto {
    bool replace = false;
    bool through_link = false;
  };
  // Attributes that are not given are taken from the existing file, or else from the defaults. Fails with
  // already_exists without `replace`, and with refused if the path is a device, FIFO or socket.
  static Result<NewLocalFile> begin(std::string path, Onto onto, const bus::Attributes& attributes);

  // Optional, before the first write. A large file then bypasses the page cache.
  void expect(std::uint64_t size);
  Result<> write(std::string_view bytes);
  // Leaves a hole.
  Result<> skip(std::uint64_t size);
  // Call this after the last write. It flushes the buffered bytes and sets the attributes.
  Result<> end();

  const std::string& path() const { return file_->path(); }
  int descriptor() const { return file_->number(); }
  // Gives the file its name. It must have been synced first.
  Result<> appear();

 private:
  struct Unnamed : Descriptor {
    using Descriptor::Descriptor;
    ~Unnamed();
    std::string temporary;  // the hidden name, if it has one
  };

  std::unique_ptr<Unnamed> file_;
  bool replace_ = false;
  bus::Attributes attributes_;
  std::unique_ptr<DirectWriter> direct_;
};

// Complete files that have no names yet. They are synced and published together, because a separate sync for each file
// would take longer than the transfer.
class LocalArrivals {
 public:
  void add(NewLocalFile target) { targets_.push_back(std::move(target)); }
  // Returns the paths that failed, with their errors.
  std::vector<std::pair<std::string, Error>> appear();

 private:
  std::vector<NewLocalFile> targets_;
};

// Writes everything, and returns 0 or the errno. `stop` is asked when a signal interrupts the write.
int write_fully(int descriptor, std::string_view bytes, const Stop& stop = {});

// Works like rename(2), but fails with EEXIST instead of replacing `to`.
int rename_to_new(const std::string& from, const std::string& to);

// Syncs the names, links and attributes in these directories to disk.
Result<> force_directories(const std::vector<std::string>& directories);

// Whether syncfs() can replace fsync() there. It does not reliably reach the server of a FUSE or network file system.
bool syncs_as_a_whole(int descriptor);

}  // namespace gfs::transfer
