#include "client_cli/transfer/rollback.h"

#include <climits>
#include <map>
#include <ranges>
#include <set>

#include "base/encoding/hash64.h"
#include "base/runtime/task_group.h"
#include "bus/files/database_files.h"
#include "bus/messages/client/inode.h"
#include "client_cli/client/cluster/retry_policy.h"
#include "client_cli/client/filesystem_parts.h"
#include "client_cli/transfer/bring_back.h"
#include "client_cli/transfer/jobs.h"
#include "client_cli/transfer/paths.h"
#include "client_cli/transfer/target/descriptions.h"

namespace gfs::transfer {

namespace {

class TreeRollback {
 public:
  TreeRollback(Filesystem& filesystem, Rollback rollback) : filesystem_(filesystem), plan_(std::move(rollback)) {}

  Task<Rollback::Totals> run() {
    if (co_await names_database()) {
      co_await restore_file(plan_.source, plan_.target);
    } else if (!co_await filesystem_.exists(plan_.target)) {
      const FileInfo top = (co_await filesystem_.create_snapshot(plan_.source, plan_.target)).info;
      const bool is_directory = top.type == FileType::directory;
      if (is_directory || top.appends) co_await warn_of_policy(plan_.target, is_directory);
      co_return Rollback::Totals{.restored = 1};
    }
    // The removals come first, because they make space under a quota or a size limit.
    co_await undo_all(true);
    co_await undo_all(false);
    const std::optional<Entry> top = co_await source_->find("");
    if (top) co_await count_failure("", restore_attributes(*top));
    for (auto pages = pages_of(*source_); top && top->is_directory() && pages.more();) {
      const std::vector<Entry> entries = co_await pages.next();
      co_await for_each(entries.size(), kInFlight, [&](std::size_t number) {
        return count_failure(entries[number].name, restore_attributes(entries[number]));
      });
      if (outage_) co_await fail(*outage_);
    }
    co_return totals_;
  }

 private:
  using Difference = bus::CompareTrees::Difference;
  using Change = bus::CompareTrees::Change;

  Task<> count_failure(std::string name, Task<> work) {
    if (outage_) co_await fail(*outage_);
    const Result<> done = co_await std::move(work).outcome();
    if (done) co_return;
    if (client::is_temporary(done.error().code)) outage_ = done.error();
    plan_.warn(fmt::format("cannot roll back {}: {}", join(plan_.target, name), done.error().message));
    ++totals_.failed;
  }

  // The newest entries come first, so that none is restored only to be displaced by the next.
  Task<> undo_all(bool additions) {
    constexpr std::size_t kSortedDifferencesMax = 1 << 18;
    std::multimap<WallMs, Difference, std::greater<>> newest;
    std::string after;
    for (bool more = true; more; more = !after.empty()) {
      const bus::CompareTrees::Reply page = co_await filesystem_.compare_page(plan_.source, plan_.target, after);
      for (const Difference& one : page.differences) {
        if ((one.change == Change::added) != additions) continue;
        const Entry old = additions ? Entry() : (co_await source_->find(one.path)).value_or(Entry());
        newest.emplace(old.written_ms != 0 ? old.written_ms : old.attributes.mtime_ms, one);
      }
      after = page.next;
      if (!after.empty() && newest.size() < kSortedDifferencesMax) continue;
      for (const auto& [order, one] : newest) co_await count_failure(one.path, undo(one));
      newest.clear();
    }
  }

  Task<> undo(Difference one) {
    const std::string from = join(plan_.source, one.path), to = join(plan_.target, one.path);
    const bool has_directory = one.left == bus::FileType::directory || one.right == bus::FileType::directory;
    if (const std::optional<std::string> main = main_file_of(one.path); main && !has_directory) {
      const std::optional<Entry> database = co_await source_->find(*main);
      if (database && database->is_plain_file())
        co_return co_await restore_file(join(plan_.source, *main), join(plan_.target, *main));
    }
    if (one.change == Change::added) {
      if (plan_.remove && base_name(to) != ".gfs-uploads") co_return co_await move_to_trash(to);
      ++totals_.kept;
      co_return;
    }
    if (!has_directory) co_return co_await restore_file(from, to);
    if (one.path.empty()) co_await fail(Code::invalid_argument, "only one of it and {} is a directory", from);
    if (one.change == Change::changed) co_await move_to_trash(to);
    (void)co_await filesystem_.create_snapshot(from, to);
    ++totals_.restored;
    co_await warn_of_policy(to, true);
  }

  // Snapshots do not record policies. A log can have its own retention, but no expiry.
  Task<> warn_of_policy(std::string to, bool is_directory) {
    if (has_warned_of_policy_) co_return;
    const bus::GetPolicy::Reply policy = co_await filesystem_.policy(to);
    has_warned_of_policy_ = (is_directory && (policy.expire_ms > 0 || policy.expire_bytes > 0)) || policy.keep_ms > 0 ||
                            policy.keep_bytes > 0;
    if (has_warned_of_policy_)
      plan_.warn(fmt::format(
          "removed directories and logs, such as {}, come back with the expiry and retention of their parents; if "
          "one had its own policy, set it again",
          to));
  }

  // A log that has only grown keeps its inode, and so its consumer groups. Returns false for any other file.
  Task<bool> truncate_log(Entry old, Entry present) {
    if (!old.log || !present.log || present.begin > old.begin) co_return false;
    const std::unique_ptr<Content> then = co_await cluster_->open(old.name, false),
                                   now = co_await cluster_->open(present.name, false);
    if (now->size() < then->size() || !co_await same_bytes(*then, *now, then->size(), filesystem_.chunk_size()))
      co_return false;
    if (now->size() == then->size()) co_return true;
    if ((co_await filesystem_.details(present.name)).links > 1) co_return false;  // its other names keep their records
    std::string longer = present.name + ".rolled-back";
    for (int number = 2; co_await filesystem_.exists(longer); ++number)
      longer = fmt::format("{}.rolled-back-{}", present.name, number);
    co_await truncate_after_copy(present.name, then->size(), longer);
    ++totals_.restored;
    co_return true;
  }

  // The copy goes to the trash. It has every record that the truncation removes, so an attempt can always be repeated.
  Task<> truncate_after_copy(std::string path, std::uint64_t size, std::string copy) {
    constexpr int kAttempts = 3;
    bus::TruncateInode ask{(co_await filesystem_.stat(path)).inode, size};
    ask.gapless = true;
    for (int attempt = 1;; ++attempt) {
      ask.copy = (co_await filesystem_.create_snapshot(path, copy)).info.inode;
      // The removal does not wait for the truncation, because expiry and retention act on a copy in the tree. Nor does
      // the truncation wait for the removal, because that would give appenders more time to cause a conflict.
      std::vector<Task<>> steps;
      steps.push_back(send_truncation(ask, path));
      steps.push_back(cluster_->remove(copy));
      std::vector<Result<>> results = co_await all_of(std::move(steps));
      co_await std::move(results.back());
      if (results.front()) co_return;
      // After an election, a conflict is reported as an unknown outcome.
      const Error& error = results.front().error();
      const bool is_conflict = error.code == Code::conflict;
      if (attempt < kAttempts && (is_conflict || error.outcome() == Outcome::may_have_happened)) continue;
      if (is_conflict) co_await fail(Code::refused, "a program keeps appending to it; stop that program first");
      co_await fail(error);
    }
  }

  Task<> send_truncation(bus::TruncateInode ask, std::string path) {
    client::Context& context = filesystem_.parts().context;
    Result<FileInfo> done = co_await context.master.change(ask, "truncate " + path, context.deadline()).outcome();
    context.layouts.drop_file(ask.inode);
    (void)co_await std::move(done);
  }

  // Returns the file and its companions, as far as they exist.
  Task<std::vector<Entry>> family_of(std::string path) {
    std::vector<std::string> paths = companions_of(path);
    paths.insert(paths.begin(), path);
    std::vector<Entry> family;
    for (const std::string& one : paths) {
      const std::optional<Entry> file = base_name(one).size() > NAME_MAX ? std::nullopt : co_await cluster_->find(one);
      if (file && !file->is_directory()) family.push_back(*file);
    }
    co_return family;
  }

  // Whether the rollback is that of one file with companions. These may differ although the file does not.
  Task<bool> names_database() {
    const std::optional<Entry> old = co_await source_->find(""), present = co_await target_->find("");
    if (!old || !old->is_plain_file() || (present && present->is_directory())) co_return false;
    co_return (co_await family_of(plan_.source)).size() > 1 ||
        (co_await family_of(plan_.target)).size() > (present ? 1 : 0);
  }

  // A database is missing while its companions change, so that it is never beside the wrong journal.
  Task<> restore_file(std::string from, std::string to) {
    if (databases_.contains(to)) co_return;
    const std::vector<Entry> old = co_await family_of(from), present = co_await family_of(to);
    if (old.empty()) co_await fail(Code::not_found, "{} no longer exists", from);
    const bool is_database = old.size() > 1 || (!present.empty() && present.back().name != to);
    if (is_database) databases_.insert(to);
    if (!present.empty()) co_await check_trash(to);
    const bool is_log = !is_database && !present.empty() && present.front().log && old.front().is_plain_file();
    if (is_log && co_await truncate_log(old.front(), present.front())) co_return;
    co_await check_fit(to, old, present);
    const auto clone_of = [&to](const Entry& file) {
      return join(parent_of(to), fmt::format(".gfs-rollback-{:016x}", hash64(file.name.data(), file.name.size())));
    };
    for (const Entry& file : old) {
      if (co_await filesystem_.exists(clone_of(file))) co_await cluster_->discard(clone_of(file));
      co_await cluster_->link(file.name, clone_of(file));
    }
    if (!present.empty() && present.front().is_plain_file() && old.front().is_plain_file()) {
      const FilePolicy policy = co_await FilePolicy::of(filesystem_, present.front().name);
      co_await policy.apply(filesystem_, clone_of(old.front()));
    }
    if (is_log)
      plan_.warn(fmt::format(
          "the log {} no longer continues its snapshot, so it is replaced, and any consumer groups start again", to));
    for (const Entry& file : present) {
      if (!is_database) continue;
      co_await cluster_->remove(file.name);
      if (std::ranges::count(old, from + file.name.substr(to.size()), &Entry::name) == 0)
        plan_.warn(fmt::format("{} was moved to the trash, because it has the name of a journal of {}", file.name, to));
    }
    for (const Entry& file : old | std::views::reverse)
      co_await cluster_->replace(clone_of(file), to + file.name.substr(from.size()), {});
    totals_.restored += old.size();
    if (present.empty() && old.front().log) co_await warn_of_policy(to, false);
  }

  Task<> check_fit(std::string path, const std::vector<Entry>& old, const std::vector<Entry>& present) {
    bus::CheckFit ask{std::move(path), 0, INT64_MIN};
    for (const Entry& file : old) {
      ask.bytes += file.size - file.begin;
      ask.written_ms = std::max(ask.written_ms, file.written_ms);
    }
    for (const Entry& file : present) ask.bytes -= std::min(ask.bytes, file.size - file.begin);
    if (const std::string why = co_await limits_.objection(ask); !why.empty()) co_await fail(Code::refused, "{}", why);
  }

  Task<> move_to_trash(std::string path) {
    co_await check_trash(path);
    (void)co_await filesystem_.remove(path, true);
    ++totals_.removed;
  }

  Task<> check_trash(std::string path) {
    if ((co_await filesystem_.policy(parent_of(path))).effective.trash_ms == 0)
      co_await fail(Code::refused, "its directory has no trash; set one with `gfs-cli setpolicy --trash`");
  }

  // A file that could not be replaced must not get the time of its older version.
  Task<> restore_attributes(Entry wanted) {
    const std::optional<Entry> there = co_await target_->find(wanted.name);
    if (!there || there->type != wanted.type) co_return;
    if (wanted.is_directory() || totals_.failed > 0) wanted.attributes.mtime_ms = bus::Attributes::kKeepTime;
    if (!transfer::same_attributes(wanted.attributes, there->attributes)) co_await target_->set_attributes(wanted);
    if (!wanted.has_xattrs && !there->has_xattrs) co_return;
    const Xattrs old = co_await source_->xattrs(wanted.name), present = co_await target_->xattrs(wanted.name);
    const bool is_other_object = old.contains(kDescription) &&
                                 (!present.contains(kDescription) || present.at(kDescription) != old.at(kDescription));
    if (is_other_object && wanted.is_plain_file() && totals_.failed == 0)
      co_return co_await restore_file(join(plan_.source, wanted.name), join(plan_.target, wanted.name));
    const auto is_rolled_back = [](const std::string& key) {
      return key.starts_with("user.") || key == bus::kTagsXattr;
    };
    for (const auto& [key, value] : present) {
      if (is_rolled_back(key) && !old.contains(key)) co_await target_->set_xattr(wanted.name, key, {});
    }
    for (const auto& [key, value] : old) {
      if (is_rolled_back(key) && (!present.contains(key) || present.at(key) != value))
        co_await target_->set_xattr(wanted.name, key, value);
    }
  }

  Filesystem& filesystem_;
  const Rollback plan_;
  const std::unique_ptr<Target> source_ = cluster_target(filesystem_, plan_.source);
  const std::unique_ptr<Target> target_ = cluster_target(filesystem_, plan_.target);
  const std::unique_ptr<Target> cluster_ = cluster_target(filesystem_, "");
  SizeLimits limits_{filesystem_};
  std::set<std::string> databases_;  // that have had their turn
  bool has_warned_of_policy_ = false;
  Rollback::Totals totals_;
  std::optional<Error> outage_;
};

}  // namespace

Task<Rollback::Totals> roll_back(Filesystem& filesystem, Rollback rollback) {
  TreeRollback work(filesystem, std::move(rollback));
  RestoreCheck restore_check;
  co_await restore_check.run(filesystem);
  const Rollback::Totals totals = co_await work.run();
  co_await restore_check.run(filesystem);
  co_return totals;
}

}  // namespace gfs::transfer
