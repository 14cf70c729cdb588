#include "client_cli/client/io/push.h"

#include <algorithm>
#include <utility>

#include "bus/flow/adaptive_window.h"
#include "client_cli/client/cluster/fragments.h"

namespace gfs::client {

Result<> push(Context& context, const std::vector<bus::Member>& chain, bus::PushFragment fragment) {
  fragment.chain.clear();
  fragment.servers.clear();
  for (std::size_t i = 1; i < chain.size(); ++i) {
    fragment.chain.push_back(chain[i].data);
    fragment.servers.push_back(chain[i].server);
  }
  const bus::Address& first = chain.front().data;
  const bus::PushTracker::Push tracked{fragment.id, fragment.handle, fragment.part};
  // For a few bytes, another route is quicker than waiting for a connection that does not move.
  const Duration grace = fragment.payload.size() >= kBlockSize ? context.settings.call_deadline : Duration::zero();
  Result<> pushed = context.endpoint.push(first, std::move(fragment), chain.front().server);
  if (pushed) context.pushes.note_pushed(first, tracked, grace);
  if (!pushed) pushed.error().message = fmt::format("pushing to {}: {}", first, pushed.error().message);
  return pushed;
}

Task<bus::ReservePush::Reply> reserve(Context* context, const bus::ChunkLayout* layout, bus::Member primary,
                                      RequestId id, std::uint64_t size, Instant* deadline) {
  const Instant asked = context->executor.now();
  const bus::ReservePush ask{layout->handle, layout->version, size};
  bus::CallOptions options = context->one_try(*deadline, id);
  options.ticket = layout->ticket;
  Result<bus::ReservePush::Reply> reply =
      co_await context->endpoint.call(bus::Peer::at(primary.control), ask, std::move(options)).outcome();
  *deadline = context->extended(*deadline, asked, bus::ReservePush::kind);
  co_return std::move(reply);
}

void PushSeries::note_push(const Context& context, std::uint64_t size, std::size_t members) {
  constexpr std::size_t kDoublingsMax = 4;
  const Instant now = context.executor.now();
  if (count_++ == 0) first_push_ = now;
  members_ = members;
  if (size < bus::AdaptiveWindow::kLeast) return;  // copies of a few bytes congest no link
  Duration wait = now < context.late_push.valid_until ? 2 * context.late_push.took : Duration::zero();
  if (count_ > members) wait = std::max<Duration>(wait, 1s * (1 << std::min(count_ - members, kDoublingsMax)));
  next_push_ = now + std::min(wait, context.settings.deadline * 2 / 5);  // bytes that are lost get two more pushes
  // The primary is reported only after every member has been the first hop, and its successor needs time too.
  if (count_ <= members) next_push_ = std::min(next_push_, first_push_ + context.settings.deadline * 3 / 5);
}

void PushSeries::note_reply(Context& context, Code code) {
  constexpr Duration kLatePushValid = 30s;
  if (code == Code::missing_data) {
    was_missing_ = true;
    return;
  }
  const PushSeries ended = std::exchange(*this, {});
  // If another first hop has helped, the earlier pushes were probably lost, and waiting longer would only do harm.
  const bool was_late = ended.was_missing_ && (ended.count_ == 1 || ended.count_ > ended.members_);
  const Instant now = context.executor.now();
  if (code == Code::ok && was_late) context.late_push = {now - ended.first_push_, now + kLatePushValid};
}

Task<bool> is_on_its_way(Context* context, RequestId id, Instant asked, PushSeries pushes, Instant* deadline) {
  const Instant next = std::max(asked + 250ms, context->executor.now());  // a primary may answer without waiting
  const bus::PushTracker::State state = context->pushes.state(id);
  if (state == bus::PushTracker::State::moving) *deadline = context->after_progress(*deadline);
  const bool seems_lost = state == bus::PushTracker::State::gone && next >= pushes.next_push();
  if (seems_lost || next >= *deadline) co_return false;
  co_await context->executor.sleep_until(next);
  co_return true;
}

}  // namespace gfs::client
