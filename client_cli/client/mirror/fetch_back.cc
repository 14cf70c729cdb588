#include "client_cli/client/mirror/fetch_back.h"

#include <algorithm>
#include <ranges>

#include "client_cli/client/log_copy.h"
#include "client_cli/client/mirror/database_copy.h"
#include "client_cli/client/mirror/log_layout.h"
#include "client_cli/client/transfer/jobs.h"
#include "client_cli/client/transfer/target/cluster_target.h"

namespace gfs::mirror {

namespace {

constexpr std::uint64_t kFetchedAtOnce = 1 << 20;

class FetchBack {
 public:
  FetchBack(const Options& options, Filesystem& source, Target& target, Totals& totals)
      : options_(options),
        source_(source, options.source),
        into_(transfer::cluster_target(source, options.source)),
        from_(target),
        totals_(totals) {}

  Task<> run() {
    if (!co_await from_.find(kMarkerName))
      co_await fail(Code::not_found, "{} is not the target of a mirror", options_.target);
    if (co_await from_.find(kNextName)) {
      co_await fail(Code::refused,
                    "the update of a database was interrupted; first move the files in {} to their places", kNextName);
    }
    co_await into_->prepare();
    co_await into_->make_directory({kPartsName});
    std::string after;
    for (bool more = true; more; more = !after.empty()) {
      Page page = co_await from_.list("", after);
      std::erase_if(page.entries,
                    [](const Entry& entry) { return is_reserved(entry.name) || entry.name == kLostAndFound; });
      co_await fetch_page(std::move(page.entries));
      after = std::move(page.next);
    }
    co_await into_->discard(kPartsName);
    for (const std::string& name : {kKeptName, kOpenName}) {
      if (co_await from_.find(name))
        options_.warn(fmt::format("{} of the target has {} further versions, which were not fetched", name,
                                  co_await from_.count_files(name)));
    }
  }

 private:
  Task<> fetch_page(std::vector<Entry> entries) {
    std::optional<Error> outage;
    const auto fetch_one = [&](std::size_t number, bool directories) -> Task<> {
      if (outage || entries[number].is_directory() != directories) co_return;
      Result<> done = co_await fetch(entries[number]).outcome();
      if (done) co_return;
      if (client::is_temporary(done.error().code) && !co_await source_.find("").outcome()) outage = done.error();
      options_.warn(fmt::format("cannot fetch {}: {}", source_.path(entries[number].name), done.error().message));
      ++totals_.failed;
    };
    co_await transfer::for_each(entries.size(), 1, [&](std::size_t number) { return fetch_one(number, true); });
    co_await transfer::for_each(entries.size(), transfer::kInFlight,
                                [&](std::size_t number) { return fetch_one(number, false); });
    if (outage) co_await fail(*std::move(outage));
  }

  Task<> fetch(Entry copy) {
    const std::optional<Entry> present = co_await source_.find(copy.name);
    if (!copy.special.empty()) co_return;
    if (present && present->type != copy.type)
      co_await fail(Code::already_exists, "the source has an entry of another type");
    if (copy.is_directory()) {
      if (present) co_return;
      co_await into_->make_directory({copy.name});
      co_return co_await describe(copy.name, copy);
    }
    if (copy.type == FileType::link) {
      if (!present || (is_newer(copy, present) && present->target != copy.target))
        co_await into_->make_link(copy, true);
      co_return;
    }
    if (const std::optional<std::string> main = main_file_of(copy.name); main && co_await is_database(*main)) co_return;
    if (co_await is_database(copy.name)) co_return co_await fetch_database(std::move(copy));
    if (!is_newer(copy, present)) co_return;
    // A file that cannot be read now may have more than its copy.
    const Result<bool> contained = present ? co_await is_contained(copy).outcome() : false;
    if (!contained) {
      co_await fail(contained.error().code,
                    "it cannot be compared ({}); if its data is lost, remove it and fetch again",
                    contained.error().message);
    }
    if (!*contained) co_await fetch_file(std::move(copy));
  }

  static bool is_newer(const Entry& copy, const std::optional<Entry>& present) {
    return !present || copy.attributes.mtime_ms > present->attributes.mtime_ms;
  }

  // A restored file has its old time, even if its servers have the newest bytes.
  Task<bool> is_contained(Entry copy) {
    const std::unique_ptr<ClusterFile> file = co_await source_.open(copy.name);
    if (!file) co_return false;
    if (file->info().appends)
      co_return co_await is_start_of(from_, copy.name, *file, co_await LogLayout::of(from_, *file), true);
    const std::unique_ptr<Content> content = co_await from_.open(copy.name, false);
    if (file->size() != content->size() || file->info().size != content->size()) co_return false;
    co_return !file->info().incomplete && co_await same_bytes(*file, *content, file->size(), file->chunk_size());
  }

  Task<bool> is_database(std::string name) {
    const std::optional<Entry> main = co_await from_.find(name);
    if (!main || !main->is_plain_file() || main->begin > 0) co_return false;
    const std::unique_ptr<Content> content = co_await from_.open(name, false);
    if (has_database_header((co_await content->read(0, kDatabaseHeader)).view())) co_return true;
    if (!main->incomplete) co_return false;
    for (const std::string& companion : companions_of(name)) {
      const std::optional<Entry> there = co_await from_.find(companion);
      if (!there || !there->is_plain_file()) continue;
      const std::unique_ptr<Content> log = co_await from_.open(companion, false);
      if (has_database_header((co_await log->read(0, kDatabaseHeader)).view())) co_return true;
    }
    co_return false;
  }

  // Returns nothing if the file is not an SQLite database.
  static Task<std::optional<std::uint32_t>> change_counter(Content& database) {
    constexpr std::size_t kOffset = 24, kEnd = 28;
    const Bytes header = co_await database.read(0, kEnd);
    if (header.size() < kEnd || !header.view().starts_with("SQLite format 3")) co_return std::nullopt;
    std::uint32_t counter = 0;
    for (const char byte : header.view().substr(kOffset)) counter = counter << 8 | static_cast<unsigned char>(byte);
    co_return counter;
  }

  // Whether a copy without a journal has committed the transaction that the source would roll back, for example after
  // a fetch from another mirror. SQLite commits by removing the journal, which makes no file newer.
  Task<bool> completes_transaction(Entry main) {
    const std::optional<Entry> journal = co_await source_.find(main.name + "-journal");
    const std::unique_ptr<ClusterFile> present = co_await source_.open(main.name);
    if (!journal || !present) co_return false;
    const std::unique_ptr<Content> copy = co_await from_.open(main.name, false);
    const std::optional<std::uint32_t> ours = co_await change_counter(*present);
    const std::optional<std::uint32_t> theirs = co_await change_counter(*copy);
    co_return ours.has_value() && (theirs == ours || theirs == *ours + 1);
  }

  // The main file is missing while its companions change, so an interrupted fetch leaves no mixture, and is repeated.
  Task<> fetch_database(Entry main) {
    std::vector<Entry> copies{main};
    std::vector<std::string> outdated;
    WallMs newest = INT64_MIN;
    std::vector<std::string> names = companions_of(main.name);
    names.insert(names.begin(), main.name);
    for (const std::string& name : names) {
      const std::optional<Entry> present = co_await source_.find(name), copy = co_await from_.find(name);
      if (present && present->is_plain_file()) outdated.push_back(name);
      if (!is_copied_companion(name)) continue;
      if (present) newest = std::max(newest, present->attributes.mtime_ms);
      if (name != main.name && copy && copy->is_plain_file()) copies.push_back(*copy);
    }
    const auto is_later = [newest](const Entry& copy) { return copy.attributes.mtime_ms > newest; };
    if (!outdated.empty() && outdated.front() == main.name && std::ranges::none_of(copies, is_later)) {
      if (copies.size() > 1 || (co_await completes_transaction(main).outcome()) != true) co_return;
    }
    for (const std::string& name : outdated) co_await into_->remove(name);
    for (const Entry& copy : copies | std::views::reverse) co_await fetch_file(copy);
  }

  Task<> fetch_file(Entry copy) {
    const std::unique_ptr<Content> content = co_await from_.open(copy.name, false);
    if (content->size() <= Filesystem::kSmallFile && !copy.log && !copy.incomplete && !copy.has_xattrs) {
      std::vector<Filesystem::SmallFile> one{
          {copy.name, co_await content->read(0, content->size()), {true, copy.attributes}}};
      co_await std::move((co_await into_->store(std::move(one))).front());
    } else {
      const std::string part = part_name(copy.name);
      co_await into_->discard(part);
      co_await (copy.log ? write_log(static_cast<ClusterFile&>(*content), part) : write_bytes(*content, part));
      co_await describe(part, copy);
      co_await into_->replace(part, copy.name, {.incomplete = copy.incomplete && !copy.log});
    }
    ++totals_.files;
    totals_.bytes += content->size() - content->begin();
  }

  Task<> write_bytes(Content& copy, std::string part) {
    const std::unique_ptr<Content> file = co_await into_->open(std::move(part), true);
    for (std::uint64_t at = 0; at < copy.size(); at += kFetchedAtOnce) {
      Bytes bytes = co_await copy.read(at, kFetchedAtOnce);
      if (at + kFetchedAtOnce >= copy.size() || !transfer::is_zero(bytes.view()))
        co_await file->write(at, std::move(bytes));
    }
    co_await file->sync();
  }

  Task<> write_log(ClusterFile& copy, std::string part) {
    const std::unique_ptr<transfer::LogSink> log = co_await into_->open_log(std::move(part));
    while (true) {
      client::Written piece = co_await client::read_log(copy.file(), log->end());
      if (piece.bytes.empty()) break;
      co_await log->append(piece.offset, std::move(piece.bytes));
    }
    co_await log->sync();
  }

  // Gives an entry of the source the attributes of a copy.
  Task<> describe(std::string name, Entry copy) {
    for (auto& [key, value] : copy.has_xattrs ? co_await from_.xattrs(copy.name) : transfer::Xattrs())
      co_await into_->set_xattr(name, key, value);
    copy.name = std::move(name);
    co_await into_->set_attributes(std::move(copy));
  }

  const Options& options_;
  ClusterTree source_;
  const std::unique_ptr<Target> into_;
  Target& from_;
  Totals& totals_;
};

}  // namespace

Task<> fetch_back(const Options& options, Filesystem& source, Target& target, Totals& totals) {
  const Target::Identity identity = co_await target.identify();
  (void)co_await source.exists(options.source);  // the first reply has the chunk size
  if (identity.chunk_size != 0 && identity.chunk_size != source.chunk_size())
    co_await fail(Code::invalid_argument, "the clusters have different chunk sizes");
  FetchBack fetch(options, source, target, totals);
  co_await fetch.run();
}

}  // namespace gfs::mirror
