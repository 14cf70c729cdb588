// Filesystem: the properties of an inode that the master serves through the messages of mounts.
#include "client_cli/client/filesystem_parts.h"
#include "client_cli/client/inode_xattrs.h"

namespace gfs::client {

Task<Filesystem::Details> Filesystem::details(std::string path) {
  Context& context = parts_->context;
  const FileInfo info = co_await stat_at_master(path);
  bus::MountLook ask{.inode = info.inode, .wants = bus::MountLook::kXattrs};
  bus::MountLook::Reply reply =
      co_await context.master.ask(std::move(ask), "stat " + path, context.deadline(), MasterClient::AnswerFrom::master);
  co_return Details{reply.record.ctime_ns, std::move(reply.xattrs), static_cast<std::uint32_t>(reply.record.links)};
}

Task<> Filesystem::set_xattr(std::string path, std::string name, std::optional<std::string> value) {
  if (!name.starts_with("user."))
    co_await fail(Code::invalid_argument, "the name of an extended attribute must begin with 'user.'");
  FileInfo file = co_await stat_at_master(std::move(path));
  (void)co_await set_inode_xattr(*this, std::move(file), std::move(name), std::move(value));
}

}  // namespace gfs::client
