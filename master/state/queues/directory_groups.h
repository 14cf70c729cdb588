// DirectoryGroups: the consumer groups on directories, by the directory's inode and the group's name.
//
// Pure: part of the state that the log rebuilds. Owned by MasterState.
#pragma once

#include <map>
#include <ranges>
#include <string>
#include <string_view>
#include <vector>

#include "master/state/queues/directory_group.h"

namespace gfs::master {

class DirectoryGroups {
 public:
  using Key = ConsumerGroups::Key;

  const std::map<Key, DirectoryGroup>& all() const { return groups_; }
  // nullptr: the group does not exist.
  auto* find(this auto& self, const Key& key) {
    const auto found = self.groups_.find(key);
    return found == self.groups_.end() ? nullptr : &found->second;
  }
  auto of(this auto& self, InodeId directory) {
    return std::ranges::subrange(self.groups_.lower_bound({directory, {}}),
                                 self.groups_.lower_bound({directory.next(), {}}));
  }

  // The group must not exist.
  DirectoryGroup& create(const Key& key, DirectoryGroup group) {
    return groups_.emplace(key, std::move(group)).first->second;
  }
  void note_restore(ArrivalStamps::Restore restore) {
    for (auto& [key, group] : groups_) group.note_restore(restore);
  }
  void remove(const Key& key) { groups_.erase(key); }
  void remove_all(InodeId directory) { groups_.erase(of(directory).begin(), of(directory).end()); }

  // Each piece has a key, followed by rows of that group.
  std::vector<std::string> freeze() const;
  // Adds the next of these pieces; malformed.
  Result<> load(std::string_view piece);
  std::string dump() const;

 private:
  std::map<Key, DirectoryGroup> groups_;
};

}  // namespace gfs::master
