#include "tests/sim/mirror/source_users.h"

#include "client_cli/client/record_writer.h"
#include "tests/sim/mirror/contents.h"

namespace gfs::sim {

namespace {

using Open = client::Filesystem::Open;

// Some files have the same time and size, and differ only in their bytes.
constexpr std::int64_t kFixedTime = 1'000'000;

}  // namespace

Task<> SourceUsers::change_tree() {
  while (!stopping) {
    Semaphore::Held turn = co_await tree_turn.take(1);
    if (co_await change().outcome()) ++changes;
    turn.release();
    co_await source_.world.sleep(random_.chance(0.5) ? 0ms : random_.jitter(1200ms));
  }
}

Task<> SourceUsers::record() {
  while (!stopping) {
    const std::string log = one_log || random_.chance(0.7) ? source_.top + "/l0" : path('l');
    for (std::uint64_t count = random_.between(1, 4); count > 0 && co_await append(log).outcome(); --count) ++changes;
    if (!one_log && random_.chance(0.4)) (void)co_await append_unframed().outcome();
    co_await source_.world.sleep(random_.jitter(1500ms));
  }
}

Task<> SourceUsers::change() {
  const std::uint64_t choice = random_.below(100);
  const char kind = random_.pick(std::vector{'f', 'f', 'l', 'd', 'x'});
  if (choice < 22) co_return co_await put(path('f'));
  if (choice < 34) co_return co_await make_something(path('x'));
  if (choice < 44) co_return (void) co_await filesystem().make_directory(path('d'));
  if (choice < 66) {
    std::string from = path(kind);
    co_return co_await rename(std::move(from), path(kind));
  }
  if (choice < 76) co_return co_await remove(path(kind));
  if (choice < 81) {
    const bus::Attributes attributes{.mode = static_cast<std::int64_t>(random_.below(0777))};
    co_return (void) co_await filesystem().set_attributes(path(kind), attributes);
  }
  if (choice < 84) co_return co_await put_many();
  if (spare_chunks) co_await fail(Code::refused, "not now");
  if (choice < 93) co_return co_await change_in_place(path('f'));
  if (choice < 98) co_return co_await write_and_rename();
  co_await truncate_log();
}

Task<> SourceUsers::put(std::string path) {
  const std::uint64_t size =
      random_.chance(0.3) ? random_.between(260 << 10, 600 << 10) : random_.between(kSmallestWholeFile, 5000);
  const std::shared_ptr<client::File> file = co_await filesystem().begin_file(path);
  co_await file->append(Bytes::of(whole_file(++last_id_, size)));
  co_await filesystem().finish_file(file, std::move(path), {.replace = true});
}

Task<> SourceUsers::put_many() {
  const std::string into = directory();
  std::vector<client::Filesystem::SmallFile> files;
  for (std::uint64_t i = random_.between(2, 12); i-- > 0;) {
    const bus::Attributes attributes{.mtime_ms = same_times ? kFixedTime : bus::Attributes::kKeepTime};
    const std::uint64_t id = ++last_id_;
    files.push_back(
        {fmt::format("{}/f{}", into, i), Bytes::of(whole_file(id, same_times ? 100 : 100 + id)), {true, attributes}});
  }
  (void)co_await filesystem().store_small(std::move(files));
}

Task<std::uint64_t> SourceUsers::append(std::string path) {
  client::RecordWriter writer(co_await filesystem().open_appender(std::move(path)));
  const std::uint64_t id = ++last_id_;
  const std::string record = number_bytes(id) + std::string(random_.below(random_.chance(0.3) ? 60 << 10 : 200), 'r');
  const client::Appended appended = co_await writer.append(record);
  acknowledged[id] = appended;
  if (random_.chance(0.2)) co_await writer.appender().sync();
  co_return appended.offset + appended.length;
}

Task<> SourceUsers::append_unframed() {
  const std::shared_ptr<client::Appender> log = co_await filesystem().open_appender(source_.top + "/u0");
  (void)co_await log->append(Bytes::of(fmt::format("{} {}\n", ++last_id_, std::string(random_.below(60 << 10), 'u'))));
}

Task<> SourceUsers::change_in_place(std::string path) {
  const std::shared_ptr<client::File> file = co_await filesystem().open(std::move(path), Open::write);
  for (std::uint64_t rounds = random_.between(1, 12); rounds > 0 && !spare_chunks; --rounds) {
    const Bytes generation = Bytes::of(number_bytes(++last_id_));
    co_await file->write(kFirstGeneration, generation);
    co_await file->write(last_generation_at(file->size()), generation);
    if (random_.chance(0.5)) co_await file->sync();
    co_await source_.world.sleep(random_.jitter(400ms));
  }
  co_await file->close();
}

Task<> SourceUsers::write_and_rename() {
  const std::string temporary = fmt::format("{}/t{}", directory(), ++last_id_);
  const Bytes bytes = Bytes::of(whole_file(last_id_, random_.between(1000, 600 << 10)));
  const std::shared_ptr<client::File> file = co_await filesystem().open(temporary, Open::create_new);
  co_await file->append(bytes.slice(0, bytes.size() * 3 / 4));
  co_await file->sync();
  co_await source_.world.sleep(random_.jitter(2s));
  co_await file->append(bytes.slice(bytes.size() * 3 / 4));
  co_await file->close();
  co_await rename(temporary, path('f'));
}

Task<> SourceUsers::make_something(std::string path) {
  const std::uint64_t choice = random_.below(3);
  (void)co_await remove(path).outcome();
  if (choice == 0) co_return co_await put(std::move(path));
  if (choice == 1)
    co_return (void) co_await filesystem().make_link(std::move(path), fmt::format("d{}", random_.below(2)), {});
  co_await filesystem().make_directory(path);
  co_await put(path + "/f0");
}

Task<> SourceUsers::rename(std::string from, std::string to) {
  (void)co_await filesystem().rename(std::move(from), std::move(to), true);
}

Task<> SourceUsers::remove(std::string path) { (void)co_await filesystem().remove(std::move(path), true); }

Task<> SourceUsers::truncate_log() { (void)co_await filesystem().truncate(path('l'), 0); }

std::string SourceUsers::directory() {
  std::string path = source_.top;
  for (int depth = 0; depth < 2 && random_.chance(0.4); ++depth) path += fmt::format("/d{}", random_.below(2));
  return path;
}

std::string SourceUsers::path(char kind) {
  const std::string parent = directory();
  return fmt::format("{}/{}{}", parent, kind, random_.below(kind == 'f' ? 3 : 2));
}

}  // namespace gfs::sim
