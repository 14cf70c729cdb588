#include "client_cli/s3/data/payload.h"

#include "base/runtime/wait_list.h"
#include "bus/codec/base64.h"
#include "client_cli/s3/protocol/text.h"

namespace gfs::s3 {

namespace {

constexpr std::size_t kDocumentMax = 4 << 20, kHashedInlineMax = 64 << 10, kEncodedPiece = 128 << 10;
constexpr std::string_view kContentHash = "x-amz-content-sha256";

bool is_sha256(std::string_view text) {
  return text.size() == 64 && text.find_first_not_of("0123456789abcdefABCDEF") == text.npos;
}

std::unexpected<Error> too_much_content() {
  return reject(kEntityTooLarge, "one request can carry at most 5 GiB: use a multipart upload");
}

Result<Algorithm> choose_algorithm(const Call& call, Algorithm chosen) {
  const std::string trailer = lowercase(call.header("x-amz-trailer"));
  for (const Algorithm algorithm : kChecksumAlgorithms) {
    const std::string name = checksum_header(algorithm);
    if (!call.http.headers.contains(name) && trailer != name) continue;
    if (chosen != Algorithm::none && chosen != algorithm)
      return reject(kInvalidRequest, "the checksums {} and {} cannot be combined", algorithm_name(chosen),
                    algorithm_name(algorithm));
    chosen = algorithm;
  }
  if (!trailer.empty() && trailer != checksum_header(chosen))
    return reject(kNotImplemented, "the trailer {} is not supported", trailer);
  return chosen != Algorithm::none ? chosen : algorithm_in(call, "x-amz-checksum-algorithm", chosen);
}

}  // namespace

Payload::Payload(Call& call, Source source, Fields claims, Algorithm algorithm)
    : shared_(&call.shared),
      source_(std::move(source)),
      claims_(std::move(claims)),
      algorithm_(algorithm),
      digests_(std::make_shared<Digests>(
          Digest(Algorithm::md5), Digest(is_sha256(field(claims_, kContentHash)) ? Algorithm::sha256 : Algorithm::none),
          Digest(algorithm))) {}

Result<Payload> Payload::of_request(Call& call, Algorithm algorithm) {
  Result<Algorithm> chosen = choose_algorithm(call, algorithm);
  if (!chosen) return fail(std::move(chosen));
  const std::string_view md5 = call.header("content-md5"), framing = call.header(kContentHash);
  if (call.http.headers.contains("content-md5") && (md5.size() != 24 || !md5.ends_with("==")))
    return reject(kInvalidDigest, "Content-MD5 must be 16 bytes in base64");
  Payload payload(call, call.http.body, call.http.headers, *chosen);
  if (framing == "STREAMING-AWS4-HMAC-SHA256-PAYLOAD" || framing == "STREAMING-AWS4-HMAC-SHA256-PAYLOAD-TRAILER") {
    payload.decoder_.emplace(call.signer.chain);
  } else if (framing == "STREAMING-UNSIGNED-PAYLOAD-TRAILER") {
    payload.decoder_.emplace(std::nullopt);
  } else if (!framing.empty() && framing != "UNSIGNED-PAYLOAD" && !is_sha256(framing)) {
    return reject(framing.starts_with("STREAMING-") ? kNotImplemented : kInvalidArgument,
                  "this value of {} is not supported", kContentHash);
  }
  // If a framed body is not declared as such, its length does not match, so the framing is never stored as content.
  const bool is_framed = payload.decoder_ || call.http.headers.contains("x-amz-decoded-content-length");
  const std::string_view length = call.header(is_framed ? "x-amz-decoded-content-length" : "content-length");
  payload.size_ = parse_number(length);
  if (!length.empty() && !payload.size_) return reject(kInvalidArgument, "the length of the body is not a number");
  if (payload.size_ > kPayloadMax) return too_much_content();
  return payload;
}

Result<Payload> Payload::of_copy(Call& call, Object source, Extent range, Algorithm algorithm) {
  if (range.size > kPayloadMax) return too_much_content();
  const auto reader = std::make_shared<ObjectReader>(call, std::move(source), range);
  Payload payload(call, [reader](std::size_t) { return reader->next(); }, {}, algorithm);
  payload.size_ = range.size;
  return payload;
}

Task<Bytes> Payload::read_beyond(std::size_t limit) {
  std::string all;
  while (all.size() <= limit) {
    const Bytes piece = co_await read(kEncodedPiece);
    if (piece.empty()) break;
    co_await hash(piece);
    all += piece.view();
  }
  co_return Bytes::of(std::move(all));
}

Task<> Payload::write_to(client::File& file, std::uint64_t offset) {
  WaitList<> progress;
  TaskGroup writes;
  Result<> reading;
  while (reading && !write_error_) {
    while (!shared_->buffers.allows_more(writes.size())) co_await progress.wait();
    Buffers::Piece piece = co_await shared_->buffers.take_piece(offset);
    const Result<Bytes> bytes = co_await read(piece.size).outcome();
    if (!bytes) reading = fail(bytes.error());
    if (!bytes || bytes->empty()) break;
    writes.spawn(file.write(offset, *bytes),
                 [this, &progress, memory = std::move(piece.memory)](Result<> written) mutable {
                   if (!written && !write_error_) write_error_ = std::move(written).error();
                   memory.release();
                   progress.tell();
                 });
    offset += bytes->size();
    reading = co_await hash(*bytes).outcome();
  }
  while (!writes.empty()) co_await progress.wait();
  if (write_error_) co_await fail(*write_error_);
  co_await std::move(reading);
}

Result<Description> Payload::verify() {
  Result<Fields> trailer = decoder_ ? decoder_->finish() : Fields();
  if (!trailer) return fail(std::move(trailer));
  if (size_ && received_ != *size_)
    return reject(kIncompleteBody, "the body has {} bytes instead of {}", received_, *size_);
  const std::string name = checksum_header(algorithm_);
  if (trailer->size() != claims_.count("x-amz-trailer") || trailer->size() != trailer->count(name))
    return reject(kInvalidRequest, "the trailer does not match x-amz-trailer");
  const std::string sha256 = to_hex(digests_->sha256.take());
  if (!sha256.empty() && sha256 != lowercase(field(claims_, kContentHash)))
    return reject(kXAmzContentSHA256Mismatch, "the body does not match {}", kContentHash);
  Description found{.md5 = digests_->md5.take(), .algorithm = algorithm_, .checksum = digests_->checksum.take()};
  if (claims_.contains("content-md5") && field(claims_, "content-md5") != base64(found.md5))
    return reject(kBadDigest, "the body does not match Content-MD5");
  for (const Fields* sent : {&claims_, &*trailer}) {
    if (sent->contains(name) && field(*sent, name) != found.checksum_text())
      return reject(kBadDigest, "the body does not match {}", name);
  }
  return found;
}

Task<Bytes> Payload::read(std::size_t wanted) {
  if (size_) wanted = std::min(wanted, *size_ - received_ + 1);
  Task<Bytes> reading = decoder_ ? read_chunked(wanted) : source_(wanted);
  Bytes bytes = co_await std::move(reading);
  received_ += bytes.size();
  // A part must never write beyond its slot.
  if (size_ && received_ > *size_)
    co_await reject(kIncompleteBody, "the body has more than its declared {} bytes", *size_);
  if (received_ > kPayloadMax) co_await too_much_content();
  if (!claims_.empty()) shared_->counters.bytes_received += bytes.size();
  co_return bytes;
}

Task<Bytes> Payload::read_chunked(std::size_t wanted) {
  std::string data;
  data.reserve(wanted);
  while (data.size() < wanted) {
    const Bytes piece = co_await source_(std::min(wanted - data.size(), kEncodedPiece));
    if (piece.empty()) break;
    co_await decoder_->decode(piece.view(), data);
  }
  co_return Bytes::of(std::move(data));
}

Task<> Payload::hash(Bytes bytes) {
  auto work = [digests = digests_, bytes] {
    for (Digest* one : {&digests->md5, &digests->sha256, &digests->checksum}) one->add(bytes.view());
    return Result<>();
  };
  if (!shared_->settings.hashers || bytes.size() <= kHashedInlineMax) co_return co_await work();
  co_await shared_->settings.hashers->run<void>(std::move(work));
}

Task<Bytes> read_document(Call& call) {
  Payload payload = co_await Payload::of_request(call);
  Buffers::Document memory;
  for (std::string text; std::max<std::uint64_t>(payload.size().value_or(0), text.size()) <= kDocumentMax;) {
    const Bytes piece = co_await payload.read_beyond(Buffers::kSmallPiece);
    co_await call.shared.buffers.grow(call.shared.executor, memory, piece.size());
    text += piece.view();
    if (piece.size() > Buffers::kSmallPiece || text.size() > kDocumentMax) continue;
    (void)co_await payload.verify();
    co_return Bytes::of(std::move(text));
  }
  co_return reject(kEntityTooLarge, "an XML body has at most 4 MiB");
}

Result<Algorithm> algorithm_in(const Call& call, std::string_view header, Algorithm otherwise) {
  if (call.header(header).empty()) return otherwise;
  if (const std::optional<Algorithm> named = checksum_named(call.header(header))) return *named;
  return reject(kNotImplemented, "the checksum {} is not supported", call.header(header));
}

}  // namespace gfs::s3
