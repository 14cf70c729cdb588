// Whole trees by pages: in the order of a recursive listing, whatever the page size, and while the tree changes.
#include "master/files/services/answers/tree_answers.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <set>

#include "master/files/services/answers/name_answers.h"
#include "tests/master/random_ops.h"

namespace gfs::master {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;
using Paths = std::vector<std::string>;

class TreeAnswersTest : public testing::Test {
 protected:
  void run(OpBody body) {
    Op op{{{}, 0, ++time}, std::move(body)};
    (void)encode_op(op);
    const Decision decision = state.apply(op);
    EXPECT_TRUE(decision.ok()) << decision.text;
  }
  void files(std::initializer_list<const char*> paths) {
    for (const char* path : paths) run(CreateFileOp{path, 3});
  }
  // All pages. `between` is called after each one.
  Paths pages(const std::string& top, std::uint32_t limit, const std::function<void(const Paths&)>& between = {}) {
    Paths all;
    bus::ListTree ask{top, {}, limit};
    do {
      const bus::ListTree::Reply page = answer(state, ask).value();
      EXPECT_LE(page.entries.size(), limit);
      for (const bus::ListTree::Entry& entry : page.entries) all.push_back(entry.info.path + (entry.last ? "$" : ""));
      ask.after = page.next;
      if (between) between(all);
    } while (!ask.after.empty());
    return all;
  }
  // The same from single directories.
  void walk(const std::string& top, const std::string& below, Paths& all) {
    const bus::List::Reply page = answer(state, bus::List{top + below}).value();
    for (const bus::FileInfo& info : page.entries) {
      std::string path = info.path.substr(top.size() + 1);
      all.push_back(path + (&info == &page.entries.back() ? "$" : ""));
      if (info.type == FileType::directory) walk(top, "/" + path, all);
    }
  }

  MasterState state;
  WallMs time = 1000;
};

TEST_F(TreeAnswersTest, EveryPageSizeGivesTheTreeInOrder) {
  RandomOps random(5);
  for (int i = 0; i < 3000; ++i) (void)state.apply(random.next(state));
  for (const std::string top : {"/n1", "/n2", "/n3", "/n4", "/n5", "/n6", "/n7"}) {
    Result<InodeId> there = state.names().find(top);
    if (!there || state.names().inode(*there)->type != FileType::directory) continue;
    Paths expected;
    walk(top, "", expected);
    for (std::uint32_t limit : {1u, 2u, 3u, 7u, 1000u}) EXPECT_EQ(pages(top, limit), expected) << top << " " << limit;
  }
}

TEST_F(TreeAnswersTest, ChangesBetweenPagesHideNothingThatStays) {
  run(MakeDirectoryOp{"/t/b/c", true});
  files({"/t/a", "/t/b/c/x", "/t/b/c/y", "/t/b/d", "/t/e"});
  const Paths seen = pages("/t", 1, [&](const Paths& so_far) {
    if (so_far.back() == "b/c/x") run(RemoveOp{"/t/b/c", true});
    if (so_far.back() == "b/d$") run(CreateFileOp{"/t/c", 3});
  });
  EXPECT_THAT(seen, ElementsAre("a", "b", "b/c", "b/c/x", "b/d$", "c", "e$"));
}

TEST_F(TreeAnswersTest, OnlyDirectoriesHaveATree) {
  files({"/f"});
  EXPECT_EQ(answer(state, bus::ListTree{"/f"}).error().code, Code::not_a_directory);
  EXPECT_EQ(answer(state, bus::ListUsage{"/f"}).error().code, Code::not_a_directory);
  EXPECT_EQ(answer(state, bus::ListTree{"/g"}).error().code, Code::not_found);
  EXPECT_EQ(answer(state, bus::ListTree{"/", std::string(40'000, 'x')}).error().code, Code::invalid_argument);
}

TEST_F(TreeAnswersTest, UsageComesForEachDirectoryInPages) {
  run(MakeDirectoryOp{"/t/b/c", true});
  run(MakeDirectoryOp{"/t/z", true});
  files({"/t/a", "/t/b/c/x", "/t/b/c/y", "/t/b/d"});
  run(SetSizeOp{state.names().find("/t/b/c/x").value(), 5});
  for (std::uint32_t limit : {1u, 2u, 1000u}) {
    Paths all;
    bus::ListUsage ask{"/t", {}, limit};
    do {
      const bus::ListUsage::Reply page = answer(state, ask).value();
      EXPECT_EQ(page.top.files, 4u);
      EXPECT_EQ(page.top.directories, 3u);
      for (const auto& [path, files, directories, bytes] : page.directories)
        all.push_back(fmt::format("{} {} {} {}", path, files, directories, bytes));
      ask.after = page.next;
    } while (!ask.after.empty());
    EXPECT_THAT(all, ElementsAre("b 3 1 5", "b/c 2 0 5", "z 0 0 0"));
  }
  const bus::ListUsage::Reply top = answer(state, bus::ListUsage{"/t", {}, 0}).value();
  EXPECT_EQ(top.top.bytes, 5u);
  EXPECT_THAT(top.directories, IsEmpty());
  EXPECT_EQ(top.next, "");
}

}  // namespace
}  // namespace gfs::master
