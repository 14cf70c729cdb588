// Converts between the attributes of the cluster and those of POSIX. Pure.
#pragma once

#include "client_cli/mount/requests.h"

namespace gfs::mount {

// Attributes that a `set` step is to change.
struct AttributeChange {
  bus::Attributes attributes;
  std::int64_t atime_ns = bus::InodeRecord::kNoTime;
  std::int64_t time_ns = 0;  // of the latest change; 0: there is none

  // Adds a later change, apart from its size.
  void add(const StatusChange& change, std::int64_t now_ns);
  // The file's content has changed.
  void touch(std::int64_t now_ns);
  void show_in(bus::InodeRecord& record) const;
  bus::MountStep step(InodeId inode) const;
};

// `owner`: of inodes that have none.
Status status_of(NodeId node, const bus::InodeRecord& record, User owner, Duration valid);
// The bytes at the start of a file that a mount leaves out. A log in a snapshot shows only its retained part. Any other log
// cannot, because the kernel has one size for all descriptors, and retention would shift those that are open.
inline std::uint64_t hidden_bytes(const bus::InodeRecord& record) { return record.read_only ? record.begin : 0; }
inline std::uint64_t without_hidden(std::uint64_t bytes, const bus::InodeRecord& record) {
  return bytes > hidden_bytes(record) ? bytes - hidden_bytes(record) : 0;
}

// The S_IF bits.
std::uint32_t file_type_of(const bus::InodeRecord& record);
// The bits of a mode with which execve() changes the user or the group.
std::uint32_t set_id_bits(std::uint32_t mode);
// The step that creates the inode in this directory, without its name. invalid_argument for an unknown type.
Result<bus::MountStep> creation_of(const NewInode& inode, const bus::InodeRecord& directory, User owner,
                                   std::int64_t now_ns);

}  // namespace gfs::mount
