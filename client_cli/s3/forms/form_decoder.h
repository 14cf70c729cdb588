// FormDecoder: splits a multipart/form-data body (RFC 7578) into its fields and its file, one piece at a time.
//
// The part named "file" is the content, and the fields after it are ignored. A second file is an error. The result does
// not depend on where the pieces end. Pure.
#pragma once

#include "client_cli/s3/protocol/http.h"

namespace gfs::s3 {

class FormDecoder {
 public:
  static constexpr std::size_t kFieldsMax = 64 << 10;  // bytes, before and after the file together

  static Result<FormDecoder> of(std::string_view content_type);

  // Appends the bytes of the file to `file`. After an error, the decoder must not be used again.
  Result<> decode(std::string_view piece, std::string& file);
  bool has_all_fields() const { return has_file_; }
  bool has_whole_file() const { return state_ == State::done; }

  const Fields& fields() const { return fields_; }           // with lowercase names
  const std::string& filename() const { return filename_; }  // without the sender's directories

 private:
  enum class State : std::uint8_t { preamble, headers, value, file, done };

  explicit FormDecoder(std::string delimiter) : delimiter_(std::move(delimiter)) {}
  // These two return the number of bytes that they have used, or 0 if they need more.
  Result<std::size_t> take_field(std::string_view text);
  std::size_t take_file(std::string_view text, std::string& file);
  Result<> begin_part(std::string_view headers);

  std::string delimiter_;
  State state_ = State::preamble;
  std::string pending_ = "\r\n";  // the first delimiter has no line break of its own
  std::size_t taken_ = 0;
  bool has_file_ = false;
  std::string name_, filename_;
  Fields fields_;
};

}  // namespace gfs::s3
