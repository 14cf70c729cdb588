// The C++ part of uploads_test.py, which covers the C functions below it too.
#include <gfs.hpp>
#include <iostream>

int main(int, char** words) {
  using namespace std::chrono_literals;
  gfs::Client gfs;
  if (words[1] == std::string("read")) {
    gfs::File file = gfs.open(words[2]);
    std::cout << file.read(file.begin(), file.size());
    return file.read(UINT64_MAX, 1).empty() ? 0 : 1;
  }
  gfs::ConsumeOptions options;
  options.match = "*.jpg";
  options.matches = {"*.png"};
  options.exclude = {"tmp*"};
  options.settle = 1s;
  options.flags = GFS_IGNORE_CASE | GFS_REMOVE_DONE | GFS_WITH_CONTENT;
  gfs::Stream jobs = gfs.consume(words[2], "g", options);
  for (int i = 0; i < 2; ++i) {
    const std::optional<gfs::Message> job = jobs.next();
    if (!job) return 1;
    std::cout << job->data << '\n';
    jobs.done(*job);
  }
  jobs.flush();
}
