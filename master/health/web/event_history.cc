#include "master/health/web/event_history.h"

#include <algorithm>
#include <array>
#include <ranges>

#include "base/map_lookup.h"

namespace gfs::master {

namespace {

struct EventWords {
  std::string_view kind, words;
};

constexpr std::array kServerEventWords{EventWords{"server.joined", "registered"},
                                       EventWords{"server.lost", "stopped answering"},
                                       EventWords{"server.left", "was stopped"}, EventWords{"server.back", "is back"},
                                       EventWords{"server.forgotten", "was removed"}};
constexpr std::array kFileEventWords{EventWords{"file.complete", "Stored"},
                                     EventWords{"file.removed", "Removed"},
                                     EventWords{"file.renamed", "Renamed"},
                                     EventWords{"file.restored", "Restored"},
                                     EventWords{"dir.created", "Created directory"},
                                     EventWords{"dir.removed", "Removed directory"},
                                     EventWords{"dir.renamed", "Renamed directory"},
                                     EventWords{"dir.restored", "Restored directory"},
                                     EventWords{"snapshot.created", "Took a snapshot of"},
                                     EventWords{"snapshot.removed", "Removed snapshot"},
                                     EventWords{"policy.changed", "Changed the policy of"},
                                     EventWords{"quota.exceeded", "A quota refused a change of"}};

std::string_view words_for(std::span<const EventWords> table, std::string_view kind) {
  const auto found = std::ranges::find(table, kind, &EventWords::kind);
  return found == table.end() ? std::string_view() : found->words;
}

std::string_view words_for_server(const bus::Event& event) {
  if (event.kind != "server.marked") return words_for(kServerEventWords, event.kind);
  return event.reason == "maint"   ? "entered maintenance"
         : event.reason == "drain" ? "began to drain"
                                   : "returned to service";
}

const std::string& shown_name(const KnownServer& server) { return server.name.empty() ? server.control : server.name; }

}  // namespace

void EventHistory::note(std::span<const bus::Event> events, const MasterState& state) {
  std::size_t files = 0;
  for (const bus::Event& one : events | std::views::reverse) {
    std::string text;
    if (one.kind.starts_with("server.")) {
      text = fmt::format("The chunkserver on {} {}", server_name(one.server, state), words_for_server(one));
    } else if (one.kind == "epoch.began") {
      text = fmt::format("Log epoch {} began after a recovery", one.epoch);
    } else if (files < kOfFiles && !one.path.empty()) {
      const std::string_view words = words_for(kFileEventWords, one.kind);
      if (words.empty()) continue;
      text = fmt::format("{} {}{}{}", words, one.path, one.target.empty() ? "" : " to ", one.target);
      ++files;
    }
    if (!text.empty()) add({one.time_ms, one.index, one.kind, std::move(text)});
  }
}

void EventHistory::note_names(const MasterState& state) {
  names_.clear();
  for (const auto& [id, server] : state.servers()) names_[id] = shown_name(server);
}

void EventHistory::add(Event event) {
  const bool of_file = !words_for(kFileEventWords, event.kind).empty();
  std::deque<Event>& kept = of_file ? files_ : machines_;
  // Events of the log are ordered by their index, which a wrong clock cannot disturb.
  const auto order = [of_file](const Event& one) {
    return std::tuple(of_file ? 0 : one.time_ms, one.index, std::string_view(one.kind));
  };
  const auto place = std::ranges::lower_bound(kept, order(event), std::greater(), order);
  if (place != kept.end() && order(*place) == order(event)) return;
  kept.insert(place, std::move(event));
  if (kept.size() > (of_file ? kOfFiles : kOfMachines)) kept.pop_back();
}

std::string EventHistory::server_name(ServerId server, const MasterState& state) const {
  if (const auto known = state.servers().find(server); known != state.servers().end()) return shown_name(known->second);
  return find_or(names_, server, server.text());
}

}  // namespace gfs::master
