#include "tests/sim/guarantees/pipeline.h"

#include "chunkserver/format/append_records.h"
#include "client_cli/client/job_feed.h"
#include "client_cli/client/record_writer.h"

namespace gfs::sim::guarantees {
namespace {

using client::Filesystem;

const std::string kQueue = kDirectory + "/queue", kResults = kDirectory + "/results";

Task<> store(Filesystem& filesystem, std::string path, ClientId id, std::string record) {
  client::RecordWriter writer(co_await filesystem.open_appender(std::move(path), {.client = id}));
  (void)co_await writer.append(record);
}

Task<> work_without_acknowledging(Filesystem& filesystem, std::string queue, std::string results) {
  client::GroupConsumer consumer(filesystem, std::move(queue), {.group = "workers", .lease = 20s});
  const client::Job job = (co_await consumer.jobs(1)).front();
  co_await store(filesystem, std::move(results), job.id(), job.bytes.str());
}

}  // namespace

Task<> Pipeline::start(TaskGroup& tasks) {
  tasks.spawn(stage_.repeat("producer", std::bind_front(&Pipeline::produce, this)));
  tasks_.spawn(keep_working());
  tasks_.spawn(keep_working());
  tasks_.spawn(follow());
  co_await stage_.op.command("read the first result", [](Filesystem& filesystem) -> Task<> {
    if ((co_await read_records(filesystem, kResults)).empty()) co_await fail(Code::not_found, "there is none");
  });
}

Task<> Pipeline::produce(Filesystem& filesystem) {
  client::RecordWriter writer(co_await filesystem.open_appender(kQueue));
  while (!stage_.stopping) {
    (void)co_await writer.append(fmt::format("job{:05}", ++produced_));
    co_await stage_.op.pause(stage_.random.jitter(400ms), 4);
  }
}

Task<> Pipeline::keep_working() {
  while (true) {
    const auto client = stage_.new_client();
    const Result<> done = co_await client->run(work(client->filesystem)).outcome();
    stage_.site.note("a worker ends: " + (done ? "killed" : done.error().text()));
    co_await stage_.pause(1s);
  }
}

Task<> Pipeline::work(Filesystem& filesystem) {
  client::JobFeed feed(filesystem, kQueue, {.group = "workers", .lease = 20s});
  while (true) {
    client::Job job = co_await feed.next();
    co_await stage_.wait_for_turn(Stage::kPipeline);
    co_await store(filesystem, kResults, job.id(), job.bytes.str());
    if (stage_.random.chance(0.02)) co_return;
    if (stage_.random.chance(0.2)) co_await stage_.pause(2s);
    job.done();
  }
}

Task<> Pipeline::follow() {
  const auto client = stage_.new_client();
  for (client::RecordFollower follower(client->filesystem, kQueue);;) {
    const Result<client::Followed> news = co_await follower.next().outcome();
    if (news && news->what == client::Followed::What::cut) {
      followed_.erase(followed_.lower_bound(news->offset), followed_.end());
    } else if (news && news->what == client::Followed::What::bytes) {
      if (!followed_.emplace(news->offset, news->bytes.str()).second)
        stage_.site.found("follower", "an offset comes twice");
    } else {
      stage_.site.note("follower: " + (news ? "removed" : news.error().text()));
      co_await stage_.pause(1s);
    }
  }
}

Task<std::pair<std::string, std::string>> Pipeline::compare(Filesystem& filesystem) {
  const std::vector<std::string> queue = co_await read_records(filesystem, kQueue);
  const std::vector<std::string> results = co_await read_records(filesystem, kResults);
  for (const std::string& job : queue) {
    if (const auto count = std::ranges::count(results, job); count != 1)
      co_return std::pair<std::string, std::string>("jobs", fmt::format("{} has {} results", job, count));
  }
  if (std::ranges::equal(queue, followed_, {}, {}, [](const auto& one) { return one.second; }))
    co_return std::pair<std::string, std::string>();
  co_return std::pair<std::string, std::string>(
      "follower", fmt::format("its {} records are not the {} of the queue", followed_.size(), queue.size()));
}

Task<> Pipeline::check() {
  const auto client = stage_.new_client();
  std::string before;
  for (Instant end;; co_await stage_.pause(5s)) {
    const auto [checker, finding] = co_await client->run(compare(client->filesystem));
    if (checker.empty()) co_return;
    // After a late restore, the workers have a long backlog.
    if (std::exchange(before, finding) != finding) end = stage_.site.now() + stage_.op.patience();
    if (stage_.site.now() >= end) co_return stage_.site.found(checker, finding);
  }
}

Task<> Pipeline::check_late_retry(std::function<Task<>()> fault) {
  constexpr std::size_t kAtOnce = 50;
  const std::string queue = kDirectory + "/backlog", results = queue + "-results", job = "late";
  const auto first = stage_.new_client(), second = stage_.new_client();
  co_await first->run(store(first->filesystem, queue, {}, job));
  co_await first->run(work_without_acknowledging(first->filesystem, queue, results));
  for (std::size_t stored = 0; stored < chunkserver::AppendRecords::kClientsMax + kAtOnce; stored += kAtOnce) {
    std::vector<Task<>> others(kAtOnce);
    for (Task<>& one : others) one = store(first->filesystem, results, first->filesystem.new_client(), "other");
    for (Result<>& done : co_await first->run(all_of(std::move(others)))) co_await std::move(done);
  }
  co_await first->run(first->filesystem.sync_appends(results));
  if (fault) co_await fault();
  const Result<> again = co_await second->run(work_without_acknowledging(second->filesystem, queue, results)).outcome();
  if (!again && !(fault && again.error().code == Code::record_expired))
    stage_.site.found("jobs", "a retry within the limits fails: " + again.error().text());
  const auto count = std::ranges::count(co_await second->run(read_records(second->filesystem, results)), job);
  if (count != 1) stage_.site.found("jobs", fmt::format("the job that was retried late has {} results", count));
}

}  // namespace gfs::sim::guarantees
