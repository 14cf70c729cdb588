#include "client_cli/s3/protocol/chunk_decoder.h"

#include <algorithm>

#include "client_cli/s3/protocol/errors.h"
#include "client_cli/s3/protocol/text.h"

namespace gfs::s3 {

namespace {

constexpr std::size_t kLineMax = 256, kTrailerLinesMax = 8;

std::unexpected<Error> bad_framing(std::string_view why) {
  return reject(kIncompleteBody, "the body is not valid aws-chunked: {}", why);
}

}  // namespace

Result<> ChunkDecoder::decode(std::string_view piece, std::string& data) {
  while (!piece.empty()) {
    if (left_ > 0) {
      const std::string_view bytes = piece.substr(0, left_);
      if (chain_) hash_.add(bytes);
      data += bytes;
      left_ -= bytes.size();
      piece.remove_prefix(bytes.size());
      continue;
    }
    line_ += piece.front();
    piece.remove_prefix(1);
    if (line_.size() > kLineMax) return bad_framing("a line is too long");
    if (line_.back() != '\n') continue;
    if (Result<> taken = take_line(std::exchange(line_, {})); !taken) return taken;
  }
  return {};
}

Result<Fields> ChunkDecoder::finish() {
  if (expect_ != Expect::trailer || !line_.empty()) return bad_framing("it ends early");
  const std::string signature(field(trailer_, "x-amz-trailer-signature"));
  trailer_.erase("x-amz-trailer-signature");
  if (!chain_ || trailer_.empty()) return trailer_;
  std::string text;
  for (const auto& [name, value] : trailer_) text += fmt::format("{}:{}\n", name, value);
  if (Result<> valid = chain_->check_trailer(text, signature); !valid) return fail(std::move(valid));
  return trailer_;
}

Result<> ChunkDecoder::take_line(std::string_view line) {
  if (expect_ == Expect::data_end) {
    expect_ = Expect::header;
    return line == "\r\n" ? check_chunk() : bad_framing("a chunk does not have its declared size");
  }
  line = trimmed(line);
  if (expect_ == Expect::trailer) {
    if (++trailer_lines_ > kTrailerLinesMax) return bad_framing("the trailer is too long");
    const auto [name, value] = split_once(line, ':');
    if (!line.empty()) trailer_[lowercase(name)] = trimmed(value);
    return {};
  }
  const auto [digits, extension] = split_once(line, ';');
  const std::optional<std::uint64_t> size = parse_number(digits, 16);
  if (!size) return bad_framing("a chunk has no size");
  left_ = *size;
  signature_ = split_once(extension, '=').second;
  expect_ = left_ > 0 ? Expect::data_end : Expect::trailer;
  return left_ > 0 ? Result<>() : check_chunk();
}

Result<> ChunkDecoder::check_chunk() { return chain_ ? chain_->check_chunk(hash_.take(), signature_) : Result<>(); }

}  // namespace gfs::s3
