// cp and the mirror carry the attributes of S3 objects, and a description stays with the content that it describes.
// The tests set and read the attributes in a mirror on the local disk.
#include <sys/xattr.h>
#include <utime.h>

#include <algorithm>
#include <filesystem>

#include "tests/cli/cli_fixture.h"

namespace gfs::cli {
namespace {

class ObjectCopies : public CliTest {
 protected:
  static constexpr const char* kObject = "user.mirror.gfs.object";

  void SetUp() override {
    CliTest::SetUp();
    if (!set("", "user.probe", "1")) GTEST_SKIP() << "the temporary directory has no extended attributes";
    mirror("seed");
  }

  void mirror(const std::string& directory, const std::string& how = "--once") {
    ok({"mirror", top_, local(directory), "--to", "local", "--name", top_.substr(1) + directory, how});
  }
  bool set(const std::string& name, const char* key, const std::string& value) {
    return ::setxattr(local(name).c_str(), key, value.data(), value.size(), 0) == 0;
  }
  std::string attribute(const std::string& name, const char* key = kObject) {
    std::string value(100, '\0');
    const ssize_t size = ::getxattr(local(name).c_str(), key, value.data(), value.size());
    return value.substr(0, static_cast<std::size_t>(std::max<ssize_t>(size, 0)));
  }
  // All objects have three bytes and the same time. The description is the content.
  void write_object(const std::string& name, const std::string& content) {
    write_file(local(name), content);
    const utimbuf times{5, 5};
    ASSERT_EQ(::utime(local(name).c_str(), &times), 0);
    ASSERT_TRUE(set(name, kObject, "3 5000:" + content));
  }
};

TEST_F(ObjectCopies, KeepAttributesAndSkipUploads) {
  write_object("seed/a/b/file", "one");
  set("seed/a", kObject, ":directory");
  set("seed/a/b", "user.mirror.gfs.implicit", "1");
  set("seed/a/b/file", "user.mirror.user.mirror.gfs.object", "a user's");
  mirror("seed", "--fetch");
  ok({"cp", "-r", remote("a"), remote("copy")});
  ok({"mkdir", remote("a/.gfs-uploads")});
  mirror("out");
  EXPECT_EQ(attribute("out/copy"), ":directory");
  EXPECT_EQ(attribute("out/copy/b", "user.mirror.gfs.implicit"), "1");
  EXPECT_EQ(attribute("out/copy/b/file"), "3 5000:one");
  EXPECT_EQ(attribute("out/a/b/file", "user.mirror.user.mirror.gfs.object"), "a user's");
  EXPECT_FALSE(std::filesystem::exists(local("out/a/.gfs-uploads")));
}

TEST_F(ObjectCopies, ChangedContentHasNoDescription) {
  for (const std::string name : {"edited", "truncated", "touched"}) write_object("seed/" + name, "one");
  write_file(local("seed/edited"), "two");
  mirror("seed", "--fetch");
  mirror("out");
  ok({"truncate", remote("truncated"), "2"});
  ok({"touch", remote("touched")});
  mirror("out");
  EXPECT_EQ(attribute("out/edited"), "");
  EXPECT_EQ(attribute("out/truncated"), "");
  EXPECT_TRUE(attribute("out/touched").ends_with(":one"));
}

TEST_F(ObjectCopies, EqualSizeAndTimeDoNotProveEqualContent) {
  write_object("seed/file", "one");
  mirror("seed", "--fetch");
  mirror("out");
  write_object("out/file", "two");
  ok({"chmod", "600", remote("file")});
  mirror("out");
  EXPECT_EQ(read_file(local("out/file")), "one");
  EXPECT_EQ(attribute("out/file"), "3 5000:one");
}

}  // namespace
}  // namespace gfs::cli
