// Which replicas a server holds back after its return.
#include "chunkserver/replica/return_gate.h"

#include <gtest/gtest.h>

namespace gfs::chunkserver {
namespace {

TEST(ReturnGate, EachSessionIsComparedOnce) {
  const ChunkInfo held{.returned = true};
  const SessionId first{{1}}, second{{2}};
  ReturnGate gate;
  gate.note_compared(first);  // the only server of a new cluster does not wait for this
  gate.expect(first);
  EXPECT_FALSE(gate.awaits_comparison(held));
  gate.expect(second);
  EXPECT_TRUE(gate.awaits_comparison(held));
  gate.note_compared(second);
  gate.note_compared(first);
  EXPECT_FALSE(gate.awaits_comparison(held));
}

}  // namespace
}  // namespace gfs::chunkserver
