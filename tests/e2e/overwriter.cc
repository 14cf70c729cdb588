// Overwrites numbers in files in place, for snapshot_test.py: gfs-cli only replaces whole files.
//
//   e2e_overwriter MASTER KEY_FILE
//   stdin:  PATH NUMBER      writes NUMBER as 16 digits at the start of the file, and again 70000 bytes later
//   stdout: NUMBER           when both writes are acknowledged; only then it reads the next line
//
// Ends with its input. After a failed write it exits with 1 and the reason on stderr.
#include <cstdio>
#include <iostream>
#include <map>
#include <memory>
#include <string>

#include "base/log.h"
#include "client_cli/client/blocking.h"

namespace {

using namespace gfs;

constexpr std::uint64_t kFurtherOn = 70000;

using Files = std::map<std::string, std::shared_ptr<client::File>>;

Task<> overwrite(client::Filesystem& fs, Files& files, std::string path, std::string digits) {
  std::shared_ptr<client::File>& file = files[path];
  if (!file) file = co_await fs.open(path, client::Filesystem::Open::write);
  co_await file->write(0, Bytes::of(digits));
  co_await file->write(kFurtherOn, Bytes::of(digits));
}

int overwrite_all(const std::string& master, const std::string& key_file) {
  client::Settings settings{.master = master};
  if (const Result<std::string> used = client::use_key(settings, key_file); !used) {
    std::fprintf(stderr, "%s\n", used.error().text().c_str());
    return 1;
  }
  client::Blocking gfs(std::move(settings));
  Files files;
  std::string path;
  std::uint64_t number = 0;
  int code = 0;
  while (code == 0 && std::cin >> path >> number) {
    auto work = [&](client::Filesystem& fs) { return overwrite(fs, files, path, fmt::format("{:016}", number)); };
    Result<> done = gfs.run<void>(work);
    if (done) {
      std::printf("%llu\n", static_cast<unsigned long long>(number));
      std::fflush(stdout);
      continue;
    }
    std::fprintf(stderr, "%s\n", done.error().text().c_str());
    code = 1;
  }
  (void)gfs.run<void>([&](client::Filesystem&) -> Task<> {
    files.clear();  // where they live
    co_return;
  });
  return code;
}

}  // namespace

int main(int argc, char** argv) {
  log::set_level(log::Level::error);
  if (argc == 3) return overwrite_all(argv[1], argv[2]);
  std::fprintf(stderr, "usage: e2e_overwriter MASTER KEY_FILE\n");
  return 2;
}
