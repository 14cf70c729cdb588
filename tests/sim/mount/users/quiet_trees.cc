#include "tests/sim/mount/users/quiet_trees.h"

#include <cerrno>
#include <memory>

#include "bus/messages/client/masters.h"
#include "tests/sim/mount/users/numbers.h"

namespace gfs::sim::mounts {

namespace {

constexpr int kTrees = 8;  // so that each is quiet for longer than the leader demands
constexpr std::size_t kTextSize = 50 * kNumberSize;
constexpr int kPassesMax = 40;

}  // namespace

Task<> QuietTrees::create() {
  client::Filesystem& client = scene_.client();
  co_await client.make_directory(in_cluster("quiet"));
  for (int i = 0; i < kTrees; ++i) {
    Tree& tree = trees_.emplace_back(Tree{.path = fmt::format("quiet/{}", i), .owner = i % (kMounts + 1)});
    tree.names = {Name::unused};
    co_await client.make_directory(in_cluster(tree.path));
    co_await write_text(&tree, Change::replace, nullptr);
  }
}

Task<> QuietTrees::round() {
  Tree& tree = trees_[rounds_++ % kTrees];
  const int reader = static_cast<int>(random_.below(kMounts));
  const auto what = static_cast<Change>(random_.below(4));
  if (tree.is_changing || !mounts_[reader]) co_return;
  mounts_[reader]->run_once(keep_reading(mounts_[reader].get(), &tree, what));
  co_await scene_.world.sleep(30ms + random_.jitter(30ms));
  const bool hands_over = scene_.plan.masters > 1 && random_.chance(0.05);
  if (hands_over) (void)co_await scene_.ask_master(bus::TransferLead{}).outcome();
  if (tree.owner == kMounts) co_return co_await change(&tree, what, nullptr, reader);
  if (MountProcess* writer = mounts_[tree.owner].get()) writer->run_once(change(&tree, what, writer, reader));
}

Task<> QuietTrees::change(Tree* tree, Change what, MountProcess* writer, int reader) {
  tree->is_changing = true;
  const auto end = [](Tree* changed) { changed->is_changing = false; };
  const std::unique_ptr<Tree, decltype(end)> also_after_a_crash(tree, end);
  scene_.note(writer != nullptr ? writer->host : "client", fmt::format("change {} of {}", int(what), tree->path));
  const bool is_of_text = what == Change::replace || what == Change::overwrite;
  Task<> changing = is_of_text ? write_text(tree, what, writer) : change_name(tree, what, writer);
  co_await std::move(changing);
  if (MountProcess* process = mounts_[reader].get()) process->run_once(check(process, tree, what));
}

Task<> QuietTrees::write_text(Tree* tree, Change what, MountProcess* writer) {
  const std::uint64_t version = ++tree->begun;
  const std::string path = tree->path + "/text", content = repeated(version, kTextSize);
  if (writer != nullptr) {
    const bool replaces = what == Change::replace;
    const std::string written = replaces ? fmt::format("quiet/draft{}.{}", tree->path.back(), version) : path;
    const OpenFile file = co_await writer->calls.open(written, replaces ? Access::create_new : Access::write);
    co_await file->write(0, content);
    co_await file->close();
    if (replaces) co_await writer->calls.rename(written, path, mount::RenameMode::replace);
  } else if (what == Change::replace) {
    const std::shared_ptr<client::File> file = co_await scene_.client().begin_file(in_cluster(path));
    co_await file->append(Bytes::of(content));
    co_await scene_.client().finish_file(file, in_cluster(path), {.replace = true});
  } else {
    const auto file = co_await scene_.client().open(in_cluster(path), client::Filesystem::Open::write);
    co_await file->write(0, Bytes::of(content));
    co_await file->close();
  }
  tree->closed = version;
}

Task<> QuietTrees::change_name(Tree* tree, Change what, MountProcess* writer) {
  const auto present = static_cast<std::size_t>(std::ranges::find(tree->names, Name::present) - tree->names.begin());
  const bool removes = what == Change::remove_name && present < tree->names.size();
  const std::size_t number = removes ? present : tree->names.size() - 1;
  const std::string path = fmt::format("{}/{}", tree->path, number);
  if (!removes) tree->names.push_back(Name::unused);
  tree->names[number] = removes ? Name::removing : Name::creating;
  if (writer != nullptr && removes) co_await writer->calls.remove(path, false);
  if (writer != nullptr && !removes) co_await (co_await writer->calls.open(path, Access::create_new))->close();
  if (writer == nullptr && removes) (void)co_await scene_.client().remove(in_cluster(path));
  if (writer == nullptr && !removes) (void)co_await scene_.client().create(in_cluster(path));
  tree->names[number] = removes ? Name::removed : Name::present;
}

Task<> QuietTrees::keep_reading(MountProcess* reader, const Tree* tree, Change what) {
  const Instant change_begun = scene_.world.now() + 60ms;
  for (int pass = 0; pass < kPassesMax && (tree->is_changing || scene_.world.now() < change_begun); ++pass) {
    co_await check(reader, tree, what);
    co_await reader->node.sleep(random_.jitter(8ms));
  }
}

Task<> QuietTrees::check(MountProcess* reader, const Tree* tree, Change what) {
  ++checks_;
  return what == Change::replace || what == Change::overwrite ? check_text(reader, tree) : check_names(reader, tree);
}

Task<> QuietTrees::check_text(MountProcess* reader, const Tree* tree) {
  const std::uint64_t closed = tree->closed;
  const Result<std::string> content = co_await reader->calls.read_file(tree->path + "/text").outcome();
  if (content && content->size() == kTextSize && number_in(*content) >= closed) co_return;
  const std::string shown =
      content ? fmt::format("{} bytes of version {}", content->size(), number_in(*content)) : content.error().text();
  scene_.found("caches", fmt::format("{} opens {}/text after version {} was closed, and gets {}", reader->host,
                                     tree->path, closed, shown));
}

Task<> QuietTrees::check_names(MountProcess* reader, const Tree* tree) {
  const std::vector<Name> before = tree->names;
  const auto compare = [&](std::size_t number, bool is_shown, std::string_view call) {
    const bool exists = before[number] == Name::present && tree->names[number] == Name::present;
    const bool is_missing = before[number] == Name::removed || tree->names[number] == Name::unused;
    if (is_shown ? !is_missing : !exists) return;
    scene_.found("caches", fmt::format("{} on {} {} {}/{}", call, reader->host,
                                       is_shown ? "shows the removed" : "misses", tree->path, number));
  };
  const auto list = [&]() -> Task<> {
    const auto listed = co_await reader->calls.list(tree->path, random_.chance(0.5));
    for (std::size_t i = 0; i < before.size(); ++i) compare(i, listed.contains(std::to_string(i)), "a listing");
  };
  const bool lists_first = random_.chance(0.5);
  if (lists_first) co_await list();
  for (std::size_t i = before.size(); i-- > 0;) {
    const Result<std::string> read = co_await reader->calls.read_file(fmt::format("{}/{}", tree->path, i)).outcome();
    if (read || errno_of(read.error()) == ENOENT) compare(i, read.has_value(), "an open");
  }
  if (!lists_first && random_.chance(0.5)) co_await list();
}

}  // namespace gfs::sim::mounts
