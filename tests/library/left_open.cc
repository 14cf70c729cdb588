// The C and C++ part of open_files_test.py: left_open PATH HANDLE|OBJECT|EXCEPTION STATUS.
#include <gfs.hpp>

int main(int, char** words) {
  const std::string how = words[2];
  gfs::Client gfs;
  try {
    if (how == "HANDLE") {
      gfs::check(gfs_file_write(gfs::check(gfs_file_open(gfs.get(), words[1], GFS_REPLACE)), 0, "new", 3));
    } else {
      gfs::File file = gfs.open(words[1], GFS_REPLACE);
      file.write(0, "new");
      if (how == "EXCEPTION") throw std::logic_error("the program recovers from this");
    }
  } catch (const std::logic_error&) {
  }
  return std::stoi(words[3]);
}
