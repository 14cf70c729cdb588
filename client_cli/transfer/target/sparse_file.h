// SparseFile: an open file of this machine, with its path for error messages. Blocks of zeros are holes.
#pragma once

#include "base/disk/posix_file.h"
#include "client_cli/transfer/target/target.h"

namespace gfs::transfer {

// Like link(2), but makes a synced copy on a file system without hard links.
Result<> link_or_copy(const std::string& from, const std::string& to);

class SparseFile : private Descriptor {
 public:
  using Descriptor::Descriptor;

  Result<std::uint64_t> size() const;
  Result<Bytes> read(std::uint64_t offset, std::uint64_t size) const;
  Result<std::vector<std::uint64_t>> hashes(std::uint64_t offset, std::uint64_t size) const;
  Result<> write(std::uint64_t offset, std::string_view bytes) const;
  Result<> resize(std::uint64_t size) const;
  Result<> sync() const;
  // Both give an empty file the content of this one. share_with() fails unless the file system has reflinks, and
  // copy_to() returns the number of bytes that it has written.
  Result<> share_with(const SparseFile& other) const;
  Result<std::uint64_t> copy_to(const SparseFile& other) const;

 private:
  Result<> write_data(std::uint64_t offset, std::string_view bytes) const;
  Result<> write_hole(std::uint64_t offset, std::string_view zeros) const;
  // Returns the first offset from this one on that is not in a hole; UINT64_MAX if there is none.
  std::uint64_t next_data(std::uint64_t offset) const;
};

}  // namespace gfs::transfer
