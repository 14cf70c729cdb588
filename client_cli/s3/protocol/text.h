// The text formats of HTTP and S3: numbers, lists, percent-encoding and dates. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/encoding/percent.h"
#include "base/time.h"

namespace gfs::s3 {

// Accepts only digits.
std::optional<std::uint64_t> parse_number(std::string_view text, int base = 10);
std::string_view trimmed(std::string_view text);
// The pieces are trimmed, and empty ones are left out.
std::vector<std::string_view> split(std::string_view text, char separator);
// The texts before and after the first separator.
std::pair<std::string_view, std::string_view> split_once(std::string_view text, char separator);
std::string lowercase(std::string_view text);
std::string to_hex(std::string_view bytes);

std::string http_date(WallMs time);  // Tue, 29 Dec 2026 17:00:00 GMT
std::string iso_date(WallMs time);   // 2026-12-29T17:00:00.000Z, in whole seconds like the other
// Accepts the first format, and 20261229T170000Z.
std::optional<WallMs> parse_date(std::string_view text);

}  // namespace gfs::s3
