// A program of a user: C++17, any compiler.
#include <gfs.hpp>
#include <iostream>

int main(int, char** argv) {
  gfs::Client gfs(argv[1]);
  gfs.mkdir("/cameras");
  gfs.put("/cameras/settings", "brightness = 3\n");
  std::cout << gfs.read("/cameras/settings", 0, 100);
  for (int i = 0; i < 3; ++i) gfs.append("/cameras/pictures", "picture " + std::to_string(i));

  gfs::Stream queue = gfs.consume("/cameras/pictures", "workers");
  for (int i = 0; i < 3; ++i) {
    gfs::Message next = queue.next().value();
    std::cout << next.data << '\n';
    queue.done(next);
  }
  gfs::File replacement = gfs.open("/cameras/settings", GFS_REPLACE);
  replacement.write(0, "half of them");
  replacement.drop();  // the old contents are kept
  if (gfs.read("/cameras/settings", 0, 100) != "brightness = 3\n") return 1;
  for (const std::string& name : gfs.list("/cameras")) std::cout << name << '\n';
  try {
    gfs.read("/cameras/none", 0, 1);
  } catch (const gfs::Error& error) {
    std::cout << error.name() << '\n';
    return error.code() == GFS_NOT_FOUND && !error.may_have_happened() ? 0 : 1;
  }
  return 1;
}
