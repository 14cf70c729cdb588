// Long polls: requests that the master holds for up to `wait_ms` until it has news.
#pragma once

#include <algorithm>
#include <string>

#include "client_cli/client/cluster/context.h"

namespace gfs::client {

// After an election, the new leader begins the wait again, which can outlast the deadline. So a timeout is an error
// only if the master also fails to answer without a wait.
template <class M>
Task<typename M::Reply> long_poll(Context& context, M message, std::string what) {
  constexpr MasterClient::AnswerFrom kFrom = MasterClient::AnswerFrom::master;
  const Duration patience = std::chrono::milliseconds(message.wait_ms) + context.settings.call_deadline;
  const Instant deadline = context.executor.now() + std::max(context.settings.deadline, patience);
  Result<typename M::Reply> waited = co_await context.master.ask(message, what, deadline, kFrom, patience).outcome();
  if (waited || waited.error().code != Code::deadline || message.wait_ms == 0) co_return std::move(waited);
  message.wait_ms = 0;
  const Instant soon = context.executor.now() + std::min(context.settings.deadline, context.settings.call_deadline);
  Result<typename M::Reply> again =
      co_await context.master.ask(std::move(message), std::move(what), soon, kFrom).outcome();
  co_return std::move(again ? again : waited);
}

}  // namespace gfs::client
