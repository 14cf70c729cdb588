// The search for unreadable files does bounded work per page, even inside one large file.
#include "master/files/services/answers/risk_answers.h"

#include <gtest/gtest.h>

namespace gfs::master {
namespace {

struct RiskAnswers : testing::Test {
  using Found = std::vector<std::string>;

  // No server is up, so the last chunk, which alone is written, is unreadable.
  void add_file(const std::string& path, std::uint32_t chunks) {
    const InodeId file = state.apply({{}, CreateFileOp{path, 1}}).info.inode;
    ServerId server;
    server.bytes[0] = 1;
    for (std::uint32_t index = 0; index < chunks; ++index)
      state.apply({{}, AllocateChunkOp{file, index, {state.chunks().size() + 1}, {server}, server}});
    if (chunks > 0) state.apply({{}, ActivateOp{{state.chunks().size()}, {1}}});
  }
  Found search(bus::ListAtRisk ask, std::size_t steps) {
    Found found;
    pages = 0;
    do {
      const bus::ListAtRisk::Reply page = list_at_risk(state, census, ask, steps).value();
      for (const auto& entry : page.entries) found.push_back(fmt::format("{}#{}", entry.info.path, entry.chunk));
      ask.after = page.next;
      ask.first_chunk = page.next_chunk;
    } while (++pages < 1000 && (!ask.after.empty() || ask.first_chunk > 0));
    return found;
  }

  MasterState state;
  ServerTable servers{{.suspect_after = 3s, .lost_after = 10s}};
  ChunkCensus census{state, servers};
  std::size_t pages = 0;
};

TEST_F(RiskAnswers, PagesOfAnySizeFindEachFileOnce) {
  state.apply({{}, MakeDirectoryOp{"/d", true}});
  add_file("/a", 1);
  add_file("/d/empty", 0);
  add_file("/d/large", 30);
  add_file("/z", 2);
  for (const std::size_t steps : {1, 2, 3, 7, 1000}) {
    EXPECT_EQ(search({"/"}, steps), (Found{"a#0", "d/large#29", "z#1"})) << steps;
    EXPECT_EQ(search({"/d/large"}, steps), Found{"#29"}) << steps;
    EXPECT_GE(pages, 30 / steps);
  }
}

TEST_F(RiskAnswers, SearchResumesAfterARemovedFile) {
  add_file("/z", 1);
  EXPECT_EQ(search({.path = "/", .after = "gone/file", .first_chunk = 5}, 10), Found{"z#0"});
}

}  // namespace
}  // namespace gfs::master
