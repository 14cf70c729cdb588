#include "tests/sim/workload/pack_work.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>

namespace gfs::sim {

std::string PackWork::any_bytes(std::uint64_t most) {
  std::string bytes(choices_.below(most + 1), '\0');
  for (char& one : bytes) one = static_cast<char>(choices_.between(1, 255));
  return bytes;
}

Task<> PackWork::one_tree() {
  const std::string folder = fmt::format("/packs/t{}", ++shared_.last_tree);
  const Instant began = world_.now();
  struct Step {
    PackWork& work;
    Instant began = work.running_time();
    ~Step() { work.longest_step_ = std::max(work.longest_step_, work.running_time() - began); }
  };
  {
    const Step step{*this};
    co_await filesystem_.make_directory(folder, true);
  }
  Files files;
  for (std::uint64_t left = choices_.between(3, 12); left > 0 && !shared_.stopping; --left) {
    const Step step{*this};
    const std::uint64_t kind = files.empty() ? 0 : choices_.below(10);
    if (kind < 2) co_await store(folder, &files);
    if (shared_.history.last_loss >= began) co_return;
    if (files.empty()) continue;
    auto one = std::next(files.begin(), static_cast<std::ptrdiff_t>(choices_.below(files.size())));
    if (kind >= 2 && kind < 4) co_await change(one->first, &one->second);
    if (kind >= 4 && kind < 7) co_await look(one->first, one->second);
    if (kind == 7 && shared_.plan.snapshots > 0) {
      std::string copy = fmt::format("{}/c{}", folder, left);
      (void)co_await filesystem_.create_snapshot(one->first, copy);
      std::string same = one->second;
      files.emplace(std::move(copy), std::move(same));
    }
    if (kind > 7) {
      std::string gone = one->first;
      files.erase(one);
      (void)co_await filesystem_.remove_now(std::move(gone));
    }
  }
  // Gives the master time to move the remaining files out of their packs.
  if (!shared_.stopping && choices_.chance(0.1)) co_await world_.sleep(12s);
  for (const auto& [path, content] : files) {
    if (shared_.history.last_loss >= began) co_return;
    const Step step{*this};
    co_await look(path, content);
  }
}

Task<> PackWork::lasting_files(std::string directory) {
  constexpr std::size_t kRemembered = 12;
  if (lasting_.empty()) co_await filesystem_.make_directory(directory, true);
  std::vector<client::Filesystem::SmallFile> files;
  for (std::uint64_t left = choices_.between(1, 4); left > 0; --left) {
    files.push_back({fmt::format("{}/f{:08}", directory, ++shared_.last_tree),
                     Bytes::of(any_bytes(choices_.chance(0.3) ? 100'000 : 3000) + "x"),
                     {}});
  }
  std::vector<Result<>> results = co_await store_separately(files);
  for (std::size_t i = 0; i < files.size(); ++i) {
    if (results[i]) lasting_.emplace(files[i].path, files[i].bytes.view());
    if (!results[i] && results[i].error().code == Code::already_exists)
      shared_.history.found("names", files[i].path + " was stored twice");
  }
  for (Result<>& result : results) co_await std::move(result);
  while (lasting_.size() > kRemembered) {
    const auto oldest = lasting_.extract(lasting_.begin());
    co_await look(oldest.key(), oldest.mapped(), true);
    (void)co_await filesystem_.remove_now(oldest.key());
  }
  const auto one = std::next(lasting_.begin(), static_cast<std::ptrdiff_t>(choices_.below(lasting_.size())));
  co_await look(one->first, one->second, true);
}

Task<> PackWork::store_alone(client::Filesystem::SmallFile file, bool streamed) {
  if (streamed) {
    std::shared_ptr<client::File> stream = co_await filesystem_.begin_file(file.path);
    co_await stream->append(file.bytes.slice(0, file.bytes.size() / 2));
    co_await stream->append(file.bytes.slice(file.bytes.size() / 2, file.bytes.size()));
    (void)co_await filesystem_.finish_file(stream, file.path, file.how);
    co_return;
  }
  std::vector<client::Filesystem::SmallFile> one{std::move(file)};
  std::vector<Result<>> stored = co_await filesystem_.store_small(std::move(one));
  co_await std::move(stored.front());
}

Task<std::vector<Result<>>> PackWork::store_separately(std::vector<client::Filesystem::SmallFile> files) {
  std::vector<Task<>> stores;
  stores.reserve(files.size());
  for (auto& file : files) stores.push_back(store_alone(std::move(file), choices_.chance(0.3)));
  co_return co_await all_of(std::move(stores));
}

Task<> PackWork::store(std::string folder, Files* files) {
  std::vector<client::Filesystem::SmallFile> all;
  Files stored;
  for (std::uint64_t left = choices_.between(2, 28); left > 0; --left) {
    std::string path = fmt::format("{}/f{}", folder, choices_.below(30));
    if (stored.contains(path)) continue;
    std::string content = any_bytes(choices_.chance(0.3) ? 70'000 : 300);
    all.push_back({path, Bytes::of(content), {.replace = files->contains(path) || choices_.chance(0.9)}});
    stored.emplace(std::move(path), std::move(content));
  }
  for (const auto& [path, content] : stored) files->erase(path);  // until the outcome is known
  const std::vector<client::Filesystem::SmallFile> asked = all;
  Task<std::vector<Result<>>> storing =
      choices_.chance(0.5) ? store_separately(std::move(all)) : filesystem_.store_small(std::move(all));
  const std::vector<Result<>> results = co_await std::move(storing);
  for (std::size_t i = 0; i < results.size(); ++i) {
    if (results[i]) (*files)[asked[i].path] = stored[asked[i].path];
    // The store may still take effect, so abandon this tree.
    if (!results[i] && results[i].error().outcome() == Outcome::may_have_happened)
      co_await fail(Error(results[i].error()));
  }
}

Task<> PackWork::change(std::string path, std::string* content) {
  const std::uint64_t offset = choices_.below(content->size() + 10);
  const std::string bytes = any_bytes(100) + "x";
  if (choices_.chance(0.3)) {
    std::shared_ptr<client::Appender> appender = co_await filesystem_.open_appender(path);
    (void)co_await appender->append(Bytes::of(bytes));
    co_await appender->close();
    *content += bytes;
    co_return;
  }
  std::shared_ptr<client::File> file = co_await filesystem_.open(path, client::Filesystem::Open::write);
  co_await file->write(offset, Bytes::of(bytes));
  co_await file->close();
  content->resize(std::max(content->size(), offset + bytes.size()));
  content->replace(offset, bytes.size(), bytes);
}

Task<> PackWork::look(std::string path, std::string wanted, bool lasting) {
  const Instant began = world_.now();
  Result<std::shared_ptr<client::File>> opened =
      co_await filesystem_.open(path, client::Filesystem::Open::read).outcome();
  if (lasting && !opened && opened.error().code == Code::not_found)
    shared_.history.found("durability", path + " was stored, and does not exist");
  const std::shared_ptr<client::File> file = co_await std::move(opened);
  const Bytes got = co_await file->read(0, wanted.size() + 100);
  if ((!lasting && shared_.history.last_loss >= began) || got.view() == wanted) co_return;
  const auto differs = std::mismatch(wanted.begin(), wanted.end(), got.view().begin(), got.view().end());
  shared_.history.found("durability", fmt::format("{} of {} bytes{}: {} were read, not {}, and differ from byte {} on",
                                                  path, file->size(), file->info().packed ? " in a pack" : "",
                                                  got.size(), wanted.size(), differs.first - wanted.begin()));
}

}  // namespace gfs::sim
