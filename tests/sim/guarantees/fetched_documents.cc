#include "tests/sim/guarantees/fetched_documents.h"

#include <algorithm>

#include "base/probe.h"
#include "bus/files/fetch_names.h"
#include "client_cli/mirror/disk/mirror_disk.h"
#include "client_cli/mirror/fetch/fetch_back.h"
#include "client_cli/mirror/mirror.h"
#include "client_cli/transfer/paths.h"
#include "client_cli/transfer/target/cluster_tree.h"
#include "client_cli/transfer/target/disk_tree.h"
#include "tests/sim/guarantees/stage.h"

namespace gfs::sim::guarantees {

namespace {

using client::Filesystem;
using Document = std::map<std::string, std::string>;

const std::string kDocuments = "/documents", kRewritten = "rewritten", kInPlace = "written.db";
const std::array<std::string, 4> kDocumentNames{"fetched", kRewritten, "replaced.db", kInPlace};

// The number is also the change counter of a database.
Document document_of(const std::string& name, int version) {
  const std::string text = fmt::format("version {:06}", version);
  if (!name.ends_with(".db")) return {{"", text}};
  std::string header = std::string("SQLite format 3").append(17, '\0');
  header[26] = static_cast<char>(version >> 8);
  header[27] = static_cast<char>(version);
  return {{"", header + text}, {"-wal", text}};
}

std::string versions_in(const Document& document) {
  std::string text;
  for (const auto& [suffix, bytes] : document)
    text += fmt::format("[{} {}]", suffix, bytes.substr(bytes.size() - std::min<std::size_t>(bytes.size(), 6)));
  return text;
}

Task<Document> read_document(Filesystem& filesystem, std::string name) {
  Document found;
  for (const std::string suffix : {"", "-wal"}) {
    const std::string path = transfer::join(kDocuments, name + suffix);
    if (co_await filesystem.exists(path))
      found[suffix] = co_await read_rest(co_await filesystem.open(path, Filesystem::Open::read));
  }
  co_return found;
}

Task<> write_document(Filesystem& filesystem, std::string name, int version) {
  for (const auto& [suffix, bytes] : document_of(name, version)) {
    const std::string path = transfer::join(kDocuments, name + suffix);
    if (name == kInPlace) {
      const std::shared_ptr<client::File> file = co_await filesystem.open(path, Filesystem::Open::create);
      co_await file->write(0, Bytes::of(bytes));
      co_await file->close();
      continue;
    }
    std::vector<Filesystem::SmallFile> one{{path, Bytes::of(bytes), {true}}};
    one.front().how.attributes.mtime_ms = 100'000'000 - 10'000 * version;
    co_await std::move((co_await filesystem.store_small(std::move(one))).front());
  }
}

// Returns the versions under the name, beside it, and in the directory of kept versions.
Task<std::vector<Document>> all_versions(Filesystem& filesystem, std::string name) {
  std::vector<Document> found;
  transfer::ClusterTree tree(filesystem, kDocuments);
  for (auto pages = transfer::pages_of(tree); pages.more();) {
    for (const transfer::Entry& entry : co_await pages.next()) {
      const std::string_view base = transfer::base_name(entry.name);
      const bool is_beside = base.starts_with(name + ".restored-") && !base.ends_with("-wal");
      if (entry.is_plain_file() && (base == name || is_beside))
        found.push_back(co_await read_document(filesystem, entry.name));
    }
  }
  co_return found;
}

}  // namespace

// The mirror that has the last version also had the first, and may have been killed before it recorded its new position.
Task<> FetchedDocuments::write_and_mirror(Filesystem& filesystem) {
  const std::string key = "gfs.position";
  const std::size_t newer = random_.below(2);
  before_fetch_.clear();
  (void)co_await filesystem.make_directory(kDocuments, true);
  std::string position;
  for (const std::size_t number : {newer, 1 - newer, newer}) {
    co_await write(filesystem);
    co_await copy(filesystem, number);
    const auto copies = target(filesystem, number);
    if (position.empty()) position = (co_await copies->xattrs(mirror::kMarkerName))[key];
  }
  const auto copies = target(filesystem, newer);
  if (random_.chance(0.5)) co_await copies->set_xattr(mirror::kMarkerName, key, position);
  if (random_.chance(0.5)) co_await write(filesystem);
}

Task<std::vector<std::string>> FetchedDocuments::fetch(Filesystem& filesystem) {
  if ((co_await filesystem.cursors()).restoring) co_await fail(Code::unavailable, "the restore has not settled");
  if (before_fetch_.empty()) {
    co_await write_document(filesystem, kRewritten, ++version_);
    std::map<std::string, Contents> all;
    for (const std::string& name : kDocumentNames) all[name] = co_await read_document(filesystem, name);
    before_fetch_ = std::move(all);
  }
  const std::size_t first = random_.below(2);
  for (const std::size_t number : {first, 1 - first, random_.below(2)}) {
    mirror::Totals totals;
    const auto from = target(filesystem, number);
    const mirror::Options how = options(number);
    co_await mirror::fetch_back(how, filesystem, *from, totals);
    if (totals.failed > 0) co_await fail(Code::unavailable, "{} files were not fetched", totals.failed);
  }
  PROBE("databases were fetched from two mirrors");
  co_return co_await check(filesystem);
}

Task<> FetchedDocuments::remove_kept(Filesystem& filesystem) {
  for (const bus::FileInfo& entry : co_await filesystem.list(kDocuments)) {
    if (entry.path.ends_with(kFetchKeptName) || entry.path.contains(".restored-"))
      (void)co_await filesystem.remove(entry.path, true);
  }
  co_await filesystem.mute("GFS_FILES_IN_DOUBT", 1s);
}

Task<std::vector<std::string>> FetchedDocuments::check(Filesystem& filesystem) {
  std::vector<std::string> problems;
  for (const std::string& name : kDocumentNames) {
    const Contents &before = before_fetch_.at(name), named = co_await read_document(filesystem, name);
    const Contents newest = document_of(name, std::ranges::max(mirrored_));
    const bool may_stay = before.contains("") && before.at("") >= newest.at("");
    if (!(named == newest && name != kRewritten) && !(named == before && may_stay)) {
      problems.push_back(fmt::format("{} is {}, but the source had {} and a mirror {}", name, versions_in(named),
                                     versions_in(before), versions_in(newest)));
    }
    const std::vector<Contents> kept = co_await all_versions(filesystem, name);
    for (const Contents& wanted : {before, document_of(name, mirrored_[0]), document_of(name, mirrored_[1])}) {
      if (wanted.contains("") && std::ranges::find(kept, wanted) == kept.end())
        problems.push_back(fmt::format("the source has lost {} {}", name, versions_in(wanted)));
    }
  }
  const auto names_them = [](const auto& finding) { return finding.text.contains(kFetchKeptName); };
  if (std::ranges::none_of((co_await filesystem.diagnose()).findings, names_them))
    problems.emplace_back("health does not name the kept versions");
  co_return problems;
}

mirror::Options FetchedDocuments::options(std::size_t number) const {
  const std::string name = fmt::format("documents-{}", number);
  return {.name = name, .source = kDocuments, .target = name, .remove = true, .once = true, .warn = note_};
}

std::unique_ptr<transfer::Target> FetchedDocuments::target(Filesystem& filesystem, std::size_t number) const {
  auto tree = std::make_shared<mirror::MirrorDisk>(transfer::join(disk_, options(number).target));
  (void)tree->identify();
  return transfer::disk_target(filesystem.executor(), std::move(tree));
}

Task<> FetchedDocuments::write(Filesystem& filesystem) {
  ++version_;
  for (const std::string& name : kDocumentNames) co_await write_document(filesystem, name, version_);
}

// The first pass after a restore begins a hold, which the second pass confirms.
Task<> FetchedDocuments::copy(Filesystem& filesystem, std::size_t number) {
  Result<> copied;
  for (int pass = 0; pass < 2 && (pass == 0 || !copied); ++pass) {
    bus::SetCursor ask{.name = mirror::cursor_name(options(number).name), .from = bus::ReadFrom::cursor, .allow = true};
    (void)co_await filesystem.set_cursor(std::move(ask)).outcome();
    const auto into = target(filesystem, number);
    mirror::Mirror mirror(filesystem, *into, random_, options(number));
    copied = co_await mirror.run().outcome();
    if (mirror.totals().failed > 0) copied = fail(Code::unavailable, "some files were not copied");
  }
  co_await std::move(copied);
  mirrored_.at(number) = version_;
}

}  // namespace gfs::sim::guarantees
