// Filesystem: small files. Several at once get a pack of their own (bus/messages/client/pack.h), and a single one goes to
// an open pack (PackWriter).
#include <algorithm>
#include <set>
#include <string_view>
#include <utility>

#include "base/probe.h"
#include "bus/messages/client/pack.h"
#include "client_cli/client/filesystem_parts.h"
#include "client_cli/client/io/open_file.h"

namespace gfs::client {

namespace {

constexpr std::uint64_t kPiece = 1 << 20;
constexpr std::size_t kConcurrentStores = 16;  // files that are stored one by one

using SmallFile = Filesystem::SmallFile;
static_assert(Filesystem::kSmallFile == PackWriter::kSmallMax);

// Such files are not worth a pack of their own, and can be stored concurrently.
bool are_few_and_distinct(const std::vector<SmallFile>& files) {
  if (files.size() > kConcurrentStores) return false;
  std::set<std::string_view> paths;
  return std::ranges::all_of(files, [&paths](const SmallFile& file) { return paths.insert(file.path).second; });
}

// The bytes of all files, in pieces that are appended to the pack.
std::vector<Bytes> pieces_of(const std::vector<SmallFile>& files, const std::vector<std::size_t>& which) {
  std::vector<Bytes> pieces;
  std::string piece;
  for (std::size_t i : which) {
    if (piece.size() + files[i].bytes.size() > kPiece) pieces.push_back(Bytes::of(std::exchange(piece, {})));
    piece += files[i].bytes.view();
  }
  if (!piece.empty()) pieces.push_back(Bytes::of(std::move(piece)));
  return pieces;
}

// Places the pack in the common ancestor of its files. A key that is limited to some of the files must not be able to
// read the others through the pack.
std::string path_of_pack(const std::vector<Filesystem::SmallFile>& files, const std::vector<std::size_t>& which) {
  std::string path = files[which.front()].path;
  for (std::size_t i : which) {
    while (!path.empty() && !files[i].path.starts_with(path + "/")) path.resize(path.rfind('/'));
  }
  return path + "/.gfs-pack";  // never appears, but must not be the name of a directory
}

}  // namespace

Task<std::optional<FileInfo>> Filesystem::Parts::finish_in_pack(OpenFile& file, std::string path,
                                                                Filesystem::Finish how) {
  if (!file.held().is_whole_file()) co_return std::nullopt;
  const bool repeat = file.note_offered();
  bus::StoreFile ask{path, how.replace, how.attributes, file.info().inode};
  Bytes content = Bytes::of(file.held().content());
  std::optional<FileInfo> stored = co_await packs.store(std::move(ask), file.info().replicas, std::move(content));
  if (stored || !repeat) co_return stored;
  // The earlier call may have stored the file, and then its bytes must not be written over later changes.
  const FileInfo now = co_await file.stat();
  if (now.packed || now.chunks > 0) co_await fail(Code::not_found, "{}: the upload is already complete", path);
  co_return std::nullopt;
}

Task<> Filesystem::Parts::store_one(Filesystem& filesystem, SmallFile file) {
  bus::StoreFile ask{file.path, file.how.replace, file.how.attributes};
  if (co_await packs.store(std::move(ask), 0, file.bytes)) co_return;
  std::shared_ptr<File> target = co_await filesystem.begin_file(file.path);
  static_cast<OpenFile&>(*target).hold_nothing();
  Result<> stored = co_await target->append(std::move(file.bytes)).outcome();
  if (stored) {
    Result<FileInfo> finished = co_await filesystem.finish_file(target, std::move(file.path), file.how).outcome();
    if (!finished) stored = fail(std::move(finished).error());
  }
  if (!stored) (void)co_await filesystem.drop_file(std::move(target)).outcome();
  co_await std::move(stored);
}

Task<> Filesystem::Parts::store_each(Filesystem& filesystem, const std::vector<SmallFile>& files,
                                     const std::vector<std::size_t>& which, std::vector<Result<>>& results) {
  for (std::size_t first = 0; first < which.size(); first += kConcurrentStores) {
    std::vector<Task<>> some;
    for (std::size_t i = first; i < std::min(first + kConcurrentStores, which.size()); ++i)
      some.push_back(store_one(filesystem, files[which[i]]));
    std::vector<Result<>> done = co_await all_of(std::move(some));
    for (std::size_t i = 0; i < done.size(); ++i) results[which[first + i]] = done[i];
    // Each further batch would wait for the cluster just as long.
    if (std::ranges::any_of(done, [](const Result<>& one) { return one || !is_temporary(one.error().code); })) continue;
    const Error& cause = done.front().error();
    const Code code = cause.outcome() == Outcome::may_have_happened ? Code::unavailable : cause.code;
    for (std::size_t i = first + done.size(); i < which.size(); ++i)
      results[which[i]] =
          fail(code, "{} was not stored, because the files before it failed: {}", files[which[i]].path, cause.message);
    break;
  }
}

// Creates the files of a pack, and continues after a refused file. Returns false if they must be stored separately.
Task<bool> Filesystem::Parts::name_packed(InodeId pack, const std::vector<SmallFile>& files,
                                          const std::vector<std::size_t>& which, std::vector<Result<>>& results) {
  std::vector<bus::FinishPack::File> all;
  std::uint64_t offset = 0;
  for (std::size_t i : which) {
    const SmallFile& file = files[i];
    all.push_back({file.path, offset, file.bytes.size(), file.how.replace, file.how.attributes});
    offset += file.bytes.size();
  }
  for (std::size_t next = 0; next < all.size();) {
    bus::FinishPack ask{pack, {all.begin() + static_cast<std::ptrdiff_t>(next), all.end()}};
    std::string what = fmt::format("naming {} files from {} on", all.size() - next, all[next].path);
    Result<bus::FinishPack::Reply> reply =
        co_await context.master.change_aside(std::move(ask), std::move(what), context.deadline()).outcome();
    // The master cannot take the pack now, or the paths are too long for one request.
    const Code code = reply ? Code::ok : reply.error().code;
    const bool one_by_one = code == Code::unavailable || code == Code::too_large;
    if (one_by_one && next == 0) co_return false;
    if (!reply) {
      for (; next < all.size(); ++next) results[which[next]] = fail(Error(reply.error()));
      break;
    }
    next += reply->done;
    if (reply->code == 0 || next >= all.size()) break;
    results[which[next++]] = fail(Error{static_cast<Code>(reply->code), reply->text, {}});
  }
  co_return true;
}

Task<std::vector<Result<>>> Filesystem::store_small(std::vector<SmallFile> files) {
  if (files.size() > kStoredAtOnce)
    co_await fail(Code::invalid_argument, "{} files: at most {} can be stored at once", files.size(), kStoredAtOnce);
  std::vector<Result<>> results(files.size());
  co_await parts_->context.master.connect("storing small files", parts_->context.deadline());
  std::vector<std::size_t> packed, others;
  std::uint64_t size = 0;
  for (std::size_t i = 0; i < files.size(); ++i) {
    const bool fits = files[i].bytes.size() <= kSmallFile && size + files[i].bytes.size() <= chunk_size();
    (fits ? packed : others).push_back(i);
    if (fits) size += files[i].bytes.size();
  }
  const bool few = parts_->packs.in_use() && size <= kSmallFile && are_few_and_distinct(files);
  if (packed.size() > 1 && size > 0 && !few) {
    std::string path = path_of_pack(files, packed);
    Result<std::shared_ptr<File>> pack = co_await begin_file(std::move(path)).outcome();
    Result<> written = pack ? Result<>() : fail(Error(pack.error()));
    for (Bytes& piece : pieces_of(files, packed)) {
      if (written) written = co_await (*pack)->append(std::move(piece)).outcome();
    }
    bool named = false;
    if (written) {
      auto* const open = static_cast<OpenFile*>(pack->get());
      Result<OpenFile::Forced> forced = co_await open->force().outcome();
      if (forced) named = co_await parts_->name_packed(open->info().inode, files, packed, results);
      if (forced && named) open->finished(*forced);
    }
    const bool any = std::ranges::any_of(packed, [&](std::size_t i) { return results[i].has_value(); });
    if (pack && !(named && any)) (void)co_await drop_file(*pack).outcome();
    if (!named) PROBE("small files are stored one by one");
    // The master does not follow links, so files behind one are stored one by one.
    const auto is_final = [&](std::size_t i) { return results[i] || results[i].error().code != Code::not_a_directory; };
    if (named) std::erase_if(packed, is_final);
  }
  others.insert(others.end(), packed.begin(), packed.end());
  co_await parts_->store_each(*this, files, others, results);
  co_return results;
}

}  // namespace gfs::client
