#include "tests/sim/guarantees/mirrors.h"

#include <filesystem>

#include "client_cli/mirror/disk/mirror_disk.h"
#include "client_cli/mirror/mirror.h"
#include "client_cli/transfer/target/disk_tree.h"
#include "tests/sim/guarantees/fetched_documents.h"

namespace gfs::sim::guarantees {

namespace {

using client::Filesystem;

class Mirrors final : public Feature {
 public:
  explicit Mirrors(Stage& stage) : stage_(stage), op_(stage.op) {
    disk_ = (std::filesystem::is_directory("/dev/shm") ? "/dev/shm" : std::filesystem::temp_directory_path()) /
            "gfs-sim-XXXXXX";
    CHECK(::mkdtemp(disk_.data()) != nullptr, "the simulator needs a temporary directory");
    documents_.emplace(stage.random, disk_, [this](const std::string& text) { stage_.site.note("mirror: " + text); });
  }
  Mirrors(const Mirrors&) = delete;
  Mirrors& operator=(const Mirrors&) = delete;
  ~Mirrors() override {
    following_.cancel();
    (void)transfer::DiskTree().discard(disk_);
  }

  Task<> start(TaskGroup&) override {
    following_.spawn(follow());
    return write_documents();
  }

  Task<> after_backup() override {
    co_await write_documents();
    fetch_is_due_ = true;
  }

  Task<> after_outage() override {
    if (!std::exchange(fetch_is_due_, false)) co_return;
    co_await op_.command("fetch the documents", [this](Filesystem& filesystem) -> Task<> {
      for (const std::string& problem : co_await documents_->fetch(filesystem)) stage_.site.found("fetch", problem);
    });
    co_await op_.command("remove the kept versions", &FetchedDocuments::remove_kept);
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
  mirror::Options options(const std::string& source) const {
    return {.name = source.substr(1),
            .source = source,
            .target = "disk",
            .remove = true,
            .warn = [this](const std::string& text) { stage_.site.note("mirror: " + text); }};
  }

  std::unique_ptr<transfer::Target> target(Filesystem& filesystem, const std::string& source) const {
    auto tree = std::make_shared<mirror::MirrorDisk>(disk_ + source);
    (void)tree->identify();
    return transfer::disk_target(filesystem.executor(), std::move(tree));
  }

  Task<> copy(Filesystem& filesystem) {
    const auto into = target(filesystem, kDirectory);
    mirror::Mirror mirror(filesystem, *into, stage_.random, options(kDirectory));
    co_await mirror.run();
  }

  Task<> follow() {
    while (true) {
      const auto client = stage_.new_client();
      const Result<> ended = co_await client->run(copy(client->filesystem)).outcome();
      stage_.site.note("the mirror ends: " + ended.error().text());
      co_await stage_.pause(5s);
    }
  }

  static Task<> allow(Filesystem& filesystem, std::string source) {
    bus::SetCursor ask{.name = mirror::cursor_name(source.substr(1)), .from = bus::ReadFrom::cursor, .allow = true};
    (void)co_await filesystem.set_cursor(std::move(ask)).outcome();
  }

  Task<> write_documents() {
    return op_.command("write and mirror the documents",
                       [this](Filesystem& filesystem) { return documents_->write_and_mirror(filesystem); });
  }

  // The copy of a log keeps the records that have expired since they were copied.
  Task<> compare(Filesystem& filesystem, transfer::Target& copies, bus::FileInfo file) {
    std::string name = file.path.substr(kDirectory.size() + 1);
    if (file.type != bus::FileType::file || mirror::is_reserved(name) || equal_.contains(file.path)) co_return;
    if (co_await copies.find(mirror::kOpenName + "/" + name)) name = mirror::kOpenName + "/" + name;
    const std::unique_ptr<transfer::Content> copy = co_await copies.open(name, false);
    const std::string copied = (co_await copy->read(copy->begin(), copy->size())).str();
    const std::string bytes = co_await read_rest(co_await filesystem.open(file.path, Filesystem::Open::read));
    if (file.begin > 0 ? !copied.ends_with(bytes) : copied != bytes)
      co_await fail(Code::conflict, "{} has {} bytes, and its different copy {}", file.path, bytes.size(),
                    copied.size());
    equal_.insert(file.path);
  }

  Stage& stage_;
  Operator& op_;
  std::string disk_;
  std::optional<FetchedDocuments> documents_;
  bool fetch_is_due_ = false;
  std::set<std::string> equal_;
  TaskGroup following_;
};

}  // namespace

std::unique_ptr<Feature> mirrored_files(Stage& stage) { return std::make_unique<Mirrors>(stage); }

}  // namespace gfs::sim::guarantees
