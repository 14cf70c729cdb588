#include "tests/sim/mirror/in_place_writers.h"

#include "tests/sim/mirror/contents.h"
#include "tests/sim/workload/client.h"

namespace gfs::sim {

namespace {

const std::string kDatabaseMagic("SQLite format 3\0", 16), kJournalMagic = "\xd9\xd5\x05\xf9\x20\xa1\x63\xd7";

}  // namespace

std::string why_not_recoverable(std::string_view database, std::string_view journal) {
  if (database.size() < kSmallestWholeFile) return "the database is too short";
  const std::uint64_t first = number_at(database, kFirstGeneration),
                      last = number_at(database, last_generation_at(database.size()));
  if (journal.size() < kJournalMagic.size() + 8)
    return first == last ? "" : fmt::format("it has the generations {} and {}, and no journal", first, last);
  const std::uint64_t old = number_at(journal, kJournalMagic.size());
  if (old <= last && last <= first && first <= old + 1) return "";
  return fmt::format("it has the generations {} and {} beside the journal of {}", first, last, old);
}

InPlaceWriters::InPlaceWriters(Side& source, std::uint64_t seed)
    : source_(source),
      node_(source.world),
      random_(seed),
      database_size_(random_.chance(0.3) ? 4096 : 600 << 10),
      keys_(load_keyring(source.cluster.admin_key())),
      bus_(source.network, node_, "programs"),
      kernel_(node_, random_.next()),
      volume_(node_, random_, bus_, kernel_,
              {.client = with_keys(client_settings(source.plan), bus_, keys_), .path = source.top}),
      calls_(node_, kernel_, volume_) {}

Task<> InPlaceWriters::rewrite() {
  while (!stopping) {
    Semaphore::Held turn = co_await turns.take(1);
    while (!co_await rewrite_once().outcome()) co_await node_.sleep(1s);
    turn.release();
    co_await node_.sleep(random_.jitter(6s));
  }
}

// A mount does not complete a file after a failed write.
Task<> InPlaceWriters::rewrite_once() {
  const std::string bytes = whole_file(++last_id_, random_.between(1000, 600 << 10));
  const std::uint64_t pieces = random_.between(1, 12);
  const mounts::OpenFile file = co_await calls_.open(kRewritten, mounts::Access::create);
  co_await fill(*file, bytes, pieces);
  co_await file->close();
}

Task<> InPlaceWriters::fill(mounts::Descriptor& file, std::string bytes, std::uint64_t pieces) {
  co_await file.truncate(0);
  for (std::uint64_t piece = 0; piece < pieces; ++piece) {
    const std::uint64_t from = bytes.size() * piece / pieces;
    co_await file.write(from, bytes.substr(from, bytes.size() * (piece + 1) / pieces - from));
    co_await node_.sleep(random_.jitter(2s));
  }
  co_await file.sync();
}

Task<> InPlaceWriters::commit() {
  const std::string empty = kDatabaseMagic + std::string(database_size_ - kDatabaseMagic.size(), '\0');
  const std::vector<client::Filesystem::SmallFile> files{
      {source_.top + "/" + kDatabase, Bytes::of(std::string(empty)), {}}};
  while (co_await source_.admin().exists(files.front().path).outcome() != true)
    (void)co_await source_.admin().store_small(files).outcome();
  while (!stopping) {
    Semaphore::Held turn = co_await turns.take(1);
    while (!co_await commit_some().outcome()) co_await node_.sleep(1s);
    turn.release();
    co_await node_.sleep(random_.jitter(2s));
  }
}

// An interrupted transaction is repeated.
Task<> InPlaceWriters::commit_some() {
  const mounts::OpenFile database = co_await calls_.open(kDatabase, mounts::Access::write);
  const Result<std::string> journal = co_await calls_.read_file(kDatabaseJournal).outcome();
  if (!journal && journal.error().code != Code::not_found) co_await fail(Error(journal.error()));
  const bool is_hot = journal && journal->size() >= kJournalMagic.size() + 8;
  std::uint64_t generation =
      is_hot ? number_at(*journal, kJournalMagic.size()) : number_at(co_await database->read(kFirstGeneration, 8), 0);
  for (std::uint64_t count = random_.between(1, 20); count > 0; --count) co_await commit_one(*database, ++generation);
  co_await database->close();
}

Task<> InPlaceWriters::commit_one(mounts::Descriptor& database, std::uint64_t generation) {
  const Duration pause = random_.chance(0.5) ? 5ms : 800ms;
  const mounts::OpenFile journal = co_await calls_.open(kDatabaseJournal, mounts::Access::create);
  co_await journal->write(0, kJournalMagic + number_bytes(generation - 1));
  co_await journal->sync();
  for (const std::uint64_t offset : {kFirstGeneration, last_generation_at(database_size_)}) {
    co_await database.write(offset, number_bytes(generation));
    co_await database.sync();
    co_await node_.sleep(random_.jitter(pause));
  }
  co_await journal->close();
  co_await calls_.remove(kDatabaseJournal, false);
  co_await node_.sleep(random_.jitter(pause));
}

}  // namespace gfs::sim
