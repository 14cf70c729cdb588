// The steps that put, get and cp plan for a tree, and the targets that they choose. The trees are lists in memory.
#include "client_cli/transfer/tree_planner.h"

#include <gtest/gtest.h>

#include <array>
#include <regex>

#include "client_cli/cli/transfer/destination.h"
#include "client_cli/cli/transfer/earlier_copy.h"
#include "client_cli/transfer/step_spool.h"

namespace gfs::cli {

using namespace transfer;

namespace {

using bus::FileType;
using Nodes = std::vector<Node>;

class ListCursor : public TreeCursor {
 public:
  ListCursor(std::string top, Nodes nodes) : TreeCursor(std::move(top)), nodes_(std::move(nodes)) {}
  const Node* current() const override { return at_ < nodes_.size() ? &nodes_[at_] : nullptr; }
  Result<> next() override {
    ++at_;
    return {};
  }
  Result<> skip() override {
    const std::string name = nodes_[at_++].name;
    while (is_below(name)) ++at_;
    return {};
  }

 private:
  const Nodes nodes_;
  std::size_t at_ = 0;
};

Node file(std::string name, std::uint64_t size = 1, std::int64_t mtime_ms = 1) {
  Node node{.name = std::move(name), .size = size};
  node.attributes.mode = 0644;
  node.attributes.mtime_ms = mtime_ms;
  return node;
}
Node directory(std::string name) { return {.name = std::move(name), .type = FileType::directory}; }
Node link(std::string name, std::string target) {
  return {.name = std::move(name), .type = FileType::link, .target = std::move(target)};
}

// Records one word for each step, followed by its target. "!" stands for a refusal, and "~" for a temporary name.
class Recorder {
 public:
  explicit Recorder(Choice choice, std::function<Result<Alias>(const Step&)> find_alias = {})
      : planner(choice, true,
                {.emit = [this](const Step& step) { return note(step); },
                 .refuse =
                     [this](const Error& error) {
                       text_ += "!" + error.message.substr(0, error.message.find_first_of(": ")) + " ";
                     },
                 .find_alias = std::move(find_alias)}) {}

  std::string add(Nodes source, Nodes there) {
    ListCursor from("/s", std::move(source));
    ListCursor to("/t", std::move(there));
    EXPECT_TRUE(planner.add(from, to));
    if (!text_.empty()) text_.pop_back();
    return std::regex_replace(std::exchange(text_, {}), std::regex(R"(\.(\w+)\.gfs-\w+)"), "~$1");
  }

  TreePlanner planner;

 private:
  Result<> note(const Step& step) {
    constexpr std::array kWords{"skip", "case", "open", "dir", "link", "send", "set", "end", "swap", "-"};
    text_ += kWords.at(static_cast<std::size_t>(step.action)) + step.to + " ";
    return {};
  }

  std::string text_;
};

std::string plan(Nodes source, Nodes there, Choice choice) {
  return Recorder(choice).add(std::move(source), std::move(there));
}

constexpr Choice kForce{.replace = true}, kUpdate{.update = true}, kMirror{.update = true, .remove = true};

TEST(TreePlanner, UpdateSendsOnlyWhatDiffers) {
  const Nodes source{directory(""), link("link", "a"), file("new"), file("same"), file("size", 2), file("time", 1, 2)};
  const Nodes there{directory(""), link("link", "b"), file("old"), file("same"), file("size"), file("time")};
  EXPECT_EQ(plan(source, {}, {}), "dir/t link/t/link send/t/new send/t/same send/t/size send/t/time end/t");
  EXPECT_EQ(plan(source, there, {}), "!/t/link send/t/new !/t/same !/t/size !/t/time end/t");
  EXPECT_EQ(plan(source, there, kForce), "link/t/link send/t/new send/t/same send/t/size send/t/time end/t");
  EXPECT_EQ(plan(source, there, kUpdate), "link/t/link send/t/new send/t/size send/t/time end/t");
  EXPECT_EQ(plan(source, there, kMirror), "link/t/link send/t/new -/t/old send/t/size send/t/time end/t");
  EXPECT_EQ(plan(source, source, kMirror), "");
}

// Bytewise, "a.b" comes before "a/b".
TEST(TreePlanner, ContentsComeBeforeTheNextNameOfTheParent) {
  const Nodes source{directory(""), directory("a"), file("a/b"), file("a.b")};
  const Nodes there{directory(""), directory("a"), file("a/b"), file("a/c"), file("a.b")};
  EXPECT_EQ(plan(source, there, kUpdate), "");
  EXPECT_EQ(plan(source, there, kMirror), "-/t/a/c end/t/a");
}

TEST(TreePlanner, NothingIsWrittenThroughALinkInTheTarget) {
  const Nodes source{directory(""), directory("d"), file("d/a")};
  const Nodes there{directory(""), link("d", "elsewhere")};
  EXPECT_EQ(plan(source, there, {}), "!/t/d");
  EXPECT_EQ(plan(source, there, kUpdate), "swap/t/d dir/t/~d send/t/~d/a end/t/~d end/t");
}

TEST(TreePlanner, TheNamedTargetNeverChangesItsType) {
  EXPECT_EQ(plan({directory("")}, {file("")}, kMirror), "!/t");
  EXPECT_EQ(plan({file("")}, {directory(""), file("a")}, kMirror), "!/t");
}

TEST(TreePlanner, SpecialFilesAreSkippedAndNeverReplaced) {
  const Node fifo{.name = "a", .special = "a fifo"};
  EXPECT_EQ(plan({directory(""), fifo}, {directory(""), file("a"), file("b")}, kMirror), "skip/t/a -/t/b end/t");
  EXPECT_EQ(plan({directory(""), file("a")}, {directory(""), fifo}, kMirror), "!/t/a");
}

TEST(TreePlanner, OfTwoSourcesWithOneTargetTheSecondIsRefused) {
  Recorder recorder(kForce);
  EXPECT_EQ(recorder.add({file("")}, {}), "send/t");
  EXPECT_EQ(recorder.add({file("")}, {}), "!/t");
  Recorder update(kUpdate);
  EXPECT_EQ(update.add({file("")}, {file("")}), "");
  EXPECT_EQ(update.add({file("", 2)}, {file("")}), "!/t");
}

TEST(TreePlanner, AttributesAloneSendNoBytes) {
  Node now = file("a");
  now.attributes.mode = 0600;
  EXPECT_EQ(plan({directory(""), now}, {directory(""), file("a")}, kUpdate), "set/t/a");
  now.attributes.mode = bus::Attributes::kKeep;
  EXPECT_EQ(plan({directory(""), now}, {directory(""), file("a")}, kUpdate), "");
}

TEST(TreePlanner, AnotherTypeIsBuiltUnderATemporaryName) {
  const Nodes deep{directory(""), directory("a"), file("a/b")};
  const Nodes flat{directory(""), file("a")};
  EXPECT_EQ(plan(deep, flat, kForce), "!/t/a") << "nothing below it is tried";
  EXPECT_EQ(plan(deep, flat, kUpdate), "swap/t/a dir/t/~a send/t/~a/b end/t/~a end/t");
  EXPECT_EQ(plan(flat, deep, kUpdate), "!/t/a") << "replacing a directory needs --delete";
  EXPECT_EQ(plan(flat, deep, kMirror), "swap/t/a send/t/~a end/t");
}

TEST(TreePlanner, ADeletedDirectoryIsOneStep) {
  EXPECT_EQ(plan({directory("")}, {directory(""), directory("a"), directory("a/b"), file("a/b/c")}, kMirror),
            "-/t/a end/t");
}

TEST(TreePlanner, AReadOnlyDirectoryIsOpenedOnlyForAChange) {
  Node closed = directory("");
  closed.attributes.mode = 0555;
  EXPECT_EQ(plan({closed, file("a")}, {closed}, kUpdate), "open/t send/t/a end/t");
  EXPECT_EQ(plan({closed}, {closed}, kUpdate), "");
}

TEST(TreePlanner, AnEntryWithAnotherCaseIsNeitherDeletedNorOverwritten) {
  const auto find_alias = [](const Step& step) -> Result<Alias> {
    if (step.to != "/t/trip") return Alias{};
    return Alias{"/t/Trip", std::make_unique<ListCursor>(step.to, Nodes{directory(""), file("a"), file("b")})};
  };
  const Nodes source{directory(""), directory("trip"), file("trip/a"), file("trip/b", 2)};
  const Nodes there{directory(""), directory("Trip"), file("Trip/a"), file("Trip/b")};
  Recorder mirror(kMirror, find_alias);
  EXPECT_EQ(mirror.add(source, there), "-/t/Trip case/t/trip send/t/trip/b end/t/trip end/t");
  EXPECT_TRUE(mirror.planner.is_alias("/t/Trip"));
  EXPECT_EQ(Recorder(kUpdate, find_alias).add(source, there), "!/t/trip/b");
}

TEST(Fingerprint, ChangesWithAnyEntryBelow) {
  const auto of = [](Nodes nodes) {
    ListCursor tree("/t", std::move(nodes));
    return take_fingerprint(tree).value();
  };
  const std::uint64_t listed = of({directory("d"), file("d/a"), file("e")});
  EXPECT_EQ(listed, of({directory(""), file("a")}));
  EXPECT_NE(listed, of({directory(""), file("a", 1, 2)}));
  EXPECT_NE(listed, of({directory(""), file("a"), file("b")}));
}

TEST(StepSpool, ReturnsAllStepsInOrderFromItsFile) {
  constexpr std::uint64_t kSteps = 10'000;
  StepSpool spool;
  for (std::uint64_t i = 0; i < kSteps; ++i)
    ASSERT_TRUE(spool.add({.to = "/t/" + std::to_string(i), .fingerprint = i}));
  std::uint64_t seen = 0;
  std::size_t blocks = 0;
  EXPECT_TRUE(spool.for_each_block([&](const std::vector<Step>& block) {
    ++blocks;
    for (const Step& step : block) {
      EXPECT_EQ(step.to, "/t/" + std::to_string(seen));
      EXPECT_EQ(step.fingerprint, seen++);
    }
    return Result<>();
  }));
  EXPECT_EQ(seen, kSteps);
  EXPECT_GT(blocks, 1U);
}

TEST(EarlierCopy, IsRecognizedByEvidenceAndNeverByNamesAlone) {
  const Node top = directory("");
  const Nodes source{top, file("a", 1, 5001), file("b", 2, 5001), file("c", 3, 5001)};
  struct Row {
    const char* name;
    Nodes there;
    Reading without_delete, with_delete;
  };
  const std::vector<Row> rows{
      {"equal", source, Reading::earlier_copy, Reading::earlier_copy},
      {"rounded times", {top, file("a", 1, 4000), file("b", 2, 6000)}, Reading::earlier_copy, Reading::earlier_copy},
      {"half outdated", {top, file("a", 1, 5001), file("b", 9, 1)}, Reading::earlier_copy, Reading::ambiguous},
      {"only the names", {top, file("a", 7, 1), file("b", 8, 1)}, Reading::ambiguous, Reading::ambiguous},
      {"a newer file", {top, source[1], source[2], file("c", 3, 9001)}, Reading::ambiguous, Reading::ambiguous},
      {"unrelated", {top, file("a", 7, 1), file("x"), file("y")}, Reading::parent, Reading::parent},
      {"empty", {top}, Reading::parent, Reading::parent}};
  for (const Row& row : rows) {
    ListCursor from("/s", source);
    ListCursor to("/t", row.there);
    const Resemblance found = compare_trees(from, to).value();
    EXPECT_EQ(reading_of(found, false, false), row.without_delete) << row.name;
    EXPECT_EQ(reading_of(found, false, true), row.with_delete) << row.name;
  }
}

TEST(Destination, IsTheDirectoryOrAPathInIt) {
  using Is = Destination::Is;
  const auto path = [](Is is, bool slash, Named source, bool several) {
    const Result<std::string> to = path_in({"/d", is, slash}, source, several);
    return to ? *to : name_of(to.error().code);
  };
  const Named file{"f"}, directory{"f", true}, contents{"f", true, true};
  EXPECT_EQ(path(Is::missing, false, file, false), "/d");
  EXPECT_EQ(path(Is::missing, true, file, false), "not_found");
  EXPECT_EQ(path(Is::missing, true, directory, false), "/d");
  EXPECT_EQ(path(Is::missing, false, file, true), "not_found");
  EXPECT_EQ(path(Is::other, false, file, false), "/d");
  EXPECT_EQ(path(Is::other, true, file, false), "not_a_directory");
  EXPECT_EQ(path(Is::directory, false, file, false), "/d/f");
  EXPECT_EQ(path(Is::directory, true, contents, false), "/d");
  EXPECT_EQ(path(Is::directory, false, directory, false), "/d/f");
  EXPECT_EQ(path(Is::directory, true, directory, false), "/d/f");
  EXPECT_EQ(path(Is::directory, false, directory, true), "/d/f");
}

}  // namespace
}  // namespace gfs::cli
