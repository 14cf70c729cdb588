#include "client_cli/client/io/push.h"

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

Task<bool> is_on_its_way(Context* context, RequestId id, Instant asked, Instant* deadline) {
  const Instant next = std::max(asked + 250ms, context->executor.now());  // a primary may answer without waiting
  const bus::PushTracker::State state = context->pushes.state(id);
  if (state == bus::PushTracker::State::moving) *deadline = context->after_progress(*deadline);
  if (state == bus::PushTracker::State::gone || next >= *deadline) co_return false;
  co_await context->executor.sleep_until(next);
  co_return true;
}

}  // namespace gfs::client
