// An empty directory may be the mount point of a missing disk. It stays untouched until the master confirms that no
// server is missing at that address.
#include "chunkserver/heartbeat/new_server.h"

#include <gmock/gmock.h>

#include <boost/filesystem.hpp>
#include <fstream>

#include "chunkserver/disks/new_directory.h"
#include "tests/chunkserver/server_fixture.h"

namespace gfs::chunkserver {
namespace {

using testing::HasSubstr;
using testing::IsEmpty;

class NewServerTest : public ServerTest {
 protected:
  NewServerTest() {
    nodes.push_back(std::make_unique<ServerNode>(world, network, 0));
    settings.maybe_unmounted = true;
  }
  void answer(std::function<Result<>()> with) {
    master.endpoint.serve<&FakeMaster::check_new>(master);
    master.on_check_new = [this, with = std::move(with)](const bus::CheckNewServer& ask) {
      ++asked;
      EXPECT_EQ(ask.control, nodes[0]->control());
      EXPECT_THAT(nodes[0]->platter.files(), IsEmpty());
      return with();
    };
  }
  bool registers() {
    return until([this] { return nodes[0]->server->registered(); });
  }

  Settings settings;
  int asked = 0;
};

TEST_F(NewServerTest, C14_EmptyMountPointOfAKnownServerIsLeftAlone) {
  answer([] { return fail(Code::refused, "server 7 was here"); });
  const Result<> started = nodes[0]->start(settings);
  ASSERT_FALSE(started);
  EXPECT_EQ(started.error().code, Code::refused);
  EXPECT_THAT(started.error().message, HasSubstr("not mounted"));
  EXPECT_THAT(started.error().message, HasSubstr("server 7 was here"));
  EXPECT_THAT(nodes[0]->platter.files(), IsEmpty());
}

TEST_F(NewServerTest, FormatsOnceAMasterHasAllowedIt) {
  answer([this]() -> Result<> {
    if (asked < 4) return fail(Code::unavailable, "not now");
    return {};
  });
  ASSERT_TRUE(nodes[0]->start(settings));
  EXPECT_EQ(asked, 4);
  EXPECT_TRUE(registers());
}

TEST_F(NewServerTest, OnAWildcardTheMachinesOwnAddressIsAskedAbout) {
  nodes[0]->wild = true;
  answer([]() -> Result<> { return {}; });
  ASSERT_TRUE(nodes[0]->start(settings));
  EXPECT_EQ(asked, 1);
  EXPECT_TRUE(registers());
}

TEST(NewDirectoryTest, OnlyAnEmptyDirectoryMayMissItsDisk) {
  namespace fs = boost::filesystem;
  const fs::path root = fs::temp_directory_path() / fs::unique_path("gfs-new-directory-%%%%%%%%");
  EXPECT_EQ(look_at_directory(root.string()), DirectoryUse::missing);
  fs::create_directory(root);
  EXPECT_EQ(look_at_directory(root.string()), DirectoryUse::empty);
  fs::create_directory(root / "lost+found");
  EXPECT_EQ(look_at_directory(root.string()), DirectoryUse::empty);
  std::ofstream((root / "identity").string()) << "x";
  EXPECT_EQ(look_at_directory(root.string()), DirectoryUse::used);
  EXPECT_EQ(look_at_directory((root / "identity").string()), DirectoryUse::used);
  fs::remove_all(root);
  EXPECT_NE(look_at_directory("/proc"), DirectoryUse::empty);
}

}  // namespace
}  // namespace gfs::chunkserver
