#include "client_cli/transfer/target/descriptions.h"

#include "client_cli/client/inode_xattrs.h"
#include "client_cli/transfer/target/cluster_tree.h"

namespace gfs::transfer {

namespace {

std::string prefix_of_record(const bus::InodeRecord& record) {
  return description_prefix({.type = record.type, .size = record.size, .attributes = record.attributes});
}

}  // namespace

Xattrs copied_xattrs(const bus::MountLook::Reply& reply) {
  Xattrs found;
  for (const auto& [name, value] : reply.xattrs) {
    if (name.starts_with("user.") || name.starts_with(bus::kOwnXattrPrefix))
      found[name] = name == kDescription ? prefix_of_record(reply.record) + value : value;
  }
  return found;
}

std::string description_prefix(const Node& node) {
  return node.is_directory() ? ":" : fmt::format("{} {}:", node.size, node.attributes.mtime_ms);
}

std::string without_prefix(std::string_view description) {
  return std::string(description.substr(description.find(':') + 1));
}

Task<std::string> description_of(Filesystem& filesystem, std::string path, Entry version) {
  if (!version.has_xattrs || version.incomplete || version.log) co_return std::string();
  Result<bus::MountLook::Reply> found = co_await client::look_at_xattrs(filesystem, std::move(path)).outcome();
  if (!found && means_no_entry(found.error().code)) co_return std::string();
  const bus::MountLook::Reply now = co_await std::move(found);
  if (now.record.inode != version.inode || prefix_of_record(now.record) != description_prefix(version))
    co_return std::string();
  co_return copied_xattrs(now)[kDescription];
}

Task<> copy_xattrs(Filesystem& filesystem, bus::FileInfo source, bus::FileInfo copy) {
  if (!source.xattrs || source.type != copy.type) co_return;
  const bool is_file = source.type == FileType::file;
  Result<bus::MountLook::Reply> found = co_await client::look_at_xattrs(filesystem, source.path).outcome();
  if (found ? found->record.inode != source.inode : found.error().code == Code::not_found) co_return;
  for (const auto& [name, value] : copied_xattrs(co_await std::move(found))) {
    if (name != kDescription || !is_file)
      (void)co_await client::set_inode_xattr(filesystem, copy, name,
                                             name == kDescription ? without_prefix(value) : value);
  }
  if (!is_file || copy.size != source.size) co_return;
  const std::string description = co_await description_of(filesystem, source.path, entry_of("", source));
  if (description.empty()) co_return;
  const bus::InodeRecord now =
      co_await client::set_inode_xattr(filesystem, copy, kDescription, without_prefix(description));
  // The copy already had its name, so another client may have written to it.
  if (now.xattrs && !description.starts_with(prefix_of_record(now)))
    (void)co_await client::set_inode_xattr(filesystem, copy, kDescription, std::nullopt);
}

}  // namespace gfs::transfer
