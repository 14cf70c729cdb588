// Conditional requests and byte ranges (RFC 9110, sections 13 and 14). Pure.
#pragma once

#include "base/time.h"
#include "client_cli/s3/protocol/http.h"

namespace gfs::s3 {

enum class Precondition : std::uint8_t { holds, not_modified, failed };
// Evaluates the headers PREFIXif-* for an object that exists.
Precondition evaluate(const Fields& headers, std::string_view etag, WallMs mtime, const std::string& prefix = {});
// Clients send ETags with and without their quotes.
bool same_etag(std::string_view one, std::string_view other);

struct Extent {
  std::uint64_t offset = 0, size = 0;
  std::uint64_t end() const { return offset + size; }
};

// nullopt: the header is not a single range, so the whole object is sent.
Result<std::optional<Extent>> parse_range(std::string_view header, std::uint64_t size);
// The range of x-amz-copy-source-range must have both ends, and lie within the object.
Result<Extent> parse_copy_range(std::string_view header, std::uint64_t size);

}  // namespace gfs::s3
