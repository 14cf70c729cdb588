#include "tests/sim/guarantees/mirrors.h"

#include <filesystem>

#include "client_cli/client/mirror/disk/mirror_disk.h"
#include "client_cli/client/mirror/fetch/fetch_back.h"
#include "client_cli/client/mirror/mirror.h"
#include "client_cli/client/transfer/target/disk_target.h"

namespace gfs::sim::guarantees {

namespace {

using client::Filesystem;

const std::string kDocuments = "/documents", kFetched = kDocuments + "/fetched", kRewritten = kDocuments + "/rewritten";

class Mirrors final : public Feature {
 public:
  explicit Mirrors(Stage& stage) : stage_(stage), op_(stage.op) {
    disk_ = (std::filesystem::is_directory("/dev/shm") ? "/dev/shm" : std::filesystem::temp_directory_path()) /
            "gfs-sim-XXXXXX";
    CHECK(::mkdtemp(disk_.data()) != nullptr, "the simulator needs a temporary directory");
  }
  Mirrors(const Mirrors&) = delete;
  Mirrors& operator=(const Mirrors&) = delete;
  ~Mirrors() override {
    following_.cancel();
    (void)transfer::DiskTree().discard(disk_);
  }

  Task<> start(TaskGroup&) override {
    following_.spawn(follow());
    return replace_documents();
  }

  Task<> after_backup() override {
    co_await replace_documents();
    fetch_is_due_ = true;
  }

  Task<> after_outage() override {
    if (!std::exchange(fetch_is_due_, false)) co_return;
    co_await op_.command("fetch the documents", [this](Filesystem& filesystem) -> Task<> {
      co_await put(filesystem, kRewritten, version_ + 1);
      mirror::Totals totals;
      const auto from = target(filesystem, kDocuments);
      const mirror::Options how = options(kDocuments, true);
      co_await mirror::fetch_back(how, filesystem, *from, totals);
      if (totals.failed > 0) co_await fail(Code::unavailable, "{} files were not fetched", totals.failed);
      for (const auto& [path, version] : {std::pair(kFetched, version_), std::pair(kRewritten, version_ + 1)}) {
        const std::string found = co_await read_rest(co_await filesystem.open(path, Filesystem::Open::read));
        if (found != std::to_string(version))
          stage_.site.found("mirror", fmt::format("{} has version {} instead of {}", path, found, version));
      }
    });
    ++version_;
  }

  Task<> check() override {
    co_await op_.command("compare the mirror", [this](Filesystem& filesystem) -> Task<> {
      co_await allow(filesystem, kDirectory);
      const auto copies = target(filesystem, kDirectory);
      std::string after;
      for (bool more = true; more; more = !after.empty()) {
        const bus::ListTree::Reply page = co_await filesystem.tree_page(kDirectory, after);
        co_await check_each(page.entries.size(), [&](std::size_t number) {
          return compare(filesystem, *copies, page.entries[number].info);
        });
        after = page.next;
      }
    });
  }

 private:
  mirror::Options options(const std::string& source, bool once) const {
    return {.name = source.substr(1),
            .source = source,
            .target = "disk",
            .remove = true,
            .once = once,
            .warn = [this](const std::string& text) { stage_.site.note("mirror: " + text); }};
  }

  std::unique_ptr<transfer::Target> target(Filesystem& filesystem, const std::string& source) const {
    auto tree = std::make_shared<mirror::MirrorDisk>(disk_ + source);
    (void)tree->identify();
    return transfer::disk_target(filesystem.executor(), std::move(tree));
  }

  Task<> copy(Filesystem& filesystem, std::string source, bool once) {
    const auto into = target(filesystem, source);
    mirror::Mirror mirror(filesystem, *into, stage_.random, options(source, once));
    co_await mirror.run();
    if (mirror.totals().failed > 0) co_await fail(Code::unavailable, "some files were not copied");
  }

  Task<> follow() {
    while (true) {
      const auto client = stage_.new_client();
      const Result<> ended = co_await client->run(copy(client->filesystem, kDirectory, false)).outcome();
      stage_.site.note("the mirror ends: " + ended.error().text());
      co_await stage_.pause(5s);
    }
  }

  static Task<> allow(Filesystem& filesystem, std::string source) {
    bus::SetCursor ask{.name = mirror::cursor_name(source.substr(1)), .from = bus::ReadFrom::cursor, .allow = true};
    (void)co_await filesystem.set_cursor(std::move(ask)).outcome();
  }

  static Task<> put(Filesystem& filesystem, std::string path, int version) {
    std::vector<Filesystem::SmallFile> one{{std::move(path), Bytes::of(std::to_string(version)), {true}}};
    one.front().how.attributes.mtime_ms = 1'000'000 - 10'000 * version;
    co_await std::move((co_await filesystem.store_small(std::move(one))).front());
  }

  Task<> replace_documents() {
    ++version_;
    return op_.command("replace and mirror the documents", [this](Filesystem& filesystem) -> Task<> {
      (void)co_await filesystem.make_directory(kDocuments, true);
      for (const std::string& path : {kFetched, kRewritten}) co_await put(filesystem, path, version_);
      co_await allow(filesystem, kDocuments);
      co_await copy(filesystem, kDocuments, true);
    });
  }

  // The copy of a log with records has its gaps, and its expired start.
  Task<> compare(Filesystem& filesystem, transfer::Target& copies, bus::FileInfo file) {
    std::string name = file.path.substr(kDirectory.size() + 1);
    if (file.type != bus::FileType::file || mirror::is_reserved(name) || equal_.contains(file.path)) co_return;
    if (co_await copies.find(mirror::kOpenName + "/" + name)) name = mirror::kOpenName + "/" + name;
    const std::unique_ptr<transfer::Content> copy = co_await copies.open(name, false);
    std::string copied = (co_await copy->read(0, copy->size())).str();
    std::string bytes = co_await read_rest(co_await filesystem.open(file.path, Filesystem::Open::read));
    if (file.appends) {
      for (std::string* text : {&copied, &bytes}) std::erase(*text, '\0');
    }
    if (file.begin > 0 ? !copied.ends_with(bytes) : copied != bytes)
      co_await fail(Code::conflict, "{} has {} bytes, and its different copy {}", file.path, bytes.size(),
                    copied.size());
    equal_.insert(file.path);
  }

  Stage& stage_;
  Operator& op_;
  std::string disk_;
  int version_ = 0;
  bool fetch_is_due_ = false;
  std::set<std::string> equal_;
  TaskGroup following_;
};

}  // namespace

std::unique_ptr<Feature> mirrored_files(Stage& stage) { return std::make_unique<Mirrors>(stage); }

}  // namespace gfs::sim::guarantees
