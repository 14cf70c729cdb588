#include "tests/sim/guarantees/file_jobs.h"

#include "client_cli/client/job_feed.h"
#include "client_cli/client/record_writer.h"

namespace gfs::sim::guarantees {
namespace {

using client::Filesystem;

const std::string kInbox = kDirectory + "/inbox", kFileResults = kDirectory + "/file-results";

std::string content_of(const std::string& name, int version = 1) {
  return fmt::format("{} version {}.", name, version);
}

Task<> put_whole(Filesystem& filesystem, std::string path, std::string content) {
  const std::shared_ptr<client::File> file = co_await filesystem.begin_file(path);
  co_await file->write(0, Bytes::of(std::move(content)));
  (void)co_await filesystem.finish_file(file, std::move(path), {});
}

Task<std::string> read_version(const client::Job& job) {
  std::string content;
  co_await job.read_content([&content](const Bytes& piece) {
    content += piece.view();
    return Result<>();
  });
  co_return content;
}

}  // namespace

Task<> FileJobs::start(TaskGroup& tasks) {
  co_await stage_.op.command("create the inbox", [](Filesystem& filesystem) -> Task<> {
    (void)co_await filesystem.make_directory(kInbox, true);
    (void)co_await filesystem.open_appender(kFileResults);
  });
  tasks.spawn(stage_.repeat("file writer", std::bind_front(&FileJobs::deliver, this)));
  tasks_.spawn(keep_working());
  tasks_.spawn(keep_working());
}

Task<> FileJobs::deliver(Filesystem& filesystem) {
  while (!stage_.stopping) {
    co_await stage_.wait_for_turn(Stage::kPipeline);
    const auto way = static_cast<Way>(++names_ % std::to_underlying(Way::count));
    const std::string name = fmt::format("way{}-{}", std::to_underlying(way), names_);
    const Instant begun = stage_.site.now();
    contents_.insert({content_of(name), content_of(name, 2)});
    co_await deliver_by(way, filesystem, name);
    arrived_[content_of(name, way == Way::rewritten ? 2 : 1)] = {begun, stage_.site.now()};
    co_await stage_.pause(500ms);
  }
}

Task<> FileJobs::deliver_by(Way way, Filesystem& filesystem, std::string name) {
  const std::string path = kInbox + "/" + name, hidden = kInbox + "/." + name, outside = kDirectory + "/" + name;
  if (way == Way::put) co_await put_whole(filesystem, path, content_of(name));
  if (way == Way::in_place) co_await write_slowly(filesystem, path, content_of(name));
  if (way == Way::mount) co_await write_on_mount(name);
  if (way == Way::hidden) {
    co_await write_slowly(filesystem, hidden, content_of(name));
    (void)co_await filesystem.rename(hidden, path);
  } else if (way == Way::moved_directory) {
    (void)co_await filesystem.make_directory(outside);
    co_await put_whole(filesystem, outside + "/file", content_of(name));
    (void)co_await filesystem.rename(outside, path);
  } else if (way == Way::rewritten || way == Way::renamed) {
    awaited_.insert(content_of(name));
    co_await put_whole(filesystem, path, content_of(name));
    co_await wait_for_result(content_of(name));
  }
  if (way == Way::renamed) (void)co_await filesystem.rename(path, path + "-done");
  if (way == Way::rewritten) {
    overwritten_until_[path] = Instant::max();
    const std::shared_ptr<client::File> file = co_await filesystem.open(path, Filesystem::Open::write);
    co_await file->write(0, Bytes::of(content_of(name, 2)));
    co_await file->close();
    overwritten_until_[path] = stage_.site.now();
  }
}

bool FileJobs::may_lack_overwrite(const std::string& path) const {
  const auto found = overwritten_until_.find(path);
  return found != overwritten_until_.end() && !lost_.empty() && found->second >= lost_.back().first;
}

Task<> FileJobs::write_slowly(Filesystem& filesystem, std::string path, std::string content) {
  const std::shared_ptr<client::File> file = co_await filesystem.open(std::move(path), Filesystem::Open::create_new);
  co_await file->write(0, Bytes::of(content.substr(0, 4)));
  if (stage_.random.chance(0.5)) co_await file->sync();
  co_await stage_.pause(1s);
  co_await file->write(4, Bytes::of(content.substr(4)));
  co_await file->close();
}

// The writer goes on after an error, as a shell does.
Task<> FileJobs::write_on_mount(std::string name) {
  const std::string content = content_of(name);
  const mounts::OpenFile file = co_await mount_.open("inbox/" + name, mounts::Access::create_new);
  co_await file->write(0, content.substr(0, 4));
  const Result<> synced = co_await file->sync().outcome();
  co_await stage_.pause(1s);
  co_await file->write(4, content.substr(4));
  co_await file->close();
  co_await mount_.sync_directory("inbox");
  if (!synced) co_await fail(Error(synced.error()));
}

Task<> FileJobs::wait_for_result(std::string content) {
  for (const Instant end = stage_.site.now() + 30s; awaited_.contains(content); co_await stage_.pause(100ms)) {
    if (stage_.site.now() >= end) co_await fail(Code::deadline, "{} has no result yet", content);
  }
}

Task<> FileJobs::keep_working() {
  while (true) {
    const auto client = stage_.new_client();
    const Result<> done = co_await client->run(work(client->filesystem)).outcome();
    stage_.site.note("a file worker ends: " + (done ? "killed" : done.error().text()));
    co_await stage_.pause(1s);
  }
}

Task<> FileJobs::work(Filesystem& filesystem) {
  client::JobFeed feed(filesystem, kInbox, {.group = "workers", .lease = 20s});
  while (true) {
    client::Job job = co_await feed.next();
    const std::size_t restores = lost_.size();
    std::string content = co_await read_rest(co_await filesystem.open(job.path, Filesystem::Open::read));
    // The path may now have an earlier state of the file. Only the job's own version is certain to be whole.
    if (lost_.size() != restores) content = co_await read_version(job);
    stage_.site.note(fmt::format("attempt {} of job {} reads '{}'", job.tries(), job.id(), content));
    client::RecordWriter writer(co_await filesystem.open_appender(kFileResults, {.client = job.id()}));
    if (!(co_await writer.append(content).outcome())) {
      job.again(1s);
      continue;
    }
    if (awaited_.contains(content)) {
      co_await writer.appender().sync();
      awaited_.erase(content);
      co_await stage_.pause(2s);
    }
    if (stage_.random.chance(0.03)) co_return;
    job.done();
  }
}

Task<std::string> FileJobs::compare(Filesystem& filesystem) {
  const std::vector<std::string> results = co_await read_records(filesystem, kFileResults);
  for (const std::string& result : results) {
    if (!contents_.contains(result)) co_return fmt::format("the result '{}' is not from a whole file", result);
  }
  for (const auto& [content, period] : arrived_) {
    const bool is_lost = std::ranges::any_of(
        lost_, [&](const Period& lost) { return period.first <= lost.second && period.second >= lost.first; });
    const auto count = std::ranges::count(results, content);
    if (count > 1 || (count == 0 && !is_lost)) co_return fmt::format("'{}' has {} results", content, count);
  }
  for (const bus::ListGroups::Group& group : (co_await filesystem.groups()).groups) {
    if (group.of_directory && group.backlog + group.under_way > 0)
      co_return fmt::format("the group does not finish {} jobs", group.backlog + group.under_way);
  }
  co_return std::string();
}

Task<> FileJobs::check() {
  const auto client = stage_.new_client();
  std::string before;
  for (Instant end;; co_await stage_.pause(5s)) {
    const std::string finding = co_await client->run(compare(client->filesystem));
    if (finding.empty()) co_return;
    // After a late restore, the workers have a long backlog.
    if (std::exchange(before, finding) != finding) end = stage_.site.now() + stage_.op.patience();
    if (stage_.site.now() >= end) co_return stage_.site.found("file jobs", finding);
  }
}

}  // namespace gfs::sim::guarantees
