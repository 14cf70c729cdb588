// FileView: an open file as the cluster has it, without what this mount has not sent yet. The map translates
// its offsets to the addresses of the cluster.
//
// Owned by File; one thread.
#pragma once

#include <algorithm>
#include <set>

#include "client_cli/client/io/file_map.h"
#include "client_cli/mount/files/services.h"
#include "client_cli/mount/status.h"

namespace gfs::mount {

using client::FileMap;

class FileView {
 public:
  static constexpr Duration kMeasuredTime = 1s;

  FileView(Services& services, Node& node) : services_(services), node_(node), inode_(node.record.inode) {}

  InodeId inode() const { return inode_; }
  const InodeRecord& record() const { return node_.record; }
  const FileMap& map() const { return map_; }
  std::uint64_t size() const { return std::max(without_hidden(record().size, record()), measured_size_); }
  // The bytes that take no space, as far as is known.
  std::uint64_t holes() const { return std::max(without_hidden(record().holes, record()), measured_hole_); }
  // Adds the holes within chunks to the node, once for each version. Programs look for holes only if stat() shows some.
  Task<> count_holes();
  // For the client library, which uses the path in error texts.
  bus::FileInfo info() const;
  // Rises whenever bytes that were read before may be outdated.
  std::uint64_t generation() const { return generation_; }
  void note_write() { ++generation_; }
  // This mount's bytes have arrived at this address.
  void note_landed(std::uint64_t stored) {
    landed_.insert(stored / services_.connection.chunk_size());
    written_here_ = true;
  }

  bool is_fresh() const { return services_.nodes.is_fresh(node_); }
  // Asks the master if the record or the map is stale.
  Task<> update();
  Task<> refresh();
  // Takes the reply to a request with kGaps and kLayout.
  void adopt(const bus::MountLook::Reply& reply);
  // The file may have other chunks now.
  void forget_layouts();

  // The master learns of another client's unsynced bytes only after up to a minute. measure() asks the last chunk, if
  // the file may have such bytes and the previous answer is older than a second. It waits while they are unavailable.
  bool may_grow_unseen() const { return record().chunks > 0 && record().pack.value == 0 && !record().read_only; }
  // It ignores an answer of up to `known`, so that this mount's own writes do not cost it the cached layouts.
  Task<> measure(std::uint64_t known = 0);
  // The same without relying on the previous answer.
  Task<> measure_now() {
    measure_due_ = {};
    return measure();
  }
  // Replaces measure() while no master answers, if the last chunk's layout is cached and the file still ends at `known`.
  Task<bool> confirm_size(std::uint64_t known);
  Duration measured_for() const { return std::max(measure_due_ - services_.connection.now(), Duration::zero()); }
  // The file may have been truncated.
  void forget_size();

  // `size` bytes, or fewer if the file ends before; holes are zeros. not_kept: retention has deleted some of them.
  Task<Bytes> read(std::uint64_t offset, std::uint64_t size);

  // As lseek() with SEEK_HOLE or SEEK_DATA, for an offset within the file. Returns `end` or size(), whichever is less,
  // if there is none before.
  Task<std::uint64_t> seek(std::uint64_t offset, bool hole, std::uint64_t end = UINT64_MAX);
  // As ChunkReader::find_data(), in addresses.
  Task<std::optional<client::ChunkReader::Extent>> find_data(std::uint64_t stored);

 private:
  // What the cached layouts depend on.
  struct Placement {
    ChunkHandle pack;
    std::uint64_t offset = 0, packed_size = 0;
    std::uint32_t chunks = 0;
    bool operator==(const Placement&) const = default;
  };

  Placement placement() const;
  // unavailable: acknowledged bytes may follow the end that is known.
  Task<client::ChunkReader::End> find_end();
  // Reads at most `size` bytes, up to a gap or the end of a chunk.
  Task<Bytes> read_some(std::uint64_t offset, std::uint64_t size);

  // Set once.
  Services& services_;
  Node& node_;
  const InodeId inode_;

  // State.
  FileMap map_;
  std::optional<ContentVersion> mapped_;  // the version that the map belongs to
  Placement placement_;
  std::set<std::uint64_t> landed_;  // chunks that the layout cache may still list as holes
  bool written_here_ = false;       // so the record may still show a pack that the file has left
  std::uint64_t generation_ = 0;
  std::uint64_t measured_size_ = 0, measured_hole_ = 0;
  std::uint64_t truncations_ = 0;  // calls of forget_size()
  Instant measure_due_{};
};

}  // namespace gfs::mount
