// Payload: the content of a request or of a copy. It removes the framing, and computes the digests while it is read.
//
// One thread. The call outlives it.
#pragma once

#include "client_cli/s3/data/object_reader.h"
#include "client_cli/s3/protocol/chunk_decoder.h"
#include "client_cli/s3/protocol/description.h"

namespace gfs::s3 {

inline constexpr std::uint64_t kPayloadMax = 5ull << 30;

class Payload {
 public:
  // `algorithm` is computed even if the request has no such checksum.
  static Result<Payload> of_request(Call& call, Algorithm algorithm = Algorithm::none);
  static Result<Payload> of_copy(Call& call, Object source, Extent range, Algorithm algorithm);

  std::optional<std::uint64_t> size() const { return size_; }
  // Reads to the end, or until it has more than `limit` bytes.
  Task<Bytes> read_beyond(std::size_t limit);
  // Writes the rest. Also after an error, all its writes have ended.
  Task<> write_to(client::File& file, std::uint64_t offset);
  // Whether a write has failed, and may therefore still take effect.
  bool has_failed_write() const { return write_error_.has_value(); }
  // At the end: checks the length, the signatures and the checksums, and returns the digests.
  Result<Description> verify();

 private:
  struct Digests {
    Digest md5, sha256, checksum;
  };

  Payload(Call& call, Source source, Fields claims, Algorithm algorithm);
  // The result may have another size than the wanted one. It is empty at the end.
  Task<Bytes> read(std::size_t wanted);
  Task<Bytes> read_chunked(std::size_t wanted);
  Task<> hash(Bytes bytes);

  Shared* shared_;
  Source source_;
  Fields claims_;  // the headers of the request
  Algorithm algorithm_;
  std::shared_ptr<Digests> digests_;  // a worker thread may still have them
  std::optional<std::uint64_t> size_;
  std::optional<ChunkDecoder> decoder_;
  std::uint64_t received_ = 0;
  std::optional<Error> write_error_;
};

// The verified body of a request that carries XML.
Task<Bytes> read_document(Call& call);
// The algorithm that a header names, or `otherwise` without that header.
Result<Algorithm> algorithm_in(const Call& call, std::string_view header, Algorithm otherwise);

}  // namespace gfs::s3
