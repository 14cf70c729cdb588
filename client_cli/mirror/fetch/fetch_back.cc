#include "client_cli/mirror/fetch/fetch_back.h"

#include <algorithm>
#include <map>
#include <ranges>
#include <set>

#include "base/mutant.h"
#include "bus/files/fetch_names.h"
#include "client_cli/client/log_copy.h"
#include "client_cli/client/operations/files_at_risk.h"
#include "client_cli/mirror/copy/database_copy.h"
#include "client_cli/mirror/fetch/version_choice.h"
#include "client_cli/transfer/bring_back.h"
#include "client_cli/transfer/jobs.h"
#include "client_cli/transfer/target/descriptions.h"
#include "client_cli/transfer/transfer.h"

namespace gfs::mirror {

namespace {

constexpr std::int64_t kKeep = bus::Attributes::kKeep;
constexpr std::size_t kSortedMax = 1 << 19;  // files, of about 100 bytes each

bool is_below_any(const std::string& name, const std::set<std::string>& directories) {
  for (std::string above = parent_name(name); !above.empty(); above = parent_name(above)) {
    if (directories.contains(above)) return true;
  }
  return false;
}

bool is_over_quota(const Result<>& done) { return !done && done.error().code == Code::quota_exceeded; }

// No quota refuses to cancel a recent removal. An older one is an ordinary undelete.
Task<> put_back(Filesystem& filesystem, InodeId item, std::string path) {
  if (!co_await filesystem.restore_trash(item, path, false, true).outcome())
    (void)co_await filesystem.restore_trash(item, std::move(path));
}

// Where the versions go that lose their names. They count against quotas, and leave the fetched directory when a file
// needs their room: for the root of the cluster, or else for the trash. Its functions take and return whole paths.
class KeptDirectory {
 public:
  KeptDirectory(const Options& options, Filesystem& filesystem, Target& cluster)
      : options_(options), filesystem_(filesystem), cluster_(cluster) {}

  Task<> begin() { number_ = co_await free_number(top_); }
  int number() const { return number_; }  // each fetch that keeps versions has one
  bool is_inside() const { return top_ == transfer::join(options_.source, kFetchKeptName); }
  bool is_used() const { return is_used_ || number_ > 1; }

  // The master reports the new directory in its health.
  Task<std::string> make_place(std::string name) {
    is_used_ = true;
    co_await make_parents(transfer::join(own(), name));
    co_return transfer::join(own(), name);
  }

  // After a quota has refused `copy`: returns the directory with that quota, if kept versions count against it, or else
  // "". The refusal does not name the directory in a field, so the policies above the entry must show it.
  Task<std::string> shared_quota(Entry copy) {
    std::string
        deepest;  // with a quota that has room for the entry, but perhaps not for the kept version's directories
    for (std::string above = transfer::join(options_.source, copy.name); is_used() && above != "/";) {
      above = transfer::parent_of(above);
      const Room room = co_await room_in(above, copy.is_directory() ? 0 : copy.size);
      const bool is_shared = is_at_or_below(transfer::parent_of(top_), above);
      if (room == Room::lacking) co_return is_shared ? above : "";
      if (room == Room::limited && is_shared && deepest.empty()) deepest = above;
    }
    co_return deepest;
  }

  // Returns false if the key or the root's quota forbids it. For both moves, no version may be on its way meanwhile.
  Task<bool> move_to_root() {
    co_await remove_if_empty();
    const std::string shared = transfer::join("/", kFetchKeptName);
    const int number = (co_await free_number(shared).outcome()).value_or(1);
    const std::string outside = fmt::format("{}/{}{}", shared, number, options_.source);
    Result<> made = co_await make_parents(outside).outcome();
    if (is_over_quota(made) || (!made && made.error().code == Code::not_allowed)) co_return false;
    co_await std::move(made);
    if (co_await cluster_.find(top_)) co_await cluster_.rename(top_, outside);
    options_.warn(fmt::format("a quota has no room for {}, so these versions are kept in {}", top_, outside));
    top_ = outside;
    co_return true;
  }

  // This fetch's versions stay in the trash only if `attempt` succeeds. Earlier fetches have promised that theirs stay.
  Task<> move_to_trash_for(std::function<Task<>()> attempt) {
    co_await remove_if_empty();
    if (!co_await cluster_.find(own()) || !co_await has_trash(own())) co_return co_await attempt();
    const InodeId item = (co_await filesystem_.remove(own(), true)).item;
    Result<> done = co_await attempt().outcome();
    if (done) co_return options_.warn("a quota has no room for " + own() + ", so it is in the trash until it expires");
    co_await remove_if_empty(false);
    co_await put_back(filesystem_, item, own());
    co_await std::move(done);
  }

  // What a directory's own quotas leave for one more entry of this size.
  enum class Room : std::uint8_t { unlimited, limited, lacking };
  Task<Room> room_in(std::string directory, std::uint64_t size) {
    const Result<bus::GetPolicy::Reply> policy = co_await filesystem_.policy(std::move(directory)).outcome();
    if (!policy && policy.error().code == Code::not_found) co_return Room::unlimited;
    if (!policy && policy.error().code == Code::not_allowed)
      co_return Room::limited;  // it is above the key's directory
    if (!policy) co_await fail(policy.error());
    const auto exceeds = [](std::int64_t quota, std::uint64_t wanted) {
      return quota >= 0 && wanted > static_cast<std::uint64_t>(quota);
    };
    const bus::Policy& own = policy->own;
    if (own.quota_files < 0 && own.quota_bytes < 0) co_return Room::unlimited;
    const bool lacks = exceeds(own.quota_files, policy->files + policy->directories + 1) ||
                       exceeds(own.quota_bytes, policy->bytes + size);
    co_return lacks ? Room::lacking : Room::limited;
  }

  Task<bool> has_trash(std::string directory) {
    co_return (co_await filesystem_.policy(directory)).effective.trash_ms != 0;
  }

  // A version that did not fit has left its directories.
  Task<> remove_if_empty(bool with_top = true) {
    for (const std::string& path : {own(), with_top ? outermost(top_) : own()}) {
      if (is_used() && co_await cluster_.find(path) && co_await cluster_.count_files(path) == 0)
        co_await cluster_.remove(path);
    }
  }

 private:
  std::string own() const { return fmt::format("{}/{}", top_, number_); }

  static std::string outermost(const std::string& path) {
    return path.substr(0, path.find(kFetchKeptName) + kFetchKeptName.size());
  }

  Task<int> free_number(std::string directory) {
    int number = 1;
    while (co_await cluster_.find(fmt::format("{}/{}", directory, number))) ++number;
    co_return number;
  }

  // The directory is private, because it lacks the modes of the files' parents.
  Task<> make_parents(std::string path) {
    co_await cluster_.make_directory({parent_name(path)});
    co_await cluster_.set_attributes({{.name = outermost(path), .attributes = {.mode = 0700}}});
  }

  const Options& options_;
  Filesystem& filesystem_;
  Target& cluster_;
  std::string top_ = transfer::join(options_.source, kFetchKeptName);
  int number_ = 1;
  bool is_used_ = false;
};

class FetchBack {
 public:
  FetchBack(const Options& options, Filesystem& source, Target& target, Totals& totals)
      : options_(options), filesystem_(source), from_(target), totals_(totals) {}

  Task<> run() {
    const std::optional<Entry> marker = co_await from_.find(kMarkerName);
    if (!marker) co_await fail(Code::not_found, "{} is not the target of a mirror", options_.target);
    of_mirror_ = marker.value_or(Entry()).attributes;
    if (co_await from_.find(kNextName)) {
      co_await fail(Code::refused,
                    "the update of a database was interrupted; first move the files in {} to their places", kNextName);
    }
    co_await restore_check_.run(filesystem_);
    into_->require_epoch(restore_check_.epoch());
    cluster_->require_epoch(restore_check_.epoch());
    co_await into_->prepare();
    co_await into_->make_directory({kPartsName});
    co_await history_.begin(from_);
    if (history_.standing(Origin::backup) == Standing::ahead) co_await name_moved_files();
    Result<bus::ListGroups::Reply> listed = co_await filesystem_.groups().outcome();
    if (listed) groups_ = std::move(listed->groups);
    includes_open_ = history_.restored_ms() != 0 && co_await from_.find(kOpenName);
    co_await kept_.begin();
    Page page;
    do {
      page = co_await from_.list("", page.next);
      for (const Page::Unreadable& one : page.unreadable) {
        if (one.name != kLostAndFound) note_failure("cannot fetch " + one.why);
      }
      std::erase_if(page.entries, [](const Entry& one) { return is_reserved(one.name) || one.name == kLostAndFound; });
      co_await fetch_page(std::move(page.entries), false);
      if (page.next.empty() || waiting_ >= kSortedMax) co_await fetch_limited();
    } while (!page.next.empty());
    co_await restore_check_.run(filesystem_);
    co_await into_->discard(kPartsName);
    co_await kept_.remove_if_empty();
    co_await name_unreadable_files();
    for (const std::string& name : {kKeptName, kOpenName}) {
      if ((name == kKeptName || !includes_open_) && co_await from_.find(name))
        options_.warn(fmt::format("{} of the target has {} further versions, which were not fetched", name,
                                  co_await from_.count_files(name)));
    }
  }

 private:
  using Winner = Verdict::Winner;
  struct Limited {
    WallMs written_ms = 0;
    std::string name;
    std::uint64_t bytes = 0;
    auto operator<=>(const Limited&) const = default;
  };

  void note_failure(const std::string& text) {
    options_.warn(text);
    ++totals_.failed;
  }

  Task<> name_moved_files() {
    std::string missing;
    for (auto pages = pages_of(source_); pages.more();) {
      for (const Entry& entry : co_await pages.next()) {
        if (is_reserved(entry.name) || main_file_of(entry.name) || !entry.special.empty()) continue;
        if (!missing.empty() && is_at_or_below(entry.name, missing)) continue;
        const auto copy = co_await from_.find(entry.name).outcome();  // the listing reports an error
        if (!copy || *copy || history_.standing(co_await history_.origin_of(entry)) != Standing::ahead) continue;
        missing = entry.name;
        options_.warn(fmt::format("keeping {}, which was moved or removed after the backup, or lost by the target",
                                  source_.path(missing)));
      }
    }
  }

  // Their sizes and times equal those of their copies. Only an operator knows whether their servers will return.
  Task<> name_unreadable_files() {
    client::FilesAtRisk files(options_.source, client::FilesAtRisk::Risk::unreadable);
    while (true) {
      const std::optional<bus::FileInfo> file = co_await files.next(filesystem_);
      if (!file) co_return;
      if (!co_await from_.find(std::string(transfer::below(options_.source, file->path)))) continue;
      note_failure(fmt::format("{} cannot be read; if its data is lost, remove it and fetch again", file->path));
    }
  }

  // A fetched file is a new one, so its jobs have new ids.
  void warn_of_groups(const std::string& name) {
    const std::string path = source_.path(name);
    std::erase_if(groups_, [&](const bus::ListGroups::Group& group) {
      if (group.path.empty() || !is_at_or_below(path, group.path)) return false;
      options_.warn(fmt::format("{} of {} gets new jobs for what is fetched there, and may store second results",
                                group.name.empty() ? "any consumer group" : "the consumer group " + group.name,
                                group.path));
      return true;
    });
  }

  // The operator may have removed it in order to fetch it.
  void warn_of_revival(const Entry& copy) {
    constexpr std::size_t kRevivedMax = 10'000;
    if (!history_.is_behind() || main_file_of(copy.name) || is_below_any(copy.name, revived_)) return;
    if (revived_.size() >= kRevivedMax) revived_.clear();  // that only causes more warnings
    if (copy.is_directory()) revived_.insert(copy.name);
    options_.warn(fmt::format("bringing back {}, which was moved or removed after this mirror had copied it",
                              source_.path(copy.name)));
  }

  // Returns whether a size limit applies, so that the file waits for fetch_limited().
  Task<bool> defer_if_limited(Entry copy) {
    const std::string holder = co_await limits_.holder_of(source_.path(parent_name(copy.name)));
    if (holder.empty()) co_return false;
    Limited file{order_of(copy), copy.name};
    for (const Entry& one : (co_await copy_of(copy)).files)
      file = {std::max(file.written_ms, order_of(one)), copy.name, file.bytes + one.size - one.begin};
    limited_[holder].push_back(std::move(file));
    ++waiting_;
    co_return true;
  }

  // The newest come first, so that no file is fetched only to be displaced by the next.
  Task<> fetch_limited() {
    waiting_ = 0;
    for (auto& [holder, files] : std::exchange(limited_, {})) {
      std::ranges::sort(files, std::greater());
      for (auto file = files.begin(); file != files.end();) {
        std::vector<Entry> batch;
        for (std::uint64_t bytes = 0; file != files.end() && batch.size() < transfer::kInFlight; ++file) {
          const bus::CheckFit ask{source_.path(file->name), bytes + file->bytes, file->written_ms};
          if (const std::string why = co_await limits_.objection(ask); !why.empty()) {
            options_.warn("left in the mirror: " + why);
          } else if (std::optional<Entry> copy = co_await from_.find(file->name)) {
            batch.push_back(*std::move(copy));
            bytes = ask.bytes;
          }
        }
        // Expiry removes the directories that it empties.
        for (const Entry& copy : batch) {
          if (!co_await source_.find(parent_name(copy.name))) co_await into_->make_directory({parent_name(copy.name)});
        }
        co_await fetch_page(std::move(batch), true);
      }
    }
  }

  Task<> fetch_page(std::vector<Entry> entries, bool fit) {
    std::optional<Error> outage;
    const auto fetch_one = [&](std::size_t number, bool directories) -> Task<> {
      if (outage || entries[number].is_directory() != directories) co_return;
      Result<> done = co_await fetch_within_quota(entries[number], fit).outcome();
      // Older files have to expire first.
      Executor& executor = filesystem_.executor();
      while (fit && is_over_quota(done) && executor.now() < last_progress_ + 1min) {
        co_await executor.sleep(2s);
        done = co_await fetch_within_quota(entries[number], fit).outcome();
      }
      if (done) last_progress_ = executor.now();
      if (done) co_return;
      if (client::is_temporary(done.error().code) && !co_await source_.find("").outcome()) outage = done.error();
      const Result<> intact = outage ? Result<>() : co_await restore_check_.run(filesystem_).outcome();
      if (!intact) outage = intact.error();
      if (is_over_quota(done)) done.error().message += "; raise the quota and fetch again";
      note_failure(fmt::format("cannot fetch {}: {}", source_.path(entries[number].name), done.error().message));
    };
    co_await transfer::for_each(entries.size(), 1, [&](std::size_t number) { return fetch_one(number, true); });
    co_await transfer::for_each(entries.size(), transfer::kInFlight,
                                [&](std::size_t number) { return fetch_one(number, false); });
    if (outage) co_await fail(*std::move(outage));
  }

  // After a refusal the entry is fetched alone, so that no other entry takes the room that is made for it.
  Task<> fetch_within_quota(Entry copy, bool fits) {
    Result<> done = co_await with_slot(running_, fetch(copy, fits, false)).outcome();
    if (!is_over_quota(done) || !kept_.is_used()) co_return co_await std::move(done);
    const Semaphore::Held alone = co_await running_.take(transfer::kInFlight);
    done = co_await fetch(copy, fits, false).outcome();
    const auto shared_quota = [&]() -> Task<std::string> {
      if (!is_over_quota(done)) co_return std::string();
      co_return co_await kept_.shared_quota(copy);
    };
    std::string quota = co_await shared_quota();
    if (quota.size() > 1 && co_await kept_.move_to_root()) {
      done = co_await fetch(copy, fits, false).outcome();
      quota = co_await shared_quota();
    }
    const std::function<Task<>()> with_trash = [&] { return fetch(copy, fits, true); };
    if (!quota.empty()) {
      done = co_await with_trash().outcome();
      quota = co_await shared_quota();
    }
    if (!quota.empty()) done = co_await kept_.move_to_trash_for(with_trash).outcome();
    co_await std::move(done);
  }

  Task<> fetch(Entry copy, bool fits, bool may_use_trash) {
    if (!copy.special.empty() || is_below_any(copy.name, unusable_)) co_return;
    if (copy.is_directory()) unusable_.insert(copy.name);  // until it is known not to be a link
    const std::optional<Entry> present = co_await source_.find(copy.name);
    if (present && present->type != copy.type)
      co_await fail(Code::already_exists, "the source has an entry of another type");
    if (!present && !fits) warn_of_revival(copy);
    if (copy.is_directory()) {
      unusable_.erase(copy.name);
      if (present) co_return co_await fetch_access(std::move(copy), *present);
      co_return co_await fetch_directory(std::move(copy));
    }
    const std::optional<std::string> main = main_file_of(copy.name);
    if (copy.is_plain_file() && main && co_await is_database(*main)) co_return;
    if (copy.is_plain_file() && !present && !fits && co_await defer_if_limited(copy)) co_return;
    const FileVersion theirs = co_await copy_of(copy);
    FileVersion ours{copy.name, present ? std::vector{*present} : std::vector<Entry>()};
    if (theirs.is_database) ours = co_await FileVersion::in(*into_, copy.name, true);
    if (ours.files.empty()) co_return co_await fetch_version(theirs, copy.name);
    const Verdict verdict = ours.has_main() ? co_await choice_.decide(theirs, ours) : Verdict{Winner::copy};
    if (verdict.winner == Winner::copy || verdict.winner == Winner::undecided)
      co_return co_await replace(std::move(ours), theirs, verdict, may_use_trash);
    if (verdict.winner == Winner::source) {
      const std::string kept = verdict.loser_is_prefix ? "" : co_await keep_copy(theirs, copy.name);
      options_.warn(
          fmt::format("keeping {}, which differs from its copy: {}{}", source_.path(copy.name), verdict.why, kept));
    }
    if (copy.is_plain_file()) co_await fetch_access(theirs.main(), ours.main());
    // An equal copy dates the writes that have survived the restore, so that an older mirror does not displace them.
    for (Entry file : verdict.winner == Winner::both ? ours.files : std::vector<Entry>()) {
      const Entry* equal = theirs.find(ours.suffix_of(file));
      if (equal == nullptr || file.log || !history_.order().is_of_lost_log(file.written_ms)) continue;
      file.attributes = {.mtime_ms = equal->attributes.mtime_ms, .mtime_ns = equal->attributes.mtime_ns};
      co_await into_->set_attributes(std::move(file));
    }
  }

  // An encrypted database has no header, but its journal does.
  Task<bool> is_database(std::string name) {
    const std::optional<Entry> main = co_await from_.find(name);
    if (!main || !main->is_plain_file()) co_return false;
    for (const Entry& file :
         main->incomplete ? (co_await FileVersion::in(from_, name, true)).files : std::vector{*main}) {
      const std::unique_ptr<Content> content = co_await from_.open(file.name, false);
      if (co_await has_database_header(*content)) co_return true;
    }
    co_return false;
  }

  // If a file was being rewritten, its latest version is in kOpenName.
  Task<FileVersion> copy_of(Entry copy) {
    if (co_await is_database(copy.name)) {
      FileVersion database = co_await FileVersion::in(from_, copy.name, true);
      if (!database.has_main()) co_await fail(Code::conflict, "its copy has changed; stop the mirror");
      co_return database;
    }
    const std::optional<Entry> open = includes_open_ ? co_await from_.find(kOpenName + "/" + copy.name) : std::nullopt;
    if (open && open->is_plain_file() && copy.is_plain_file()) (copy = *open).incomplete = true;
    co_return FileVersion{copy.name, {copy}};
  }

  // It gets its name last, because a repeated fetch leaves the access of an existing directory alone.
  Task<> fetch_directory(Entry copy) {
    const std::string part = part_name(copy.name);
    co_await into_->make_directory({part});
    co_await describe(part, copy);
    Result<> moved = co_await into_->rename(part, copy.name).outcome();
    if (moved || moved.error().code == Code::already_exists) co_return;
    if (moved.error().code != Code::not_found) co_await std::move(moved);
    co_await into_->make_directory({parent_name(copy.name)});  // expiry has removed it
    co_await into_->rename(part, copy.name);
  }

  // Returns the first NAME.restored-N that is unused, also by journals.
  Task<std::string> place_beside(std::string name) {
    constexpr std::size_t kStemMax = 230;  // leaves room for the suffixes
    std::size_t size = std::min(name.size(), name.rfind('/') + 1 + kStemMax);
    while (size > 1 && (name[size] & 0xc0) == 0x80) --size;  // not within a character
    for (int number = 1;; ++number) {
      const std::string place = fmt::format("{}.restored-{}", name.substr(0, size), number);
      if ((co_await FileVersion::in(*into_, place, true)).files.empty()) co_return place;
    }
  }

  // Returns the end of a sentence that says where the copy is.
  Task<std::string> keep_copy(FileVersion copy, std::string name) {
    for (int number = 1; number < kept_.number(); ++number) {
      const std::string place = fmt::format("{}/{}/{}", kFetchKeptName, number, name);
      const FileVersion kept = co_await FileVersion::in(*into_, place, copy.is_database);
      if (kept.has_main() && (co_await choice_.decide(copy, kept)).winner == Winner::both)
        co_return "; the copy is in " + source_.path(place);
    }
    if (!kept_.is_inside()) co_return "; only the mirror has the copy, because of a quota";
    const Result<std::string> place = co_await kept_.make_place(std::move(name)).outcome();
    Result<> kept = place ? Result<>() : fail(place.error());
    if (kept) kept = co_await fetch_version(copy, std::string(transfer::below(options_.source, *place))).outcome();
    if (!kept && client::is_temporary(kept.error().code)) co_await fail(kept.error());
    co_return kept ? "; the copy is in " + *place : "; only the mirror has the copy: " + kept.error().message;
  }

  Task<> replace(FileVersion present, FileVersion copy, Verdict verdict, bool may_use_trash) {
    const bool is_undecided = verdict.winner == Winner::undecided;
    CHECK(is_undecided || verdict.winner == Winner::copy, "only a version that has lost gives up its name");
    const std::string path = source_.path(present.name);
    transfer::FilePolicy policy;
    if (present.main().is_plain_file()) {
      policy = co_await transfer::FilePolicy::of(filesystem_, source_.path(present.main().name));
      for (Entry& file : copy.files) inherit_access(file, present.main());
    }
    std::string said = verdict.why.empty() ? "" : fmt::format("replacing {}: {}", path, verdict.why);
    if (verdict.loser_is_prefix) {
      CHECK(present.files.size() == 1 && !is_undecided, "only a single file can be a prefix of its copy");
      co_await fetch_version(std::move(copy), present.name);
    } else {
      const bool uses_trash = may_use_trash && !is_undecided && co_await kept_.has_trash(transfer::parent_of(path));
      const bool has_place = is_undecided ? kept_.is_inside() && !may_use_trash : !uses_trash;
      const std::string kept = has_place ? co_await kept_.make_place(present.name) : "";
      const std::string beside = is_undecided ? co_await place_beside(present.name) : "";
      const std::string place = is_undecided ? source_.path(beside) : kept;
      co_await displace(present, std::move(copy), place, is_undecided);
      if (is_undecided && !kept.empty()) co_await link_to(beside, std::string(transfer::below(options_.source, kept)));
      said += fmt::format("{}{} {} is now {}", said.empty() ? "" : "; ", path,
                          is_undecided ? "may have later writes than its copy, so that version" : "as it was",
                          uses_trash ? "in the trash until it expires, because of a quota" : place);
    }
    if (!said.empty()) options_.warn(said);
    if (present.main().is_plain_file()) co_await policy.apply(filesystem_, path);
  }

  // The link only points to the version, so a quota may refuse it.
  Task<> link_to(std::string target, std::string name) {
    for (std::string above = parent_name(name); !above.empty(); above = parent_name(above)) target.insert(0, "../");
    const Entry link{{.name = std::move(name), .type = FileType::link, .target = std::move(target)}};
    Result<> made = co_await into_->make_link(link, false).outcome();
    if (!is_over_quota(made)) co_await std::move(made);
  }

  // Gives the copy the name, once the whole present version is at `place`. If that is "", only the trash keeps it. The
  // name is missing while journals change, so an interrupted fetch leaves no mixture. A refused step undoes the others.
  Task<> displace(FileVersion present, FileVersion copy, std::string place, bool is_beside) {
    CHECK(place != source_.path(present.name), "a displaced version gets another name");
    const bool moves = !place.empty() && (is_beside || !present.main().is_plain_file());
    // An open file that replaces an open file bypasses the trash.
    const bool is_atomic = !moves && !copy.is_database && (!place.empty() || !copy.main().incomplete);
    std::vector<std::string> clones;
    std::map<std::string, InodeId, std::greater<>> removed;  // trash items by suffix, so the main file comes last
    const auto exchange = [&]() -> Task<> {
      for (const Entry& file : present.files | std::views::reverse) {
        if (place.empty() || (file.name == present.name ? moves : MUTANT("fetch_drops_journals"))) continue;
        co_await cluster_->link(source_.path(file.name), place + present.suffix_of(file));
        clones.push_back(place + present.suffix_of(file));
      }
      for (const Entry& file : present.files | std::views::drop(is_atomic ? 1 : 0)) {
        const bool is_moved = moves && file.name == present.name;
        if (is_moved) co_await cluster_->rename(source_.path(file.name), place);
        const InodeId item = is_moved ? InodeId() : (co_await filesystem_.remove(source_.path(file.name))).item;
        removed[present.suffix_of(file)] = item;
      }
      co_await fetch_version(copy, present.name);
    };
    Result<> done = co_await exchange().outcome();
    if (done || client::is_temporary(done.error().code)) co_return co_await std::move(done);
    const std::optional<Entry> now = co_await source_.find(present.name);
    if (now && now->inode != present.main().inode) co_return co_await std::move(done);
    for (const Entry& file : copy.files | std::views::drop(1))
      if (removed.size() == present.files.size()) co_await into_->discard(file.name);
    for (const auto& [suffix, item] : removed) {
      const std::string path = source_.path(present.name + suffix);
      co_await (item.value != 0 ? put_back(filesystem_, item, path) : cluster_->rename(place + suffix, path));
    }
    for (const std::string& clone : clones) co_await cluster_->discard(clone);
    if (is_beside && !removed.empty()) options_.warn(fmt::format("{} has its old name again", place));
    co_await std::move(done);
  }

  // What the mirror could not store stays as it is in the source.
  void inherit_access(Entry& copy, const Entry& present) const {
    const bool lacks_modes = present.attributes.mode != kKeep && from_.storable(present).mode == kKeep;
    if (lacks_modes) copy.attributes.mode = present.attributes.mode;
    if (from_.has_chunks() || (of_mirror_.uid == 0 && !lacks_modes)) return;  // only root can chown
    copy.attributes.uid = present.attributes.uid;
    copy.attributes.gid = present.attributes.gid;
  }

  Task<> fetch_access(Entry copy, Entry present) {
    present.incomplete = copy.incomplete;
    // A mirror that cannot store a value leaves its own there.
    const auto changed = [](std::int64_t copied, std::int64_t ours, std::int64_t unstored) {
      return copied == ours || copied == unstored ? kKeep : copied;
    };
    inherit_access(copy, present);
    const bus::Attributes wanted{
        .mode = changed(copy.attributes.mode, present.attributes.mode, from_.storable(present).mode),
        .uid = changed(copy.attributes.uid, present.attributes.uid, of_mirror_.uid),
        .gid = changed(copy.attributes.gid, present.attributes.gid, of_mirror_.gid)};
    if (wanted.mode == kKeep && wanted.uid == kKeep && wanted.gid == kKeep) co_return;
    if (history_.is_behind() || history_.standing(co_await history_.origin_of(present)) != Standing::ahead) co_return;
    present.attributes = wanted;
    co_await into_->set_attributes(std::move(present));
  }

  Task<> fetch_version(FileVersion copy, std::string name) {
    for (const Entry& file : copy.files | std::views::reverse) co_await fetch_file(file, name + copy.suffix_of(file));
  }

  Task<> fetch_file(Entry copy, std::string name) {
    if (copy.type == FileType::link) {
      copy.name = std::move(name);
      co_return co_await into_->make_link(std::move(copy), true);
    }
    if (copy.written_ms == 0 && !copy.log && !is_reserved(name)) co_await history_.note_missing_order();
    copy.attributes.written_ms = history_.order().as_fetched(order_of(copy));
    auto opening = copy.log ? from_.read_log(copy.name) : from_.open(copy.name, false);
    const std::unique_ptr<Content> content = co_await std::move(opening);
    if (!is_reserved(name)) warn_of_groups(name);
    if (!copy.log && !copy.incomplete && !copy.has_xattrs) {
      co_await copy_content(*content, *into_, {name, true, copy.attributes});
    } else {
      const std::string part = part_name(name);
      co_await into_->discard(part);
      co_await (copy.log ? write_log(static_cast<ClusterFile&>(*content), part)
                         : copy_content(*content, *into_, {part}));
      co_await describe(part, copy);
      co_await into_->replace(part, name, {.incomplete = copy.incomplete && !copy.log});
    }
    totals_.files += is_reserved(name) ? 0 : 1;
    totals_.bytes += copy.log ? copy.size - copy.begin : content->size();
  }

  Task<> write_log(ClusterFile& copy, std::string part) {
    const std::unique_ptr<transfer::LogSink> log = co_await into_->open_log(std::move(part));
    while (true) {
      client::Written piece = co_await client::read_log(copy.file(), log->end());
      if (piece.bytes.empty()) break;
      co_await log->append(std::move(piece));
    }
    co_await log->sync();
  }

  // Gives an entry of the source the attributes of a copy.
  Task<> describe(std::string name, Entry copy) {
    for (auto& [key, value] : copy.has_xattrs ? co_await from_.xattrs(copy.name) : transfer::Xattrs()) {
      const bool is_outdated = key == transfer::kDescription && !value.starts_with(transfer::description_prefix(copy));
      if (!is_outdated) co_await into_->set_xattr(name, key, value);
    }
    copy.name = std::move(name);
    co_await into_->set_attributes(std::move(copy));
  }

  const Options& options_;
  Filesystem& filesystem_;
  ClusterTree source_{filesystem_, options_.source};
  const std::unique_ptr<Target> into_ = transfer::cluster_target(filesystem_, options_.source);
  const std::unique_ptr<Target> cluster_ = transfer::cluster_target(filesystem_, "");
  Target& from_;
  Totals& totals_;
  transfer::RestoreCheck restore_check_;
  bus::Attributes of_mirror_;  // of its marker
  SourceHistory history_{source_, *into_};
  VersionChoice choice_{source_, *into_, from_, history_};
  bool includes_open_ = false;
  KeptDirectory kept_{options_, filesystem_, *cluster_};
  Semaphore running_{transfer::kInFlight};
  std::vector<bus::ListGroups::Group> groups_{
      {.path = options_.source}};  // not yet warned of; a limited key lists none
  transfer::SizeLimits limits_{filesystem_};
  std::map<std::string, std::vector<Limited>> limited_;  // by the directory that has the limit
  std::set<std::string> unusable_, revived_;             // directories
  std::size_t waiting_ = 0;
  Instant last_progress_{};
};

}  // namespace

Task<> fetch_back(const Options& options, Filesystem& source, Target& target, Totals& totals) {
  const Target::Identity identity = co_await target.identify();
  (void)co_await source.exists(options.source);  // the first reply has the chunk size
  if (identity.chunk_size != 0 && identity.chunk_size != source.chunk_size())
    co_await fail(Code::invalid_argument, "the clusters have different chunk sizes");
  for (bool first = true; (co_await source.cursors()).restoring; first = false) {
    if (first) options.warn("waiting until the restored master has searched the chunkservers");
    co_await source.executor().sleep(1s);
  }
  FetchBack fetch(options, source, target, totals);
  co_await fetch.run();
}

}  // namespace gfs::mirror
