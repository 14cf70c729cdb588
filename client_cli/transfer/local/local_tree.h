// Reads trees on this machine.
#pragma once

#include <cerrno>
#include <functional>
#include <string>

#include "client_cli/transfer/tree_cursor.h"

namespace gfs::transfer {

// Returns true when long work on this machine should end with Code::cancelled. If it is empty, the work never does.
using Stop = std::function<bool()>;

// One path, without what is below it. `follow`: a link stands for what it leads to. Errors as for opening it.
Result<Node> local_node(const std::string& path, bool follow);
// Opens the tree at `top`, which is followed if it is a link. Links below it are not followed. An entry below the top that
// cannot be read is passed to `unreadable`; an unreadable directory then appears to be empty.
Result<Tree> local_tree(const std::string& top, std::function<void(const Error&)> unreadable, Stop stop = {});
// Is called with the name below the top of an entry that cannot be read.
using UnreadableEntry = std::function<void(const std::string& name, const Error& error)>;
// Opens the target of a copy. The tree is empty if `top` does not exist, and unreadable entries are left out.
Result<Tree> local_target(
    const std::string& top, bool follow = true, Stop stop = {},
    UnreadableEntry unreadable = [](const std::string&, const Error&) {});

// Calls `visit` for each name in a directory, in no particular order.
Result<> for_each_local_name(const std::string& directory, const std::function<void(std::string_view)>& visit);

// Returns the path relative to the root, without following links and without a trailing slash.
std::string absolute_path(const std::string& path);
// The last name of a local path, also of "." and "..".
std::string local_base_name(const std::string& path);

// For a system call on `path` that failed with this errno.
Error local_error(const std::string& path, int number);
// Turn 0 or an errno, and the return value of a system call, into a result.
Result<> from_errno(const std::string& path, int number);
inline Result<> checked(const std::string& path, int returned) { return from_errno(path, returned == 0 ? 0 : errno); }
// Marks an error as being about this machine, unless it names a place already.
Error on_this_machine(Error error);

}  // namespace gfs::transfer
