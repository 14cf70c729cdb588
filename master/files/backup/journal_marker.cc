#include "master/files/backup/journal_marker.h"

#include "bus/files/database_files.h"
#include "master/state/namespace/database_journals.h"

namespace gfs::master {

namespace {

constexpr Duration kMarkDelay = 100ms;
constexpr std::uint32_t kRollbackJournal = 0;  // as Mark::companion

}  // namespace

void JournalMarker::note(const std::vector<bus::Event>& events) {
  for (const bus::Event& event : events) {
    if (event.kind == "file.created" || event.kind == "file.removed" ||
        (event.kind == "file.truncated" && event.size == 0))
      note_boundary(event);
    const bool is_written = event.kind == "file.changed" || event.kind == "file.grown";
    if (event.kind == "file.grown") note_growth(event.inode);
    if (is_written) note_change(event.inode, event.index);
    if (!is_written && event.kind != "file.complete" && event.kind != "file.renamed") continue;
    unpack_database_of(event.kind == "file.renamed" ? event.target : event.path);
    // A mirror copies a database after its journals.
    if (event.kind != "file.changed" && state_.chunks().part(event.inode) && has_unpacked_journal(event.inode))
      unpack(event.inode);
  }
}

void JournalMarker::note_boundary(const bus::Event& event) {
  const bool was_short = short_.erase(event.inode) > 0;
  const std::optional<std::string> main = main_file_of(event.path);
  if (!main || !is_copied_companion(event.path) || event.reason == "expired") return;
  const Result<InodeId> database = state_.names().find(*main);
  if (!database) return;
  const std::vector<std::string> names = companions_of(*main);
  const auto companion = static_cast<std::uint32_t>(std::ranges::find(names, event.path) - names.begin());
  Mark mark{*database, companion};
  (event.kind == "file.created" ? mark.began : mark.ended) = bus::stamp_of(event.epoch, event.index);
  if (mark.began != 0 && companion == kRollbackJournal) {
    if (short_.size() >= bus::MarkJournals::kMarksMax) short_.clear();
    short_[event.inode] = {};
  }
  add(mark, was_short && event.kind == "file.removed" ? Due::soon : Due::now);
}

void JournalMarker::note_growth(InodeId journal) {
  const auto found = short_.find(journal);
  if (found != short_.end() && std::exchange(found->second.has_grown, true)) short_.erase(found);
}

void JournalMarker::note_change(InodeId database, std::uint64_t index) {
  for (const auto& [companion, journal] : journals_of(state_.names(), database)) {
    const Inode& inode = *state_.names().inode(journal);
    if (const auto found = short_.find(journal); found != short_.end()) {
      const std::uint64_t before = std::exchange(found->second.applied_at, index);
      if (before != 0 && before != index) short_.erase(found);  // the journal is used again
    }
    add({database, companion, 0, inode.ctime_ns}, short_.contains(journal) ? Due::soon : Due::now);
  }
}

// The next write to the journal repeats a copy that has failed, or that an election has interrupted.
void JournalMarker::unpack_database_of(const std::string& journal) {
  const std::optional<std::string> main = main_file_of(journal);
  if (!main || !is_copied_companion(journal)) return;
  if (const Result<InodeId> database = state_.names().find(*main)) unpack(*database);
}

// A packed journal is restored with its old content too, so it fits its database.
bool JournalMarker::has_unpacked_journal(InodeId database) const {
  return std::ranges::any_of(journals_of(state_.names(), database), [this](const auto& one) {
    return state_.names().inode(one.second)->chunks > 0 && !state_.chunks().part(one.second);
  });
}

void JournalMarker::unpack(InodeId database) {
  if (!state_.chunks().part(database) || !unpacking_.insert(database).second) return;
  tasks_.spawn(copies_.own_chunk(database, 0),
               [this, database](const Result<ChunkHandle>&) { unpacking_.erase(database); });
}

void JournalMarker::add(Mark mark, Due due) {
  const std::optional<Chunk> chunk = state_.chunks().find(state_.chunks().at(mark.database, 0));
  if (!chunk || state_.chunks().part(mark.database)) return;
  const Key key{mark.database, mark.companion, mark.ended != 0, mark.began != 0};
  for (const ServerId server : chunk->configuration.members) {
    Unsent& unsent = unsent_[server];
    if (unsent.marks.size() < bus::MarkJournals::kMarksMax) unsent.marks[key] = mark;
    Executor& executor = endpoint_.executor();
    if (due == Due::now) {
      send_now(server);
    } else if (!unsent.timer) {
      unsent.timer.emplace(executor, executor.now() + kMarkDelay, [this, server] { send_now(server); });
    }
  }
}

void JournalMarker::send_now(ServerId server) {
  Unsent& unsent = unsent_.at(server);
  unsent.is_due = true;
  if (!std::exchange(unsent.is_sending, true)) tasks_.spawn(send(server));
}

Task<> JournalMarker::send(ServerId server) {
  Unsent& unsent = unsent_.at(server);
  while (std::exchange(unsent.is_due, false) && servers_.find(server) != nullptr) {
    std::map<Key, Mark> marks = std::exchange(unsent.marks, {});
    unsent.timer.reset();
    bus::MarkJournals ask;
    for (const auto& [key, mark] : marks) ask.marks.push_back(mark);
    const bus::Peer peer = bus::Peer::on(servers_.find(server)->route);
    if (servers_.find(server)->registered()) {
      const auto sent = co_await endpoint_.call(peer, std::move(ask)).outcome();
      if (sent) continue;
    }
    unsent.marks.merge(marks);
    while (unsent.marks.size() > bus::MarkJournals::kMarksMax) unsent.marks.erase(unsent.marks.begin());
    unsent.is_due = true;
    co_await endpoint_.executor().sleep(1s);
  }
  unsent.is_sending = false;
  if (unsent.marks.empty() || servers_.find(server) == nullptr) unsent_.erase(server);
}

}  // namespace gfs::master
