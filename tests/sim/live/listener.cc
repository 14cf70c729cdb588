#include "tests/sim/live/listener.h"

#include <algorithm>

#include "client_cli/client/cluster/retry_policy.h"

namespace gfs::sim::live {

namespace {

client::Subscription draw_subscription(Random& random, std::string directory) {
  client::Subscription subscription;
  subscription.filter.path = std::move(directory);
  if (random.chance(0.5)) subscription.filter.kinds = {"file.grown", "file.truncated"};
  if (random.chance(0.3)) subscription.bytes = 300;
  subscription.live = true;
  return subscription;
}

}  // namespace

Listener::Listener(std::unique_ptr<ClientProcess> process, std::string directory, const std::deque<GrowingFile>& files,
                   std::vector<std::string>& violations)
    : process_(std::move(process)),
      directory_(std::move(directory)),
      files_(files),
      violations_(violations),
      subscriber_(process_->filesystem, draw_subscription(process_->random, directory_)) {}

Task<> Listener::start() {
  for (const std::string_view other : {std::string_view(), kWatched[0], kWatched[1]}) {
    if (directory_.empty() || other == directory_) continue;
    client::Subscriber outside(process_->filesystem, draw_subscription(process_->random, std::string(other)));
    const Result<std::vector<bus::Event>> events = co_await outside.next(0s).outcome();
    if (events || events.error().code != Code::not_allowed)
      violations_.push_back(fmt::format("scope: the key for {} is not refused at '{}'", directory_, other));
  }
  (void)co_await subscriber_.next(0s);
  tasks_.spawn(listen(), [this](const Result<>& ended) {
    violations_.push_back(fmt::format("errors: the subscriber of '{}': {}", directory_, ended.error().text()));
  });
}

Task<> Listener::listen() {
  Random& random = process_->random;
  while (true) {
    Result<std::vector<bus::Event>> events = co_await subscriber_.next().outcome();
    if (!events && !client::master_may_recover(events.error().code)) co_await fail(Error(events.error()));
    for (const bus::Event& event : events.value_or(std::vector<bus::Event>())) take(event);
    // A long pause outlasts the time for which the master keeps collecting sizes.
    if (!events || random.chance(0.02)) co_await process_->node.sleep(random.jitter(random.chance(0.1) ? 15s : 500ms));
  }
}

void Listener::take(const bus::Event& event) {
  if (event.kind == "file.grown" || event.kind == "file.truncated") sizes_[event.inode] = event;
  if (!event.is_live()) return;
  if (!ids_.insert(event.id).second) found("live", event, "its id has come before");
  if (!directory_.empty() && !event.path.starts_with(directory_ + "/"))
    found("scope", event, "it is not about the key's directory");
  const auto file = std::ranges::find(files_, event.inode, &GrowingFile::inode);
  if (event.kind == "file.grown" && file != files_.end() && file->only_grows() && process_->random.chance(0.2))
    tasks_.spawn(read_up_to(event));
}

// The file may have been renamed meanwhile, and a fault may outlast the read.
Task<> Listener::read_up_to(bus::Event event) {
  const std::shared_ptr<client::File> file =
      co_await process_->filesystem.open(event.path, client::Filesystem::Open::read);
  const Bytes last = co_await file->read(event.size - 1, 1);
  if (last.view() != "x")
    found("live", event, fmt::format("the file cannot be read that far; it has {}", file->size()));
}

std::string Listener::missing() const {
  for (const GrowingFile& file : files_) {
    if (!directory_.empty() && file.directory() != directory_) continue;
    const bus::Event last = sizes_.contains(file.inode()) ? sizes_.at(file.inode()) : bus::Event();
    if (last.size == file.size()) continue;
    return fmt::format("{} has {} bytes, but the last event for the subscriber of '{}' is {} {} {} with size {}",
                       file.path(), file.size(), directory_, last.identity(), last.kind, last.path, last.size);
  }
  return {};
}

void Listener::found(std::string_view checker, const bus::Event& event, std::string_view what) {
  violations_.push_back(fmt::format("{}: the subscriber of '{}' got {} {} '{}' with size {}, but {}", checker,
                                    directory_, event.identity(), event.kind, event.path, event.size, what));
}

}  // namespace gfs::sim::live
