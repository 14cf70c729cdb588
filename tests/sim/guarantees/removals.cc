#include "client_cli/client/job_feed.h"
#include "client_cli/client/whole/upload.h"
#include "tests/sim/guarantees/unclaimed_writer.h"
#include "tests/sim/guarantees/versions.h"

namespace gfs::sim::guarantees {
namespace {

using client::Filesystem;

const std::string kInputs = kDirectory + "/inputs", kUndeleted = kDirectory + "/undeleted";

// Each file is stored whole, and then gets further writes at about the time of its job and its removal.
class UnclaimedWrites final : public Feature {
 public:
  explicit UnclaimedWrites(Stage& stage) : stage_(stage) {}

  Task<> start(TaskGroup& users) override {
    co_await stage_.op.command("create the inputs", [](Filesystem& filesystem) -> Task<> {
      (void)co_await filesystem.make_directory(kInputs, true);
      const bus::Policy long_trash{.trash_ms = to_ms(24h)};
      co_await filesystem.set_directory_policy(kInputs, long_trash);
    });
    for (int worker = 0; worker < 2; ++worker) workers_.spawn(run_worker());
    for (const Way way : {Way::append, Way::extend, Way::overwrite, Way::overwrite})
      users.spawn(stage_.repeat("unclaimed writer", std::bind_front(&UnclaimedWrites::write_file, this, way)));
  }

  Task<> during_outage() override {
    ++outage_edges_;
    co_return;
  }
  Task<> after_outage() override { return during_outage(); }

  Task<> check() override {
    const auto client = stage_.new_client();
    for (const Instant end = stage_.site.now() + 10min;; co_await stage_.pause(5s)) {
      const std::vector<bus::FileInfo> left = co_await client->run(client->filesystem.list(kInputs));
      if (left.empty()) break;
      if (stage_.site.now() >= end) co_return stage_.site.found("removals", left.front().path + " is never removed");
    }
    if (files_.empty()) stage_.site.found("removals", "no file was stored");
    for (const auto& [path, file] : files_) co_await client->run(check_file(client->filesystem, path));
  }

 private:
  enum class Way : std::uint8_t { append, extend, overwrite };
  static constexpr std::uint64_t kFirstSize = 20;
  struct Input {
    InodeId inode;
    std::vector<std::string> acknowledged;
  };

  bool had_outage_since(std::uint64_t edges) const { return edges % 2 == 1 || edges != outage_edges_; }

  Task<> write_file(Way way, Filesystem& filesystem) {
    const std::string path = fmt::format("{}/{}", kInputs, ++numbers_);
    const std::uint32_t replicas = stage_.random.chance(0.5) ? 0 : 3;  // 0 lets it be packed
    client::Upload upload(filesystem, path, {}, replicas);
    co_await upload.append(Bytes::of(std::string(kFirstSize, '.')));
    (void)co_await upload.finish();
    const bus::FileInfo stored = co_await filesystem.stat_at_master(path);
    Input& input = files_[path] = {stored.inode, {}};
    UnclaimedWriter writer(filesystem, stored);
    const std::uint64_t edges = outage_edges_;
    std::uint64_t end = kFirstSize;
    for (int left = way == Way::overwrite ? 1 : 6; left > 0; --left) {
      co_await stage_.pause(left % 2 == 0 ? 1s : 2s);
      const std::string text = fmt::format("<{}>", ++numbers_);
      Task<> writing = way == Way::append ? writer.append(text) : writer.write(way == Way::extend ? end : 0, text);
      if (const Result<> written = co_await std::move(writing).outcome(); !written) {
        if (!had_outage_since(edges) && co_await filesystem.exists(path))
          stage_.site.found("removals",
                            fmt::format("{} stays, but its writer fails: {}", path, written.error().text()));
        co_return;
      }
      end += text.size();
      input.acknowledged.push_back(text);
    }
  }

  Task<> check_file(Filesystem& filesystem, std::string path) {
    const Input& input = files_.at(path);
    const std::string undeleted = kUndeleted + path.substr(kInputs.size());
    const bus::FileInfo restored = co_await filesystem.restore_trash(input.inode, undeleted, true);
    const std::string content = co_await read_rest(co_await filesystem.open(undeleted, Filesystem::Open::read));
    for (const std::string& text : input.acknowledged) {
      if (content.contains(text) && !processed_[path].contains(text))
        stage_.site.found("removals", fmt::format("{} was in the trash with {}, which no job had", path, text));
    }
    UnclaimedWriter writer(filesystem, restored);
    if (const Result<> written = co_await writer.append("more").outcome(); !written)
      stage_.site.found("removals", fmt::format("{} is not writable again: {}", path, written.error().text()));
  }

  Task<> run_worker() {
    const auto client = stage_.new_client();
    co_await client->run(work(client->filesystem));
  }

  Task<> work(Filesystem& filesystem) {
    client::JobFeed feed(filesystem, kInputs,
                         {.group = "removing", .lease = 20s, .rules = {.settle_ms = 1000}, .remove = true});
    while (true) {
      Result<client::Job> job = co_await feed.next().outcome();
      if (job) co_await process(*std::move(job));
      co_await stage_.pause(100ms);
    }
  }

  Task<> process(client::Job job) {
    std::string content;
    const auto gather = [&content](const Bytes& piece) {
      content += piece.view();
      return Result<>();
    };
    if (!co_await job.read_content(gather).outcome()) co_return job.postpone();
    co_await stage_.pause(1s);
    processed_[job.path] += content;
    job.done();
  }

  Stage& stage_;
  std::uint64_t numbers_ = 0;
  std::uint64_t outage_edges_ = 0;  // odd during an outage
  std::map<std::string, Input> files_;
  std::map<std::string, std::string> processed_;  // the contents of all jobs, by path
  TaskGroup workers_;
};

}  // namespace

std::unique_ptr<Feature> unclaimed_writes(Stage& stage) { return std::make_unique<UnclaimedWrites>(stage); }

}  // namespace gfs::sim::guarantees
