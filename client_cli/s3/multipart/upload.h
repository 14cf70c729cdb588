// Upload: the records of a multipart upload, which all gateways share.
//
// Parts are written in place into one unfinished file, each in the slot of its number. The records are the descriptions
// of entries below BUCKET/.gfs-uploads, so the master's log orders their changes:
//
//   ID/         the key, the metadata, the tags and the unfinished file
//   ID/open     the size of a slot. Completion removes this record before it reads the others
//   ID/slot-N   an attempt has claimed slot N. It may write there if it finds `open` afterwards
//   ID/part-N   where the latest acknowledged part N is: in its slot, or in an unfinished file of its own
//
// So a completion sees the claim of every attempt that can still write to the file. One thread; the call outlives it.
#pragma once

#include <set>

#include "client_cli/s3/call.h"
#include "client_cli/s3/protocol/conditions.h"
#include "client_cli/s3/protocol/description.h"
#include "client_cli/s3/protocol/documents.h"

namespace gfs::s3 {

struct Part {
  InodeId file;
  Extent extent;
  Description digests;
  WallMs mtime = 0;
};

class Upload {
 public:
  static constexpr Duration kKept = 7 * 24h;
  struct Records {
    std::map<std::uint64_t, Part> parts;
    std::set<std::uint64_t> claims;
  };

  // Also discards a few lapsed uploads of the bucket.
  static Task<Upload> create(Call& call, Description wanted);
  // The upload that the call names. It may have lapsed.
  static Task<Upload> open(Call& call);
  // The oldest uploads of the call's bucket.
  static Task<std::vector<Upload>> list(Call& call, std::size_t limit = SIZE_MAX);

  // NoSuchUpload: it has expired, or a restore may have lost its parts.
  Result<> check_alive() const;
  // Returns the offset of the slot. nullopt: the part needs a file of its own.
  Task<std::optional<std::uint64_t>> claim_slot(std::uint64_t number, std::uint64_t size);
  // All writes of the attempt must have ended, and be synced.
  Task<> release_slot(std::uint64_t number);
  Task<> record_part(std::uint64_t number, Part part);
  // After this, no attempt begins to write to `file`.
  Task<> close();
  Task<Records> records();
  // Drops the records, and the files that are still unfinished.
  Task<> discard();

  std::string id, key;
  WallMs begun = 0;
  InodeId file;
  Description description;  // the headers, the tags and the kind of checksum

 private:
  Upload(Call& call, const Object& bucket, std::string name, std::string_view record);

  std::string directory() const;
  Task<> write_record(std::string name, std::string content, bool replace, bus::FileVersion expect = {});
  Task<> remove_record(std::string name);
  // Returns the size of a slot, and sets it if this part is the first. 0: the upload is closed.
  Task<std::uint64_t> agree_on_slot_size(std::uint64_t number, std::uint64_t size);

  Call* call_;
  InodeId inode_;  // of the directory
  std::uint64_t epoch_ = 0;
  bool restored_ = false;
  bool is_copy_ = false;  // the records were made in another bucket, which owns the files
};

}  // namespace gfs::s3
