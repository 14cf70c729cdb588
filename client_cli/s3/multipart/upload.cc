#include "client_cli/s3/multipart/upload.h"

#include "base/encoding/little_endian.h"
#include "base/mutant.h"
#include "client_cli/s3/protocol/text.h"

namespace gfs::s3 {

namespace {

constexpr std::string_view kUploadsName = ".gfs-uploads";
constexpr std::size_t kSweptAtOnce = 4, kListedUploadsMax = 10'000;
constexpr Duration kFirstPartWait = 1s, kFirstPartPoll = 20ms;
constexpr std::uint64_t kObjectMax = 5ull << 40;

std::string varints(std::initializer_list<std::uint64_t> numbers) {
  std::string text;
  for (const std::uint64_t number : numbers) put_varint(text, number);
  return text;
}

std::optional<Part> decode_part(const bus::ListObjects::Entry& record) {
  ByteReader reader(record.description);
  const InodeId file{reader.varint()};
  const Extent extent{reader.varint(), reader.varint()};
  std::optional<Description> digests = Description::decode(reader.bytes(reader.left()));
  if (!digests) return std::nullopt;
  return Part{file, extent, *std::move(digests), record.mtime_ms};
}

std::unexpected<Error> no_such_upload() {
  return reject(kNoSuchUpload, "there is no such upload: it was completed or aborted, or has expired");
}

}  // namespace

// An id begins with the time, so that the oldest upload is listed first.
Upload::Upload(Call& call, const Object& bucket, std::string name, std::string_view record)
    : id(std::move(name)), call_(&call) {
  ByteReader reader(record);
  begun = static_cast<WallMs>(parse_number(id.substr(0, 12), 16).value_or(0));
  file = InodeId{reader.varint()};
  epoch_ = reader.varint();
  restored_ = epoch_ < bucket.epoch;
  is_copy_ = reader.varint() != bucket.version.inode.value;
  key = reader.bytes(reader.varint());
  description = Description::decode(reader.bytes(reader.left())).value_or(Description());
}

Task<Upload> Upload::create(Call& call, Description wanted) {
  const Object bucket = co_await call.require_bucket(call.target.bucket);
  // The master decides when an upload has expired, because this machine's clock may be wrong.
  for (Upload& old : co_await list(call, kSweptAtOnce)) {
    if (old.check_alive()) break;
    const Result<std::uint64_t> size = co_await call.objects.size_of(old.file).outcome();
    if (old.restored_ || old.is_copy_ || (!size && size.error().code == Code::not_found))
      (void)co_await old.discard().outcome();
  }
  const bus::FileInfo data = (co_await call.objects.begin(call.object_path(), kKept))->info();
  const std::string record =
      varints({data.inode.value, bucket.epoch, bucket.version.inode.value, call.target.key.size()}) + call.target.key +
      wanted.encode();
  Upload upload(call, bucket, fmt::format("{:012x}{}", call.shared.executor.wall_now(), hex(call.shared.random.next())),
                record);
  bus::CommitFile ask{call.bucket_path(), fmt::format("{}/{}", kUploadsName, upload.id), record};
  ask.content = bus::CommitFile::Content::directory;
  ask.tags = wanted.tags;
  Result<bus::FileInfo> made = co_await call.objects.commit(std::move(ask)).outcome();
  Result<> opened = made ? Result<>() : fail(made.error());
  if (made) opened = co_await upload.write_record("open", varints({made->inode.value, 0}), false).outcome();
  if (opened) co_return upload;
  (void)co_await upload.discard().outcome();
  co_return fail(std::move(opened));
}

Task<Upload> Upload::open(Call& call) {
  const std::string name = call.parameter("uploadId");
  const Object bucket = co_await call.require_bucket(call.target.bucket);
  Object found;
  if (is_visible_name(name)) found = co_await call.objects.look(Upload(call, bucket, name, {}).directory());
  Upload upload(call, bucket, name, found.description);
  upload.inode_ = found.version.inode;
  upload.description.tags = found.tags;
  upload.restored_ = found.epoch != upload.epoch_;
  if (upload.key == call.target.key) co_return upload;
  co_return no_such_upload();
}

Task<std::vector<Upload>> Upload::list(Call& call, std::size_t limit) {
  const Object bucket = co_await call.require_bucket(call.target.bucket);
  std::vector<Upload> all;
  bus::ListObjects ask{.top = fmt::format("{}/{}", call.bucket_path(), kUploadsName), .shallow = true};
  ask.limit = static_cast<std::uint32_t>(std::min<std::size_t>(limit, ask.limit));
  do {
    Result<bus::ListObjects::Reply> listed = co_await call.objects.list(ask).outcome();
    if (!listed && listed.error().code == Code::not_found) break;
    const bus::ListObjects::Reply page = co_await std::move(listed);
    for (const bus::ListObjects::Entry& entry : page.entries) {
      all.push_back(Upload(call, bucket, without_slash(entry.key), entry.description));
      all.back().description.headers.clear();
    }
    if (all.size() > kListedUploadsMax)
      co_await fail(Code::overloaded, "the bucket has more than {} unfinished uploads", kListedUploadsMax);
    ask.from = page.next;
  } while (!ask.from.empty() && all.size() < limit);
  co_return all;
}

Result<> Upload::check_alive() const {
  return restored_ || is_copy_ || call_->shared.executor.wall_now() - begun >= to_ms(kKept) ? no_such_upload()
                                                                                            : Result<>();
}

Task<std::optional<std::uint64_t>> Upload::claim_slot(std::uint64_t number, std::uint64_t size) {
  const std::uint64_t slot = co_await agree_on_slot_size(number, size);
  if (slot == 0 || size > slot || slot > kObjectMax / number) co_return std::nullopt;
  // After a short part, completion copies anyway.
  if (size < slot) {
    const std::optional<Part> before =
        decode_part(co_await call_->objects.look(fmt::format("{}/part-{}", directory(), number - 1)));
    if (before && before->extent.size < slot) co_return std::nullopt;
  }
  Result<> claimed =
      co_await write_record(fmt::format("slot-{}", number), "1", MUTANT("retry_overwrites_part")).outcome();
  if (!claimed && claimed.error().code == Code::already_exists) co_return std::nullopt;
  co_await std::move(claimed);
  if (co_await agree_on_slot_size(number, size) != slot) co_return std::nullopt;
  co_return (number - 1) * slot;
}

Task<> Upload::release_slot(std::uint64_t number) { return remove_record(fmt::format("slot-{}", number)); }

Task<> Upload::record_part(std::uint64_t number, Part part) {
  const std::string name = fmt::format("part-{}", number);
  const std::optional<Part> replaced = decode_part(co_await call_->objects.look(directory() + "/" + name));
  co_await write_record(name, varints({part.file.value, part.extent.offset, part.extent.size}) + part.digests.encode(),
                        true);
  if (replaced && replaced->file != file) (void)co_await call_->objects.drop(replaced->file).outcome();
}

Task<> Upload::close() { return remove_record("open"); }

Task<Upload::Records> Upload::records() {
  Records all;
  bus::ListObjects ask{.top = directory()};
  do {
    const bus::ListObjects::Reply page = co_await call_->objects.list(ask);
    for (const bus::ListObjects::Entry& entry : page.entries) {
      const auto [kind, digits] = split_once(entry.key, '-');
      const std::uint64_t number = parse_number(digits).value_or(0);
      if (number == 0 || number > kPartsMax) continue;
      if (kind == "slot") all.claims.insert(number);
      if (std::optional<Part> part = kind == "part" ? decode_part(entry) : std::nullopt)
        all.parts[number] = *std::move(part);
    }
    ask.from = page.next;
  } while (!ask.from.empty());
  co_return all;
}

Task<> Upload::discard() {
  const Result<Records> known = co_await records().outcome();
  if (!known && known.error().code != Code::not_found) co_await fail(known.error());
  bus::RemoveFile ask{call_->bucket_path(), fmt::format("{}/{}", kUploadsName, id), bus::RemoveFile::Target::tree};
  co_await call_->objects.remove(std::move(ask));
  if (is_copy_) co_return;
  std::set<InodeId> files{file};
  for (const auto& [number, part] : known.value_or(Records()).parts) files.insert(part.file);
  // What is not dropped here expires by itself.
  for (const InodeId one : files) {
    if (!co_await call_->objects.drop(one).outcome()) break;
  }
}

std::string Upload::directory() const { return fmt::format("{}/{}/{}", call_->bucket_path(), kUploadsName, id); }

Task<> Upload::write_record(std::string name, std::string content, bool replace, bus::FileVersion expect) {
  bus::CommitFile ask{directory(), std::move(name), std::move(content), replace, expect};
  (void)co_await call_->objects.commit(std::move(ask));
}

Task<> Upload::remove_record(std::string name) { return call_->objects.remove({directory(), std::move(name)}); }

Task<std::uint64_t> Upload::agree_on_slot_size(std::uint64_t number, std::uint64_t size) {
  Executor& executor = call_->shared.executor;
  const Instant until = executor.now() + kFirstPartWait;
  while (true) {
    const Object record = co_await call_->objects.look(directory() + "/open");
    ByteReader reader(record.description);
    // A copy of the records, such as one from a snapshot, counts as closed: its file may have got a name meanwhile.
    if (reader.varint() != inode_.value || record.epoch != epoch_) co_return 0;
    if (const std::uint64_t slot = reader.varint(); slot > 0 || size == 0) co_return slot;
    // This may be the short last part.
    if (number > 1 && executor.now() < until) {
      co_await executor.sleep(kFirstPartPoll);
      continue;
    }
    Result<> set = co_await write_record("open", varints({inode_.value, size}), true, record.version).outcome();
    if (set) co_return size;
    if (set.error().code != Code::conflict) co_await std::move(set);
  }
}

}  // namespace gfs::s3
