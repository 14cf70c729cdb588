#include "tests/sim/guarantees/objects/object_users.h"

#include <algorithm>

#include "client_cli/client/cluster/fragments.h"
#include "tests/sim/cluster/hardware.h"

namespace gfs::sim::guarantees {
namespace {

// The order of these keys differs from the order of the names in their directory.
const std::vector<std::string> kSharedKeys = {"k/a.txt", "k/a/b", "k/a/c/d", "k/a0"};

std::string quoted_md5(std::string_view bytes, std::string_view suffix = {}) {
  std::string digits;
  for (const char byte : md5_of(bytes)) digits += fmt::format("{:02x}", static_cast<unsigned char>(byte));
  return fmt::format("\"{}{}\"", digits, suffix);
}

}  // namespace

Task<> ObjectUsers::act() {
  const std::string key = random_.pick(kSharedKeys);
  const std::uint64_t choice = random_.below(100);
  if (choice < 20) co_return co_await put(key);
  if (choice < 35) co_return co_await remove(key);
  if (choice < 45) co_return co_await copy(key);
  if (choice < 53) co_return co_await upload(key);
  if (choice < 64) co_return co_await upload(fmt::format("lasting/{}", ++names_));
  if (choice < 72) co_return co_await list();
  if (choice < 75) co_return co_await take_snapshot();
  if (choice < 80) co_return co_await edit_with_mount();
  if (choice < 90) {
    std::vector<Task<>> rivals;
    for (int i = 0; i < 3; ++i) rivals.push_back(random_.chance(0.8) ? put(key) : remove(key));
    (void)co_await all_of(std::move(rivals));
  }
  (void)co_await get(key);
}

Task<> ObjectUsers::check(client::Filesystem& filesystem) {
  co_await list();
  for (const auto& [key, history] : histories_) {
    (void)co_await get(key);
    if (!is_linearizable(history)) found(path_of(key) + " is not linearizable:" + history_text(history));
  }
  const bus::ListTree::Reply tree = co_await filesystem.tree_page(kDirectory + bucket_);
  for (const bus::ListTree::Entry& entry : tree.entries) {
    if (entry.info.path.contains("/.gfs-uploads/")) continue;  // the directory of an upload is not implicit
    const auto is_child = [&](const auto& other) { return other.info.path.starts_with(entry.info.path + "/"); };
    if (entry.info.type == bus::FileType::directory && std::ranges::none_of(tree.entries, is_child))
      found(entry.info.path + " is an empty implicit directory");
  }
}

std::uint64_t ObjectUsers::events() const {
  std::uint64_t count = 0;
  for (const auto& [key, history] : histories_) count += history.size();
  return count;
}

Task<> ObjectUsers::put(std::string key) {
  S3Request request{"PUT", path_of(key), {}, new_body(any_size())};
  if (random_.chance(0.15)) {
    co_await send_flawed(std::move(request));
    co_return co_await list();
  }
  const std::string etag = quoted_md5(request.body);
  bodies_[etag] = request.body;
  co_await change(key, std::move(request), etag);
}

Task<> ObjectUsers::remove(std::string key) { return change(key, {"DELETE", path_of(key)}, {}); }

Task<> ObjectUsers::copy(std::string key) {
  const std::string source = random_.pick(kSharedKeys);
  const std::string etag = co_await get(source);
  if (etag.empty()) co_return;
  S3Request request{"PUT", path_of(key)};
  request.headers = {{"x-amz-copy-source", path_of(source)},
                     {"x-amz-copy-source-if-match", etag},
                     {"x-amz-metadata-directive", "REPLACE"}};
  co_await change(key, std::move(request), etag);
}

Task<> ObjectUsers::upload(std::string key) {
  const S3Request create{"POST", path_of(key) + "?uploads"};
  const s3::HttpResponse created = co_await send(create);
  const std::string target = path_of(key) + "?uploadId=" + elements_of(created.body, "UploadId").at(0);
  const auto part_target = [&](std::uint64_t number) { return fmt::format("{}&partNumber={}", target, number); };
  // Parts of whole blocks fill the holes that later parts leave.
  const std::uint64_t count = random_.between(1, 3);
  const std::uint64_t size =
      random_.chance(0.3) ? random_.between(2, 3) * client::kBlockSize : Gateways::kPartMin + any_size();
  TaskGroup stragglers;
  std::vector<Task<>> parts;
  std::string whole, digests, listed;
  for (std::uint64_t number = 1; number <= count; ++number) {
    const std::string body = new_body(random_.chance(0.8) ? size : random_.between(Gateways::kPartMin, size + 100));
    whole += body;
    digests += md5_of(body);
    listed += fmt::format("<Part><PartNumber>{}</PartNumber><ETag>{}</ETag></Part>", number, quoted_md5(body));
    parts.push_back(upload_part(part_target(number), body, stragglers));
  }
  const std::vector<Result<>> results = co_await all_of(std::move(parts));
  // A part that is not listed, and is often still open at Complete.
  if (random_.chance(0.3)) {
    const Duration stall = random_.jitter(allow_for(site_.plan(), 400ms, 20));
    stragglers.spawn(
        gateways_.send({.method = "PUT", .target = part_target(count + 1), .body = new_body(size), .stall = stall}));
    co_await site_.world().sleep(stall * random_.below(12) / 10);
  }
  if (random_.chance(0.1) || !std::ranges::all_of(results, &Result<>::has_value)) {
    const S3Request abort{"DELETE", target};
    (void)co_await send(abort);
    co_return;
  }
  const std::string etag = quoted_md5(digests, fmt::format("-{}", count));
  bodies_[etag] = std::move(whole);
  const S3Request complete{"POST", target, {}, "<CompleteMultipartUpload>" + listed + "</CompleteMultipartUpload>"};
  co_await change(key, complete, etag);
  co_await stragglers.idle();
  (void)co_await get(key);
}

// Attempts with other bytes come before and after the attempt that counts.
Task<> ObjectUsers::upload_part(std::string target, std::string body, TaskGroup& stragglers) {
  const auto other = [&] { return S3Request{"PUT", target, {}, new_body(body.size())}; };
  co_await stage_.pause(random_.chance(0.1) ? 3s : 50ms);
  if (random_.chance(0.1)) co_await send_flawed(other());
  if (random_.chance(0.1)) (void)co_await send(other());
  if (random_.chance(0.1)) {
    S3Request slow = other();
    slow.stall = random_.jitter(allow_for(site_.plan(), 400ms, 20));
    stragglers.spawn(send_flawed(std::move(slow)));
  }
  S3Request request{"PUT", target, {}, body};
  if (random_.chance(0.2)) {
    const S3Request source{"PUT", path_of(fmt::format("sources/{}", ++names_)), {}, "<" + body + ">"};
    (void)co_await send(source);
    request.body.clear();
    request.headers = {{"x-amz-copy-source", source.target},
                       {"x-amz-copy-source-range", fmt::format("bytes=1-{}", body.size())}};
  }
  if (!co_await send(request).outcome() || random_.chance(0.1)) (void)co_await send(request);
  if (random_.chance(0.2)) co_await send_flawed(other());
}

Task<> ObjectUsers::list() {
  const Instant begun = site_.now();
  const std::string target = fmt::format("{}?list-type=2&prefix=k&max-keys={}", bucket_, random_.between(1, 5));
  std::map<std::string, std::string> listed;
  for (S3Request request{"GET", target};;) {
    const std::string page = (co_await send(request)).body;
    const std::vector<std::string> keys = elements_of(page, "Key"), etags = elements_of(page, "ETag");
    for (std::size_t i = 0; i < keys.size(); ++i) {
      if (listed.lower_bound(keys[i]) != listed.end() || !std::ranges::binary_search(kSharedKeys, keys[i]))
        co_return found(fmt::format("{} is listed twice, out of order or without a PUT", path_of(keys[i])));
      listed[keys[i]] = etags.at(i);
    }
    const std::vector<std::string> tokens = elements_of(page, "NextContinuationToken");
    if (tokens.empty()) break;
    request.target = target + "&continuation-token=";
    for (const char byte : tokens[0]) request.target += fmt::format("%{:02X}", static_cast<unsigned char>(byte));
  }
  for (const std::string& key : kSharedKeys) histories_[key].push_back({"list", begun, site_.now(), {listed[key]}});
}

// The snapshot is another bucket.
Task<> ObjectUsers::take_snapshot() {
  const std::string frozen = fmt::format("{}-{}", bucket_, ++names_);
  const auto client = stage_.new_client();
  const Instant begun = site_.now();
  (void)co_await client->run(client->filesystem.create_snapshot(kDirectory + bucket_, kDirectory + frozen));
  const Instant ended = site_.now();
  co_await stage_.pause(1s);
  for (const std::string& key : kSharedKeys) {
    const std::string etag = co_await fetch(frozen + "/" + key);
    histories_[key].push_back({"snapshot", begun, ended, {etag}});
  }
}

// The key is private, because a write in place is not atomic.
Task<> ObjectUsers::edit_with_mount() {
  const std::string target = path_of(fmt::format("edited/{}", ++names_));
  const S3Request store{"PUT", target, {}, new_body(any_size())}, load{"GET", target};
  (void)co_await send(store);
  const mounts::OpenFile file = co_await mount_.open(target.substr(1), mounts::Access::write);
  std::string body = co_await file->read_all();
  if (body != store.body) found(target + " has other bytes on a mount");
  const std::size_t offset = random_.chance(0.7) ? 0 : body.size();
  body.replace(offset, 4, "edit");
  co_await file->write(offset, "edit");
  co_await file->sync();
  co_await file->close();
  const s3::HttpResponse after = co_await send(load);
  if (after.body != body) found(target + " lacks a synced write of a mount");
  if (after.headers.at("etag") == quoted_md5(store.body)) found(target + " has its old ETag after a write");
}

Task<std::string> ObjectUsers::get(std::string key) {
  const Instant begun = site_.now();
  std::string etag = co_await fetch(path_of(key));
  histories_[key].push_back({"GET", begun, site_.now(), {etag}});
  co_return etag;
}

Task<std::string> ObjectUsers::fetch(std::string target) {
  const S3Request request{"GET", target};
  const std::set<unsigned> missing{404};
  const s3::HttpResponse response = co_await send(request, missing);
  if (response.status == 404) co_return std::string();
  std::string etag = response.headers.at("etag");
  if (!bodies_.contains(etag)) {
    found(fmt::format("{} has the ETag {}, which no valid upload had", target, etag));
  } else if (bodies_[etag] != response.body) {
    found(fmt::format("the {} bytes of {} do not match its ETag {}", response.body.size(), target, etag));
  }
  co_return etag;
}

Task<> ObjectUsers::change(std::string key, S3Request request, std::string etag) {
  KeyEvent event{.what = request.method, .writes = etag};
  const bool copies = request.headers.contains("x-amz-copy-source");
  if (!copies && random_.chance(0.5)) {
    const std::string seen = co_await get(key);
    if (seen.empty() && etag.empty()) co_return;
    request.headers[seen.empty() ? "if-none-match" : "if-match"] = seen.empty() ? "*" : seen;
    event.expects = {seen};
  }
  std::set<unsigned> refusals;
  if (copies || !event.expects.empty()) refusals = {404, 409, 412};
  event.begun = site_.now();
  const Result<s3::HttpResponse> response = co_await send(std::move(request), refusals).outcome();
  if (response) event.ended = site_.now();
  event.refused = response && refusals.contains(response->status);
  if (event.refused && (copies || response->status == 409)) co_return;  // this reveals nothing about the key
  // Deleting a missing object may succeed despite a condition.
  if (etag.empty() && !event.refused && !event.expects.empty()) event.expects.emplace_back();
  histories_[key].push_back(std::move(event));
}

Task<s3::HttpResponse> ObjectUsers::send(S3Request request, std::set<unsigned> also) {
  const std::string what = request.method + " " + request.target;
  s3::HttpResponse response = co_await gateways_.send(std::move(request));
  if (response.status < 300 || also.contains(response.status)) co_return response;
  const std::string problem = fmt::format("{} gets status {}: {}", what, response.status, response.body);
  if (response.status != 503) found(problem);
  co_return fail(Code::unavailable, "{}", problem);
}

Task<> ObjectUsers::send_flawed(S3Request request) {
  request.flaw = random_.chance(0.4) ? S3Request::Flaw::aborted : S3Request::Flaw::corrupt;
  const s3::HttpResponse response = co_await gateways_.send(request);
  if (response.status < 400) found(request.target + " accepts an aborted or corrupt body");
}

// Most bodies go into packs, and a few span two chunks.
std::uint64_t ObjectUsers::any_size() {
  const std::uint64_t large = random_.chance(0.3) ? kSiteChunkSize : client::Filesystem::kSmallFile;
  return (random_.chance(0.1) ? large : 0) + random_.between(20, 5000);
}

std::string ObjectUsers::new_body(std::uint64_t size) {
  std::string body = fmt::format("{:016x} ", random_.next());
  while (body.size() < size) body.append(body, 0, size - body.size());
  return body;
}

}  // namespace gfs::sim::guarantees
