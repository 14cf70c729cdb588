#include "client_cli/s3/protocol/conditions.h"

#include <algorithm>

#include "client_cli/s3/protocol/errors.h"
#include "client_cli/s3/protocol/text.h"

namespace gfs::s3 {

namespace {

std::string_view unquoted(std::string_view etag) {
  return etag.size() >= 2 && etag.starts_with('"') && etag.ends_with('"') ? etag.substr(1, etag.size() - 2) : etag;
}

bool lists_etag(std::string_view list, std::string_view etag, bool may_be_weak = false) {
  return std::ranges::any_of(split(list, ','), [=](std::string_view one) {
    if (may_be_weak && one.starts_with("W/")) one.remove_prefix(2);
    return one == "*" || same_etag(one, etag);
  });
}

std::unexpected<Error> outside_object(std::uint64_t size) {
  return reject(kInvalidRange, "the range is outside the object, which has {} bytes", size);
}

}  // namespace

Precondition evaluate(const Fields& headers, std::string_view etag, WallMs mtime, const std::string& prefix) {
  mtime = mtime / 1000 * 1000;
  const auto match = headers.find(prefix + "if-match"), none_match = headers.find(prefix + "if-none-match");
  const std::optional<WallMs> until = parse_date(field(headers, prefix + "if-unmodified-since"));
  if (match != headers.end() ? !lists_etag(match->second, etag) : until && mtime > *until) return Precondition::failed;
  const std::optional<WallMs> since = parse_date(field(headers, prefix + "if-modified-since"));
  const bool is_known =
      none_match != headers.end() ? lists_etag(none_match->second, etag, true) : since && mtime <= *since;
  return is_known ? Precondition::not_modified : Precondition::holds;
}

bool same_etag(std::string_view one, std::string_view other) { return unquoted(one) == unquoted(other); }

Result<std::optional<Extent>> parse_range(std::string_view header, std::uint64_t size) {
  const auto [unit, range] = split_once(header, '=');
  const auto [from, to] = split_once(range, '-');
  const std::optional<std::uint64_t> first = parse_number(from), last = parse_number(to);
  if (unit != "bytes" || !range.contains('-')) return std::nullopt;
  if (from.empty() && last) {
    const std::uint64_t suffix = std::min(*last, size);
    if (suffix == 0) return outside_object(size);
    return Extent{size - suffix, suffix};
  }
  if (!first || (!to.empty() && (!last || *last < *first))) return std::nullopt;
  if (*first >= size) return outside_object(size);
  return Extent{*first, std::min(last.value_or(size), size - 1) - *first + 1};
}

Result<Extent> parse_copy_range(std::string_view header, std::uint64_t size) {
  if (header.empty()) return Extent{0, size};
  const auto [unit, range] = split_once(header, '=');
  const auto first = parse_number(split_once(range, '-').first), last = parse_number(split_once(range, '-').second);
  if (unit != "bytes" || !first || !last || *last < *first)
    return reject(kInvalidArgument, "x-amz-copy-source-range must be bytes=FIRST-LAST");
  if (*last >= size) return outside_object(size);
  return Extent{*first, *last - *first + 1};
}

}  // namespace gfs::s3
