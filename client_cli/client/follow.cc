#include "client_cli/client/follow.h"

#include <algorithm>
#include <utility>

#include "base/probe.h"
#include "base/runtime/scoped_timer.h"
#include "client_cli/client/io/open_file.h"
#include "client_cli/client/subscriber.h"

namespace gfs::client {

namespace {

constexpr Duration kWait = 25s;  // of one request
constexpr Duration kLookAtSkipped = 200ms;
constexpr std::uint32_t kEventBytes = 64 << 10;

// The events of a file and of its chunks, by its path.
bus::EventFilter events_of_file(std::string path, bool is_log) {
  bus::EventFilter filter;
  filter.path = std::move(path);
  filter.kinds = {"chunk.created", "chunk.version", "file.truncated", "file.removed",
                  "file.renamed",  "dir.removed",   "dir.renamed"};
  if (!is_log) filter.kinds.emplace_back("file.grown");  // a file that is stored in a pack has no chunk events
  return filter;
}

bool is_below(std::string_view path, std::string_view directory) {
  return path.size() > directory.size() && path.starts_with(directory) && path[directory.size()] == '/';
}

}  // namespace

// An event ends the wait early. Some changes have no event at this path, such as a new link in the middle of it.
Task<> wait_for_file(Filesystem& filesystem, std::string path) {
  while (true) {
    Subscription wanted;
    wanted.filter.path = co_await filesystem.real_path(path, true);
    Subscriber events(filesystem, std::move(wanted));
    (void)co_await events.next(Duration::zero());
    Result<std::shared_ptr<File>> file = co_await filesystem.open(path, Filesystem::Open::read).outcome();
    if (file || file.error().code == Code::is_a_directory) co_return;
    if (file.error().code != Code::not_found) co_await fail(std::move(file));
    (void)co_await events.next();
  }
}

Follower::Follower(Filesystem& filesystem, std::string path, std::uint64_t offset)
    : filesystem_(filesystem), path_(std::move(path)), given_offset_(offset) {}

Follower::~Follower() = default;

// The position of events comes first, then the file: so no later event of the file is missed.
Task<> Follower::begin() {
  if (file_) co_return;
  bus::ReadEvents from_now;
  from_now.from = bus::ReadFrom::now;
  from_now.wait_ms = 0;
  from_now.filter.path = path_;
  const bus::ReadEvents::Reply now = co_await filesystem_.read_events(std::move(from_now));
  std::shared_ptr<File> file;
  FileInfo info;
  const std::string asked = path_;
  do {
    constexpr Filesystem::Open kRead = Filesystem::Open::read;
    file = co_await filesystem_.open(asked, kRead);
    path_ = file->info().path;  // without links
    info = co_await filesystem_.stat_at_master(path_);
  } while (info.inode != file->info().inode);  // replaced in between
  position_ = now.next;
  opened_ = filesystem_.executor().now();
  file_ = std::static_pointer_cast<OpenFile>(std::move(file));  // every File of a Filesystem is one
  at_ = given_ = file_->map().stored_size(given_offset_.value_or(0));
  // The offset is from before a truncation, a power cut or a restore.
  if (at_ > file_->end_address() && !file_->in_doubt()) cut_to_ = file_->end_address();
  tasks_.spawn(watch_file());
}

void Follower::seek_address(std::uint64_t address) {
  at_ = given_ = address;
  given_offset_.reset();
  if (address == 0) given_offset_ = 0;
  overtaken_ = false;
  delivered_.cut(address);
  growing_ = false;
  gap_ = Instant::max();
  note();
}

void Follower::forget() { file_->context().layouts.drop_file(inode()); }

InodeId Follower::inode() const { return file_->info().inode; }

std::shared_ptr<File> Follower::file() const { return file_; }

ChunkAt Follower::chunk() const { return {file_->info().inode, static_cast<std::uint32_t>(at_ / chunk_size()), path_}; }

void Follower::note() {
  ++reasons_;
  woken_.tell();
}

Task<Followed> Follower::next() {
  while (true) {
    std::optional<Followed> news = co_await now();
    if (news) co_return std::move(*news);
    co_await wait();
  }
}

Task<std::optional<Followed>> Follower::now() {
  co_await begin();
  if (error_) co_await fail(Error(*error_));
  if (cut_to_) {
    std::optional<Followed> cut = co_await take_cut();
    if (cut) co_return cut;
  }
  if (settled_ != reasons_) {
    const std::uint64_t reasons = reasons_;
    Result<Bytes> got = co_await read().outcome();
    const bool gone = !got && removed_ && got.error().code == Code::not_found;  // purged from the trash, too
    if (!got && !gone) co_await fail(std::move(got));
    if (got && !got->empty()) {
      const std::uint64_t address = at_, offset = at_ - gaps_, after = offset + got->size();
      const std::uint64_t skipped = given_offset_ ? offset - std::min(offset, *given_offset_) : at_ - given_;
      const std::uint64_t missed = std::exchange(overtaken_, false) ? skipped : 0;
      at_ += got->size();
      given_ = at_;
      given_offset_ = after;
      // A short piece ends where the chunk ends at the moment: watch_chunk() notices when there is more. After a sealed
      // chunk or a hole, another one may follow already.
      const bool whole = at_ % kFragmentMax == 0 || at_ % chunk_size() == 0;
      delivered_.note(address, *got, !whole, chunk_size());
      const bool is_last = file_->end_address() <= (at_ / chunk_size() + 1) * chunk_size();
      if (!whole && growing_ && is_last && !awaits_write_) settled_ = reasons;
      co_return Followed{Followed::What::bytes, offset, after, std::move(*got), missed, {address, at_}};
    }
    if (cut_to_) co_return co_await now();
    settled_ = reasons;
  }
  if (!removed_ || settled_ != reasons_ || awaits_write_) co_return std::nullopt;
  const std::uint64_t end = given_offset_.value_or(file_->map().shown_size(given_));
  co_return Followed{Followed::What::removed, end, end, {}, 0, {given_, given_}};
}

// A truncation leaves the gaps before the new end as they were, so a later map translates it.
Task<std::optional<Followed>> Follower::take_cut() {
  FileMap map;
  if (cut_to_ < given_ && given_offset_ != given_) {
    Result<FileMap> loaded = co_await load_map(&file_->context(), inode(), path_).outcome();
    if (!loaded && loaded.error().code != Code::not_found) co_await fail(std::move(loaded));
    map = loaded.value_or(file_->map());
  }
  const std::uint64_t end = std::exchange(cut_to_, std::nullopt).value_or(given_);
  at_ = std::min(at_, end);
  if (end >= given_) co_return std::nullopt;
  const std::uint64_t size = map.shown_size(end);
  given_ = end;
  given_offset_ = size;
  overtaken_ = false;
  gap_ = Instant::max();
  delivered_.cut(end);
  co_return Followed{Followed::What::cut, size, size, {}, 0, {end, end}};
}

Task<ChunkReader::Now> Follower::look_again(Instant deadline) {
  const ChunkReader::Now now = co_await file_->reader().look_again(chunk(), deadline);
  const std::optional<std::uint64_t> kept =
      co_await delivered_.check(&file_->context(), &file_->reader(), chunk(), now);
  if (kept) cut_to_ = std::min(*kept, cut_to_.value_or(*kept));
  co_return now;
}

Task<Bytes> Follower::read() {
  while (true) {
    Result<Bytes> got = co_await read_kept().outcome();
    if (got || got.error().code != Code::not_kept) co_return std::move(got);
    const std::uint64_t begin = co_await file_->reader().begin_of(inode(), path_, file_->context().deadline());
    if (begin <= at_) co_return std::move(got);
    PROBE("a follower was overtaken by the begin of its file");
    overtaken_ = true;
    at_ = begin;
    gap_ = Instant::max();
  }
}

Task<Bytes> Follower::read_kept() {
  Context& context = file_->context();
  ChunkReader& reader = file_->reader();
  const Instant deadline = context.deadline();
  awaits_write_ = false;
  for (bool again = false;;) {
    co_await check_range(at_, 1, chunk_size());
    const ChunkAt at = chunk();
    const std::uint64_t from = at_ % chunk_size();
    const std::uint64_t size = std::min(kFragmentMax - from % kFragmentMax, chunk_size() - from);
    ReadResult got = co_await reader.read_committed(at, from, size, deadline);
    growing_ = got.handle.value != 0 && !got.sealed;
    const std::uint64_t settled = got.bytes.size() - std::min(got.unsettled, got.bytes.size());
    awaits_write_ = settled < got.bytes.size();
    if (!got.bytes.empty()) {
      if (const ChunkVersion version{got.handle, got.version}; version != checked_) {
        (void)co_await look_again(context.after_progress(deadline));
        if (cut_to_) co_return Bytes();
        checked_ = version;
      }
      gap_ = Instant::max();
      gaps_ = got.gaps;
      co_return got.bytes.slice(0, settled);
    }
    // As in OpenFile::read_written: the end that was read may be out of date.
    const ChunkReader::Now now = co_await look_again(deadline);
    if (cut_to_) co_return Bytes();
    const bool older = now.handle != got.handle || now.version > got.version;
    if ((older || (now.chunk_behind && !got.sealed)) && !std::exchange(again, true)) {
      reader.forget(at);
      continue;
    }
    if (!now.chunk_behind || got.in_doubt) co_return Bytes();
    // Writes to this chunk may still be in flight although later chunks have bytes: a writer has several writes in
    // flight, each for at most an operation's deadline. Chunks that the file had at open() share one such wait,
    // and need none if its writer had closed it.
    const std::uint64_t next = (at.index + std::uint64_t{1}) * chunk_size();
    const bool is_old = file_->end_address() >= next + chunk_size();
    if (!got.sealed && (!is_old || file_->info().incomplete)) {
      if (gap_ == Instant::max()) gap_ = (is_old ? opened_ : context.executor.now()) + context.settings.deadline;
      if (context.executor.now() < gap_) co_return Bytes();
    }
    PROBE("a follower passed over a gap");
    gap_ = Instant::max();
    at_ = next;
    again = false;
  }
}

Task<> Follower::wait() {
  co_await begin();
  if (settled_ != reasons_ || cut_to_ || (removed_ && !awaits_write_) || error_) co_return;
  Executor& executor = file_->context().executor;
  Future<void> woken = woken_.wait();
  std::optional<ScopedTimer> timer;
  const Instant again = awaits_write_ ? executor.now() + kLookAtSkipped : gap_;
  if (again != Instant::max()) timer.emplace(executor, again, [this] { note(); });
  TaskGroup group;
  if (growing_ && !awaits_write_) group.spawn(watch_chunk(), [this](Result<>) { note(); });
  co_await std::move(woken);
}

Task<> Follower::watch_chunk() {
  Context& context = file_->context();
  ChunkReader& reader = file_->reader();
  while (true) {
    const Instant asked = context.executor.now();
    Result<bool> news = co_await reader.wait_for_more(chunk(), at_ % chunk_size(), kWait).outcome();
    const bool waited = news && context.executor.now() - asked >= kWait / 2;
    if ((news && *news) || waited) backoff_ = {};
    if (news && *news) break;
    if (waited) continue;
    // No server answers, or one answers too early: after a pause a read finds out what is wrong.
    co_await context.executor.sleep(backoff_.next(context.random));
    if (!news) break;
  }
}

Task<> Follower::watch_file() {
  Context& context = file_->context();
  Backoff backoff;
  while (!removed_ && !error_) {
    Result<std::vector<bus::Event>> events = co_await next_events().outcome();
    if (!events) {
      const Code code = events.error().code;
      lost_ = lost_ || code == Code::events_lapsed || code == Code::conflict;  // position too old, or of another log
      if (!lost_ && !master_may_recover(code)) {
        error_ = std::move(events).error();
        note();
      }
      co_await context.executor.sleep(backoff.next(context.random));
      continue;
    }
    backoff = {};
    for (const bus::Event& event : *events) {
      if (!take(event)) continue;
      position_ = event.position();  // ask for the rest by the new name
      caught_up_ = false;
      break;
    }
    if (!doubted_ || !caught_up_) continue;
    Result<> looked = co_await look_for_file().outcome();
    if (!looked) error_ = std::move(looked).error();
    doubted_ = false;
    note();
  }
}

Task<std::vector<bus::Event>> Follower::next_events() {
  if (lost_) co_await resume_events();
  bus::ReadEvents ask{
      bus::ReadFrom::position, position_, {}, events_of_file(path_, file_->info().appends), kEventBytes};
  ask.wait_ms = static_cast<std::uint32_t>(to_ms(kWait));
  const bus::ReadEvents::Reply reply = co_await filesystem_.read_events(std::move(ask));
  std::vector<bus::Event> events = co_await events_of(reply);
  position_ = reply.next;
  caught_up_ = reply.next == reply.last;
  co_return events;
}

Task<> Follower::resume_events() {
  bus::ReadEvents from_now;
  from_now.from = bus::ReadFrom::now;
  from_now.wait_ms = 0;
  from_now.filter.path = path_;
  const bus::ReadEvents::Reply now = co_await filesystem_.read_events(std::move(from_now));
  position_ = now.next;
  co_await look_for_file();
  lost_ = false;
  file_->context().layouts.drop_file(file_->info().inode);
  note();
}

bool Follower::take(const bus::Event& event) {
  const InodeId inode = file_->info().inode;
  const bool itself = event.inode == inode;
  const bool above = is_below(path_, event.path);
  if (event.kind == "file.grown" && growing_ && settled_ == reasons_) return false;  // watch_chunk() notices that
  // A rename from before the file was opened by its new name is ignored.
  if ((event.kind == "file.renamed" && itself && path_ == event.path) || (event.kind == "dir.renamed" && above)) {
    path_ = event.target + path_.substr(event.path.size());
    return true;
  }
  if (event.kind == "file.truncated" && itself)
    cut_to_ = std::min(event.size + event.gaps, cut_to_.value_or(UINT64_MAX));
  const bool removed = (event.kind == "file.removed" && itself) || (event.kind == "dir.removed" && above);
  doubted_ = doubted_ || removed || event.kind == "epoch.began";
  file_->context().layouts.drop_file(inode);
  note();
  return false;
}

Task<> Follower::look_for_file() {
  Context& context = file_->context();
  for (Backoff backoff;;) {
    const Result<FileInfo> there = co_await filesystem_.stat_at_master(path_).outcome();
    const Code code = there ? Code::ok : there.error().code;
    if (there) removed_ = there->inode != file_->info().inode;
    if (code == Code::not_found || code == Code::not_a_directory) removed_ = true;
    if (there || removed_) co_return;
    if (!master_may_recover(code)) co_await fail(Error(there.error()));
    co_await context.executor.sleep(backoff.next(context.random));
  }
}

RecordFollower::RecordFollower(Filesystem& filesystem, std::string path, std::uint64_t offset)
    : filesystem_(filesystem), follower_(filesystem, std::move(path), offset), unchecked_(offset) {}

Task<> RecordFollower::begin() {
  co_await follower_.begin();
  if (unchecked_ != 0) co_await check_record_offset(follower_.file(), unchecked_);
  unchecked_ = 0;
}

Task<Followed> RecordFollower::next() {
  while (true) {
    std::optional<Followed> news = co_await now();
    if (news) co_return std::move(*news);
    co_await wait();
  }
}

void RecordFollower::seek_address(std::uint64_t address) {
  if (reader_ && reader_->skip_to_address(address)) return;
  reader_.reset();
  end_.reset();
  follower_.seek_address(address);
  address_ = address;
}

void RecordFollower::forget() {
  follower_.forget();
  reported_to_ = 0;
  reader_.reset();
  end_.reset();
}

// The reader learns its offset from the first bytes. Until then it needs its position only for skip_to_address().
void RecordFollower::begin_at(std::uint64_t address) {
  auto source = [this](std::uint64_t) { return more(); };
  reader_.emplace(filesystem_.executor(), std::move(source), address);
  reader_->on_unframed([this](std::uint64_t from, std::uint64_t size) {
    const std::uint64_t end = from + size;
    if (!on_unframed_ || end <= reported_to_) return;
    from = std::max(from, std::exchange(reported_to_, end));
    on_unframed_(from, end - from);
  });
}

Task<std::optional<Followed>> RecordFollower::now() {
  if (!reader_) {
    co_await begin();
    begin_at(address_);
  }
  std::optional<Record> record = co_await reader_->next();
  if (record) {
    co_return Followed{Followed::What::bytes,    record->offset, record->after,
                       std::move(record->bytes), record->missed, record->addresses};
  }
  std::optional<Followed> end = std::exchange(end_, std::nullopt);
  if (end && end->what == Followed::What::cut) {
    reported_to_ = std::min(reported_to_, end->offset);
    begin_at(end->addresses.from);
  }
  co_return end;
}

// The reader asks for bytes in the order in which the follower gives them.
Task<Written> RecordFollower::more() {
  std::optional<Followed> news = co_await follower_.now();
  if (!news) co_return Written{};
  if (news->what == Followed::What::bytes) {
    co_return Written{news->offset, std::move(news->bytes), news->missed, news->addresses.from - news->offset};
  }
  end_ = std::move(news);
  co_return Written{};
}

}  // namespace gfs::client
