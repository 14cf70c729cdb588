// Objects: the client's calls for files as the objects of a bucket (bus/messages/client/object.h).
//
// Only the leader answers, and symbolic links are never followed. Deadlines and retries are those of the Filesystem,
// which must outlive this object and its files. One thread.
#pragma once

#include "bus/messages/client/object.h"
#include "client_cli/client/filesystem.h"
#include "client_cli/client/whole/version_reader.h"

namespace gfs::client {

class OpenFile;

struct Object : bus::ListObjects::Entry {
  enum class Kind : std::uint8_t { missing, file, directory, other };
  Kind kind = Kind::missing;
  bool appends = false;
  std::string tags = {}, public_key = {};       // bus::kTagsXattr and bus::kPublicXattr
  bool writable = false;                        // the client's key has a role that may write
  std::shared_ptr<VersionReader> content = {};  // if look() had a `use`
  bool is_in_snapshot = false;
  bool is_hard_linked = false;
};

class Objects {
 public:
  explicit Objects(Filesystem& filesystem) : filesystem_(filesystem), parts_(filesystem.parts()) {}

  // The result has the path as its key. With a `use`, a file is opened as by VersionReader::open(), and the size of
  // a log includes all acknowledged appends.
  using Use = std::optional<VersionReader::Use>;
  Task<Object> look(std::string path, Use use = {});
  Task<bus::ListObjects::Reply> list(bus::ListObjects ask);
  // Opens a file, with or without a name, to read up to `size`.
  std::shared_ptr<File> open(InodeId inode, std::string path, std::uint64_t size);

  // Begins an unfinished file, which is kept for at least `keep`.
  Task<std::shared_ptr<File>> begin(std::string path, Duration keep);
  // Opens an unfinished file for writing. The caller must ensure that it is not committed until its writes have ended.
  std::shared_ptr<File> resume(InodeId inode, std::string path);
  // The size as of the last sync.
  Task<std::uint64_t> size_of(InodeId inode);
  // Does nothing if the file is no longer unfinished.
  Task<> drop(InodeId inode);

  Task<FileInfo> commit(bus::CommitFile ask);
  // These make the content durable first. The file is from begin(), and the bytes are at most 1 MiB.
  Task<FileInfo> commit(bus::CommitFile ask, std::shared_ptr<File> file);
  Task<FileInfo> commit(bus::CommitFile ask, Bytes bytes);
  Task<> remove(bus::RemoveFile ask);
  // Creates a directory for buckets, or marks an existing one as such.
  Task<> prepare_root(std::string root);
  Task<> report(bus::ReportGateway ask);

 private:
  std::shared_ptr<OpenFile> open_unfinished(InodeId inode, std::string path);

  Filesystem& filesystem_;
  Admin::Parts& parts_;
};

}  // namespace gfs::client
