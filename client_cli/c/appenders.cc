#include "client_cli/c/appenders.h"

#include <algorithm>
#include <utility>

#include "client_cli/client/append/appender.h"
#include "client_cli/client/cluster/retry_policy.h"

namespace gfs::c {

Task<std::shared_ptr<client::Appender>> Appenders::open(client::Filesystem& filesystem, std::string path) {
  if (lookups_.flies(path)) {
    // The running lookup may predate this call. Wait for it, and then share a new lookup with the other waiters.
    Result<std::shared_ptr<client::Appender>> earlier =
        co_await lookups_.join(path, look_up(filesystem, path)).landing.outcome();
    const bool master_unavailable = !earlier && client::master_may_recover(earlier.error().code);
    if (master_unavailable) co_await fail(std::move(earlier));
  }
  co_return co_await lookups_.join(path, look_up(filesystem, path)).landing;
}

Task<std::shared_ptr<client::Appender>> Appenders::look_up(client::Filesystem& filesystem, std::string path) {
  // The new appender shares its state with any cached appender of the same file.
  const client::AppendOptions options{.kind = client::AppendKind::records};
  std::shared_ptr<client::Appender> appender = co_await filesystem.open_appender(std::move(path), options);
  keep(filesystem.executor(), {}, appender);
  co_return appender;
}

Task<client::Appended> Appenders::append_as(client::Filesystem& filesystem, std::string path, RequestId id,
                                            std::int64_t since_ms, Bytes record) {
  std::shared_ptr<Semaphore> turns = turns_[id.client].lock();
  if (!turns) {
    std::erase_if(turns_, [](const auto& one) { return one.second.expired(); });
    turns_[id.client] = turns = std::make_shared<Semaphore>(1);
  }
  const Semaphore::Held turn = co_await turns->take(1);
  const client::AppendOptions options{
      .client = id.client, .repeats_to = id.sequence, .asked_ms = since_ms, .kind = client::AppendKind::records};
  std::shared_ptr<client::Appender> appender = co_await filesystem.open_appender(std::move(path), options);
  // An appender that was used before knows the last chunk.
  if (const auto kept = cached_.find({appender->info().inode, id.client}); kept != cached_.end())
    appender = kept->second.appender;
  keep(filesystem.executor(), id.client, appender);
  static_cast<client::OpenAppender&>(*appender).expect_repeats(id.sequence, since_ms);
  co_return co_await appender->append_as(id.sequence, std::move(record));
}

void Appenders::keep(Executor& executor, ClientId writer, std::shared_ptr<client::Appender> appender) {
  const InodeId file = appender->info().inode;
  cached_[{file, writer}] = {std::move(appender), executor.now()};
  if (cached_.size() > kMost)
    cached_.erase(std::ranges::min_element(cached_, {}, [](const auto& one) { return one.second.used; }));
  if (!std::exchange(timer_, true)) drop_idle(executor);
}

void Appenders::drop_idle(Executor& executor) {
  std::erase_if(cached_, [now = executor.now()](const auto& one) { return now >= one.second.used + kIdle; });
  timer_ = !cached_.empty();
  if (!timer_) return;
  executor.at(executor.now() + kIdle, [self = shared_from_this(), &executor] { self->drop_idle(executor); });
}

}  // namespace gfs::c
