// RemoteReader, RemoteWriter: read and write a file of the cluster piece by piece from the calling thread, which may
// block on a pipe between two pieces.
//
// The File lives on the client's thread. One call at a time.
#pragma once

#include <algorithm>
#include <memory>
#include <optional>
#include <string>

#include "client_cli/cli/session/session.h"
#include "client_cli/client/whole/checked_file.h"
#include "client_cli/client/whole/upload.h"
#include "client_cli/transfer/transfer.h"

namespace gfs::cli {

class RemoteReader {
 public:
  // The last next() fails unless the bytes are one version of the file, or warns if `accept` allows anything else.
  RemoteReader(Session& session, client::Accept accept) : session_(session), accept_(accept) {}

  // `from`: the offset at which next() starts. Without it, that is the first byte that retention has kept.
  Result<> open(const std::string& path, std::optional<std::uint64_t> from);
  std::uint64_t remaining() const { return size_ - std::min(start_, size_); }  // as of open()
  Result<Bytes> next();                                                        // empty at the end

 private:
  static Task<> open_file(RemoteReader& reader, Filesystem& filesystem, std::string path,
                          std::optional<std::uint64_t> from);
  static Task<Bytes> next_piece(RemoteReader& reader);

  Session& session_;
  const client::Accept accept_;
  std::string warning_;
  std::uint64_t start_ = 0, size_ = 0;
  std::shared_ptr<client::CheckedFile> source_;
};

// Writes a file to standard output. The other arguments are those of RemoteReader.
Result<> write_to_output(Session& session, const std::string& path, std::optional<std::uint64_t> from,
                         client::Accept accept);

class RemoteWriter {
 public:
  explicit RemoteWriter(Session& session) : session_(session) {}
  ~RemoteWriter();

  Result<> begin(NewFile::Settings settings);
  Result<> append(std::string piece);
  Result<> finish();

 private:
  static Task<> begin_target(RemoteWriter& writer, Filesystem& filesystem, NewFile::Settings settings);
  static Task<> append_piece(RemoteWriter& writer, Bytes bytes);
  static Task<> finish_target(RemoteWriter& writer);
  static Task<> drop(RemoteWriter& writer);

  Session& session_;
  std::optional<client::Upload> target_;  // the client's thread only
};

}  // namespace gfs::cli
