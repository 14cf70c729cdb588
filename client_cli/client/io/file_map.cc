#include "client_cli/client/io/file_map.h"

#include "bus/messages/client/inode.h"
#include "client_cli/client/cluster/context.h"

namespace gfs::client {
namespace {

constexpr int kListingsMax = 4;

// The pages fit together unless the file was truncated meanwhile, or retention has overtaken the listing.
Task<bus::ListGaps::Reply> list_all_gaps(Context* context, InodeId inode, std::string path) {
  const std::string what = "locating chunks of " + path;
  for (int listing = 0; listing < kListingsMax; ++listing) {
    bus::ListGaps ask{inode};
    bus::ListGaps::Reply all = co_await context->master.ask(ask, what, context->deadline());
    while (all.more && !all.gaps.empty()) {
      const FileMap known(context->master.chunk_size(), all.gaps, all.begin, all.expired_gaps);
      ask.from = (all.gaps.back() / context->master.chunk_size() + 1) * context->master.chunk_size();
      const bus::ListGaps::Reply page = co_await context->master.ask(ask, what, context->deadline());
      if (page.before != known.gaps_before(ask.from) || (page.more && page.gaps.empty())) break;
      all.gaps.insert(all.gaps.end(), page.gaps.begin(), page.gaps.end());
      all.more = page.more;
    }
    if (!all.more) co_return all;
  }
  co_return fail(Code::unavailable, "{}: the file keeps being truncated", what);
}

}  // namespace

Task<FileMap> load_map(Context* context, InodeId inode, std::string path) {
  const bus::ListGaps::Reply all = co_await list_all_gaps(context, inode, std::move(path));
  co_return FileMap(context->master.chunk_size(), all.gaps, all.begin, all.expired_gaps);
}

Task<> complete_gaps(Context* context, bus::MountLook::Reply* reply) {
  if (!reply->more_gaps) co_return;
  std::string name = fmt::format("inode {}", reply->record.inode);
  bus::ListGaps::Reply all = co_await list_all_gaps(context, reply->record.inode, std::move(name));
  reply->gaps = std::move(all.gaps);
  reply->begin = all.begin;
  reply->expired_gaps = all.expired_gaps;
  reply->more_gaps = false;
}

}  // namespace gfs::client
