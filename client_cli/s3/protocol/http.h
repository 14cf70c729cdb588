// HTTP requests and responses as the gateway's handlers see them. They involve no socket, so they can be simulated.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>

#include "base/bytes.h"
#include "base/runtime/task.h"

namespace gfs::s3 {

// Headers, or query parameters.
using Fields = std::map<std::string, std::string, std::less<>>;

// Empty if the field is missing.
inline std::string_view field(const Fields& fields, std::string_view name) {
  const auto found = fields.find(name);
  return found == fields.end() ? std::string_view() : found->second;
}

// Returns the next `size` bytes, or fewer at the end. One call at a time.
using Source = std::function<Task<Bytes>(std::size_t size)>;
// Returns the next piece, which is empty at the end. One call at a time.
using Stream = std::function<Task<Bytes>()>;

struct HttpRequest {
  std::string method;
  std::string target;  // the path and the query, as they were sent
  Fields headers;      // with lowercase names; repeated headers are joined by commas
  Source body;
  std::string peer;  // identifies the client's address
};

struct HttpResponse {
  unsigned status = 200;
  Fields headers;
  std::string body;
  Stream stream;                        // replaces `body`; after an error the connection must be closed
  std::optional<std::uint64_t> length;  // of the stream if it is known, or of the body that HEAD leaves out
};

}  // namespace gfs::s3
