#include "client_cli/mount/errors.h"

#include <cerrno>

namespace gfs::mount {

namespace {

int errno_of_too_large(Call call) {
  switch (call) {
    case Call::name:
      return ENAMETOOLONG;
    case Call::link:
      return EMLINK;
    case Call::data:
    case Call::range:
      return EFBIG;
    case Call::lock:
      return ENOLCK;
    case Call::xattr:
      return ENOSPC;
  }
  return EIO;
}

}  // namespace

int errno_of(const Error& error, Call call) {
  switch (error.code) {
    case Code::not_found:
      return call == Call::name || call == Call::link ? ENOENT : ESTALE;
    case Code::stale_version:
      return ESTALE;
    case Code::already_exists:
      return EEXIST;
    case Code::not_empty:
      return ENOTEMPTY;
    case Code::not_a_directory:
      return ENOTDIR;
    case Code::is_a_directory:
      return EISDIR;
    case Code::invalid_argument:
      return EINVAL;
    case Code::not_allowed:
      return EACCES;
    case Code::read_only:
      return EROFS;
    case Code::no_space:
      return ENOSPC;
    case Code::quota_exceeded:
      return EDQUOT;
    case Code::too_large:
      return errno_of_too_large(call);
    case Code::conflict:
      return call == Call::lock ? EAGAIN : EIO;
    case Code::missing_data:
      return call == Call::xattr ? ENODATA : EIO;
    default:
      return EIO;
  }
}

}  // namespace gfs::mount
