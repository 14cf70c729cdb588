#include "client_cli/client/operations/files_at_risk.h"

#include "client_cli/client/cluster/fragments.h"
#include "client_cli/client/filesystem_parts.h"

namespace gfs::client {
namespace {

Task<> read_range_in_question(Filesystem::Parts& parts, bus::ListAtRisk::Entry entry) {
  const ChunkAt at{entry.info.inode, entry.chunk, entry.info.path};
  const Context& context = parts.context;
  for (std::uint64_t done = 0; done < entry.check_size; done += kFragmentMax) {
    const Instant soon = std::min(context.deadline(), context.executor.now() + context.settings.call_deadline);
    const std::uint64_t size = std::min(kFragmentMax, entry.check_size - done);
    (void)co_await parts.reader.read_committed(at, entry.check_offset + done, size, soon);
  }
}

}  // namespace

Task<std::optional<FileInfo>> FilesAtRisk::next(Filesystem& filesystem) {
  while (more_ || !entries_.empty()) {
    if (entries_.empty()) {
      co_await fetch_page(filesystem);
      continue;
    }
    bus::ListAtRisk::Entry entry = std::move(entries_.front());
    entries_.pop_front();
    if (entry.info.path == last_path_) continue;
    if (entry.check_size > 0) {
      const Result<> read = co_await read_range_in_question(filesystem.parts(), entry).outcome();
      const bool removed = !read && (read.error().code == Code::not_found || read.error().code == Code::not_kept);
      if (removed || read.has_value() != ask_.endangered) continue;
    }
    last_path_ = entry.info.path;
    co_return std::move(entry.info);
  }
  co_return std::nullopt;
}

Task<> FilesAtRisk::fetch_page(Filesystem& filesystem) {
  Context& context = filesystem.parts().context;
  const std::string what = "checking the health of " + ask_.path;
  bus::ListAtRisk::Reply page =
      co_await context.master.ask(ask_, what, context.deadline(), MasterClient::AnswerFrom::master);
  for (bus::ListAtRisk::Entry& entry : page.entries) {
    std::string& path = entry.info.path;
    path = ask_.path + (path.empty() || ask_.path.ends_with('/') ? "" : "/") + path;
    entries_.push_back(std::move(entry));
  }
  ask_.after = std::move(page.next);
  ask_.first_chunk = page.next_chunk;
  more_ = !ask_.after.empty() || ask_.first_chunk > 0;
}

}  // namespace gfs::client
