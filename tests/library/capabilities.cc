// Links, open files, copies, queues and the cluster, through gfs.hpp: capabilities MASTERS EMPTY_LOCAL_DIRECTORY.
#include <sys/stat.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <gfs.hpp>
#include <iostream>
#include <set>

#define CHECK(what) check_line(static_cast<bool>(what), __LINE__, #what)
#define FAILS(code, call) check_line(code_of([&] { call; }) == (code), __LINE__, #call " fails with " #code)

namespace {

using namespace std::chrono_literals;
using Texts = std::vector<std::string>;

void check_line(bool good, int line, const char* what) {
  if (good) return;
  std::cerr << "line " << line << ": " << what << " (last error: " << gfs_last_error()->text << ")\n";
  std::exit(1);
}

template <class Call>
gfs_code code_of(Call call) {
  try {
    call();
  } catch (const gfs::Error& error) {
    return error.code();
  }
  return GFS_OK;
}

std::string contents(gfs::Client& gfs, const std::string& path) { return gfs.read(path, 0, 1 << 20); }

Texts records(gfs::Client& gfs, const std::string& path) {
  Texts all;
  gfs::Stream stream = gfs.follow(path, 0, {GFS_TO_END});
  while (const std::optional<gfs::Message> next = stream.next()) all.push_back(next->data);
  CHECK(!stream.next());
  return all;
}

void open_file_is_an_inode(gfs::Client& gfs) {
  gfs.mkdir("/inode");
  gfs::File file = gfs.open("/inode/log", GFS_CREATE);
  file.write(0, "0123456789");
  gfs.rename("/inode/log", "/inode/old");
  gfs.put("/inode/log", "another file");
  gfs.chmod("/inode/old", 0640);
  file.truncate(4);
  CHECK(file.stat().inode == gfs.stat("/inode/old").inode && file.stat().size == 4 && file.stat().mode == 0640);
  file.truncate(6);
  file.write(6, "x");
  CHECK(file.read(0, 100) == std::string("0123\0\0x", 7));
  gfs.remove("/inode/old");
  FAILS(GFS_NOT_FOUND, file.truncate(0));
  CHECK(contents(gfs, "/inode/log") == "another file");
  FAILS(GFS_INVALID_ARGUMENT, gfs.open("/inode/log").truncate(0));

  gfs::File replacement = gfs.open("/inode/log", GFS_REPLACE);
  replacement.write(0, "new contents");
  replacement.truncate(3);
  replacement.truncate(5);
  CHECK(replacement.stat().size == 5 && contents(gfs, "/inode/log") == "another file");
  replacement.close();
  CHECK(contents(gfs, "/inode/log") == std::string("new\0\0", 5));
}

void appends_go_to_the_end(gfs::Client& gfs) {
  gfs::File one = gfs.open("/lines", GFS_APPEND), two = gfs.open("/lines", GFS_APPEND);
  CHECK(one.append("one ") == 0 && two.append("two ") == 4 && one.append("three") == 8);
  CHECK(two.read(two.begin(), 100) == "one two three" && two.size() == 13);
  FAILS(GFS_INVALID_ARGUMENT, one.write(0, "at an offset"));
  FAILS(GFS_INVALID_ARGUMENT, gfs.open("/lines", GFS_WRITE).append("in another mode"));
  FAILS(GFS_INVALID_ARGUMENT, gfs.append("/lines", "a record"));
}

void links_are_followed(gfs::Client& gfs) {
  gfs.mkdir("/links/real");
  gfs.put("/links/real/file", "contents");
  gfs.symlink("real", "/links/dir");
  gfs.symlink("dir/file", "/links/file");
  gfs.symlink("loop", "/links/loop");
  CHECK(gfs.readlink("/links/file") == "dir/file" && gfs.stat("/links/file").is_link());
  CHECK(gfs.stat_follow("/links/file").size == 8 && gfs.stat_follow("/links/dir").is_directory());
  FAILS(GFS_INVALID_ARGUMENT, gfs.readlink("/links/real"));
  FAILS(GFS_INVALID_ARGUMENT, gfs.stat_follow("/links/loop"));
  gfs.symlink("created", "/links/dangling");
  gfs.write("/links/dangling", 0, "new");
  CHECK(contents(gfs, "/links/created") == "new");
  gfs.truncate("/links/file", 3);
  gfs.chown("/links/file", 12, -1);
  gfs.utime("/links/file", std::chrono::system_clock::time_point(-1500us));
  const gfs::Info info = gfs.stat("/links/real/file");
  CHECK(info.size == 3 && info.uid == 12 && info.gid == -1 && info.mtime_ns == -1'500'000);
  CHECK(gfs.chunks("/links/file").size() == 1);

  gfs::Stream events = gfs.watch("/links/dir", "", {"", {"dir.created"}});
  gfs.mkdir("/links/dir");
  gfs.mkdir("/links/dir/a/b");
  CHECK(events.next()->path.rfind("/links/real/a", 0) == 0);
  gfs.symlink("b", "/links/real/a/inner");
  CHECK(gfs.list("/links/dir/a/inner").empty());
  FAILS(GFS_NOT_A_DIRECTORY, gfs.list("/links/dir/file"));
  gfs.put_many({{"/links/dir/x", "x"}, {"/links/dir/y", "y"}, {"/links/file", "through the link"}});
  CHECK(gfs.list("/links/dir") == Texts({"a", "file", "x", "y"}));
  CHECK(contents(gfs, "/links/real/file") == "through the link" && gfs.stat("/links/real/file").uid == 12);

  FAILS(GFS_NOT_A_DIRECTORY, gfs.rmdir("/links/dir"));
  FAILS(GFS_NOT_A_DIRECTORY, gfs.rmdir("/links/real/x"));
  FAILS(GFS_NOT_EMPTY, gfs.rmdir("/links/real"));
  gfs.rmdir("/links/dir/a/b");
  FAILS(GFS_ALREADY_EXISTS, gfs.mkdir_new("/links/real"));
  FAILS(GFS_NOT_FOUND, gfs.mkdir_new("/links/no/parent"));
  FAILS(GFS_ALREADY_EXISTS, gfs.rename_new("/links/real/x", "/links/real/y"));
}

void small_files_share_chunks(gfs::Client& gfs, const std::string& local) {
  const std::string large(300'000, 'l');
  std::ofstream(local + "/source") << "from the disk";
  std::vector<gfs::Item> items{{"/many/large", large}, {"/many/local", {}, local + "/source"}};
  for (int i = 0; i < 20; ++i) items.push_back({"/many/deep/" + std::to_string(i), "small"});
  FAILS(GFS_NOT_FOUND, gfs.put_many(items));
  gfs.put_many(items, GFS_PARENTS);
  CHECK(gfs.chunks("/many/deep/0")[0].handle == gfs.chunks("/many/deep/19")[0].handle);
  CHECK(contents(gfs, "/many/large") == large && contents(gfs, "/many/local") == "from the disk");
  gfs.chmod("/many/deep/7", 0600);
  gfs.put_many(items);
  CHECK(gfs.stat("/many/deep/7").mode == 0600);

  const gfs_item some[]{{"/many/new", nullptr, "n", 1, {}},
                        {"/many/local", nullptr, "l", 1, {}},
                        {"/many/unread", "/no/such/file", nullptr, 0, {}},
                        {"relative", nullptr, "r", 1, {}}};
  std::vector<int> codes(4);
  CHECK(gfs_put_many(gfs.get(), some, 4, GFS_NO_REPLACE, codes.data()) == -GFS_ALREADY_EXISTS);
  CHECK(codes == std::vector({0, -GFS_ALREADY_EXISTS, -GFS_NOT_FOUND, -GFS_INVALID_ARGUMENT}));
  FAILS(GFS_INVALID_ARGUMENT, gfs.put_many(items, GFS_TO_END));
}

void trees_are_copied(gfs::Client& gfs, const std::string& local) {
  namespace fs = std::filesystem;
  const std::string up = local + "/up", down = local + "/down";
  fs::create_directories(up + "/empty");
  std::ofstream(up + "/a") << "one";
  std::ofstream(up + "/b") << "two";
  fs::create_symlink("a", up + "/link");
  CHECK(::chmod((up + "/a").c_str(), 0604) == 0 && ::mkfifo((up + "/fifo").c_str(), 0600) == 0);
  gfs_totals totals = gfs.upload(up, "/tree");
  CHECK(totals.files == 3 && totals.bytes == 6 && totals.skipped == 1 && totals.failed == 0);
  FAILS(GFS_ALREADY_EXISTS, gfs.upload(up, "/tree", GFS_NO_REPLACE));
  CHECK(gfs.copy("/tree", "/copy").files == 3 && gfs.readlink("/copy/link") == "a");
  CHECK(gfs.copy("/tree/link", "/copy/b").files == 1 && contents(gfs, "/copy/b") == "one");
  FAILS(GFS_INVALID_ARGUMENT, gfs.copy("/tree", "/tree/empty"));
  FAILS(GFS_INVALID_ARGUMENT, gfs.copy("/tree/link", "/tree/a"));
  CHECK(gfs.download("/tree", down).files == 3 && fs::is_directory(down + "/empty") && fs::is_symlink(down + "/link"));
  CHECK(fs::status(down + "/a").permissions() == fs::perms(0604));
  CHECK(fs::last_write_time(down + "/a") == fs::last_write_time(up + "/a"));

  fs::remove(up + "/b");
  FAILS(GFS_INVALID_ARGUMENT, gfs.upload(up, "/tree", GFS_DELETE));
  totals = gfs.upload(up, "/tree", GFS_UPDATE | GFS_DELETE);
  CHECK(totals.files == 0 && totals.unchanged == 2 && totals.deleted == 1);
  FAILS(GFS_REFUSED, gfs.upload(up + "/empty", "/tree", GFS_UPDATE | GFS_DELETE));
  CHECK(gfs.list("/tree") == Texts({"a", "empty", "link"}));
}

void retries_append_nothing(gfs::Client& gfs, const std::string& masters) {
  const std::uint64_t first = gfs.append("/once", "first", {"worker", 5, 1ms});
  const std::uint64_t second = gfs.append("/once", "second", {"worker", 900, 1ms});
  gfs::Client restarted(masters);
  CHECK(restarted.append("/once", "first", {"worker", 5, 1ms}) == first);
  CHECK(restarted.append("/once", "second", {"worker", 900, 1ms}) == second);
  FAILS(GFS_CONFLICT, restarted.append("/once", "other", {"worker", 900, 1ms}));
  FAILS(GFS_RECORD_EXPIRED, restarted.append("/once", "late", {"worker", 6, 1ms}));
  FAILS(GFS_INVALID_ARGUMENT, restarted.append("/once", "zero", {"worker", 0, 1ms}));
  FAILS(GFS_INVALID_ARGUMENT, restarted.append("/once", "undated", {"worker", 901}));
  restarted.append("/once", "third", {"another worker", 5, 1ms});
  gfs.append_sync("/once");
  CHECK(gfs.get_policy("/once").bytes == gfs.stat("/once").size);  // the master knows the size
  CHECK(records(gfs, "/once") == Texts({"first", "second", "third"}));
}

void failed_records_become_dead_letters(gfs::Client& gfs) {
  gfs::ConsumeOptions options{"/dead", 3, 10ms};
  FAILS(GFS_NOT_FOUND, gfs.consume("/queue", "workers", options));
  options.flags = GFS_WAIT_FOR_FILE;
  FAILS(GFS_INVALID_ARGUMENT, gfs.consume("/dead", "workers", options));
  FAILS(GFS_INVALID_ARGUMENT, gfs.consume("/queue", "workers", {"", 3}));
  {
    gfs::Stream queue = gfs.consume("/queue", "workers", options), all = gfs.follow("/queue", 0, {GFS_WAIT_FOR_FILE});
    CHECK(!queue.next(50ms));
    gfs.append("/queue", "poison");
    CHECK(all.next()->data == "poison");
    std::set<std::string> ids;
    for (std::uint32_t tries = 1; tries <= 3; ++tries) {
      const gfs::Message job = queue.next().value();
      CHECK(job.data == "poison" && job.tries == tries && job.job.size() == 36);
      ids.insert(job.job);
      if (tries == 3) queue.stop();
      tries == 2 ? queue.again(job, 0ms) : queue.again(job);
    }
    queue.flush();
    CHECK(!queue.next());
    CHECK(ids.size() == 1 && records(gfs, "/dead") == Texts({"poison"}));

    // The last attempt of this record ends with its consumer.
    options.max_tries = 1;
    gfs.append("/fatal", "fatal");
    CHECK(gfs.consume("/fatal", "workers", options).next()->data == "fatal");
    gfs::Stream dead = gfs.follow("/dead"), heir = gfs.consume("/fatal", "workers", options);
    CHECK(!heir.next(0ms) && dead.next()->data == "poison" && dead.next()->data == "fatal");
  }
  const std::vector<gfs::Group> groups = gfs.groups();
  const auto group = std::find_if(groups.begin(), groups.end(), [](const auto& one) { return one.path == "/queue"; });
  CHECK(group != groups.end() && group->name == "workers" && group->pending == 0 && group->delivered > 0);
  gfs.group_remove("/queue", "workers");
  CHECK(gfs.consume("/queue", "workers").next()->tries == 1);
}

void watches_start_anywhere(gfs::Client& gfs) {
  gfs.mkdir("/watched");
  for (const char* name : {"/watched/a", "/watched/b", "/watched/c"}) gfs.put(name, "x");
  gfs::WatchOptions options{"beginning", {"file.created"}, GFS_TO_END};
  const gfs::Message first = gfs.watch("/watched", "", options).next().value();
  CHECK(first.path == "/watched/a");
  options.start = first.position;
  gfs::Stream rest = gfs.watch("/watched", "", options);
  CHECK(rest.next()->path == "/watched/b" && rest.next()->path == "/watched/c" && !rest.next());

  gfs.cursor_set("stored", first.position);
  const std::vector<gfs::Cursor> cursors = gfs.cursors();
  CHECK(cursors.back().name == "stored" && cursors.back().position == first.position && !cursors.back().lapsed);
  options.start = "beginning";
  CHECK(gfs.watch("/watched", "stored", options).next()->path == "/watched/b");
  gfs.cursor_remove("stored");
  FAILS(GFS_NOT_FOUND, gfs.cursor_remove("stored"));
  FAILS(GFS_INVALID_ARGUMENT, gfs.cursor_set("stored", "yesterday"));
  FAILS(GFS_INVALID_ARGUMENT, gfs.watch("/watched", "", {"", {"file.deleted"}}));

  gfs::Stream live = gfs.watch("/watched", "", {"", {"file.grown"}, GFS_LIVE});
  gfs.append("/watched/log", "x");
  const gfs::Message grown = live.next().value();
  CHECK(grown.path == "/watched/log" && grown.position.find(':') == std::string::npos);
}

void splits_give_each_record_once(gfs::Client& gfs) {
  for (const char* record : {"one", "two", "three"}) gfs.append("/divided", record);
  const std::vector<gfs::Split> splits = gfs.splits("/divided", GFS_SPLIT_RECORDS, 25);
  CHECK(splits.size() == 3 && splits[2].offset == 50 && splits[2].length == 9 && splits[2].path == "/divided");
  CHECK(splits[0].machines.size() == 3 && splits[0].machines[0].host == "127.0.0.1");
  std::string all;
  for (const gfs::Split& split : splits) {
    gfs::Stream records = gfs.read_split(split.token);
    while (const std::optional<gfs::Message> record = records.next()) all += record->data + " ";
  }
  CHECK(all == "one two three ");
  CHECK(gfs_splits(gfs.get(), "/divided", nullptr, nullptr) == 1);
  FAILS(GFS_INVALID_ARGUMENT, gfs.splits("/divided", static_cast<gfs_unit>(3)));
  FAILS(GFS_INVALID_ARGUMENT, gfs::Stream(gfs_read_split(gfs.get(), nullptr)));
  gfs.remove("/divided");
  FAILS(GFS_CONFLICT, gfs.read_split(splits[0].token));
}

void cluster_is_described(gfs::Client& gfs) {
  gfs.mkdir("/ruled");
  gfs::PolicyChange change;
  change.replicas = 2;
  change.keep_bytes = 1 << 30;
  gfs.set_policy("/ruled", change);
  gfs.put("/ruled/file", "bytes");
  change = {};
  change.keep_ms = 86'400'000;
  change.ack = GFS_ACK_PRIMARY;
  gfs.set_policy("/ruled/file", change);
  const gfs_policy_info directory = gfs.get_policy("/ruled"), file = gfs.get_policy("/ruled/file");
  CHECK(directory.own.replicas == 2 && directory.own.ack == GFS_INHERIT && directory.files == 1 &&
        directory.bytes == 5);
  CHECK(file.effective.ack == GFS_ACK_PRIMARY && file.own.keep_ms == 86'400'000 && file.own.keep_bytes == 1 << 30);
  change.quota_files = 1;
  FAILS(GFS_INVALID_ARGUMENT, gfs.set_policy("/ruled/file", change));

  const gfs::Chunk chunk = gfs.chunks("/ruled/file").at(0);
  CHECK(chunk.offset == 0 && chunk.length == 5 && chunk.replicas.size() == 2);
  CHECK(chunk.replicas[0].address.rfind("tcp://", 0) == 0);

  gfs.snapshot_create("/ruled", "monday");
  gfs.remove("/ruled/file");
  CHECK(gfs.snapshots().at(0).source == "/ruled" && gfs.snapshots().at(0).bytes == 5);
  gfs.snapshot_create("/.snapshots/monday/file", "/ruled/restored");
  gfs.snapshot_remove("monday");
  CHECK(gfs.snapshots().empty() && contents(gfs, "/ruled/restored") == "bytes");

  const gfs::Cluster status = gfs.status();
  CHECK(status.servers_up == 3 && status.free > 0 && status.free <= status.capacity && status.chunk_size == 64 << 20);
  CHECK(status.id.size() == 36 && !status.health.empty() && status.files > 0);
}

}  // namespace

int main(int, char** argv) {
  gfs::Client gfs(argv[1]);
  open_file_is_an_inode(gfs);
  appends_go_to_the_end(gfs);
  links_are_followed(gfs);
  small_files_share_chunks(gfs, argv[2]);
  trees_are_copied(gfs, argv[2]);
  retries_append_nothing(gfs, argv[1]);
  failed_records_become_dead_letters(gfs);
  watches_start_anywhere(gfs);
  splits_give_each_record_once(gfs);
  cluster_is_described(gfs);
}
