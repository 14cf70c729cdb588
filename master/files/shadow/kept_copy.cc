#include "master/files/shadow/kept_copy.h"

#include <utility>

#include "base/encoding/crc32c.h"
#include "base/encoding/little_endian.h"
#include "base/log.h"
#include "base/probe.h"
#include "bus/codec/codec_instances.h"
#include "master/log/journal/log_reader.h"
#include "master/log/recovery/directory_files.h"
#include "master/log/recovery/identity.h"

namespace gfs::master {

struct KeptMark {
  ClusterId cluster;
  std::uint64_t chunk_size = 0;
  std::uint64_t epoch = 0;
  std::uint64_t installing = 0;  // the checkpoint that is replacing the log; 0: none
  std::string aside = {};        // where the old log and checkpoint are moved; empty: they stay
  GFS_FIELDS(cluster, chunk_size, epoch, installing, aside);
};

}  // namespace gfs::master

GFS_CODEC(gfs::master::KeptMark);

namespace gfs::master {

namespace {

const std::string kPath = "shadow";
const std::string kTemporary = "shadow.tmp";
constexpr std::size_t kSizeMax = 4096;

bool begins_epoch(const std::string& entry) {
  static const std::size_t kKind = OpBody(BeginEpochOp()).index();
  return !entry.empty() && kind_of_op(entry) == kKind;
}

}  // namespace

std::string followed_text(const std::vector<bus::Address>& masters) {
  return fmt::format("{}\n", fmt::join(masters, ","));
}

KeptCopy::KeptCopy(Executor& executor, Disk& disk, Random& random, Settings settings)
    : executor_(executor), disk_(disk), random_(random), settings_(settings) {}

Task<> KeptCopy::save(KeptMark mark) {
  const Bytes packed = bus::encode(mark);
  std::string text;
  put(text, crc32c(packed.view()));
  text += packed.view();
  std::shared_ptr<File> file = co_await disk_.open(kTemporary, Disk::Mode::write);
  co_await file->truncate(0);
  co_await file->write_durably(0, Bytes::of(std::move(text)));
  co_await disk_.rename(kTemporary, kPath);
  co_await disk_.sync_directory("");
}

Task<std::optional<KeptMark>> KeptCopy::load() {
  const bool there = co_await disk_.exists(kPath);
  if (!there) co_return std::nullopt;
  std::shared_ptr<File> file = co_await disk_.open(kPath, Disk::Mode::read);
  const Bytes bytes = co_await file->read(0, kSizeMax);
  ByteReader in(bytes.view());
  const std::uint32_t crc = in.u32();
  if (in.failed() || crc != crc32c(bytes.view().substr(4)))
    co_await fail(Code::corrupt, "{} is damaged: with an empty directory the shadow fetches everything again", kPath);
  KeptMark mark = co_await bus::decode<KeptMark>(bytes.slice(4));
  co_return mark;
}

Task<std::optional<KeptCopy::Place>> KeptCopy::open(std::optional<MasterState>& state) {
  const bool known = co_await disk_.exists(kPath);
  if (!known) co_await check_empty(disk_);  // before the lock leaves its file in a directory that is not ours
  lock_ = co_await disk_.lock("LOCK");
  const std::optional<KeptMark> mark = co_await load();
  if (!mark) co_return std::nullopt;
  if (!mark->aside.empty()) co_await move_to(mark->aside);
  const std::vector<std::string> segments = co_await segment_files(disk_),
                                 checkpoints = co_await checkpoint_files(disk_);
  if (segments.empty() && checkpoints.empty()) co_return std::nullopt;  // the first begin() was interrupted
  co_return co_await recover(*mark, state);
}

void KeptCopy::make_parts(MasterState& state) {
  log_ = std::make_unique<LogStore>(disk_, random_, LogStore::Settings{settings_.log_segment});
  checkpoints_ = std::make_unique<CheckpointStore>(executor_, disk_, random_);
  checkpointer_ = std::make_unique<Checkpointer>(executor_, *checkpoints_, *log_, state,
                                                 Checkpointer::Settings{settings_.checkpoint_after});
}

Task<KeptCopy::Place> KeptCopy::recover(KeptMark mark, std::optional<MasterState>& state) {
  make_parts(state.emplace(mark.chunk_size));
  if (mark.installing != 0) {
    // If the checkpoint is missing, the crash happened before the log was changed.
    const bool there = co_await checkpoints_->has(mark.installing);
    if (there) {
      const MasterState loaded =
          co_await checkpoints_->load(mark.installing, mark.cluster, mark.epoch, mark.chunk_size);
      co_await log_->begin_after(mark.cluster, loaded.epoch(), mark.installing);
    }
    mark.installing = 0;
    co_await save(mark);
  }
  co_await checkpointer_->recover(mark.cluster, mark.epoch);
  (void)state->take_dropped();  // a shadow deletes no replicas
  place_ = {mark.cluster, mark.chunk_size, mark.epoch, log_->term(), log_->last_index(), 0};
  place_.digest = co_await last_digest();
  co_return place_;
}

// Returns the CRC32C of the last log entry, or 0 if the last segment is empty.
Task<std::uint32_t> KeptCopy::last_digest() {
  const LogStore::Segment last = log_->segment_of(log_->last_index());
  if (last.path.empty()) co_return 0;
  const Bytes bytes = co_await whole_file(disk_, last.path);
  const SegmentContent content = co_await read_segment(last.path.substr(last.path.rfind('/') + 1), bytes, true);
  co_return content.records.empty() ? 0 : crc32c(content.records.back().op.view());
}

Task<> KeptCopy::wait_for_checkpoint() {
  if (checkpointer_) co_await checkpointer_->stop();
}

Task<> KeptCopy::begin(Place place, MasterState& state) {
  PROBE("a shadow keeps what it fetched on its disk");
  co_await wait_for_checkpoint();
  make_parts(state);
  place_ = place;
  Result<> done = co_await install(state).outcome();
  if (!done) checkpointer_.reset();
  co_await std::move(done);
}

Task<> KeptCopy::install(MasterState& state) {
  const Place place = place_;
  KeptMark mark{place.cluster, place.chunk_size, place.epoch, place.index};
  co_await save(mark);
  if (place.index != 0) {
    const CheckpointHeader header{place.cluster, state.epoch(), std::max<std::uint64_t>(place.term, 1), place.index, 0};
    (void)co_await checkpoints_->write(header, FrozenState(state));
  }
  co_await log_->begin_after(place.cluster, state.epoch(), place.index);
  mark.installing = 0;
  co_await save(mark);
  std::vector<std::uint64_t> all = co_await checkpoints_->open();
  checkpointer_->begin_after(place.cluster, place.epoch, place.index, std::move(all));
}

Task<> KeptCopy::begin_epoch(std::uint64_t epoch) {
  // LogStore::begin_epoch() would add a mark to an empty segment, which would shift all later indices.
  if (log_->first_index() == log_->last_index() + 1) {
    co_await log_->begin_after(place_.cluster, epoch, log_->last_index());
  } else {
    co_await log_->begin_epoch(epoch);
  }
}

Task<> KeptCopy::append(std::uint64_t term, std::vector<std::string> entries) {
  log_->set_term(std::max({log_->term(), term, std::uint64_t{1}}));
  std::vector<std::string> batch;
  for (std::string& entry : entries) {
    if (begins_epoch(entry)) {
      if (!batch.empty()) (void)co_await log_->append(std::exchange(batch, {}));
      const Op op = co_await decode_op(Bytes::of(entry));
      co_await begin_epoch(std::get<BeginEpochOp>(op.body).epoch);
    }
    batch.push_back(std::move(entry));
  }
  if (!batch.empty()) (void)co_await log_->append(std::move(batch));
}

void KeptCopy::tick() {
  if (checkpointer_) checkpointer_->tick();
}

Task<> KeptCopy::set_aside() {
  if (checkpointer_) {
    co_await wait_for_checkpoint();
    std::string place = fmt::format("lost/epoch-{}-index-{}", place_.epoch, log_->last_index());
    while (co_await disk_.exists(place)) place += "+";
    co_await disk_.make_directories(place);
    co_await disk_.clone(kPath, place + "/" + kPath);
    co_await disk_.sync_directory(place);
    co_await disk_.sync_directory("lost");
    std::optional<KeptMark> mark = co_await load();
    if (!mark) co_await fail(Code::corrupt, "{} is gone", kPath);
    mark->aside = place;
    co_await save(*mark);
    checkpointer_.reset();
    log_.reset();
    aside_ = place;
  }
  if (aside_.empty()) co_return;
  co_await move_to(aside_);
  aside_.clear();
}

// Also completes a move that a crash has interrupted.
Task<> KeptCopy::move_to(std::string place) {
  const bool kept = co_await disk_.exists(place);
  if (!kept) co_return;  // an operator has deleted it since
  bool moved = false;
  for (const std::string name : {"log", "checkpoint"}) {
    const bool there = co_await disk_.exists(name);
    if (there) co_await disk_.rename(name, place + "/" + name);
    moved = moved || there;
  }
  co_await disk_.sync_directory(place);
  co_await disk_.sync_directory("");
  if (moved)
    log::warn("shadow_copy_kept", {{"in", place}, {"why", "another log is followed, and may lack what is there"}});
}

Task<> KeptCopy::promote(std::uint64_t epoch, std::string followed) {
  if (!checkpointer_) co_await fail(Code::unavailable, "the copy of the master's state is not complete yet");
  co_await wait_for_checkpoint();
  std::shared_ptr<File> mark = co_await disk_.open(kPromoted, Disk::Mode::write);
  co_await mark->truncate(0);
  co_await mark->write_durably(0, Bytes::of(std::move(followed)));
  co_await save_identity(disk_, Identity{place_.cluster, epoch, false});
  co_await disk_.remove(kPath);
  co_await disk_.sync_directory("");
}

}  // namespace gfs::master
