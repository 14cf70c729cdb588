// The list of event kinds matches the events in tests/compat/surface.txt, except for notices and live events.
#include "bus/messages/event_kinds.h"

#include <gmock/gmock.h>

#include <fstream>
#include <set>
#include <string>
#include <vector>

namespace gfs::bus {
namespace {

TEST(EventKinds, AreThoseThatTheMasterGives) {
  std::set<std::string_view> notices{"chunk.grown", "head"};
  notices.insert(kLiveEventKinds.begin(), kLiveEventKinds.end());
  std::ifstream surface(GFS_SOURCE_DIR "/tests/compat/surface.txt");
  std::vector<std::string> kinds;
  for (std::string line; std::getline(surface, line);) {
    if (!line.starts_with("event ")) continue;
    const std::string kind = line.substr(6);
    if (!notices.contains(kind)) kinds.push_back(kind);
  }
  EXPECT_THAT(kinds, testing::UnorderedElementsAreArray(kEventKinds));
}

TEST(EventKinds, AGroupEndsWithADot) {
  for (const char* kind : {"chunk.sealed", "chunk.", "epoch."}) EXPECT_TRUE(is_event_kind(kind)) << kind;
  for (const char* kind : {"", ".", "chunk", "chunk.seal", "file.deleted", "chunks."})
    EXPECT_FALSE(is_event_kind(kind)) << kind;
}

}  // namespace
}  // namespace gfs::bus
