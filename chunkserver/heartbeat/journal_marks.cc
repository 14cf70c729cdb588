#include "chunkserver/heartbeat/journal_marks.h"

#include "base/disk/small_file.h"
#include "base/encoding/crc32c.h"
#include "base/encoding/little_endian.h"
#include "base/encoding/packing.h"
#include "base/log.h"

namespace gfs::chunkserver {

namespace {

constexpr const char* kMarksPath = "journal_marks";

}  // namespace

Task<bus::MarkJournals::Reply> JournalMarks::mark(bus::MarkJournals ask, bus::Caller) {
  if (ask.marks.size() > bus::MarkJournals::kMarksMax) co_await fail(Code::too_large, "{} marks", ask.marks.size());
  if (!loaded_) co_await load();
  if (ask.marks.empty()) co_return kept_;
  for (bus::MarkJournals::Mark mark : ask.marks) {
    const auto old = std::ranges::find_if(
        kept_.marks, [&](const auto& one) { return one.database == mark.database && one.companion == mark.companion; });
    if (old != kept_.marks.end()) {
      mark.ended = std::max(mark.ended, old->ended);
      mark.began = std::max(mark.began, old->began);
      mark.applied_ns = std::max(mark.applied_ns, old->applied_ns);
      kept_.marks.erase(old);
    }
    if (kept_.marks.size() >= bus::MarkJournals::kMarksMax) kept_.marks.erase(kept_.marks.begin());
    kept_.marks.push_back(mark);
  }
  changed_ = true;
  if (saving_.empty()) saving_.spawn(save_changes());
  co_return bus::MarkJournals::Reply{};
}

// The other replicas of a database have its marks too, so a damaged file is simply replaced.
Task<> JournalMarks::load() {
  const Result<Bytes> bytes = co_await read_small(disk_, kMarksPath, 1 << 20).outcome();
  if (!bytes && !is_damage(bytes.error())) co_await fail(bytes.error());
  if (std::exchange(loaded_, true) || (bytes && bytes->empty())) co_return;
  if (bytes && bytes->size() > 4 && ByteReader(bytes->view()).u32() == crc32c(bytes->view().substr(4))) {
    kept_ = co_await bus::decode<bus::MarkJournals::Reply>(bytes->slice(4));
  } else {
    log::warn("file_damaged", {{"why", "journal_marks cannot be read"}, {"then", "it is replaced"}});
  }
}

Task<> JournalMarks::save_changes() {
  co_await executor_.sleep(20ms);  // a transaction has three marks
  while (std::exchange(changed_, false)) {
    const Bytes packed = bus::encode(kept_);
    std::string text;
    put(text, crc32c(packed.view()));
    text += packed.view();
    const Result<> saved = co_await replace_small(disk_, kMarksPath, std::move(text)).outcome();
    if (!saved) log::write_limited(log::Level::warn, "journal_marks_not_written", {{"why", saved.error().text()}});
    changed_ = changed_ || !saved;
    next_save_ = std::max(next_save_, executor_.now() - 1min) + 1s;
    co_await executor_.sleep_until(saved ? next_save_ : executor_.now() + 10s);
  }
}

}  // namespace gfs::chunkserver
