// ChunkDecoder: decodes a body with the encoding aws-chunked, and verifies its signatures.
//
//   (HEX-SIZE [;chunk-signature=S] CRLF  DATA CRLF)...  0 [;chunk-signature=S] CRLF  (NAME:VALUE CRLF)...  CRLF
//
// Pure. It passes data on before its signature is checked, so nothing counts until finish() has succeeded.
#pragma once

#include "client_cli/s3/protocol/digest.h"
#include "client_cli/s3/protocol/signature.h"

namespace gfs::s3 {

class ChunkDecoder {
 public:
  // Without a chain, signatures are not checked.
  explicit ChunkDecoder(std::optional<SignatureChain> chain) : chain_(std::move(chain)) {}

  // Appends the data in the next piece of the body to `data`.
  Result<> decode(std::string_view piece, std::string& data);
  // Returns the trailing headers.
  Result<Fields> finish();

 private:
  enum class Expect : std::uint8_t { header, data_end, trailer };

  Result<> take_line(std::string_view line);
  Result<> check_chunk();

  std::optional<SignatureChain> chain_;
  Expect expect_ = Expect::header;
  std::uint64_t left_ = 0;  // of the current chunk
  std::string line_, signature_;
  Digest hash_{Algorithm::sha256};
  Fields trailer_;
  std::size_t trailer_lines_ = 0;
};

}  // namespace gfs::s3
