#include "master/log/events/event_log.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "base/check.h"
#include "base/log.h"
#include "base/probe.h"
#include "bus/codec/codec.h"

namespace gfs::master {

namespace {

const std::string kDirectory = "events";
constexpr std::string_view kEnding = ".events";
constexpr std::size_t kReadsMax = 4;
constexpr Duration kAfterFailure = 10s;

std::string path_of(std::uint64_t number) { return fmt::format("{}/{:016x}{}", kDirectory, number, kEnding); }

// 0 if it is no name of an events file.
std::uint64_t number_of(std::string_view name) {
  if (!name.ends_with(kEnding) || name.size() != 16 + kEnding.size()) return 0;
  std::uint64_t number = 0;
  const auto [end, error] = std::from_chars(name.data(), name.data() + 16, number, 16);
  return error == std::errc() && end == name.data() + 16 ? number : 0;
}

}  // namespace

Task<> EventLog::open(ClusterId cluster, bus::EventPosition checkpoint) {
  cluster_ = cluster;
  co_await disk_.make_directories(kDirectory);
  directory_unsynced_ = true;
  std::vector<Disk::Entry> entries = co_await disk_.list(kDirectory);
  for (const Disk::Entry& entry : entries) {
    const std::uint64_t number = number_of(entry.name);
    if (number == 0 || entry.is_directory) continue;
    file_number_ = std::max(file_number_, number);
    files_.insert(number);
    Result<> taken = co_await take_file(number, checkpoint).outcome();
    if (taken) continue;
    const Code code = taken.error().code;
    if (code == Code::wrong_cluster || code == Code::wrong_version) co_await std::move(taken);
    log::error("events_damaged", {{"file", path_of(number)}, {"why", taken.error().text()}});
    drop_first(slots_.size());
  }
  if (!slots_.empty() && slots_.back()->through != checkpoint) {
    log::warn("events_lost", {{"behind", last_.text()}, {"through", checkpoint.text()}});
    drop_first(slots_.size());
  }
  if (slots_.empty()) oldest_ = checkpoint;
  last_ = checkpoint;
  remove_unused();
}

void EventLog::remove_unused() {
  std::uint64_t used = file_number_;  // it may be under construction
  for (const std::shared_ptr<Slot>& slot : slots_) {
    if (slot->file == 0) continue;
    used = std::min(used, slot->file);
    break;
  }
  while (!files_.empty() && *files_.begin() < used) {
    const std::uint64_t number = files_.extract(files_.begin()).value();
    group_.spawn(remove_file(number), [number](Result<> gone) {
      if (!gone) log::warn("events_not_removed", {{"file", path_of(number)}, {"why", gone.error().text()}});
    });
  }
}

Task<> EventLog::take_file(std::uint64_t number, bus::EventPosition checkpoint) {
  std::shared_ptr<File> file = co_await disk_.open(path_of(number), Disk::Mode::write);
  const std::uint64_t size = co_await file->size();
  const std::uint64_t end = co_await walk(number, file, checkpoint);
  if (end <= kEventsHeaderSize) {
    files_.erase(number);
    co_await remove_file(number);
    co_return;
  }
  // The events after `end` come again when the log is replayed, or are incomplete. They must not be found at a later
  // start. A previous process may have cut them off, too, but crashed before the sync.
  if (end < size) co_await file->truncate(end);
  unsynced_.push_back(std::move(file));
}

Task<std::uint64_t> EventLog::walk(std::uint64_t number, std::shared_ptr<File> file, bus::EventPosition checkpoint) {
  const std::uint64_t size = co_await file->size();
  Bytes head = co_await file->read(0, kEventsHeaderSize);
  Result<> known = decode_events_header(head, cluster_);
  if (!known && known.error().code == Code::corrupt) co_return 0;
  if (!known) co_await fail(known.error().code, "{}: {}", path_of(number), known.error().message);
  std::uint64_t end = kEventsHeaderSize;
  while (end < size) {
    Bytes bytes = co_await file->read(end, kEventBlockHeaderSize);
    Result<EventBlockHeader> header = decode_event_block_header(bytes);
    const bool fits = header && end + kEventBlockHeaderSize + header->rest() <= size;
    if (!fits || header->through > checkpoint) break;
    // end_at() was called after these had been written.
    while (!slots_.empty() && slots_.back()->from >= header->from) {
      bytes_ -= slots_.back()->cost;
      slots_.pop_back();
    }
    if (!slots_.empty() && slots_.back()->through != header->from) drop_first(slots_.size());
    if (slots_.empty()) oldest_ = header->from;
    auto slot = std::make_shared<Slot>(Slot{header->from, header->through, 0, nullptr, number, end});
    slot->cost = kEventBlockHeaderSize + header->rest();
    bytes_ += slot->cost;
    end += slot->cost;
    last_ = slot->through;
    slots_.push_back(std::move(slot));
  }
  co_return end;
}

Task<> EventLog::remove_file(std::uint64_t number) {
  co_await remove_if_there(disk_, path_of(number));
  directory_unsynced_ = true;
}

void EventLog::begin_block() {
  if (!slots_.empty() && slots_.back()->from == slots_.back()->through) slots_.pop_back();  // it got no entry
  auto slot = std::make_shared<Slot>();
  slot->from = last_;
  slot->through = last_;
  slot->block = std::make_shared<EventBlock>();
  slot->block->from = last_;
  slots_.push_back(std::move(slot));
}

std::vector<bus::Event> EventLog::follow() {
  std::vector<bus::Event> events = builder_->take();
  add(events, position(builder_->state()));
  return events;
}

// A block ends only between entries.
void EventLog::add(const std::vector<bus::Event>& events, bus::EventPosition through) {
  for (std::span<const bus::Event> left = events; !left.empty();) {
    const bus::EventPosition entry{left[0].epoch, left[0].index, bus::EventPosition::kWhole};
    const auto end = std::ranges::find_if(left, [&](const bus::Event& event) { return event.index != entry.index; });
    const auto count = static_cast<std::size_t>(end - left.begin());
    add_entry(left.first(count), entry);
    left = left.subspan(count);
  }
  add_entry({}, through);
}

Result<> EventLog::take(const EventBlock& block, bus::EventPosition through) {
  if (block.from > last_) {
    drop_first(slots_.size());
    oldest_ = last_ = block.from;
  }
  std::vector<bus::Event> events;
  for (std::size_t i = block.first_after(last_), end = block.first_after(through); i < end; ++i) {
    const std::string_view text = block.event(i);
    Result<bus::Event> event = bus::decode<bus::Event>(Bytes::borrowed(text.data(), text.size()));
    if (!event) return fail(std::move(event));
    events.push_back(std::move(*event));
  }
  add(events, std::min(block.through, through));
  return {};
}

Task<> EventLog::end_at(bus::EventPosition through) {
  if (last_ <= through || through <= oldest_) co_return;
  const auto within = std::ranges::lower_bound(slots_, through, {}, [](const auto& slot) { return slot->through; });
  const std::shared_ptr<const EventBlock> whole = co_await block_after((*within)->from);
  co_await blocks_written();
  if (builder_ && position(builder_->state()) > through) co_return;  // the log brought them meanwhile
  while (!slots_.empty() && slots_.back()->through > through) {
    const Slot& slot = *slots_.back();
    bytes_ -= slot.cost;
    if (slot.block) memory_ -= slot.cost;
    if (slot.file == 0) unwritten_ -= slot.cost;
    slots_.pop_back();
  }
  // In a new file: of the present one the next start takes only what is before the blocks that go.
  file_.reset();
  read_last_.reset();
  last_ = slots_.empty() ? oldest_ : slots_.back()->through;
  co_await take(*whole, through);
}

void EventLog::add_entry(std::span<const bus::Event> events, bus::EventPosition through) {
  if (through <= last_) return;
  const bool open = !slots_.empty() && slots_.back()->file == 0 && slots_.back()->through == last_ &&
                    slots_.back()->cost < settings_.block && slots_.back()->through.epoch == through.epoch;
  if (!open) {
    begin_block();
    begin_writing();
  }
  Slot& slot = *slots_.back();
  EventBlock& block = *slot.block;
  const std::size_t before = slot.cost;
  last_ = slot.through = block.through = through;
  for (const bus::Event& event : events) block.add(event);
  slot.cost = block.cost();
  bytes_ += slot.cost - before;
  memory_ += slot.cost - before;
  unwritten_ += slot.cost - before;
  if (unwritten_ <= settings_.unwritten_max) return;
  // Writing has failed for a long time.
  log::write_limited(log::Level::error, "events_not_kept", {{"through", slots_.back()->from.text()}});
  drop_first(slots_.size() - 1);
}

void EventLog::drop_first(std::size_t count) {
  for (; count > 0; --count) {
    const Slot& slot = *slots_.front();
    bytes_ -= slot.cost;
    if (slot.block) memory_ -= slot.cost;
    if (slot.file == 0) unwritten_ -= slot.cost;
    oldest_ = slot.through;
    slots_.pop_front();
  }
}

void EventLog::begin_writing() {
  if (writing_ || executor_.now() < not_before_) return;
  writing_ = true;
  group_.spawn(write_blocks(), [this](Result<> written) {
    writing_ = false;
    if (!written) {
      not_before_ = executor_.now() + kAfterFailure;
      log::write_limited(log::Level::warn, "events_not_written", {{"why", written.error().text()}});
    }
    block_writes_.tell(written);
  });
}

// Writes all blocks but the last one, which is still open.
Task<> EventLog::write_blocks() {
  while (true) {
    std::shared_ptr<Slot> next;
    for (std::size_t i = slots_.size(); i-- > 0 && slots_[i]->file == 0;) {
      if (i + 1 < slots_.size()) next = slots_[i];
    }
    if (!next) co_return;
    co_await write_block(std::move(next));
    free_memory();
  }
}

Task<> EventLog::write_block(std::shared_ptr<Slot> slot) {
  if (!file_ || file_end_ >= settings_.file) co_await next_file();
  Bytes bytes = Bytes::of(encode_event_block(*slot->block));
  const std::size_t size = bytes.size();
  Result<> written = co_await file_->write(file_end_, std::move(bytes)).outcome();
  if (!written) file_.reset();  // the next start cuts off what follows its good part
  co_await std::move(written);
  slot->offset = file_end_;
  slot->file = file_number_;
  file_end_ += size;
  const bool kept = !slots_.empty() && slots_.front()->from <= slot->from;
  if (kept) unwritten_ -= slot->cost;
}

Task<> EventLog::next_file() {
  co_await disk_.make_directories(kDirectory);  // it may have been lost
  files_.insert(++file_number_);
  std::shared_ptr<File> file = co_await disk_.open(path_of(file_number_), Disk::Mode::create_new);
  directory_unsynced_ = true;
  co_await file->write(0, Bytes::of(encode_events_header(cluster_)));
  unsynced_.push_back(file);
  file_ = std::move(file);
  file_end_ = kEventsHeaderSize;
}

void EventLog::free_memory() {
  for (const std::shared_ptr<Slot>& slot : slots_) {
    if (memory_ <= settings_.memory) return;
    if (slot->file == 0) return;
    if (!slot->block) continue;
    memory_ -= slot->cost;
    slot->block.reset();
  }
}

void EventLog::cut() {
  if (!slots_.empty() && slots_.back()->file == 0) begin_block();
}

Task<> EventLog::blocks_written() {
  begin_writing();
  if (!writing_) co_return;
  Future<void> written = block_writes_.wait();
  co_await std::move(written);
}

Task<> EventLog::catch_up() { (void)co_await blocks_written().outcome(); }

Task<> EventLog::write() {
  const Semaphore::Held turn = co_await writes_.take(1);  // each takes the files that are to be synced
  while (writing_) (void)co_await blocks_written().outcome();
  not_before_ = {};
  co_await blocks_written();
  // A file that cannot be synced now cannot be trusted later: its sync is not repeated.
  std::vector<std::shared_ptr<File>> files = std::exchange(unsynced_, {});
  if (file_) unsynced_.push_back(file_);  // it will get more blocks
  for (const std::shared_ptr<File>& file : files) co_await file->sync();
  if (!std::exchange(directory_unsynced_, false)) co_return;
  Result<> synced = co_await disk_.sync_directory(kDirectory).outcome();
  if (synced) synced = co_await disk_.sync_directory("").outcome();
  directory_unsynced_ = directory_unsynced_ || !synced;
  co_await std::move(synced);
}

Task<std::shared_ptr<const EventBlock>> EventLog::block_after(bus::EventPosition after) {
  auto found = std::ranges::upper_bound(slots_, after, {}, [](const auto& slot) { return slot->through; });
  if (after < oldest_)
    co_await fail(code_of_lapse(), "events after {} have expired: the oldest are after {}", after.text(),
                  oldest_.text());
  CHECK(found != slots_.end(), "only an existing position is read");
  const std::shared_ptr<Slot> slot = *found;
  if (slot->block) co_return slot->block;
  if (read_last_ && read_last_->from == slot->from) co_return read_last_;
  if (reads_ >= kReadsMax) co_await fail(Code::overloaded, "{} subscribers read older events already", reads_);
  struct Reading {
    std::size_t& count;
    ~Reading() { --count; }
  };
  ++reads_;
  const Reading reading{reads_};
  PROBE("events were read from their file");
  const std::string path = path_of(slot->file);
  Result<EventBlock> block = co_await read_block(slot, false).outcome();
  if (block) {
    auto read = std::make_shared<const EventBlock>(std::move(*block));
    read_last_ = read;
    co_return read;
  }
  // An unreadable block is dropped with everything before it.
  if (std::ranges::count(slots_, slot) > 0) {
    log::error("events_damaged", {{"file", path}, {"through", slot->through.text()}, {"why", block.error().text()}});
    const auto at = std::ranges::upper_bound(slots_, slot->from, {}, [](const auto& one) { return one->from; });
    drop_first(static_cast<std::size_t>(at - slots_.begin()));
  }
  co_return fail(code_of_lapse(), "events after {} can no longer be read: the oldest are after {}", after.text(),
                 oldest_.text());
}

Task<EventBlock> EventLog::read_block(std::shared_ptr<Slot> slot, bool stored) {
  const std::shared_ptr<File> file = co_await disk_.open(path_of(slot->file), Disk::Mode::read);
  if (stored && slot->offset == kEventsHeaderSize) {
    const Bytes header = co_await file->read_stored(0, kEventsHeaderSize);
    co_await decode_events_header(header, cluster_);
  }
  const Bytes bytes =
      co_await (stored ? file->read_stored(slot->offset, slot->cost) : file->read(slot->offset, slot->cost));
  co_return co_await decode_event_block(bytes);
}

Task<std::uint64_t> EventLog::verify() {
  const std::deque<std::shared_ptr<Slot>> slots = slots_;
  for (const std::shared_ptr<Slot>& slot : slots) {
    if (slot->file == 0) break;
    const Instant began = executor_.now();
    const Result<EventBlock> block = co_await read_block(slot, true).outcome();
    if (!block && block.error().code != Code::overloaded && oldest_ < slot->through)
      co_await fail(Code::corrupt, "{} is damaged: {}", path_of(slot->file), block.error().message);
    co_await executor_.sleep(3 * (executor_.now() - began));
  }
  co_return bytes_;
}

Task<> EventLog::replace(Fill fill) {
  constexpr std::uint64_t kNumbersLeft = 1 << 16;  // for the files that this log begins meanwhile
  EventLog other(executor_, disk_, settings_);
  other.cluster_ = cluster_;
  other.file_number_ = file_number_ + kNumbersLeft;
  Result<> filled = co_await fill(&other, last_).outcome();
  const Semaphore::Held turn = co_await writes_.take(1);
  // The events that have come meanwhile are here.
  while (filled && (other.last_ < last_ || writing_ || other.writing_)) {
    if (other.last_ >= last_) {
      co_await executor_.sleep(1ms);
    } else if (const auto block = co_await block_after(other.last_).outcome()) {
      filled = other.take(**block, last_);
    } else {
      filled = fail(block.error());
    }
  }
  if (!filled || other.last_ != last_) {
    co_await other.stop();
    for (const std::uint64_t number : other.files_) co_await remove_file(number);
    co_await std::move(filled);
    co_await fail(Code::unavailable, "a checkpoint of another master has come meanwhile");
  }
  oldest_ = other.oldest_;
  slots_ = std::move(other.slots_);
  bytes_ = other.bytes_;
  memory_ = other.memory_;
  unwritten_ = other.unwritten_;
  files_.merge(other.files_);
  file_number_ = other.file_number_;
  file_.reset();
  unsynced_ = std::move(other.unsynced_);
  directory_unsynced_ = true;
  read_last_.reset();
  remove_unused();
}

void EventLog::trim(const MasterState& state) {
  std::optional<bus::EventPosition> slowest;
  for (const auto& [name, cursor] : state.cursors().all()) {
    if (cursor.at >= oldest_) slowest = std::min(slowest.value_or(cursor.at), cursor.at);
  }
  trim(slowest);
}

void EventLog::trim(std::optional<bus::EventPosition> slowest) {
  trim_slots(slowest);
  remove_unused();
}

void EventLog::trim_slots(std::optional<bus::EventPosition> slowest) {
  while (bytes_ > settings_.kept && !slots_.empty() && slots_.front()->file != 0) {
    const std::uint64_t number = slots_.front()->file;
    if (number == file_number_ && file_) return;  // it is being written to
    std::size_t count = 0;
    std::uint64_t cost = 0;
    for (; count < slots_.size() && slots_[count]->file == number; ++count) cost += slots_[count]->cost;
    const bool needed = slowest && *slowest < slots_[count - 1]->through;
    if (bytes_ - cost < settings_.kept && !needed) return;
    if (needed && bytes_ <= settings_.kept_for_cursors) return;
    drop_first(count);
  }
}

Task<> EventLog::stop() { co_await group_.idle(); }

}  // namespace gfs::master
