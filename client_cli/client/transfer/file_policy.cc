#include "client_cli/client/transfer/file_policy.h"

namespace gfs::transfer {

Task<FilePolicy> FilePolicy::of(client::Filesystem& filesystem, std::string path) {
  FilePolicy own;
  own.replicas_ = (co_await filesystem.stat_at_master(path)).replicas;
  const bus::GetPolicy::Reply policy = co_await filesystem.policy(path);
  if (policy.keep_from == path) own.retention_ = {path, policy.keep_ms, policy.keep_bytes};
  co_return own;
}

Task<> FilePolicy::apply(client::Filesystem& filesystem, std::string path) const {
  if (std::optional<bus::SetRetention> ask = retention_) {
    ask->path = path;
    (void)co_await filesystem.set_retention(*ask);
  }
  if ((co_await filesystem.stat_at_master(path)).replicas < replicas_)
    (void)co_await filesystem.set_replicas(path, replicas_);
}

}  // namespace gfs::transfer
