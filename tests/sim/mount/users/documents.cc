#include "tests/sim/mount/users/documents.h"

#include "tests/sim/mount/users/numbers.h"

namespace gfs::sim::mounts {

Task<> Documents::create() {
  co_await scene_.client().make_directory(in_cluster("documents"));
  for (int i = 0; i < 2 * (kMounts + 1); ++i) {
    const std::size_t size = random_.chance(0.1) ? 270'000 : kNumberSize * random_.between(1, 1500);
    documents_.push_back({fmt::format("documents/{}", i), i % 2 == 0, size});
  }
  std::vector<Task<>> puts;
  for (Document& document : documents_) puts.push_back(put(document));
  for (Result<>& done : co_await all_of(std::move(puts))) co_await std::move(done);
}

Task<> Documents::round(MountProcess& process) {
  if (random_.chance(0.3)) co_return co_await write(process, owned_by(process.number));
  const Document before = random_.pick(documents_);
  process.note("read " + before.path);
  if (before.in_place && random_.chance(0.2)) {
    // This one may be stale for a moment. It fills the cache, which is checked at the end.
    if (!process.kept_open.contains(before.path))
      process.kept_open.emplace(before.path, co_await process.calls.open(before.path, Access::read));
    (void)co_await process.kept_open.at(before.path)->read_all();
  } else {
    co_await read(process, before);
  }
}

Task<> Documents::read(MountProcess& process, Document before) {
  check(process.host, before, co_await process.calls.read_file(before.path));
}

Task<> Documents::race(const Mounts& mounts) {
  Document& replaced = documents_.back();
  co_await put(replaced);
  for (const std::unique_ptr<MountProcess>& process : mounts) {
    if (!process) continue;
    process->calls.delay_opens(random_.jitter(400ms));
    process->run_once(read(*process, replaced));
  }
}

Task<> Documents::write(MountProcess& process, Document& document) {
  const std::uint64_t version = ++document.begun;
  process.note(fmt::format("write version {} of {}", version, document.path));
  const std::string path = document.in_place ? document.path : fmt::format("{}.{}", document.path, version);
  const OpenFile file = co_await process.calls.open(path, document.in_place ? Access::write : Access::create_new);
  co_await file->write(0, repeated(version, document.size));
  co_await file->close();
  if (!document.in_place) co_await process.calls.rename(path, document.path, mount::RenameMode::replace);
  document.closed = version;
}

Task<> Documents::client_round() {
  if (random_.chance(0.4)) {
    const Document before = random_.pick(documents_);
    check("the ordinary client", before, co_await scene_.read_file(before.path));
    co_return;
  }
  Document& document = owned_by(kMounts);
  if (!document.in_place) co_return co_await put(document);
  const std::uint64_t version = ++document.begun;
  scene_.note("client", fmt::format("write version {} of {}", version, document.path));
  const std::shared_ptr<client::File> file =
      co_await scene_.client().open(in_cluster(document.path), client::Filesystem::Open::write);
  co_await file->write(0, Bytes::of(repeated(version, document.size)));
  co_await file->close();
  document.closed = version;
}

Task<> Documents::put(Document& document) {
  const std::uint64_t version = ++document.begun;
  const std::shared_ptr<client::File> file = co_await scene_.client().begin_file(in_cluster(document.path));
  co_await file->append(Bytes::of(repeated(version, document.size)));
  co_await scene_.client().finish_file(file, in_cluster(document.path), {.replace = true});
  document.closed = version;
}

Task<> Documents::snapshot_round() {
  const Document before = random_.pick(documents_);
  const std::string name = fmt::format("s{}", ++snapshots_);
  scene_.note("client", "snapshot " + name);
  (void)co_await scene_.client().create_snapshot(kTop, name);
  const std::shared_ptr<client::File> file = co_await scene_.client().open(
      fmt::format("/.snapshots/{}/{}", name, before.path), client::Filesystem::Open::read);
  check("snapshot " + name, before, (co_await file->read(0, before.size + 1)).view());
  if (random_.chance(0.7)) (void)co_await scene_.client().remove_snapshot(name);
}

void Documents::check(const std::string& reader, const Document& document, std::string_view content) {
  ++reads_;
  const auto wrong = [&](const std::string& what) {
    scene_.found("caches", fmt::format("{} opens {} after version {} was closed, and reads {}", reader, document.path,
                                       document.closed, what));
  };
  if (content.size() != document.size) return wrong(fmt::format("{} of its {} bytes", content.size(), document.size));
  for (std::size_t offset = 0; offset < content.size(); offset += kNumberSize) {
    const std::uint64_t version = number_in(content.substr(offset));
    if (version < document.closed || (!document.in_place && version != number_in(content)))
      return wrong(fmt::format("version {} at byte {}", version, offset));
  }
}

}  // namespace gfs::sim::mounts
