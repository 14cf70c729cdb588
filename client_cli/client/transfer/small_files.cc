#include "client_cli/client/transfer/small_files.h"

#include <utility>

#include "client_cli/client/transfer/local/local_files.h"

namespace gfs::transfer {

Result<SmallSource> read_small(const Step& step, bool replace) {
  Result<LocalSource> source = LocalSource::open(step.from, step.node.name.empty());
  if (!source) return fail(std::move(source));
  std::string all;
  while (all.size() <= Filesystem::kSmallFile) {
    Result<std::string> piece = source->read();
    if (!piece) return fail(std::move(piece));
    if (piece->empty()) break;
    all += *piece;
  }
  SmallSource small{{step.to, Bytes::of(std::move(all)), {replace, source->attributes()}}, {}};
  if (source->changed()) small.doubt = fmt::format("{} {}", step.from, kChangedWhileRead);
  return small;
}

Task<Moved> upload_small(Target& target, ProgressSink& progress, std::vector<Step> steps, bool replace) {
  Moved moved{.files = 0};
  std::vector<Filesystem::SmallFile> files;
  std::vector<std::uint64_t> sizes;
  std::vector<std::string> doubts;
  for (const Step& step : steps) {
    Result<SmallSource> small = read_small(step, replace);
    if (!small) {
      if (small.error().code == Code::cancelled) co_await fail(std::move(small));
      moved.failures.push_back(std::move(small).error());
      continue;
    }
    sizes.push_back(small->file.bytes.size());
    doubts.push_back(std::move(small->doubt));
    files.push_back(std::move(small->file));
  }
  if (files.empty()) co_return moved;
  std::vector<Result<>> stored = co_await target.store(std::move(files));
  for (std::size_t i = 0; i < stored.size(); ++i) {
    progress.add(sizes[i]);
    progress.add_file();
    if (!stored[i]) {
      moved.failures.push_back(std::move(stored[i]).error());
      continue;
    }
    ++moved.files;
    moved.bytes += sizes[i];
    if (!doubts[i].empty())
      moved.failures.push_back({Code::conflict, std::move(doubts[i]), {{"this machine", "the file changed"}}});
  }
  co_return moved;
}

}  // namespace gfs::transfer
