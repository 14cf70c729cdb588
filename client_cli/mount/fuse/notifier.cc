#include "client_cli/mount/fuse/notifier.h"

#include <algorithm>

#include "client_cli/mount/fuse/libfuse.h"

namespace gfs::mount::fuse {

void Notifier::start(fuse_session* session) {
  session_ = session;
  names_.start(session);
  pages_.start(session);
}

Task<> Notifier::stop() {
  session_ = nullptr;
  co_await names_.stop();
  co_await pages_.stop();
}

void Notifier::invalidate_attributes(NodeId node) {
  if (session_ != nullptr) fuse_lowlevel_notify_inval_inode(session_, node, -1, 0);
}

void Notifier::invalidate_pages(NodeId node, std::uint64_t offset) {
  pages_.enqueue({NoticeQueue::Notice::Kind::pages, node, {}}, std::min<std::uint64_t>(offset, INT64_MAX));
}

void Notifier::raise_size(NodeId node, std::uint64_t size) {
  pages_.enqueue({NoticeQueue::Notice::Kind::size, node, {}, size});
}

void Notifier::expire_name(NodeId directory, const std::string& name) {
  names_.enqueue({NoticeQueue::Notice::Kind::expire, directory, name});
}

void Notifier::drop_name(NodeId directory, const std::string& name) {
  names_.enqueue({NoticeQueue::Notice::Kind::drop, directory, name});
}

}  // namespace gfs::mount::fuse
