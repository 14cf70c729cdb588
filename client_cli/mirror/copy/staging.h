// Staging: builds the next copy of a file in kPartsName.
//
// Only blocks whose hashes differ are sent, so one procedure serves a new file, the rest of an interrupted copy, and a
// file that was changed in place, whose old copy is cloned first. A copy whose blocks are equal to the source's both when
// it is filled and when it is verified shows the file at one moment between the two.
#pragma once

#include "client_cli/mirror/state/context.h"

namespace gfs::mirror {

// A version of a source file that the target has.
struct Staged {
  std::string path;              // in the source
  Entry entry;                   // of the source, with its name and with the attributes that the target can store
  std::string copy;              // the name that has the bytes: a part, or the older copy if that is equal
  bool similar = false;          // to the older copy
  std::uint64_t rewritten = 0;   // as in Pacer::Cost
  bool has_xattrs = false;       // the part may have some already
  std::string description = {};  // of these bytes, if they are an S3 object

  bool is_new() const { return transfer::is_below(copy, kPartsName); }
};

class Staging {
 public:
  explicit Staging(Context& context) : context_(context) {}

  // Copies the file at `path`, unless its older copy `base` is equal. A file that `may_grow` gets a chunk of its own even
  // if it is small. Returns nothing if there is no regular file.
  Task<std::optional<Staged>> fill(std::string path, std::string name, std::optional<Entry> base, bool may_grow);
  // Returns whether the source still has these bytes, and is open or closed as it was. Unless `exact`, it may have more.
  Task<bool> verify(Staged staged, bool exact);
  // Gives a part the attributes of its source.
  Task<> finish(Staged staged);
  Task<bool> finish_if_verified(Staged staged, bool exact);
  // Appends what the source has beyond the end of the incomplete copy `there`. Returns false, and changes nothing, if that
  // is not the start of the source. Only its ends are compared, unless `thorough`.
  Task<bool> extend(ClusterFile& source, Entry there, bool thorough);

  // Gives `copy` the path of a snapshot of the file, or of its directory with `only` these names. `copy` returns whether
  // it has verified its result. Only one snapshot exists at a time.
  Task<> from_snapshot(std::string name, std::vector<std::string> only, std::function<Task<bool>(std::string)> copy);

  // Whether a file of the target cannot be read, although the target works.
  Task<bool> is_damaged(std::string name);
  // The same, but only for work that has failed repeatedly. It also discards a damaged part of the name.
  Task<bool> finds_damage(std::string name, const Work& work);
  // Makes a file of the target the start of the next copy of `name`, unless that has one. It is moved or cloned.
  Task<> reuse(std::string from, std::string name, bool move);
  Task<> prepare_parts();
  bool has_parts() const { return parts_made_at_.has_value(); }
  // Removes the parts and the snapshot, which an earlier process may also have left. No copy may be running.
  Task<> clean_up();

 private:
  Task<bool> has_bytes(std::string name, ClusterFile& source, std::uint64_t size);
  Task<> fill_part(ClusterFile& source, Staged& staged, std::optional<Entry> base);
  Task<bool> shares_blocks(ClusterFile& source, const Entry& base);
  // Makes the part equal to the source. Returns the size of the existing chunks that it has written to.
  Task<std::uint64_t> patch(ClusterFile& source, Content& part);
  Task<> send(Content& part, std::uint64_t offset, Bytes bytes, std::unique_ptr<Throttle::Slot> slot);
  Task<> store_small(ClusterFile& source, std::string part);
  Task<> hash_all(std::string name);
  Task<> remove_snapshot();

  Context& context_;
  bool untidy_ = true;
  std::optional<std::uint64_t> parts_made_at_;  // Backlog::failed() when kPartsName was last created
  Semaphore snapshot_turn_{1};
};

}  // namespace gfs::mirror
