#include "client_cli/c/append_mode.h"

#include <algorithm>

#include "base/after_effects.h"
#include "client_cli/client/filesystem_parts.h"

namespace gfs::c {

namespace {

std::shared_ptr<client::OpenAppender> open_appender(client::Filesystem& filesystem, const client::FileInfo& file) {
  auto& parts = filesystem.parts();
  const auto find = [&parts](const client::FileInfo& info, client::AppendKind kind) {
    auto appender = parts.appender(info, {.client = ClientId::random(parts.context.random), .kind = kind});
    appender->rule_out_replays();
    return appender;
  };
  return parts.handles.give(std::make_shared<client::OpenAppender>(find, client::AppendKind::raw, file, nullptr));
}

}  // namespace

AppendMode::AppendMode(client::Filesystem& filesystem, const client::FileInfo& file)
    : piece_max_(std::min(client::kAppendMax, filesystem.chunk_size())), appender_(open_appender(filesystem, file)) {}

Task<std::uint64_t> AppendMode::append(Bytes bytes) {
  const Semaphore::Held turn = co_await turn_.take(1);
  if (!unfinished_ || unfinished_->bytes.view() != bytes.view()) unfinished_ = Write{std::move(bytes)};
  Write& write = *unfinished_;
  while (write.done < write.bytes.size()) {
    Result<> appended = co_await append_piece(&write).outcome();
    if (appended) continue;
    if (write.done == 0) co_await fail(std::move(appended));
    const std::string effects = fmt::format("the first {} bytes were appended", write.done);
    co_await fail(after_effects(std::move(appended).error(), effects));
  }
  const std::uint64_t offset = write.offset;
  unfinished_.reset();
  co_return offset;
}

Task<> AppendMode::append_piece(Write* write) {
  if (write->since_ms) {
    appender_->expect_repeats(sequence_, *write->since_ms);
  } else {
    write->since_ms = co_await appender_->now_ms();
    ++sequence_;
  }
  Bytes piece = write->bytes.slice(write->done, piece_max_);
  Result<client::Appended> appended = co_await appender_->append_as(sequence_, std::move(piece)).outcome();
  // The outcome will never be known after record_expired, which must not block all later writes.
  if (appended || appended.error().code == Code::record_expired) write->since_ms.reset();
  if (!appended) co_await fail(std::move(appended));
  if (write->done == 0) write->offset = appended->offset;
  write->done += appended->length;
}

Task<> AppendMode::sync() {
  const Semaphore::Held turn = co_await turn_.take(1);
  if (sequence_ > 0) co_await appender_->sync();
}

}  // namespace gfs::c
