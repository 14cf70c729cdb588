#include "client_cli/s3/forms/form_decoder.h"

#include <utility>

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
  while (state_ != State::done) {
    const std::string_view text = std::string_view(pending_).substr(at);
    const bool is_file = state_ == State::file;
    Result<std::size_t> used = is_file ? take_file(text, file) : take_field(text.substr(0, kFieldsMax - taken_));
    if (!used) return fail(std::move(used));
    if (*used == 0 && !is_file && taken_ + text.size() >= kFieldsMax)
      return reject(kMalformedPOSTRequest, "the fields of the form have more than {} bytes", kFieldsMax);
    if (*used == 0) break;
    at += *used;
    if (!is_file) taken_ += *used;
  }
  pending_.erase(0, at);
  return {};
}

Result<std::size_t> FormDecoder::take_field(std::string_view text) {
  if (state_ == State::headers && text.starts_with("--")) {
    if (!has_file_) return reject(kInvalidArgument, "the form has no field named file");
    state_ = State::done;
    return 2;
  }
  if (state_ == State::headers) {
    const std::size_t end = text.find("\r\n\r\n");
    if (end == text.npos) return 0;
    if (Result<> begun = begin_part(text.substr(0, end)); !begun) return fail(std::move(begun));
    return end + 4;
  }
  const std::size_t end = text.find(delimiter_);
  if (end == text.npos) return 0;
  if (state_ == State::value && !has_file_ && !fields_.emplace(name_, text.substr(0, end)).second)
    return reject(kInvalidArgument, "the field {} is repeated", name_);
  state_ = State::headers;
  return end + delimiter_.size();
}

// The last bytes may be the start of the delimiter, so they wait for the next piece.
std::size_t FormDecoder::take_file(std::string_view text, std::string& file) {
  const std::size_t end = text.find(delimiter_);
  const std::size_t size = end != text.npos ? end : text.size() - std::min(text.size(), delimiter_.size());
  file += text.substr(0, size);
  if (end == text.npos) return size;
  state_ = State::headers;
  return size + delimiter_.size();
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
  if (state_ == State::value) return {};
  if (std::exchange(has_file_, true)) return reject(kInvalidArgument, "a form can upload only one file");
  const std::string_view path = field(disposition, "filename");
  filename_ = path.substr(path.find_last_of("/\\") + 1);
  return {};
}

}  // namespace gfs::s3
