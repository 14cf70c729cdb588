#include "tests/sim/guarantees/objects/restored_bucket.h"

namespace gfs::sim::guarantees {
namespace {

const std::string kRestoredBucket = "/restored/";
// The first byte of each is overwritten. The key says what else happens to it.
const std::vector<std::string> kEditedKeys = {"edited",    "grown",      "extended", "appended",
                                              "shortened", "lengthened", "plain"};
constexpr std::uint64_t kUnpackedSize = kSiteChunkSize / 2 + 1, kTwoChunksSize = kSiteChunkSize + 1;

// One object stays outside the snapshot schedule until the check, so that its chunk changes in place.
const std::string kEditedInBucket = kDirectory + kRestoredBucket + "edited", kEditedAside = "/edited-without-snapshots";

std::string restored_path(const std::string& key) {
  return key == "edited" ? kEditedAside : kDirectory + kRestoredBucket + key;
}

Task<> write_byte(client::Filesystem& filesystem, std::string key, std::uint64_t offset, char byte) {
  const auto file = co_await filesystem.open(restored_path(key), client::Filesystem::Open::create);
  co_await file->write(offset, Bytes::of(std::string(1, byte)));
  co_await file->close();
}

}  // namespace

Task<> RestoredBucket::create(client::Filesystem& filesystem) {
  (void)co_await gateways_.send({"PUT", kRestoredBucket});
  std::vector<std::string> keys = kEditedKeys;
  keys.emplace_back("unchanged");
  for (const std::string& key : keys) {
    if (key == "plain") {
      co_await write_byte(filesystem, key, 0, 'o');
    } else {
      const std::uint64_t size = key == "shortened" ? kTwoChunksSize : kUnpackedSize;
      (void)co_await send({"PUT", kRestoredBucket + key, {}, std::string(size, 'o')});
    }
    etags_[key] = (co_await send({"HEAD", kRestoredBucket + key})).headers.at("etag");
    if (key == "edited") (void)co_await filesystem.rename(kEditedInBucket, kEditedAside, true);
  }
}

// Each change is retried on its own, because slow links rarely let all of them succeed between frequent snapshots.
Task<> RestoredBucket::change() {
  const auto write = [this](const std::string& key, std::uint64_t offset) {
    return stage_.op.command("write to " + key,
                             [=](client::Filesystem& filesystem) { return write_byte(filesystem, key, offset, 'n'); });
  };
  const auto truncate = [this](const std::string& key, std::uint64_t size) {
    return stage_.op.command("truncate " + key, [=](client::Filesystem& filesystem) -> Task<> {
      (void)co_await filesystem.truncate(restored_path(key), size);
    });
  };
  co_await write("grown", kUnpackedSize + kSiteChunkSize);
  co_await write("lengthened", kUnpackedSize);
  co_await truncate("extended", kUnpackedSize + 1);
  co_await write("shortened", kSiteChunkSize);
  co_await stage_.op.command("append to an object", [](client::Filesystem& filesystem) -> Task<> {
    const auto appender = co_await filesystem.open_appender(restored_path("appended"));
    (void)co_await appender->append(Bytes::of(std::string("n")));
  });
  for (const std::string& key : kEditedKeys) co_await write(key, 0);
  // This drops the chunk with the stamp. Its bytes last only as long as the quarantine.
  if (stage_.site.plan().quarantine_time >= 24h) co_await truncate("shortened", kSiteChunkSize);
}

Task<> RestoredBucket::check(client::Filesystem& filesystem) {
  const auto moved = co_await filesystem.rename(kEditedAside, kEditedInBucket, true).outcome();
  if (!moved && moved.error().code != Code::not_found) co_await fail(moved.error());
  for (const auto& [key, old] : etags_) {
    const std::string listed =
        elements_of((co_await send({"GET", kRestoredBucket + "?prefix=" + key})).body, "ETag").at(0);
    const s3::HttpResponse object = co_await send({"GET", kRestoredBucket + key});
    if (key == "lengthened" && object.body.size() != kUnpackedSize + 1)
      co_await fail(Code::unavailable, "{} still has {} bytes", key, object.body.size());
    const bool is_unchanged = key == "unchanged";
    if (!object.body.starts_with(is_unchanged ? 'o' : 'n')) stage_.site.found("objects", key + " has the wrong bytes");
    for (const std::string& etag : {listed, object.headers.at("etag")}) {
      if ((etag == old) != is_unchanged)
        stage_.site.found("objects", fmt::format("{} had the ETag {}, and has {} after the restore", key, old, etag));
    }
  }
}

// The write to the last chunk of "shortened" copied that chunk, which gave the shared one a new version. If the copy was
// quarantined after the truncation, the restored object shares that chunk again, and its first chunk shows an overwrite.
// An overwrite of the shared chunk in place would have left the same traces.
Task<bool> RestoredBucket::is_intact_copy_in_doubt(client::Filesystem& filesystem, std::string path) {
  if (!path.starts_with("/.snapshots/") || !path.ends_with(kRestoredBucket + "shortened")) co_return false;
  const std::string found = co_await read_rest(co_await filesystem.open(path, client::Filesystem::Open::read));
  co_return found == std::string(kTwoChunksSize, 'o');
}

Task<s3::HttpResponse> RestoredBucket::send(S3Request request) {
  s3::HttpResponse response = co_await gateways_.send(std::move(request));
  if (response.status != 200) co_await fail(Code::unavailable, "status {}: {}", response.status, response.body);
  co_return response;
}

}  // namespace gfs::sim::guarantees
