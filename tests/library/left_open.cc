// The C and C++ part of open_files_test.py: left_open PATH HANDLE|OBJECT|EXCEPTION|HANDLER STATUS.
#include <cstdlib>
#include <gfs.hpp>

static gfs_file* handle = nullptr;

static void write_footer() {
  const bool has_failed = gfs_file_write(handle, 3, "footer", 6) < 0;
  if (has_failed && gfs_file_close(handle) == 0) std::_Exit(99);
}

int main(int, char** words) {
  const std::string how = words[2];
  gfs::Client gfs;
  try {
    if (how == "HANDLER") std::atexit(write_footer);
    if (how == "HANDLE" || how == "HANDLER") {
      handle = gfs::check(gfs_file_open(gfs.get(), words[1], GFS_REPLACE));
      gfs::check(gfs_file_write(handle, 0, "new", 3));
    } else {
      gfs::File file = gfs.open(words[1], GFS_REPLACE);
      file.write(0, "new");
      if (how == "EXCEPTION") throw std::logic_error("the program recovers from this");
    }
  } catch (const std::logic_error&) {
  }
  return std::stoi(words[3]);
}
