// Maps the errors of a Volume's calls to errno. Pure.
#pragma once

#include <cstdint>

#include "base/result.h"

namespace gfs::mount {

// Some codes mean different things to different calls.
enum class Call : std::uint8_t { name, link, data, range, lock, xattr };

int errno_of(const Error& error, Call call);

}  // namespace gfs::mount
