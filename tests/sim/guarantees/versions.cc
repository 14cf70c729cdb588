#include "tests/sim/guarantees/versions.h"

#include "base/probe.h"
#include "client_cli/client/whole/checked_file.h"
#include "client_cli/client/whole/upload.h"

namespace gfs::sim::guarantees {
namespace {

using client::Filesystem;

class RewrittenFiles final : public Feature {
 public:
  RewrittenFiles(Stage& stage, mounts::SystemCalls& mount) : stage_(stage), mount_(mount) {}

  Task<> start(TaskGroup& users) override {
    co_await stage_.op.command("create the versions", [](Filesystem& filesystem) -> Task<> {
      (void)co_await filesystem.make_directory(kDirectory + "/versions", true);
      co_await filesystem.set_directory_policy(kDirectory + "/versions", {.trash_ms = 0});
    });
    for (const std::string way : {"library", "mount", "packed", "two-writers", "replaced"}) {
      co_await stage_.op.command("store a version", [&](Filesystem& filesystem) { return replace(way, filesystem); });
      users.spawn(stage_.repeat(way + " rewriter", std::bind_front(&RewrittenFiles::write, this, way)));
      users.spawn(stage_.repeat(way + " reader", std::bind_front(&RewrittenFiles::read, this, way)));
    }
  }

  Task<> check() override {
    if (whole_ == 0) stage_.site.found("versions", "no read has succeeded");
    co_return;
  }

 private:
  static constexpr std::size_t kHalf = 1500;

  static std::string path_of(const std::string& way) { return kDirectory + "/versions/" + way; }
  std::string next_half() { return fmt::format("{:>{}}", ++version_, kHalf); }

  Task<> replace(std::string way, Filesystem& filesystem) {
    client::Upload upload(filesystem, path_of(way), {.replace = true}, way == "packed" ? 0 : 3);
    const std::string half = next_half();
    co_await upload.append(Bytes::of(half + half));
    (void)co_await upload.finish();
  }

  Task<> write(std::string way, Filesystem& filesystem) {
    while (!stage_.stopping) {
      co_await stage_.pause(4s);
      Task<> writing = way == "replaced"                   ? replace(way, filesystem)
                       : way == "mount" || way == "packed" ? write_on_mount(way)
                                                           : write_in_place(way, filesystem);
      co_await std::move(writing);
    }
  }

  Task<> write_on_mount(std::string way) {
    const std::string half = next_half();
    const mounts::OpenFile file = co_await mount_.open("versions/" + way, mounts::Access::write);
    if (way == "packed" && stage_.random.chance(0.5)) co_await file->truncate(0);
    co_await file->write(0, half);
    co_await stage_.pause(4s);
    co_await file->write(kHalf, half);
    co_await file->close();
  }

  Task<> write_in_place(std::string way, Filesystem& filesystem) {
    const Bytes half = Bytes::of(next_half());
    const auto file = co_await filesystem.open(path_of(way), Filesystem::Open::write);
    co_await file->write(0, half);
    if (way == "two-writers") {
      const auto other = co_await filesystem.open(path_of(way), Filesystem::Open::write);
      co_await other->write(0, half);
      co_await other->close();
    }
    co_await stage_.pause(stage_.random.chance(0.5) ? 100ms : 4s);
    co_await file->write(kHalf, half);
    co_await file->close();
  }

  Task<> read(std::string way, Filesystem& filesystem) {
    while (!stage_.stopping) {
      Task<> reading = stage_.random.chance(0.5) ? read_once(way, filesystem) : read_open_file(way, filesystem);
      const Result<> done = co_await std::move(reading).outcome();
      if (!done && done.error().code == Code::conflict) {
        PROBE("a file was rewritten during a read");
        if (way == "replaced") stage_.site.found("versions", "a replacement broke a read: " + done.error().text());
      }
      co_await stage_.pause(1s);
    }
  }

  Task<> read_once(std::string way, Filesystem& filesystem) {
    client::VersionReader reader(filesystem, path_of(way));
    co_await reader.open({.path = path_of(way)});
    const std::uint64_t size = reader.found().record.size;
    const Bytes first = co_await reader.read(0, size / 2);
    co_await stage_.pause(way == "replaced" && stage_.random.chance(0.1) ? 80s : 2s);
    const Bytes second = co_await reader.read(size / 2, size - size / 2);
    co_await reader.confirm();
    judge(way, first, second);
  }

  // As a program that has the file open in a library.
  Task<> read_open_file(std::string way, Filesystem& filesystem) {
    const auto file = co_await client::CheckedFile::open(filesystem, path_of(way));
    file->stay_open();
    const Bytes first = co_await file->read(0, kHalf);
    co_await stage_.pause(2s);
    const Bytes second = co_await file->read(kHalf, 2 * kHalf);
    judge(way, first, second);
  }

  void judge(const std::string& way, const Bytes& first, const Bytes& second) {
    ++whole_;
    if (first.size() != kHalf || first != second)
      stage_.site.found("versions", fmt::format("{} bytes of {} are no version", first.size() + second.size(), way));
  }

  Stage& stage_;
  mounts::SystemCalls& mount_;
  std::uint64_t version_ = 0, whole_ = 0;
};

}  // namespace

std::unique_ptr<Feature> rewritten_files(Stage& stage, mounts::SystemCalls& mount) {
  return std::make_unique<RewrittenFiles>(stage, mount);
}

}  // namespace gfs::sim::guarantees
