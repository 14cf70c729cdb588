// Reduces the iterations and sizes of tests under a sanitizer, which makes them ten times slower.
// `scripts/campaign --only units` runs them at full size.
#pragma once

namespace gfs {

#if __has_feature(address_sanitizer) || __has_feature(thread_sanitizer)
constexpr bool kSanitized = true;
#else
constexpr bool kSanitized = false;
#endif

}  // namespace gfs
