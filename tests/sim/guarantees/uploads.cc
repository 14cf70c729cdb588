#include "client_cli/client/job_feed.h"
#include "client_cli/client/whole/upload.h"
#include "tests/sim/guarantees/versions.h"

namespace gfs::sim::guarantees {
namespace {

using client::Filesystem;

const std::string kUploads = kDirectory + "/uploads";

// Each upload writes "<NUMBER" and, after a stall, ">".
class SettlingUploads final : public Feature {
 public:
  SettlingUploads(Stage& stage, mounts::SystemCalls& mount) : stage_(stage), mount_(mount) {}

  Task<> start(TaskGroup& users) override {
    for (const std::string group : {"keeping", "removing"}) {
      co_await stage_.op.command("create a group", [&group](Filesystem& filesystem) -> Task<> {
        (void)co_await filesystem.make_directory(kUploads, true);
        client::JobFeed feed(filesystem, kUploads, settings_of(group));
        co_await feed.begin();
      });
      for (int worker = 0; worker < 3; ++worker) workers_.spawn(run_worker(group));
    }
    for (const std::string way : {"mount", "appender", "extended", "replaced"})
      users.spawn(stage_.repeat(way + " uploader", std::bind_front(&SettlingUploads::upload, this, way)));
  }

  // The claim of a writer that has failed must lapse first.
  Task<> check() override {
    const auto client = stage_.new_client();
    for (const Instant end = stage_.site.now() + 10min;; co_await stage_.pause(5s)) {
      const std::vector<bus::FileInfo> left = co_await client->run(client->filesystem.list(kUploads));
      if (left.empty()) break;
      if (stage_.site.now() >= end) co_return stage_.site.found("uploads", left.front().path + " is never removed");
    }
    for (const std::string group : {"keeping", "removing"}) {
      for (const std::string& content : final_) {
        if (!processed_[group].contains(content))
          stage_.site.found("uploads", fmt::format("the group {} never got {}", group, content));
      }
    }
    if (final_.empty()) stage_.site.found("uploads", "none has succeeded");
  }

 private:
  static client::GroupSettings settings_of(const std::string& group) {
    return {.group = group, .lease = 1h, .rules = {.settle_ms = 2000}, .remove = group == "removing"};
  }

  // The second upload of a name meets the first one's job or its removal.
  Task<> upload(std::string way, Filesystem& filesystem) {
    while (!stage_.stopping) {
      const std::string name = fmt::format("{}-{}", way, ++uploads_);
      for (const bool is_last : {false, true}) {
        const std::string start = fmt::format("<{}", ++uploads_);
        co_await upload_once(way, filesystem, name, start);
        if (seen_open_.contains(start)) stage_.site.found("uploads", name + " was a job while it was open");
        if (is_last || way != "replaced") final_.insert(start + ">");
        co_await stage_.pause(4s);
      }
    }
  }

  Task<> upload_once(std::string way, Filesystem& filesystem, std::string name, std::string start) {
    const std::string path = kUploads + "/" + name;
    const Duration stall = stage_.random.chance(0.4) ? 6s : 100ms;
    if (way == "mount") {
      const mounts::OpenFile file = co_await mount_.open("uploads/" + name, mounts::Access::create);
      co_await stage_.pause(stall);
      const bool was_removed = !co_await filesystem.exists(path) && (co_await file->status()).links == 0;
      if (was_removed) stage_.site.found("uploads", name + " was removed while it was open");
      co_await file->append(start);
      co_await stage_.pause(stall);
      co_await file->append(">");
      co_await file->close();
    } else if (way == "replaced") {
      client::Upload whole(filesystem, path, {.replace = true});
      co_await whole.append(Bytes::of(start + ">"));
      (void)co_await whole.finish();
    } else if (way == "appender") {
      co_await append_slowly(co_await filesystem.open_appender(path), start, stall);
    } else {
      co_await append_slowly(co_await filesystem.open(path, Filesystem::Open::create), start, stall);
    }
  }

  Task<> append_slowly(auto file, std::string start, Duration stall) {
    (void)co_await file->append(Bytes::of(std::move(start)));
    if (stage_.random.chance(0.5)) co_await file->sync();
    co_await stage_.pause(stall);
    (void)co_await file->append(Bytes::of(std::string(">")));
    co_await file->close();
  }

  Task<> run_worker(std::string group) {
    const auto client = stage_.new_client();
    co_await client->run(work(client->filesystem, std::move(group)));
  }

  Task<> work(Filesystem& filesystem, std::string group) {
    client::JobFeed feed(filesystem, kUploads, settings_of(group));
    while (true) {
      Result<client::Job> job = co_await feed.next().outcome();
      if (job) co_await process(*std::move(job), group);
      co_await stage_.pause(100ms);
    }
  }

  Task<> process(client::Job job, std::string group) {
    std::string content;
    const auto gather = [&content](const Bytes& piece) {
      content += piece.view();
      return Result<>();
    };
    if (!co_await job.read_content(gather).outcome()) co_return job.postpone();
    stage_.site.note(fmt::format("{} reads '{}' in {}", group, content, job.path));
    if (!running_.insert(group + job.path).second) stage_.site.found("uploads", job.path + " has two running jobs");
    if (content.contains('<')) seen_open_.insert(content.substr(content.rfind('<')));
    co_await stage_.pause(stage_.random.chance(0.3) ? 5s : 1s);
    running_.erase(group + job.path);
    if (stage_.random.chance(0.1)) co_return job.again(5s);
    processed_[group] += content + " ";
    job.done();
  }

  Stage& stage_;
  mounts::SystemCalls& mount_;
  std::uint64_t uploads_ = 0;
  std::set<std::string> final_, seen_open_, running_;
  std::map<std::string, std::string> processed_;  // by group
  TaskGroup workers_;
};

}  // namespace

std::unique_ptr<Feature> settling_uploads(Stage& stage, mounts::SystemCalls& mount) {
  return std::make_unique<SettlingUploads>(stage, mount);
}

}  // namespace gfs::sim::guarantees
