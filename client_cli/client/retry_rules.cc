#include "client_cli/client/retry_rules.h"

#include <algorithm>

#include "base/log.h"
#include "client_cli/client/filesystem_parts.h"
#include "client_cli/client/record_reader.h"
#include "client_cli/client/record_writer.h"

namespace gfs::client {

Duration RetryRules::delay_after(std::uint32_t tries) const {
  Duration next = delay;
  for (; tries > 1 && next > Duration::zero() && next < max_delay; --tries) next *= 2;
  return std::min(next, max_delay);
}

Task<> append_dead_letter(Filesystem& filesystem, std::string path, Job job) {
  return append_dead_letter(filesystem, std::move(path), job.id(), std::move(job.bytes));
}

Task<> append_dead_letter(Filesystem& filesystem, std::string path, ClientId id, Bytes record) {
  AppendOptions options;
  options.client = id;
  RecordWriter writer(co_await filesystem.open_appender(path, options));
  Result<Appended> appended = co_await writer.append(record.view()).outcome();
  // Without a dead letter, the job would stay in the queue forever.
  if (!appended && appended.error().code == Code::record_expired && !id.nil()) {
    log::warn("dead_letter_may_repeat", {{"path", path}, {"job", id}, {"why", appended.error().message}});
    co_return co_await append_dead_letter(filesystem, std::move(path), ClientId(), std::move(record));
  }
  (void)co_await std::move(appended);
  co_await writer.appender().close();
}

Result<> check_dead_letter(const std::string& directory, const GroupSettings& settings,
                           const std::string& dead_letter) {
  const std::string prefix = directory.ends_with('/') ? directory : directory + "/";
  if (settings.rules.settle_ms == 0 || !dead_letter.starts_with(prefix) ||
      dead_letter.substr(prefix.size() - 1).contains("/."))
    return {};
  return fail(Code::invalid_argument,
              "the dead-letter file {} could become a job; move it out of {}, or begin its name with a dot",
              dead_letter, directory);
}

Task<std::uint64_t> retry_dead_letters(Filesystem& filesystem, std::string directory, std::string group,
                                       std::string dead_letter) {
  constexpr std::size_t kLetterMax = 4096;  // the longest path
  const FileInfo top = co_await filesystem.stat_at_master(co_await filesystem.real_path(directory, true));
  if (top.type != FileType::directory)
    co_await fail(Code::not_a_directory,
                  "{} is not a directory; append the dead letters of records to their queue instead", directory);
  std::optional<RecordReader> letters;
  std::uint64_t end = 0;  // the jobs may fail again meanwhile
  if (!dead_letter.empty()) {
    std::shared_ptr<File> file = co_await filesystem.open(dead_letter, Filesystem::Open::read);
    end = file->size();
    letters.emplace(std::move(file));
  }
  Context& context = filesystem.parts().context;
  std::uint64_t files = 0;
  for (bool more = letters.has_value(), first = true; more || first; first = false) {
    bus::RetryFiles ask{top.inode, group, {}, first};
    while (more && ask.paths.size() < bus::RetryFiles::kPathsMax) {
      const std::optional<Record> letter = co_await letters->next();
      more = letter && letter->offset < end;
      if (more && letter->bytes.size() <= kLetterMax) ask.paths.push_back(letter->bytes.str());
    }
    files +=
        (co_await context.master.change_aside(std::move(ask), "retry the jobs of " + group, context.deadline())).files;
  }
  co_return files;
}

}  // namespace gfs::client
