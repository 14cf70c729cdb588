#include "client_cli/client/io/write_claim.h"

namespace gfs::client {
namespace {

constexpr Duration kRenewClaim = std::chrono::milliseconds(bus::ClaimFile::kLastsMs / 3);

Task<> send_claim(Context* context, bus::ClaimFile ask, std::string path) {
  Result<bus::Done> sent =
      co_await context->master.change_aside(ask, "announce a write to " + path, context->deadline()).outcome();
  if (sent) co_return;
  if (sent.error().outcome() == Outcome::may_have_happened) sent.error().code = Code::unavailable;  // no byte was sent
  co_await fail(std::move(sent));
}

}  // namespace

WriteClaim::WriteClaim(Context& context, const bus::FileInfo& file, IsReported is_reported)
    : WriteClaim(
          context.executor,
          [this, &context, inode = file.inode, path = file.path](bus::ClaimFile ask) {
            if (writer_ == 0) writer_ = context.random.next() | 1;
            ask.inode = inode;
            // A late request to end this claim must not end the next one.
            ask.writer = ask.closing ? std::exchange(writer_, 0) : writer_;
            return send_claim(&context, ask, path);
          },
          std::move(is_reported)) {}

Task<> WriteClaim::open() {
  if (executor_.now() >= renew_at_) co_await claim({.opening = true});
  keep();
}

void WriteClaim::keep(bool claimed) {
  held_ = true;
  if (claimed) renew_at_ = executor_.now() + kRenewClaim;
  if (!std::exchange(kept_, true)) renewals_.spawn(renew());
}

Task<> WriteClaim::cover(std::uint64_t from) {
  if (from < from_ || executor_.now() >= renew_at_) co_await claim({.from = from});
}

Task<> WriteClaim::check() {
  if (kept_) co_await cover(kNoBytes);
}

Task<> WriteClaim::release() {
  if (!held_) co_return;
  const bool must_lapse = covers_bytes_ && !is_reported_();
  note_completing();
  if (!must_lapse) co_await send_({.closing = true});
}

void WriteClaim::note_completing() {
  renewals_.cancel();
  held_ = kept_ = covers_bytes_ = false;
  renew_at_ = {};
  ++ends_;
}

void WriteClaim::note_revoked() {
  from_ = kNoBytes;
  ++ends_;
}

Task<> WriteClaim::claim(bus::ClaimFile ask) {
  Instant asked;
  for (bool valid = false; !valid;) {
    const std::uint64_t ends = ends_;
    asked = executor_.now();
    held_ = true;
    covers_bytes_ = covers_bytes_ || ask.from != kNoBytes;
    ask.opening = ask.opening || (kept_ && renew_at_ != Instant() && asked >= renew_at_ + 2 * kRenewClaim);
    co_await send_(ask);
    valid = ends == ends_ && executor_.now() < asked + kRenewClaim;
  }
  from_ = ask.from;
  renew_at_ = asked + kRenewClaim;
  if (!covers_bytes_) co_return;
  idle_.emplace(executor_, renew_at_ + kRenewClaim, [this] {
    if (covers_bytes_ && !kept_ && is_reported_()) releases_.spawn(release());
  });
}

Task<> WriteClaim::renew() {
  while (true) {
    const Result<> renewed = co_await cover(kNoBytes).outcome();
    co_await executor_.sleep(renewed ? std::max<Duration>(renew_at_ - executor_.now(), 1s) : 10s);
  }
}

}  // namespace gfs::client
