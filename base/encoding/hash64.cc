#include "base/encoding/hash64.h"

#include <xxhash.h>
#ifdef __x86_64__
#include <xxh_x86dispatch.h>  // XXH3_64bits uses what the processor has
#endif

namespace gfs {

std::uint64_t hash64(const void* data, std::size_t size) { return XXH3_64bits(data, size); }

}  // namespace gfs
