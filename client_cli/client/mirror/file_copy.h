// FileCopy: copies files that are not logs. A name in the target always shows a whole version of its file.
//
// A small file is read at once and stored together with others. A larger file is built in kPartsName and then renamed.
// Only blocks whose hashes differ are sent, so one procedure serves a new file, the rest of an interrupted copy, and a
// file that was changed in place, whose old copy is cloned first. The hashes of both sides are compared again before the
// rename. If the source has changed meanwhile, the copy is completed from a snapshot of that file.
#pragma once

#include <set>

#include "client_cli/client/mirror/context.h"

namespace gfs::mirror {

// Returns the name of the incomplete copy of a file.
std::string part_name(const std::string& name);

class FileCopy {
 public:
  explicit FileCopy(Context& context) : context_(context) {}

  // Copies one batch from Lane::small. It first calls `claim` with each name.
  Task<> copy_small(std::function<void(const std::string&)> claim);
  // Whether that batch has this name.
  bool is_storing(const std::string& name) const { return storing_.contains(name); }
  // Returns false if the name must be compared again, because it is not an ordinary file on both sides.
  Task<bool> copy(Work work);

  // Keeps what the target has of a renamed file as the start of its next copy. `whole`: it has a file at `from`.
  Task<> reuse(std::string from, std::string to, bool whole);
  // Removes incomplete copies and the snapshot, which an earlier process may also have left. No copy may be running.
  Task<> clean_up();
  bool has_parts() const { return parts_made_at_.has_value(); }

 private:
  Task<> store_batch(std::vector<Work> batch);
  Task<std::optional<Filesystem::SmallFile>> read_small(Work work);
  Task<bool> is_damaged(std::string name);
  Task<> hash_all(std::string name);
  Task<bool> has_copy(ClusterFile& source, const Entry& there, const Work& work);
  // Updates the incomplete copy from the file at `path`. Returns the file's entry if the copy is now equal to it.
  Task<std::optional<Entry>> build(std::string path, std::string name);
  Task<std::optional<Entry>> build_from_snapshot(std::string name);
  Task<> patch(ClusterFile& source, Content& part);
  Task<> send(Content& part, std::uint64_t offset, Bytes bytes, std::unique_ptr<Throttle::Slot> slot);
  Task<> prepare_parts();
  Task<> remove_snapshot();
  std::string snapshot_name() const { return file_snapshot_name(context_.options.name); }

  Context& context_;
  std::set<std::string> storing_;
  bool untidy_ = true;
  std::optional<std::uint64_t> parts_made_at_;  // Backlog::failed() when kPartsName was last created
  Semaphore snapshot_turn_{1};
};

}  // namespace gfs::mirror
