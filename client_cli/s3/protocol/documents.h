// Parses the XML bodies of CompleteMultipartUpload and DeleteObjects. Pure.
#pragma once

#include <map>
#include <vector>

#include "client_cli/s3/protocol/description.h"

namespace gfs::s3 {

inline constexpr std::uint64_t kPartsMax = 10'000;

struct ListedPart {
  std::string etag;
  Algorithm algorithm = Algorithm::none;
  std::string checksum;
};
using PartList = std::map<std::uint64_t, ListedPart>;

struct Deletions {
  std::vector<std::pair<std::string, Fields>> keys;  // with their conditions
  bool quiet = false;
};

Result<PartList> parse_part_list(std::string_view text);
Result<Deletions> parse_deletions(std::string_view text);

}  // namespace gfs::s3
