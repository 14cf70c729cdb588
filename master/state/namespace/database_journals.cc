#include "master/state/namespace/database_journals.h"

#include "bus/files/database_files.h"

namespace gfs::master {

std::map<std::uint32_t, InodeId> journals_of(const Namespace& names, InodeId database) {
  std::map<std::uint32_t, InodeId> journals;
  const Inode* main = names.inode(database);
  if (main == nullptr || !main->is_regular() || main->parent.value == 0) return journals;
  const std::vector<std::string> companions = companions_of(std::string(entry_name(names, database)));
  for (std::uint32_t number = 0; number < companions.size(); ++number) {
    const InodeId file = names.child(main->parent, companions[number]);
    if (file.value != 0 && is_copied_companion(companions[number]) && names.inode(file)->is_regular())
      journals[number] = file;
  }
  return journals;
}

}  // namespace gfs::master
