// ClusterTree: a directory of a cluster, read as the source or the target of a copy. ClusterFile: an open file in it.
#pragma once

#include "client_cli/client/io/file_map.h"
#include "client_cli/transfer/target/target.h"

namespace gfs::transfer {

Entry entry_of(std::string name, const bus::FileInfo& info);

// Awaits a removal whose object need not exist.
template <class Reply>
Task<> unless_absent(Task<Reply> removal) {
  Result<Reply> removed = co_await std::move(removal).outcome();
  if (!removed && removed.error().code != Code::not_found) co_await fail(std::move(removed));
}

class ClusterFile final : public Content {
 public:
  ClusterFile(Filesystem& filesystem, std::shared_ptr<client::File> file)
      : filesystem_(filesystem), file_(std::move(file)) {}
  // The two differ only in a log (bus/files/file_map.h).
  enum class Positions : std::uint8_t { offsets, addresses };
  // Opens the file at an absolute path for reading. Returns null if there is none, or if the path contains a link.
  static Task<std::unique_ptr<ClusterFile>> open(Filesystem& filesystem, std::string path,
                                                 Positions positions = Positions::offsets);

  client::File& file() const { return *file_; }
  std::uint64_t chunk_size() const { return filesystem_.chunk_size(); }
  const bus::FileInfo& info() const { return file_->info(); }
  // Waits until the chunk at `offset` may have grown beyond that offset. Returns false after a time without news.
  Task<bool> wait_for_more(std::uint64_t offset);
  // Translates the positions of this object to addresses.
  const client::FileMap& map() const;
  // Returns the gaps that the file has now.
  Task<client::FileMap> gaps();

  std::uint64_t begin() const override { return info().begin; }
  std::uint64_t size() const override { return file_->size(); }
  std::uint64_t rest_of_chunk(std::uint64_t offset, std::uint64_t chunk_size) const override;
  Task<Bytes> read(std::uint64_t offset, std::uint64_t size) override;
  Task<std::vector<std::uint64_t>> hashes(std::uint64_t offset, std::uint64_t size) override;
  Task<> write(std::uint64_t offset, Bytes bytes) override { return file_->write(offset, std::move(bytes)); }
  Task<> resize(std::uint64_t size) override;
  Task<> sync() override;

 private:
  Filesystem& filesystem_;
  const std::shared_ptr<client::File> file_;
};

// Target describes the names, and the first four functions.
class ClusterTree {
 public:
  ClusterTree(Filesystem& filesystem, std::string top) : filesystem_(filesystem), top_(std::move(top)) {}

  Task<std::optional<Entry>> find(std::string name);
  Task<Page> list(std::string directory, std::string after);
  Task<std::uint64_t> count_files(std::string directory);
  Task<Xattrs> xattrs(std::string name);

  Task<std::unique_ptr<ClusterFile>> open(const std::string& name,
                                          ClusterFile::Positions positions = ClusterFile::Positions::offsets) {
    return ClusterFile::open(filesystem_, path(name), positions);
  }
  // Returns the present path of a file, or "" if it has none that this client may see.
  Task<std::string> path_of_file(InodeId inode);
  // Returns the position of the cluster's latest event.
  Task<bus::EventPosition> position();

  Filesystem& filesystem() const { return filesystem_; }
  std::string path(std::string_view name) const;

 private:
  Filesystem& filesystem_;
  const std::string top_;
};

}  // namespace gfs::transfer
