#include "tests/sim/matrix/ledger_writer.h"

#include <fmt/format.h>

namespace gfs::sim::matrix {

Task<> LedgerWriter::create_files() {
  constexpr std::size_t kTwoBlocks = 70'000;
  co_await store(kClosed, kTwoBlocks);
  co_await store(kOverwritten, kTwoBlocks);
  co_await store_packed(kPacked);
  co_await append();
}

Task<> LedgerWriter::change_files() {
  co_await add_file();
  co_await overwrite(600);
  co_await append();
}

Task<> LedgerWriter::overwrite(std::size_t size) {
  Contents& contents = ledger_.at(kOverwritten);
  std::string content = contents.versions.back();
  const std::string bytes = any_bytes(size);
  const std::uint64_t offset = random_.below(content.size() - size);
  contents.versions.push_back(content.replace(offset, size, bytes));
  const auto file = co_await filesystem_.open(kOverwritten, client::Filesystem::Open::write);
  co_await file->write(offset, Bytes::of(bytes));
  co_await file->close();
  ++contents.acknowledged;
}

Task<> LedgerWriter::add_file() {
  std::string path = fmt::format("/added{}", ledger_.size());
  return ledger_.size() % 2 == 0 ? store(std::move(path), 3000) : store_packed(std::move(path));
}

Task<> LedgerWriter::leave_garbage() {
  const std::string path = "/garbage";
  co_await store(path, 3000);
  ledger_.erase(path);
  (void)co_await filesystem_.remove_now(path);
}

Task<> LedgerWriter::fill_log() {
  for (int i = 0; i < 4; ++i) {
    const std::string path = fmt::format("/{:0200}", random_.next());
    (void)co_await filesystem_.make_directory(path);
    (void)co_await filesystem_.remove_now(path);
  }
}

Task<> LedgerWriter::store(std::string path, std::size_t size) {
  const std::string bytes = any_bytes(size);
  const auto file = co_await filesystem_.open(path, client::Filesystem::Open::create_new);
  co_await file->write(0, Bytes::of(bytes));
  co_await file->close();
  ledger_[path] = {{bytes}, 1};
}

Task<> LedgerWriter::store_packed(std::string path) {
  const std::string bytes = any_bytes(2000);
  std::vector<client::Filesystem::SmallFile> files{{path, Bytes::of(bytes), {}}};
  std::vector<Result<>> stored = co_await filesystem_.store_small(std::move(files));
  co_await std::move(stored.front());
  ledger_[path] = {{bytes}, 1};
}

Task<> LedgerWriter::append() {
  Contents& contents = ledger_[kAppended];
  const std::string record = any_bytes(700);
  contents.versions.push_back(contents.versions.empty() ? record : contents.versions.back() + record);
  const auto appender = co_await filesystem_.open_appender(kAppended);
  (void)co_await appender->append(Bytes::of(record));
  co_await appender->sync();
  co_await appender->close();
  ++contents.acknowledged;
}

std::string LedgerWriter::any_bytes(std::size_t size) {
  std::string bytes(size, '\0');
  for (char& one : bytes) one = static_cast<char>(random_.between(1, 255));
  return bytes;
}

}  // namespace gfs::sim::matrix
