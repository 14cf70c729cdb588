// Description: what S3 knows about an object beyond its file. It is stored as bus::kObjectXattr:
//
//   format u8 (1)  MD5  algorithm u8 (top bit: composite)  checksum  parts varint
//   if there are parts: upload u64  runs varint  (size varint  count varint)...
//   (size varint  header name  size varint  value)...
//
// Pure.
#pragma once

#include "bus/messages/client/object.h"
#include "client_cli/s3/protocol/digest.h"
#include "client_cli/s3/protocol/http.h"

namespace gfs::s3 {

// These headers are stored with an object, and the parameters response-NAME override them.
inline constexpr auto kContentHeaders = std::to_array<std::string_view>(
    {"cache-control", "content-disposition", "content-encoding", "content-language", "content-type", "expires"});

struct Description {
  static constexpr std::size_t kRunsMax = 64;
  // Consecutive parts of one size.
  struct Run {
    std::uint64_t size = 0, count = 0;
  };

  std::string md5 = std::string(16, '\0');  // with parts: of their MD5s
  Algorithm algorithm = Algorithm::none;
  bool composite = false;  // the checksum is that of the parts' checksums
  std::string checksum;
  std::uint64_t parts = 0;
  std::uint64_t upload = 0;  // a hash of the upload's id, to recognize a repeated completion
  std::vector<Run> runs;     // empty if there would be too many
  Fields headers;
  std::string tags;  // in their stored form (tags.h); they have an attribute of their own

  std::string encode() const;
  static std::optional<Description> decode(std::string_view text);

  std::string etag() const;  // with its quotes
  std::string checksum_text() const;
  std::string checksum_type() const { return composite ? "COMPOSITE" : "FULL_OBJECT"; }
  void add_checksum_headers(Fields& response) const;
};

// A file without a description gets an ETag that changes with the file, and that no client takes for an MD5.
std::string etag_of(const bus::ListObjects::Entry& entry);
// The time for conditions with a date. Retention changes an object but not its mtime, so no date fits such a log.
WallMs last_change_of(const bus::ListObjects::Entry& entry);
// Selects and checks the content headers and user metadata of a request.
Result<Fields> stored_headers(const Fields& request, std::string_view key = {});
bool is_header_value(std::string_view text);

}  // namespace gfs::s3
