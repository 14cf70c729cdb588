// The tree of names: the effect of each change, the errors, and agreement with a simple model under thousands of random
// changes.
#include "master/state/namespace/namespace.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <set>

#include "base/random.h"
#include "master/state/namespace/consistency.h"
#include "master/state/namespace/naming.h"
#include "master/state/namespace/removal.h"
#include "master/state/namespace/uploads.h"

namespace gfs::master {
namespace {

using testing::ElementsAre;

Inode file(std::uint64_t size = 0) { return Inode{.type = FileType::file, .replicas = 3, .size = size}; }

std::vector<std::string> names(const Namespace& space, std::string_view path, std::string_view after = {},
                               std::size_t limit = 1000) {
  std::vector<std::string> found;
  space.list(space.find(path).value(), after, [&](std::string_view name, InodeId) {
    if (found.size() == limit) return false;
    found.emplace_back(name);
    return true;
  });
  return found;
}

Code code_of(const auto& result) { return result ? Code::ok : result.error().code; }

TEST(Namespace, CreatesAndFinds) {
  Namespace space;
  ASSERT_TRUE(make_directory(space, "/a", false, 1));
  InodeId made = create_inode(space, "/a/f", file(), 5).value();
  EXPECT_EQ(space.find("/a/f").value(), made);
  EXPECT_EQ(space.inode(made)->mtime, 5);
  EXPECT_EQ(space.inode(space.find("/a").value())->size, 1u);
  EXPECT_EQ(space.files(), 1u);
  EXPECT_EQ(space.directories(), 2u);
}

TEST(Namespace, N04ErrorsNameTheWrongComponent) {
  Namespace space;
  ASSERT_TRUE(make_directory(space, "/d/e", true, 1));
  ASSERT_TRUE(create_inode(space, "/d/f", file(), 1));
  struct Row {
    const char* name;
    Code got;
    Code expected;
  };
  const Row rows[] = {
      {"create twice", code_of(create_inode(space, "/d/f", file(), 1)), Code::already_exists},
      {"create without parent", code_of(create_inode(space, "/x/f", file(), 1)), Code::not_found},
      {"create below a file", code_of(create_inode(space, "/d/f/g", file(), 1)), Code::not_a_directory},
      {"create the root", code_of(create_inode(space, "/", file(), 1)), Code::invalid_argument},
      {"mkdir twice", code_of(make_directory(space, "/d", false, 1)), Code::already_exists},
      {"mkdir -p of a file", code_of(make_directory(space, "/d/f", true, 1)), Code::already_exists},
      {"mkdir -p below a file", code_of(make_directory(space, "/d/f/x/y", true, 1)), Code::not_a_directory},
      {"remove nothing", code_of(remove_entry(space, "/x", false, {}, 1)), Code::not_found},
      {"remove a full directory", code_of(remove_entry(space, "/d", false, {}, 1)), Code::not_empty},
      {"remove the root", code_of(remove_entry(space, "/", true, {}, 1)), Code::invalid_argument},
      {"rename nothing", code_of(rename_entry(space, "/x", "/y", {false}, 1)), Code::not_found},
      {"rename onto a name", code_of(rename_entry(space, "/d/f", "/d/e", {false}, 1)), Code::already_exists},
      {"replace a directory by a file", code_of(rename_entry(space, "/d/f", "/d/e", {true}, 1)), Code::is_a_directory},
      {"replace a file by a directory", code_of(rename_entry(space, "/d/e", "/d/f", {true}, 1)), Code::not_a_directory},
      {"into itself", code_of(rename_entry(space, "/d", "/d/e/d", {false}, 1)), Code::invalid_argument},
      {"rename to nowhere", code_of(rename_entry(space, "/d/f", "/x/f", {false}, 1)), Code::not_found},
  };
  for (const Row& row : rows) EXPECT_EQ(name_of(row.got), name_of(row.expected)) << row.name;
  EXPECT_EQ(create_inode(space, "/x/y/f", file(), 1).error().message, "/x does not exist");
  EXPECT_EQ(space.find("/d/f/g").error().message, "/d/f is a file: there is nothing below it");
}

TEST(Namespace, RenameMovesATreeByOneEntry) {
  Namespace space;
  ASSERT_TRUE(make_directory(space, "/a/b/c", true, 1));
  InodeId leaf = create_inode(space, "/a/b/c/f", file(), 1).value();
  ASSERT_TRUE(make_directory(space, "/z", false, 1));
  ASSERT_TRUE(rename_entry(space, "/a/b", "/z/q", {false}, 7));
  EXPECT_EQ(space.find("/z/q/c/f").value(), leaf);
  EXPECT_EQ(code_of(space.find("/a/b")), Code::not_found);
  EXPECT_EQ(space.inode(space.find("/z").value())->mtime, 7);
}

TEST(Namespace, RenameReplacesAFileAndReturnsTheOldOne) {
  Namespace space;
  InodeId source = create_inode(space, "/new", file(), 1).value();
  InodeId target = create_inode(space, "/old", file(), 1).value();
  NamedInode renamed = rename_entry(space, "/new", "/old", {true}, 2).value();
  EXPECT_EQ(renamed.inode, source);
  EXPECT_THAT(renamed.dropped, ElementsAre(target));
  EXPECT_EQ(space.find("/old").value(), source);
  EXPECT_EQ(space.inode(target), nullptr);
  EXPECT_EQ(space.files(), 1u);
}

TEST(Namespace, RenameOntoItselfChangesNothing) {
  Namespace space;
  ASSERT_TRUE(create_inode(space, "/f", file(), 1));
  std::string before = dump_names(space);
  EXPECT_TRUE(rename_entry(space, "/f", "/f", {true}, 9));
  EXPECT_EQ(dump_names(space), before);
}

TEST(Namespace, RemovesATreeAndReturnsItsFiles) {
  Namespace space;
  ASSERT_TRUE(make_directory(space, "/a/b/c", true, 1));
  ASSERT_TRUE(create_inode(space, "/a/f", file(), 1));
  ASSERT_TRUE(create_inode(space, "/a/b/c/g", file(), 1));
  ASSERT_TRUE(create_inode(space, "/h", file(), 1));
  RemovedTree removed = remove_entry(space, "/a", true, {}, 2).value();
  EXPECT_EQ(removed.files.size(), 2u);
  EXPECT_EQ(removed.what.directories, 3u);
  EXPECT_THAT(names(space, "/"), ElementsAre("h"));
  EXPECT_EQ(space.files(), 1u);
  EXPECT_EQ(space.directories(), 1u);
}

TEST(Namespace, ListsOneDirectoryByNameInPages) {
  Namespace space;
  for (const char* path : {"/b", "/a", "/a.b", "/ab"}) ASSERT_TRUE(make_directory(space, path, false, 1));
  for (const char* path : {"/a/2", "/a/10", "/a/\xff", "/ab/x"}) ASSERT_TRUE(create_inode(space, path, file(), 1));
  EXPECT_THAT(names(space, "/"), ElementsAre("a", "a.b", "ab", "b"));
  EXPECT_THAT(names(space, "/a"), ElementsAre("10", "2", "\xff"));
  EXPECT_THAT(names(space, "/a", "10", 1), ElementsAre("2"));
  EXPECT_THAT(names(space, "/a", "1", 1), ElementsAre("10"));
  EXPECT_THAT(names(space, "/a", "\xff"), ElementsAre());
}

// After a clock that was ahead, the times that people read are right again.
TEST(Namespace, M24TimesFollowTheClock) {
  Namespace space;
  ASSERT_TRUE(make_directory(space, "/d", false, 10));
  ASSERT_TRUE(create_inode(space, "/d/f", file(), 5));
  EXPECT_EQ(space.inode(space.find("/d").value())->mtime, 5);
}

// The model: a set of paths, with every rule in its simplest form.
class Model {
 public:
  bool directory(const std::string& path) const { return path.empty() || (nodes.contains(path) && nodes.at(path)); }
  static std::string parent(const std::string& path) { return path.substr(0, path.rfind('/')); }
  bool create(const std::string& path, bool is_directory) {
    if (nodes.contains(path) || !directory(parent(path))) return false;
    nodes[path] = is_directory;
    return true;
  }
  std::vector<std::string> below(const std::string& path) const {
    std::vector<std::string> found;
    for (const auto& [one, type] : nodes) {
      if (one.starts_with(path + "/")) found.push_back(one);
    }
    return found;
  }
  bool remove(const std::string& path, bool recursive) {
    if (!nodes.contains(path) || (!recursive && !below(path).empty())) return false;
    for (const std::string& one : below(path)) nodes.erase(one);
    nodes.erase(path);
    return true;
  }
  bool rename(const std::string& source, const std::string& target, bool replace) {
    if (!nodes.contains(source) || !directory(parent(target)) || target.starts_with(source + "/")) return false;
    if (source == target) return true;
    if (nodes.contains(target)) {
      if (!replace || nodes[target] != nodes[source] || !below(target).empty()) return false;
    }
    std::vector<std::string> moved = below(source);
    nodes[target] = nodes[source];
    for (const std::string& one : moved) {
      nodes[target + one.substr(source.size())] = nodes[one];
      nodes.erase(one);
    }
    nodes.erase(source);
    return true;
  }
  std::map<std::string, bool> nodes;  // is it a directory?
};

void walk(const Namespace& space, const std::string& path, std::map<std::string, bool>& found) {
  for (const std::string& name : names(space, path.empty() ? "/" : path)) {
    std::string child = path + "/" + name;
    bool is_directory = space.inode(space.find(child).value())->type == FileType::directory;
    found[child] = is_directory;
    if (is_directory) walk(space, child, found);
  }
}

TEST(Namespace, N03AgreesWithAModelUnderRandomChanges) {
  for (std::uint64_t seed = 1; seed <= 5; ++seed) {
    Random random(seed);
    Namespace space;
    Model model;
    auto path = [&] {
      std::string text;
      for (std::uint64_t i = 0, depth = random.between(1, 3); i < depth; ++i) {
        text += "/" + std::string(1 + random.below(3), 'a' + static_cast<char>(random.below(6)));
      }
      return text;
    };
    for (int step = 0; step < 4000; ++step) {
      std::string one = path(), other = path();
      bool flag = random.chance(0.5);
      switch (random.below(random.chance(0.02) ? 4 : 3)) {
        case 0:
          ASSERT_EQ(
              create_inode(space, one, Inode{.type = flag ? FileType::directory : FileType::file}, step).has_value(),
              model.create(one, flag))
              << one;
          break;
        case 1:
          ASSERT_EQ(rename_entry(space, one, other, {flag}, step).has_value(), model.rename(one, other, flag))
              << one << " " << other;
          break;
        case 2:
          ASSERT_EQ(remove_entry(space, one, false, {}, step).has_value(), model.remove(one, false)) << one;
          break;
        default:
          ASSERT_EQ(remove_entry(space, one, true, {}, step).has_value(), model.remove(one, true)) << one;
      }
      if (step % 100 != 0) continue;
      std::map<std::string, bool> found;
      walk(space, "", found);
      ASSERT_EQ(found, model.nodes) << "seed " << seed << " step " << step;
      ASSERT_EQ(space.files() + space.directories(), found.size() + 1);
    }
  }
}

TEST(Namespace, N08HoldsALargeDirectoryInOrder) {
  Namespace space;
  Random random(3);
  std::set<std::string> expected;
  for (int i = 0; i < 20000; ++i) {
    std::string name = hex(random.next());
    expected.insert(name);
    ASSERT_TRUE(create_inode(space, "/" + name, file(), i));
  }
  std::vector<std::string> all = names(space, "/", {}, SIZE_MAX);
  EXPECT_EQ(all, std::vector<std::string>(expected.begin(), expected.end()));
  std::vector<std::string> paged;
  while (true) {
    std::vector<std::string> page = names(space, "/", paged.empty() ? "" : paged.back(), 999);
    if (page.empty()) break;
    paged.insert(paged.end(), page.begin(), page.end());
  }
  EXPECT_EQ(paged, all);
  for (const std::string& name : all) ASSERT_TRUE(remove_entry(space, "/" + name, false, {}, 1));
  EXPECT_EQ(space.files(), 0u);
  EXPECT_TRUE(names(space, "/").empty());
}

TEST(Namespace, N08PagesHaveEveryLastingNameOnceDespiteChanges) {
  Namespace space;
  Random random(5);
  std::set<std::string> lasting, passing;
  auto fresh = [&] { return hex(random.next()); };
  for (int i = 0; i < 3000; ++i) {
    std::string name = fresh();
    ASSERT_TRUE(create_inode(space, "/" + name, file(), 1));
    (i % 3 == 0 ? passing : lasting).insert(std::move(name));
  }
  std::vector<std::string> seen;
  while (true) {
    const std::vector<std::string> page = names(space, "/", seen.empty() ? "" : seen.back(), 50);
    if (page.empty()) break;
    seen.insert(seen.end(), page.begin(), page.end());
    for (int i = 0; i < 20; ++i) {
      ASSERT_TRUE(create_inode(space, "/" + fresh(), file(), 1));
      if (passing.empty()) continue;
      ASSERT_TRUE(remove_entry(space, "/" + *passing.begin(), false, {}, 1));
      passing.erase(passing.begin());
    }
  }
  EXPECT_TRUE(std::is_sorted(seen.begin(), seen.end()));
  EXPECT_EQ(std::set<std::string>(seen.begin(), seen.end()).size(), seen.size());
  EXPECT_TRUE(std::includes(seen.begin(), seen.end(), lasting.begin(), lasting.end()));
}

// Names are kept as they are: programs that show them have to escape them.
TEST(Namespace, N10NamesAreBytes) {
  Namespace space;
  for (const char* name :
       {"/..\\..\\x", "/new\nline", "/\x1b[31m", "/\xff\xfe", "/\xc0\xaf", "/e\xcc\x81", "/\xc3\xa9", "/ "}) {
    ASSERT_TRUE(create_inode(space, name, file(), 1)) << name;
    EXPECT_TRUE(space.find(name));
    EXPECT_EQ(create_inode(space, name, file(), 1).error().code, Code::already_exists);
  }
  EXPECT_EQ(space.files(), 8u);
}

// The file was appended to before it became a pack.
TEST(Namespace, ADroppedPackLeavesNoRetentionRecordThatWouldSpoilACheckpoint) {
  Namespace space;
  const InodeId pack = begin_file(space, "/pack", file(), {1, 100}, 1).value();
  space.retention().mark(pack, {.chunks = 1, .time = 2});
  note_packed(space, pack, 1);
  drop_pack(space, pack);
  const Result<> loaded = check_loaded(space);
  EXPECT_TRUE(loaded) << loaded.error().text();
  EXPECT_THAT(space.retention().marks(pack), ElementsAre());
}

}  // namespace
}  // namespace gfs::master
