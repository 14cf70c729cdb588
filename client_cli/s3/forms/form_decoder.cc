#include "client_cli/s3/forms/form_decoder.h"

#include "client_cli/s3/protocol/errors.h"
#include "client_cli/s3/protocol/text.h"

namespace gfs::s3 {

namespace {

constexpr std::size_t kBoundaryMax = 70;

// The parameters of a header such as `form-data; name="a;b"`. Browsers never escape anything with a backslash.
Fields header_parameters(std::string_view value) {
  Fields found;
  for (std::string_view rest = split_once(value, ';').second; !rest.empty();) {
    const auto [name, after] = split_once(rest, '=');
    const std::string_view text = trimmed(after);
    const bool is_quoted = text.starts_with('"');
    const auto [content, tail] = is_quoted ? split_once(text.substr(1), '"') : split_once(text, ';');
    found.emplace(lowercase(trimmed(name)), is_quoted ? content : trimmed(content));
    rest = is_quoted ? split_once(tail, ';').second : tail;
  }
  return found;
}

}  // namespace

Result<FormDecoder> FormDecoder::of(std::string_view content_type) {
  const std::string boundary(field(header_parameters(content_type), "boundary"));
  if (boundary.empty() || boundary.size() > kBoundaryMax)
    return reject(kMalformedPOSTRequest, "the content type needs a boundary of 1 to {} characters", kBoundaryMax);
  return FormDecoder("\r\n--" + boundary);
}

Result<> FormDecoder::decode(std::string_view piece, std::string& file) {
  if (state_ == State::done) return {};
  pending_ += piece;
  std::size_t at = 0;
  while (state_ < State::file) {
    Result<std::size_t> used = take_before_file(std::string_view(pending_).substr(at, kBeforeFileMax - taken_));
    if (!used) return fail(std::move(used));
    if (*used == 0) break;
    at += *used;
    taken_ += *used;
  }
  pending_.erase(0, at);
  if (state_ == State::file) {
    take_file(file);
  } else if (taken_ + pending_.size() >= kBeforeFileMax) {
    return reject(kMalformedPOSTRequest, "the fields before the file have more than {} bytes", kBeforeFileMax);
  }
  return {};
}

Result<std::size_t> FormDecoder::take_before_file(std::string_view text) {
  if (state_ == State::headers) {
    if (text.starts_with("--")) return reject(kInvalidArgument, "the form has no field named file");
    const std::size_t end = text.find("\r\n\r\n");
    if (end == text.npos) return 0;
    if (Result<> begun = begin_part(text.substr(0, end)); !begun) return fail(std::move(begun));
    return end + 4;
  }
  const std::size_t end = text.find(delimiter_);
  if (end == text.npos) return 0;
  if (state_ == State::value && !fields_.emplace(name_, text.substr(0, end)).second)
    return reject(kInvalidArgument, "the field {} is repeated", name_);
  state_ = State::headers;
  return end + delimiter_.size();
}

Result<> FormDecoder::begin_part(std::string_view headers) {
  Fields disposition;
  for (const std::string_view line : split(headers, '\n')) {
    const auto [name, value] = split_once(split_once(line, '\r').first, ':');
    if (lowercase(name) == "content-disposition") disposition = header_parameters(value);
  }
  name_ = lowercase(field(disposition, "name"));
  if (name_.empty()) return reject(kMalformedPOSTRequest, "a part of the form has no name");
  state_ = name_ == "file" ? State::file : State::value;
  const std::string_view path = field(disposition, "filename");
  filename_ = path.substr(path.find_last_of("/\\") + 1);
  return {};
}

// The last bytes may be the start of the delimiter, so they wait for the next piece.
void FormDecoder::take_file(std::string& file) {
  const std::size_t end = pending_.find(delimiter_);
  const std::size_t size = end != pending_.npos ? end : pending_.size() - std::min(pending_.size(), delimiter_.size());
  file.append(pending_, 0, size);
  pending_.erase(0, size);
  if (end != pending_.npos) state_ = State::done;
}

}  // namespace gfs::s3
