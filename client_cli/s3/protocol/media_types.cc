#include "client_cli/s3/protocol/media_types.h"

#include <algorithm>
#include <array>

#include "client_cli/s3/protocol/text.h"

namespace gfs::s3 {

namespace {

struct MediaType {
  std::string_view extension, type;
};

constexpr auto kMediaTypes = std::to_array<MediaType>({
    {"aac", "audio/aac"},         {"avi", "video/x-msvideo"}, {"avif", "image/avif"},
    {"bmp", "image/bmp"},         {"css", "text/css"},        {"csv", "text/csv"},
    {"flac", "audio/flac"},       {"gif", "image/gif"},       {"heic", "image/heic"},
    {"ico", "image/x-icon"},      {"jpeg", "image/jpeg"},     {"jpg", "image/jpeg"},
    {"json", "application/json"}, {"log", "text/plain"},      {"m3u8", "application/vnd.apple.mpegurl"},
    {"m4a", "audio/mp4"},         {"m4v", "video/mp4"},       {"mkv", "video/x-matroska"},
    {"mov", "video/quicktime"},   {"mp3", "audio/mpeg"},      {"mp4", "video/mp4"},
    {"ogg", "audio/ogg"},         {"ogv", "video/ogg"},       {"opus", "audio/ogg"},
    {"png", "image/png"},         {"tif", "image/tiff"},      {"tiff", "image/tiff"},
    {"ts", "video/mp2t"},         {"txt", "text/plain"},      {"vtt", "text/vtt"},
    {"wav", "audio/wav"},         {"webm", "video/webm"},     {"webp", "image/webp"},
});

}  // namespace

std::string_view guess_content_type(std::string_view key) {
  const std::size_t dot = key.rfind('.');
  if (dot == key.npos) return kDefaultContentType;
  const std::string extension = lowercase(key.substr(dot + 1));
  const auto* found = std::ranges::find(kMediaTypes, extension, &MediaType::extension);
  return found == kMediaTypes.end() ? kDefaultContentType : found->type;
}

}  // namespace gfs::s3
