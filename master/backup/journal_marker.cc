#include "master/backup/journal_marker.h"

#include "base/database_files.h"
#include "master/namespace/database_journals.h"

namespace gfs::master {

void JournalMarker::note(const std::vector<bus::Event>& events) {
  if (state_.level() < kLevelOfRestorePoints) return;
  for (const bus::Event& event : events) {
    if (event.kind == "file.created" || event.kind == "file.removed" ||
        (event.kind == "file.truncated" && event.size == 0))
      note_boundary(event);
    const bool is_written = event.kind == "file.changed" || event.kind == "file.grown";
    if (is_written) note_change(event.inode);
    if (!is_written && event.kind != "file.complete" && event.kind != "file.renamed") continue;
    unpack_database_of(event.kind == "file.renamed" ? event.target : event.path);
    // A mirror copies a database after its journals.
    if (event.kind != "file.changed" && state_.chunks().part(event.inode) && has_unpacked_journal(event.inode))
      unpack(event.inode);
  }
}

void JournalMarker::note_boundary(const bus::Event& event) {
  const std::optional<std::string> main = main_file_of(event.path);
  if (!main || !is_copied_companion(event.path) || event.reason == "expired") return;
  const Result<InodeId> database = state_.names().find(*main);
  if (!database) return;
  const std::vector<std::string> names = companions_of(*main);
  const auto companion = static_cast<std::uint32_t>(std::ranges::find(names, event.path) - names.begin());
  Mark mark{*database, companion};
  (event.kind == "file.created" ? mark.began : mark.ended) = bus::stamp_of(event.epoch, event.index);
  add(mark);
}

void JournalMarker::note_change(InodeId database) {
  for (const auto& [companion, journal] : journals_of(state_.names(), database)) {
    const Inode& inode = *state_.names().inode(journal);
    add({database, companion, 0, inode.ctime_ns});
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

void JournalMarker::add(Mark mark) {
  const std::optional<Chunk> chunk = state_.chunks().find(state_.chunks().at(mark.database, 0));
  if (!chunk || state_.chunks().part(mark.database)) return;
  const Key key{mark.database, mark.companion, mark.ended != 0, mark.began != 0};
  for (const ServerId server : chunk->configuration.members) {
    const auto [marks, is_idle] = unsent_.try_emplace(server);
    if (marks->second.size() < bus::MarkJournals::kMarksMax) marks->second[key] = mark;
    if (is_idle) tasks_.spawn(send(server));
  }
}

Task<> JournalMarker::send(ServerId server) {
  while (!unsent_.at(server).empty() && servers_.find(server) != nullptr) {
    std::map<Key, Mark> marks = std::exchange(unsent_.at(server), {});
    bus::MarkJournals ask;
    for (const auto& [key, mark] : marks) ask.marks.push_back(mark);
    const bus::Peer peer = bus::Peer::on(servers_.find(server)->route);
    if (servers_.find(server)->registered()) {
      const auto sent = co_await endpoint_.call(peer, std::move(ask)).outcome();
      if (sent || sent.error().code == Code::unknown_kind) {
        co_await endpoint_.executor().sleep(std::chrono::milliseconds(bus::MarkJournals::kCollectedMs));
        continue;
      }
    }
    std::map<Key, Mark>& later = unsent_.at(server);
    later.merge(marks);
    while (later.size() > bus::MarkJournals::kMarksMax) later.erase(later.begin());
    co_await endpoint_.executor().sleep(1s);
  }
  unsent_.erase(server);
}

}  // namespace gfs::master
