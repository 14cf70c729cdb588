// codec: encodes messages to bytes and decodes them. All messages pass here. They are msgpack maps with field names:
// unknown keys are ignored and missing ones keep their defaults, so old and new nodes understand each other.
//
// decode() always has limits: without them five bytes could reserve 8 GiB, and nesting could exhaust the stack. The
// depth is at most 16. Strings, binaries and extensions are no longer than the body. Arrays and maps have no more
// elements than the body has bytes, and at most 65536 (bus/codec/unpacker.h). Trailing bytes are refused.
// Code::malformed: invalid bytes.
//
// encode() and decode() are instantiated once for each message: cmake/codecs.cmake does that for bus/messages. Other types
// use GFS_CODEC (bus/codec/codec_instances.h).
#pragma once

#include <string>

#include "base/bytes.h"
#include "base/result.h"

namespace gfs::bus {

template <class M>
Bytes encode(const M& message);

template <class M>
Result<M> decode(const Bytes& bytes);

}  // namespace gfs::bus
