#include "client_cli/mirror/renames.h"

#include "base/mutant.h"
#include "base/probe.h"
#include "client_cli/mirror/copy/log_comparison.h"

namespace gfs::mirror {

void Renames::add(const Work& from, std::string to, const bus::Event& event) {
  waiting_.push_back({context_.backlog.begin(from), std::move(to), event.inode, event.kind == "dir.renamed"});
  context_.backlog.wake();
}

Task<> Renames::apply() {
  constexpr std::uint32_t kRenameAttempts = 3;
  Backlog& backlog = context_.backlog;
  for (std::size_t left = waiting_.size(); left > 0 && context_.online; --left) {
    const Rename rename = waiting_.front();
    const Result<bool> renamed = co_await attempt(rename).outcome();
    // Giving up would copy the data again, so an outage is waited for.
    if (!renamed && client::is_temporary(renamed.error().code) &&
        (!context_.online || ++waiting_.front().from.failures < kRenameAttempts))
      co_return;
    waiting_.pop_front();
    backlog.finish(rename.from);
    if (MUTANT("rename_unchecked")) continue;
    Work from = rename.from, to = rename.from.derive(rename.to);
    from.failures = to.failures = 0;
    from.deep = to.deep = true;
    from.doubt = Doubt::changed;
    to.doubt = renamed == true && rename.is_directory ? Doubt::none : Doubt::changed;
    backlog.add(Lane::compare, std::move(from));
    backlog.add(Lane::compare, std::move(to));
  }
}

Task<bool> Renames::attempt(Rename rename) {
  transfers_.recall(rename.from.name);
  transfers_.recall(rename.to);
  std::optional<Entry> old = co_await context_.target.find(rename.from.name);
  if (copiers_.staging.has_parts() && !rename.is_directory)
    co_await copiers_.staging.reuse(part_name(rename.from.name), rename.to, true);
  if (!old || old->is_directory() != rename.is_directory) co_return false;
  std::optional<Entry> replaced = co_await context_.target.find(rename.to);
  if (old->is_directory()) co_return co_await rename_directory(std::move(rename), std::move(replaced));
  co_return co_await rename_file(std::move(rename), *std::move(old), std::move(replaced));
}

Task<bool> Renames::rename_directory(Rename rename, std::optional<Entry> replaced) {
  if (replaced) co_return false;
  const std::optional<Entry> moved = co_await context_.source.find(rename.to);
  if ((!moved || moved->inode != rename.inode) && co_await context_.source.find(rename.from.name)) co_return false;
  if (!co_await context_.make_directories(parent_name(rename.to))) co_return false;
  co_await context_.target.rename(rename.from.name, rename.to);
  context_.backlog.carry_doubts(rename.from, rename.to);
  PROBE("a mirror renamed a directory");
  co_return true;
}

Task<bool> Renames::rename_file(Rename rename, Entry old, std::optional<Entry> replaced) {
  if (replaced && replaced->is_directory()) co_return false;
  // A database must not get the companions of another one.
  if (main_file_of(rename.to) || (replaced && co_await copiers_.databases.has_companions(rename.to))) {
    co_await drop_old_name(old.name, rename.inode);
    co_return false;
  }
  bool matches = false, open = false;
  if (old.type == FileType::link) {
    const std::optional<Entry> moved = co_await context_.source.find(rename.to);
    if (!moved || (replaced && transfer::same_content(*moved, *replaced))) co_return false;
    matches = transfer::same_content(*moved, old);
  } else {
    const std::string path = co_await context_.source.path_of_file(rename.inode);
    if (path.empty()) co_return false;
    const std::unique_ptr<ClusterFile> file =
        co_await ClusterFile::open(context_.source.filesystem(), path, positions_in(context_.target));
    if (!file || (replaced && replaced->size > 0 && co_await is_copy_of(*replaced, *file))) co_return false;
    matches = MUTANT("rename_unchecked") || co_await is_copy_of(old, *file);
    open = file->info().incomplete && !file->info().appends;
    if (open && replaced && !replaced->incomplete) matches = false;
    // A database must not appear without its companions either, so DatabaseCopy gives it the new name.
    if (matches && co_await has_database_header(*file) && co_await copiers_.databases.has_companions(old.name))
      matches = false;
    if (!matches && !file->info().appends && !old.log && file->size() > Filesystem::kSmallFile) {
      const bool is_abandoned = old.incomplete && !co_await context_.source.find(old.name);
      co_await copiers_.staging.reuse(old.name, rename.to, is_abandoned);
    }
  }
  if (!matches) {
    // The old copy must not appear under the new name. If the file is open, it may be the only whole version.
    if (!open || old.incomplete) co_await drop_old_name(old.name, rename.inode);
    co_return false;
  }
  if (!co_await context_.make_directories(parent_name(rename.to))) co_return false;
  if (replaced) co_await context_.kept.before_replacing({rename.to});
  // FileCopy compares an incomplete copy before it completes it.
  co_await context_.target.replace(old.name, rename.to, {.incomplete = open || (old.incomplete && !old.log)});
  PROBE("a mirror renamed a file");
  co_return true;
}

// With --delete, the comparison of the name removes it. A companion stays for as long as the target has its database.
Task<> Renames::drop_old_name(std::string name, InodeId inode) {
  if (context_.options.remove || co_await context_.source.find(name)) co_return;
  const std::string path = co_await context_.source.path_of_file(inode);
  if (!path.empty() && !is_at_or_below(path, context_.options.source)) co_return;
  const std::optional<std::string> main = main_file_of(name);
  if (main && co_await context_.target.find(*main)) co_return;
  co_await context_.kept.erase(name, Deletion::to_trash);
  if (main || !co_await copiers_.databases.has_companions(name) || !co_await copiers_.databases.is_database(name))
    co_return;
  for (std::string& companion : companions_of(name)) co_await drop_old_name(std::move(companion), inode);
}

Task<bool> Renames::is_copy_of(Entry there, ClusterFile& file) {
  if (there.type != FileType::file || !there.special.empty()) co_return false;
  if (!file.info().appends) co_return transfer::same_content(entry_of("", file.info()), there);
  // A copy that cannot be compared follows its log, so that the LogShipper keeps it and --delete does not remove it.
  const Likeness likeness = co_await compare_with_log(context_.target, there.name, file, false);
  co_return likeness != Likeness::different;
}

}  // namespace gfs::mirror
