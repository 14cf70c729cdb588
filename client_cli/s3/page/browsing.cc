#include "client_cli/s3/page/browsing.h"

#include "client_cli/s3/handlers/reads.h"
#include "client_cli/s3/page/history.h"
#include "client_cli/s3/protocol/digest.h"
#include "client_cli/s3/protocol/media_types.h"
#include "client_cli/s3/protocol/text.h"
#include "client_cli/transfer/paths.h"

namespace gfs::s3::page {

namespace {

constexpr std::uint32_t kRowsMax = 100;
constexpr std::uint64_t kShareSecondsMax = 7ull * 24 * 3600;
constexpr auto kKeptHeaders =
    std::to_array<std::string_view>({"accept-ranges", "content-range", "etag", "last-modified"});

Json entry_json(const Visit& visit, const std::string& path, const bus::ListObjects::Entry& entry, bool is_directory) {
  Json json{{"name", encoded(transfer::base_name(path))}, {"mtime_ms", entry.mtime_ms}};
  if (is_directory) {
    json["type"] = "directory";
    return json;
  }
  json["type"] = guess_content_type(path);
  json["size"] = entry.size;
  // A browser reuses a picture with the same address without asking.
  json["link"] = fmt::format("{}&v={:x}", visit.view_link(path), entry.version.ctime_ns);
  return json;
}

// A key that is limited to a bucket may list the root, but not look at it.
Task<bool> is_writable(Visit& visit, std::string directory) {
  Result<Object> found = co_await visit.call.objects.look(std::move(directory)).outcome();
  if (!found && found.error().code == Code::not_allowed) co_return false;
  const Object object = co_await std::move(found);
  co_return object.writable && !object.is_in_snapshot;
}

// The cluster's error for a file that is being rewritten has the same code as that for an outage.
Task<HttpResponse> explain_writer(Visit& visit, std::string path, Task<HttpResponse> reading) {
  Result<HttpResponse> response = co_await std::move(reading).outcome();
  if (response || response.error().code != Code::unavailable || visit.call.filesystem->master_silent())
    co_return std::move(response);
  client::VersionReader reader(*visit.call.filesystem, path);
  const bus::MountLook ask{.path = path};
  const Result<> found = co_await reader.open_now(ask, client::VersionReader::Use::attributes).outcome();
  if (found && reader.found().writes.rewritten) co_await reject(kBeingWritten, "another program is writing {}", path);
  co_return std::move(response);
}

Task<HttpResponse> describe_version(Visit& visit, std::string path) {
  const Object found = co_await visit.require(path, client::VersionReader::Use::following);
  Json json = entry_json(visit, path, found, found.kind == Object::Kind::directory);
  json["is_log"] = found.appends;
  json["is_incomplete"] = found.kind == Object::Kind::file && found.content->found().writes.being_written;
  co_return json_response(json);
}

Task<HttpResponse> read_piece(Call& call) {
  const Object file = co_await call.require_object({}, call.target.key, client::VersionReader::Use::following);
  const bus::MountLook::Reply& found = file.content->found();
  const std::uint64_t size = file.begin + file.size;
  const std::uint64_t begin = file.begin;
  const std::uint64_t wanted = co_await call.number("offset", size - std::min(size, Buffers::kSmallPiece));
  const std::uint64_t offset = std::clamp(wanted, begin, size);
  const Bytes piece = co_await file.content->read(offset, std::min(size - offset, Buffers::kSmallPiece));
  co_await file.content->confirm();
  call.shared.counters.bytes_sent += piece.size();
  // The version stays the same while the file only grows.
  Fields headers{{"content-type", std::string(kDefaultContentType)},
                 {"x-gfs-version", fmt::format("{}.{}.{}", file.epoch, file.version.inode, found.writes.revision)},
                 {"x-gfs-begin", std::to_string(begin)},
                 {"x-gfs-offset", std::to_string(offset)},
                 {"x-gfs-size", std::to_string(size)}};
  co_return HttpResponse{200, std::move(headers), piece.str()};
}

// Drops the headers that were stored with an object, because its writer has chosen them.
void make_inert(HttpResponse& response, std::string_view name, bool is_download) {
  std::erase_if(response.headers,
                [](const auto& header) { return std::ranges::find(kKeptHeaders, header.first) == kKeptHeaders.end(); });
  std::string type(guess_content_type(name));
  if (type.starts_with("text/") || type == "application/json") type = "text/plain; charset=utf-8";
  const bool is_shown = !is_download && !type.starts_with("application/");
  response.headers["content-type"] = type;
  response.headers["content-disposition"] =
      fmt::format("{}; filename*=UTF-8''{}", is_shown ? "inline" : "attachment", percent_encode(name));
  response.headers["cache-control"] = "private, no-cache";
  // The browser's own page around a picture or video loads it again, and needs its origin for that.
  response.headers["content-security-policy"] =
      "sandbox allow-same-origin allow-downloads; default-src 'none'; img-src 'self'; media-src 'self'; "
      "style-src 'unsafe-inline'; frame-ancestors 'none'";
}

// A key that is limited to a bucket finds only that bucket, so its user starts there.
Task<std::string> find_home(Visit& visit) {
  const std::string root = visit.call.shared.settings.root;
  const std::array<std::string, 2> tops{root, std::string(client::kDefaultS3Root)};
  for (const std::string& top : tops) {
    if (!visit.shows(top) || co_await visit.call.objects.look(top).outcome()) break;
    const bus::ListObjects ask{.top = top, .shallow = true, .limit = 2};
    const Result<bus::ListObjects::Reply> page = co_await visit.call.objects.list(ask).outcome();
    if (page && page->entries.size() == 1) co_return transfer::join(top, without_slash(page->entries.front().key));
  }
  co_return root;
}

}  // namespace

Task<HttpResponse> describe_session(Visit& visit) {
  const bool is_restricted = co_await is_restricted_key(visit);
  std::string home = visit.call.shared.settings.root;
  if (is_restricted) home = co_await find_home(visit);
  co_return json_response({{"key", visit.grant.id}, {"home", encoded(home)}, {"is_restricted", is_restricted}});
}

Task<HttpResponse> list_directory(Visit& visit) {
  const std::string path = co_await visit.path();
  const bus::ListObjects ask{.top = path,
                             .from = visit.call.parameter("from"),
                             .shallow = true,
                             .limit = kRowsMax,
                             .descending = visit.has("descending")};
  const bus::ListObjects::Reply page = co_await visit.call.objects.list(ask);
  Json entries = Json::array();
  for (const bus::ListObjects::Entry& entry : page.entries)
    entries.push_back(
        entry_json(visit, transfer::join(path, without_slash(entry.key)), entry, entry.key.ends_with('/')));
  const bool writable = co_await is_writable(visit, path);
  HttpResponse response =
      json_response({{"entries", std::move(entries)}, {"next", encoded(page.next)}, {"is_writable", writable}});
  const std::string etag = fmt::format("\"{}\"", to_hex(digest(Algorithm::md5, response.body)));
  if (visit.call.header("if-none-match") == etag) response = HttpResponse{304};
  response.headers["etag"] = etag;
  co_return response;
}

Task<HttpResponse> describe_entry(Visit& visit) {
  const std::string path = co_await visit.path();
  co_return co_await describe_version(visit, path);
}

Task<HttpResponse> read_text(Visit& visit) {
  const std::string path = co_await visit.path();
  co_await visit.aim_at(path);
  co_return co_await repeat_after_races(visit.call, &read_piece);
}

Task<HttpResponse> serve_file(Visit& visit) {
  const std::string path = visit.call.parameter("path");  // the link's signature covers it
  const bool is_download = visit.has("download");
  co_await visit.aim_at(path);
  visit.call.target.query.clear();
  HttpResponse response = co_await explain_writer(visit, path, get_object(visit.call));
  make_inert(response, visit.call.target.key, is_download);
  co_return response;
}

Task<HttpResponse> share_file(Visit& visit) {
  const std::string path = co_await visit.path();
  const std::uint64_t seconds = co_await visit.call.number("seconds", 0);
  if (seconds == 0 || seconds > kShareSecondsMax)
    co_await reject(kInvalidArgument, "a link is valid for at least a second, and for at most seven days");
  if ((co_await visit.require(path)).kind != Object::Kind::file)
    co_await reject(kInvalidArgument, "only a file can be shared");
  co_await visit.aim_at(path);
  const Grant grant{visit.grant.id, visit.call.shared.executor.wall_now() + static_cast<WallMs>(seconds) * 1000};
  co_return json_response({{"link", visit.tokens.link(grant, path)}, {"until_ms", grant.until}});
}

}  // namespace gfs::s3::page
