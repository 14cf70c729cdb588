// Fuzz target: tokens and key files. Any input is parsed or rejected, and a parsed value survives a round trip.
#include <cstdint>
#include <cstdlib>
#include <string_view>

#include "bus/security/key_file.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace gfs::bus;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  const gfs::Result<Token> token = Token::parse(text);
  if (token && Token::parse(token->text())->text() != token->text()) std::abort();
  const gfs::Result<KeyFile> file = KeyFile::parse(text);
  if (file && KeyFile::parse(file->text())->text() != file->text()) std::abort();
  return 0;
}
