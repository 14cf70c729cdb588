// Tree listings and their sums are complete across pages.
#include "client_cli/client/cluster/trees.h"

#include <gmock/gmock.h>

#include "master/files/services/answers/tree_answers.h"
#include "tests/client/fake_cluster.h"

namespace gfs::client::fake {
namespace {

// A master that serves only the namespace.
class NamesMaster : public Node {
 public:
  NamesMaster(SimExecutor& world, Random& random, bus::SimNetwork& network)
      : Node(world, random, network, "master", ClusterId::random(random), bus::kMaster) {
    up();
  }
  void serve() override {
    endpoint->serve<&NamesMaster::hello>(*this);
    endpoint->serve<&NamesMaster::list_tree>(*this);
    endpoint->serve<&NamesMaster::list_usage>(*this);
  }
  Task<bus::Hello::Reply> hello(bus::Hello, bus::Caller) { co_return bus::Hello::Reply{cluster_, "fake", kChunk}; }
  Task<bus::ListTree::Reply> list_tree(bus::ListTree ask, bus::Caller) { co_return co_await answer(state, ask); }
  Task<bus::ListUsage::Reply> list_usage(bus::ListUsage ask, bus::Caller) { co_return co_await answer(state, ask); }

  void run(master::OpBody body) {
    master::Op op{{{}, 0, ++time_}, std::move(body)};
    (void)encode_op(op);
    EXPECT_TRUE(state.apply(op).ok());
  }

  master::MasterState state;

 private:
  WallMs time_ = 0;
};

TEST(Trees, ListingAndUsageCoverAllPages) {
  SimExecutor world;
  Random random{3};
  bus::SimNetwork network{world, 4};
  NamesMaster master(world, random, network);
  for (const char* path : {"/t/a/b", "/t/a0", "/t/c"}) master.run(master::MakeDirectoryOp{path, true});
  master.run(master::CreateFileOp{"/t/a/f", 3});
  master.run(master::SetSizeOp{master.state.names().find("/t/a/f").value(), 7});
  for (int i = 0; i < 1005; ++i) master.run(master::CreateFileOp{fmt::format("/t/a/b/{:04}", i), 3});
  bus::SimBus seat(network, world, "client");
  Settings settings;
  settings.master = master.control;
  Filesystem fs(world, random, seat, settings);
  std::vector<std::string> all;
  std::string after;
  do {
    const bus::ListTree::Reply page = world.run(fs.tree_page("/t", after)).value();
    for (const auto& [info, last] : page.entries) all.push_back(info.path + (last ? "$" : ""));
    after = page.next;
  } while (!after.empty());
  for (const bool below : {false, true}) {
    for (const DirectoryUsage& one : world.run(fs.usage("/t", below)).value())
      all.push_back(fmt::format("{} {} {} {}", one.path, one.files, one.directories, one.bytes));
  }
  EXPECT_EQ(world.run(fs.tree_page("/t/a/f")).error().code, Code::not_a_directory);
  EXPECT_EQ(world.run(fs.tree_page("/u")).error().code, Code::not_found);
  ASSERT_EQ(all.size(), 1010u + 1 + 5);
  EXPECT_EQ(all[1010], "/t 1006 4 7");
  EXPECT_EQ(all[0], "/t/a");
  EXPECT_EQ(all[1009], "/t/c$");
}

}  // namespace
}  // namespace gfs::client::fake
