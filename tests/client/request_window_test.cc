// A client sends no change that would make the master forget the answer to an earlier, unanswered one.
#include "client_cli/client/cluster/request_window.h"

#include <gtest/gtest.h>

#include <list>

#include "master/state/client_sessions.h"

namespace gfs::client {
namespace {

static_assert(RequestWindow::kSize == master::ClientSessions::kRequestsPerClient);

TEST(RequestWindow, TheOldestUnansweredChangeHoldsBackLaterOnes) {
  RequestWindow window;
  std::list<RequestWindow::Slot> slots;
  for (std::uint64_t i = 0; i < RequestWindow::kSize; ++i) EXPECT_TRUE(slots.emplace_back(window.take()).admitted());
  slots.resize(1);
  const RequestWindow::Slot next = window.take();
  EXPECT_FALSE(next.admitted()) << "although only two changes are open";
  slots.clear();
  EXPECT_TRUE(next.admitted());
}

}  // namespace
}  // namespace gfs::client
