#include "client_cli/mount/files/file_view.h"

#include <algorithm>

#include "client_cli/client/cluster/fragments.h"
#include "client_cli/client/whole/version_rules.h"

namespace gfs::mount {

namespace {

constexpr Duration kCountTime = 1s;  // stat() does not wait longer for the holes
constexpr Duration kCountAgain = 10s;

}  // namespace

bus::FileInfo FileView::info() const {
  bus::FileInfo info;
  info.path = services_.nodes.describe(node_.id);
  info.inode = inode_;
  return info;
}

FileView::Placement FileView::placement() const {
  const InodeRecord& file = record();
  return {file.pack, file.offset, file.pack.value == 0 ? 0 : file.size, file.chunks};
}

Task<> FileView::update() {
  const bool mapped = !record().appends || mapped_ == ContentVersion::of(record());
  if (!mapped || !services_.nodes.is_fresh(node_)) co_await refresh();
  if (placement_ != placement()) forget_layouts();
}

// A lookup may bring a newer record meanwhile, but no map for it.
Task<> FileView::refresh() {
  do {
    bus::MountLook ask{.inode = inode_, .wants = bus::MountLook::kGaps | bus::MountLook::kLayout};
    Result<bus::MountLook::Reply> reply = co_await services_.connection.ask(std::move(ask)).outcome();
    if (!reply) co_await fail(as_stale(std::move(reply).error()));
    if (reply->more_gaps) co_await client::complete_gaps(&services_.connection.context, &*reply);
    adopt(*reply);
  } while (record().appends && mapped_ != ContentVersion::of(record()));
}

void FileView::adopt(const bus::MountLook::Reply& reply) {
  const bool is_latest = reply.stamp >= node_.stamp;
  services_.nodes.update(reply.record, reply.stamp);
  const ContentVersion version = ContentVersion::of(reply.record);
  if (version != ContentVersion::of(record())) return forget_layouts();
  if (mapped_ != version) {
    map_ = client::map_of(services_.connection.chunk_size(), reply);
    mapped_ = version;
    forget_layouts();
  }
  if (!is_latest || services_.nodes.is_overtaken(inode_, reply.stamp)) return;
  if (placement_ != placement()) forget_layouts();
  client::LayoutCache& layouts = services_.connection.context.layouts;
  for (const bus::ChunkLayout& layout : reply.layout)
    layouts.put(inode_, layout, client::LayoutCache::Use::read, layouts.question(), services_.connection.now());
}

void FileView::forget_layouts() {
  services_.connection.context.layouts.drop_file(inode_);
  placement_ = placement();
  landed_.clear();
  ++generation_;
}

Task<> FileView::measure(std::uint64_t known) {
  Connection& connection = services_.connection;
  if (!may_grow_unseen() || connection.now() < measure_due_) co_return;
  const std::uint64_t truncations = truncations_;
  const Instant due = connection.now() + kMeasuredTime;
  const auto attempt = [this] { return find_end(); };
  const auto stored = co_await connection.persist<client::ChunkReader::End>(attempt).outcome();
  if (!stored) co_await fail(as_stale(stored.error()));
  if (stored->size > record().chunks * connection.chunk_size()) co_await refresh();  // there may be a new gap
  if (truncations != truncations_) co_return;
  measure_due_ = due;
  measured_hole_ = record().appends ? 0 : stored->hole;
  if (map_.shown_size(stored->size) <= std::max(size(), known)) co_return;
  measured_size_ = map_.shown_size(stored->size);
  forget_layouts();
}

Task<client::ChunkReader::End> FileView::find_end() {
  using For = client::ChunkReader::For;
  Connection& connection = services_.connection;
  const std::string path = info().path;
  client::ChunkReader::End end =
      co_await connection.reader.find_end(inode_, path, record().chunks, For::stat, connection.context.deadline());
  if (!end.in_doubt || end.lost) co_return end;
  const bus::MountLook ask{.inode = inode_, .wants = bus::MountLook::kWriteState};
  const bus::MountLook::Reply now = co_await connection.ask_once(ask);
  if (!client::may_have_unsynced_end(now)) co_return end;
  end =
      co_await connection.reader.find_end(inode_, path, now.record.chunks, For::reading, connection.context.deadline());
  if (end.in_doubt && !end.lost) co_await fail(client::unknown_end_error(path, false));
  co_return end;
}

Task<bool> FileView::confirm_size(std::uint64_t known) {
  if (!may_grow_unseen() || !is_fresh()) co_return false;
  Connection& connection = services_.connection;
  const client::ChunkAt last{inode_, record().chunks - 1, info().path};
  const std::uint64_t begin = last.index * connection.chunk_size(), end = std::max(map_.stored_size(known), begin);
  const Instant due = connection.now() + kMeasuredTime;
  if (end - begin < connection.chunk_size()) {
    const Result<client::ReadResult> more =
        co_await connection.reader.read_committed(last, end - begin, 1, due).outcome();
    if (!more || !more->bytes.empty() || more->sealed || more->in_doubt) co_return false;
  }
  measure_due_ = due;
  co_return true;
}

Task<> FileView::count_holes() {
  const InodeRecord& file = record();
  if (file.appends || file.chunks == 0 || file.size <= client::kFragmentMax) co_return;
  if (node_.has_counted_holes() && services_.connection.now() < node_.holes->retry) co_return;
  const ContentVersion version = ContentVersion::of(file);
  const Result<std::uint64_t> bytes =
      co_await services_.connection.reader
          .count_holes(inode_, info().path, file.chunks, file.size, services_.connection.now() + kCountTime)
          .outcome();
  node_.holes = std::make_unique<CountedHoles>(version, bytes.value_or(0), bytes.value_or(1) > 0);
  if (!bytes) node_.holes->retry = services_.connection.now() + kCountAgain;
}

void FileView::forget_size() {
  measured_size_ = measured_hole_ = 0;
  measure_due_ = {};
  ++truncations_;
}

Task<Bytes> FileView::read(std::uint64_t offset, std::uint64_t size) {
  if (size == 0) co_return Bytes();
  Bytes first = co_await read_some(offset, size);
  if (first.size() == size || first.empty()) co_return first;
  std::string all(first.view());
  while (all.size() < size) {
    const Bytes more = co_await read_some(offset + all.size(), size - all.size());
    if (more.empty()) break;
    all += more.view();
  }
  co_return Bytes::of(std::move(all));
}

Task<std::uint64_t> FileView::seek(std::uint64_t offset, bool hole, std::uint64_t end) {
  const auto limit = [&] { return std::min(end, size()); };
  // The expired start of a log is not a hole: cp and tar would put zeros in its place.
  if (record().appends || record().pack.value != 0) co_return hole ? limit() : offset;
  while (offset < limit()) {
    const auto data = co_await find_data(offset);
    if (!hole) co_return data ? std::min(data->begin, limit()) : limit();
    if (!data || data->begin > offset) co_return offset;
    offset = data->end;
  }
  co_return limit();
}

Task<std::optional<client::ChunkReader::Extent>> FileView::find_data(std::uint64_t stored) {
  Connection& connection = services_.connection;
  const auto attempt = [&] { return connection.reader.find_data(inode_, info().path, stored); };
  co_return co_await connection.persist<std::optional<client::ChunkReader::Extent>>(attempt);
}

Task<Bytes> FileView::read_some(std::uint64_t offset, std::uint64_t size) {
  Connection& connection = services_.connection;
  const FileMap::Run run = map_.locate(offset + hidden_bytes(record()));
  const std::uint64_t in_chunk = run.offset % connection.chunk_size();
  size = std::min({size, run.size, connection.chunk_size() - in_chunk, client::kFragmentMax});
  if (run.offset < map_.begin()) {
    co_await fail(Code::not_kept,
                  "retention has deleted the bytes before offset {}; read from there, or from a snapshot",
                  map_.shown_size(map_.begin()));
  }
  const client::ChunkAt at{inode_, static_cast<std::uint32_t>(run.offset / connection.chunk_size()),
                           services_.nodes.describe(node_.id)};
  client::LayoutCache& layouts = connection.context.layouts;
  if (landed_.erase(at.index) > 0 && !layouts.find(inode_, at.index, client::LayoutCache::Use::write, connection.now()))
    layouts.drop_file(inode_);
  if (!written_here_) {
    if (Bytes cached = co_await services_.packed.read(&node_, at, offset, size); !cached.empty()) co_return cached;
  }
  const auto attempt = [&] { return connection.reader.read_filled(at, in_chunk, size, connection.context.deadline()); };
  auto bytes = co_await connection.persist<client::ReadResult>(attempt).outcome();
  if (bytes) co_return std::move(bytes->bytes);
  co_return fail(as_stale(std::move(bytes).error()));
}

}  // namespace gfs::mount
