// The tags of an object or a bucket, in their three forms. They are stored as bus::kTagsXattr:
//
//   (size varint  key  size varint  value)...      ordered by key
//
// Pure.
#pragma once

#include "client_cli/s3/protocol/http.h"

namespace gfs::s3 {

inline constexpr std::size_t kObjectTagsMax = 10, kBucketTagsMax = 50;

// These two return the stored form, which is empty without tags. The header is x-amz-tagging.
Result<std::string> tags_in_header(std::string_view header);
Result<std::string> tags_in_xml(std::string_view text, std::size_t most);

// Empty if the attribute is damaged.
Fields decode_tags(std::string_view stored);
std::string tags_as_header(std::string_view stored);

}  // namespace gfs::s3
