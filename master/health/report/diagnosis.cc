#include "master/health/report/diagnosis.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <map>

#include "base/escape.h"
#include "base/map_lookup.h"
#include "base/units.h"
#include "bus/host_address.h"
#include "bus/monitoring/health_codes.h"
#include "master/health/work/work_review.h"

namespace gfs::master {

namespace {

constexpr std::size_t kNamesListed = 3;
constexpr std::string_view kCheckPower = "Check its power and its network cable.";

// A clause of the summary, and what to do about it.
struct HealthCause {
  std::string text, advice = {};
};

std::string spoken_silence(HealthFacts::Silence silence) {
  return (silence.exact ? "" : "at least ") + spoken_time(silence.time);
}

std::string counted_noun(std::uint64_t count, std::string_view one, std::string_view several) {
  return fmt::format("{} {}", count, count == 1 ? one : several);
}

std::string clock_error(std::int64_t ahead_ms) {
  return fmt::format("has a clock that is {} {}", spoken_time(std::chrono::milliseconds(std::abs(ahead_ms))),
                     ahead_ms > 0 ? "ahead" : "behind");
}

bool has_code(const HealthFacts& facts, std::string_view code) {
  return std::ranges::count(facts.status.codes, code) > 0;
}

// Names the largest use of the space.
std::string advice_on_space(const bus::ClusterStatus::Space& space) {
  const std::array<std::pair<std::uint64_t, std::string_view>, 6> uses{
      {{space.files, "Remove files, let them expire with `gfs-cli setpolicy --expire`, or add a disk."},
       {space.snapshots, "Snapshots take the most space: remove some, see `gfs-cli snapshot ls`."},
       {space.trash, "The trash takes the most space: run `gfs-cli trash purge --all`."},
       {space.quarantine, "The quarantine takes the most space: run `gfs-cli gc purge all --older-than 0s`."},
       {space.dead,
        "Dead bytes in packs take the most space. They are being compacted; take a new backup, because the last one "
        "holds old packs."},
       {space.other,
        "Other data takes the most space: look for foreign files on these disks, and for garbage in `gfs-cli gc "
        "status`."}}};
  return std::string(std::ranges::max_element(uses, {}, [](const auto& use) { return use.first; })->second);
}

std::string advice_on_version(const OtherVersion& version, const std::string& machine) {
  if (version.is_newer) return "Upgrade gfs on the masters.";
  return machine.empty() ? "Upgrade gfs there, and restart it." : fmt::format("Upgrade gfs on {}.", machine);
}

HealthCause cause_of_code(const HealthFacts& facts, const std::string& code);

// Collects each machine's part in the active codes, and the first cause for each code.
class HealthFindings {
 public:
  explicit HealthFindings(const HealthFacts& facts) : facts_(facts) {
    for (const HealthFacts::Master& one : facts.masters) look_at(one);
    for (const HealthFacts::Chunkserver& one : facts.servers) look_at(one);
    for (const RefusedProgram& one : facts.refused) look_at(one);
    look_at_cursors();
    look_at(facts.deletions);
    for (const Stoppage& one : facts.stoppages) {
      const std::string code(one.code());
      add_subject(code, one.subject, one.path, one.text, first_.contains(code) ? "" : advice_for(facts, code));
    }
    if (const std::string code = "GFS_REPAIR_NEEDS_SPACE"; has_code(facts, code))
      all_.push_back({code, {}, cause_of_code(facts, code).text});
  }

  const std::vector<Diagnosis::Finding>& all() const { return all_; }
  const std::map<std::string, std::string>& paths() const { return paths_; }

  std::optional<HealthCause> cause_of(const std::string& code) const {
    const auto first = first_.find(code);
    if (first == first_.end()) return std::nullopt;
    HealthCause cause = first->second;
    if (const auto count = std::ranges::count(all_, code, &Diagnosis::Finding::code); count > 1)
      cause.text += fmt::format(" (and {} more like it)", count - 1);
    return cause;
  }

 private:
  template <class Daemon>
  void add(const Daemon& one, const std::string& code, const std::string& what, const std::string& advice) {
    if (!has_code(facts_, code)) return;
    const std::string who =
        fmt::format("the {} on {}", std::same_as<Daemon, HealthFacts::Master> ? "master" : "chunkserver", one.machine);
    all_.push_back(
        {code, one.machine,
         one.address.ends_with(one.machine) ? who + " " + what : fmt::format("{} ({}) {}", who, one.address, what)});
    first_.try_emplace(code, HealthCause{fmt::format("{} {}", who, what), advice});
  }

  void add_other_version(const auto& one) {
    add(one, "GFS_VERSIONS_DIFFER", fmt::format("{}, and is refused", one.other_version->text()),
        advice_on_version(*one.other_version, one.machine));
  }

  void look_at(RefusedProgram one) {
    const std::string code = "GFS_VERSIONS_DIFFER";
    const auto there = std::ranges::find_if(facts_.servers, [&one](const HealthFacts::Chunkserver& each) {
      return bus::host_of(each.address) == one.host;
    });
    if (there != facts_.servers.end()) one.host = there->machine;
    all_.push_back({code, one.host, fmt::format("{} {}, and is refused", one.name(), one.version.text())});
    // Its machine may have been upgraded already.
    const char* restart = "Restart that program. If it is still refused, upgrade gfs on its machine, or its library.";
    const std::string advice = one.version.is_newer ? advice_on_version(one.version, one.host) : restart;
    first_.try_emplace(code, HealthCause{all_.back().text, advice});
  }

  void look_at_directory(const auto& one) {
    if (!one.damage.empty())
      add(one, "GFS_DISKS_BAD", "has a damaged file: " + one.damage, "If this lasts, check or replace its disk.");
  }

  void look_at(const HealthFacts::Master& one) {
    if (!one.backup_fault.empty())
      add(one, "GFS_BACKUP_FAILING", "cannot keep its backup in " + one.backup_fault,
          "Check that disk, and that the service may write there.");
    if (!one.upgrade_fault.empty())
      add(one, "GFS_UPGRADE_UNFINISHED", "serves nothing: " + one.upgrade_fault, "It then continues by itself.");
    if (!one.other_address.empty()) {
      const auto [first, second] = std::minmax(one.address, one.other_address);
      all_.push_back({"GFS_MASTERS_DUPLICATED", {}, fmt::format("one master runs at both {} and {}", first, second)});
      first_.try_emplace(all_.back().code, HealthCause{all_.back().text, advice_for(facts_, all_.back().code)});
    }
    if (one.other_version) {
      add_other_version(one);
    } else if (!one.answers && !one.why_down.empty()) {
      add(one, one.votes ? "GFS_MASTERS_AWAY" : "GFS_MASTERS_LAGGING", "cannot serve: " + one.why_down, {});
    } else if (one.votes && !one.answers) {
      const auto others =
          std::ranges::count_if(facts_.masters, [](const auto& each) { return each.votes && each.answers; });
      add(one, "GFS_MASTERS_AWAY",
          fmt::format("has not answered for {}{}", spoken_silence(one.silence),
                      others > 1 ? fmt::format("; the other {} continue", others) : ""),
          {});
    } else if (!one.keeps_up) {
      add(one, "GFS_MASTERS_LAGGING", "does not keep up with the log", "Check its disk, its network and its log.");
    }
    if (one.clock_ahead_ms) add(one, "GFS_CLOCKS_DIFFER", clock_error(*one.clock_ahead_ms), "Correct its clock.");
    look_at_directory(one);
    const bool others_fill =
        std::ranges::any_of(facts_.masters, [](const auto& each) { return each.full || each.nearly_full; });
    const bool unexplained = one.leads && !others_fill;  // a single master
    const std::string free_space = "Free some space on that disk.";
    if (one.full || unexplained)
      add(one, "GFS_MASTER_DISK_FULL", "has a full disk and accepts only deletions", free_space);
    if (one.full || one.nearly_full || unexplained)
      add(one, "GFS_MASTER_DISK_NEARLY_FULL", one.full ? "has a full disk" : "has a nearly full disk", free_space);
  }

  void look_at(const HealthFacts::Chunkserver& one) {
    const std::string why = fmt::format("`gfs-cli why server {}` shows the details.", one.machine);
    const std::string more_space = advice_on_space(facts_.status.space);
    if (one.state == "lost" && !one.maint)
      add(one, "GFS_SERVERS_LOST",
          one.why_down.empty() ? "has not answered for " + spoken_silence(one.silence)
                               : "cannot serve: " + one.why_down,
          {});
    look_at_directory(one);
    if (one.unreachable) add(one, "GFS_SERVERS_UNREACHABLE", "cannot be reached by the other servers", why);
    if (!one.unreachable && !one.blocked_port.empty())
      add(one, "GFS_SERVERS_UNREACHABLE", one.blocked_port, one.port_advice);
    if (one.other_version) add_other_version(one);
    if (!one.compatible_version.empty()) {
      add(one, "GFS_VERSIONS_DIFFER",
          fmt::format("runs gfs {}, and the leader runs {}", one.compatible_version, GFS_VERSION),
          "Install the newer version on every machine.");
    }
    if (one.maint) add(one, "GFS_SERVERS_MAINT", "is in maintenance", {});
    if (one.drain) {
      add(one, "GFS_SERVERS_DRAIN", "is draining",
          fmt::format("`gfs-cli server ok-to-stop {}` reports when its chunks have moved.", one.machine));
    }
    if (one.full) add(one, "GFS_SERVERS_FULL", "has a full disk", more_space);
    if (one.nearly_full) add(one, "GFS_SERVERS_NEARLY_FULL", "is nearly full", more_space);
    if (one.slow) add(one, "GFS_SERVERS_SLOW", "is much slower than the others", why);
    if (one.flapping)
      add(one, "GFS_SERVERS_FLAPPING", "repeatedly fails and returns", "Check its power, its network and its log.");
    if (one.clock_ahead_ms) add(one, "GFS_CLOCKS_DIFFER", clock_error(*one.clock_ahead_ms), "Correct its clock.");
    const std::string info = fmt::format("`gfs-cli server info {}` shows the reason.", one.machine);
    for (const bus::DiskInfo& disk : one.disks) {
      if (one.state != "left" && !disk.owner.nil()) {
        look_at_foreign(one, disk);
      } else if (one.state != "left" && disk.state >= bus::DiskState::read_only) {
        add(one, "GFS_DISKS_BAD",
            fmt::format("has a {} disk, {}", disk.state == bus::DiskState::read_only ? "read-only" : "failed",
                        disk.name),
            advice_on_disk(disk) + info);
      }
      if (one.state == "up" && disk.state == bus::DiskState::slow)
        add(one, "GFS_DISKS_SLOW", "has a slow disk, " + disk.name, info);
    }
  }

  // A disk without I/O errors is probably intact, and the server could only not find it or write to it.
  static std::string advice_on_disk(const bus::DiskInfo& disk) {
    if (disk.errors > 0) return "Replace the disk. ";
    return "Check that the disk is mounted, writable and listed in the data setting. ";
  }

  void look_at_foreign(const HealthFacts::Chunkserver& one, const bus::DiskInfo& disk) {
    const auto owner = std::ranges::find(facts_.servers, disk.owner, &HealthFacts::Chunkserver::id);
    if (owner != facts_.servers.end()) {
      add(one, "GFS_DISKS_BAD", fmt::format("does not use {}, which is a disk of {}", disk.name, owner->machine),
          fmt::format("Return the disk to {}.", owner->machine));
      return;
    }
    add(one, "GFS_DISKS_BAD",
        fmt::format("does not use {}, which is a disk of server {}, unknown in this cluster", disk.name, disk.owner),
        "Remove the disk from the data setting, or empty it if its chunks are no longer needed.");
  }

  void add_subject(const std::string& code, std::string subject, const std::string& path, const std::string& text,
                   const std::string& advice) {
    if (!has_code(facts_, code)) return;
    paths_[subject] = path;
    all_.push_back({code, {}, text, std::move(subject)});
    first_.try_emplace(code, HealthCause{text, advice});
  }

  void look_at_cursors() {
    const auto add = [this](const std::string& code, const std::string& name, const std::string& text,
                            const std::string& advice) {
      add_subject(code, "cursor " + shown_name(name), find_or(facts_.cursor_scopes, name, std::string()), text, advice);
    };
    for (const HealthFacts::OverdueCursor& one : facts_.overdue) {
      add("GFS_MIRROR_BEHIND", one.name,
          fmt::format("the cursor {} has not caught up for {}", one.name, spoken_time(one.behind)),
          "`gfs-cli mirror ls` shows the reason.");
    }
    for (const std::string& name : facts_.warning_cursors)
      add("GFS_MIRROR_WARNING", name, "there is a warning from " + name, "`gfs-cli mirror ls` shows it.");
  }

  void look_at(const std::vector<DeletionWarning>& deletions) {
    const std::string in_doubt = "GFS_FILES_IN_DOUBT";  // the operator has to check each file, so all are named
    std::vector<std::string> files;
    for (const DeletionWarning& one : deletions) {
      if (one.code == in_doubt) {
        files.push_back(one.text);
      } else {
        add_subject(one.code, shown_name(one.path), one.path, one.text, advice_for(facts_, one.code));
      }
    }
    if (files.empty()) return;
    all_.push_back({in_doubt, {}, fmt::format("{}", fmt::join(files, "; "))});
    first_.try_emplace(in_doubt, HealthCause{files.front(), advice_for(facts_, in_doubt)});
  }

  std::map<std::string, std::string> paths_;
  const HealthFacts& facts_;
  std::vector<Diagnosis::Finding> all_;
  std::map<std::string, HealthCause> first_;
};

// The daemons of one machine that are down.
struct MachineOutage {
  const HealthFacts::Chunkserver* server = nullptr;
  const HealthFacts::Master* master = nullptr;
  bool partial = false;  // another daemon there is running
};

std::map<std::string, MachineOutage> find_outages(const HealthFacts& facts) {
  std::map<std::string, MachineOutage> all;
  for (const HealthFacts::Chunkserver& one : facts.servers) {
    MachineOutage& outage = all[one.machine];
    if (one.state == "up") outage.partial = true;
    if (one.state != "up") outage.server = &one;
  }
  for (const HealthFacts::Master& one : facts.masters) {
    MachineOutage& outage = all[one.machine];
    if (one.answers) outage.partial = true;
    if (!one.answers && one.votes) outage.master = &one;
  }
  std::erase_if(all, [](const auto& one) { return one.second.server == nullptr && one.second.master == nullptr; });
  return all;
}

const std::optional<OtherVersion>& other_version_of(const MachineOutage& outage) {
  return outage.server != nullptr ? outage.server->other_version : outage.master->other_version;
}

// Nothing unless all of these machines are refused, and need the same step.
std::optional<HealthCause> cause_of_upgrade(const std::map<std::string, MachineOutage>& outages) {
  const std::optional<OtherVersion>& first = other_version_of(outages.begin()->second);
  std::vector<std::string> names;
  for (const auto& [machine, outage] : outages) {
    const std::optional<OtherVersion>& other = other_version_of(outage);
    if (!first || !other || other->is_newer != first->is_newer) return std::nullopt;
    names.push_back(machine);
  }
  return HealthCause{
      fmt::format("{} run {} version of gfs", list_of_names(names), first->is_newer ? "a newer" : "an older"),
      advice_on_version(*first, list_of_names(names))};
}

HealthCause cause_of_outage(const std::string& machine, const MachineOutage& outage, const std::string& leader) {
  const HealthFacts::Chunkserver* server = outage.server;
  const std::string_view daemon = server != nullptr ? "chunkserver" : "master";
  const std::string who = outage.partial || server == nullptr ? fmt::format("the {} on {}", daemon, machine) : machine;
  const HealthFacts::Silence silence = server != nullptr ? server->silence : outage.master->silence;
  const std::string replace = fmt::format("If it will not return, run `gfs-cli machine replace {}`.", machine);
  if (const std::optional<OtherVersion>& other = other_version_of(outage))
    return {fmt::format("{} {}", who, other->text()), advice_on_version(*other, machine)};
  if (const std::string& why = server != nullptr ? server->why_down : outage.master->why_down; !why.empty())
    return {fmt::format("the {} on {} cannot serve ({})", daemon, machine, why), "Check its disk. " + replace};
  if (server != nullptr && server->awaits_upgrade) {
    return {who + " ran another version of gfs, and has stopped",
            "Upgrade it and start it. Otherwise its chunks are repaired after `repair_after_leaving`."};
  }
  if (server != nullptr && server->maint) return {who + " is down for maintenance"};
  if (server != nullptr && server->unreachable) {
    return {fmt::format("the other servers cannot reach the chunkserver on {}", machine),
            fmt::format("Check its firewall, and that {} is its address.", server->address)};
  }
  if (server != nullptr && server->state == "left")
    return {fmt::format("{} was stopped {} ago", who, spoken_silence(silence)), "Start it again. " + replace};
  const std::string text = fmt::format("{} has been unreachable for {}", who, spoken_silence(silence));
  if (server != nullptr && server->runs) {
    return {text, fmt::format("It is running, but its heartbeats do not arrive. Check that no firewall blocks its "
                              "connections to {}.",
                              leader)};
  }
  if (!outage.partial) return {text, fmt::format("{} {}", kCheckPower, replace)};
  const std::string firewall = server != nullptr ? "" : ", and that no firewall blocks " + outage.master->address;
  return {text, fmt::format("The machine is running, so check `systemctl status gfs-{}` there{}.", daemon, firewall)};
}

HealthCause cause_of_outages(const std::map<std::string, MachineOutage>& outages, const std::string& leader) {
  if (outages.size() == 1) return cause_of_outage(outages.begin()->first, outages.begin()->second, leader);
  if (std::optional<HealthCause> upgrade = cause_of_upgrade(outages)) return *std::move(upgrade);
  std::vector<std::string> names, texts, advice, unexplained;
  for (const auto& [machine, outage] : outages) {
    const HealthCause cause = cause_of_outage(machine, outage, leader);
    names.push_back(machine);
    texts.push_back(cause.text);
    if (cause.advice.starts_with(kCheckPower)) {
      unexplained.push_back(machine);
    } else if (!cause.advice.empty() && advice.size() < kNamesListed) {
      advice.push_back(fmt::format("On {}: {}", machine, cause.advice));
    }
  }
  if (unexplained.size() == outages.size()) {
    advice.emplace_back("Check their power and their network, including any switch that they share.");
  } else if (!unexplained.empty()) {
    advice.push_back(fmt::format("Check the power and the network of {}.", list_of_names(unexplained)));
  }
  return {outages.size() <= kNamesListed ? list_of_names(texts)
                                         : fmt::format("{} machines are down: {}", names.size(), list_of_names(names)),
          fmt::format("{}", fmt::join(advice, " "))};
}

HealthCause cause_of_missing_space(const HealthFacts& facts) {
  const bus::ClusterStatus::Reply& status = facts.status;
  std::vector<std::string> machines;
  for (const HealthFacts::Chunkserver& one : facts.servers) {
    if (facts.short_of_space.contains(one.id)) machines.push_back(one.machine);
  }
  return {fmt::format("{} needs {} more free space{}{}",
                      status.drain > 0 && status.chunks_under == 0 ? "the drain" : "repair",
                      format_size(status.room.missing), machines.empty() ? "" : " on ", list_of_names(machines)),
          "Add a machine, add a disk there, or remove files. The copies then continue automatically."};
}

// For a code that is about no single machine. Its meaning is "what is wrong; what to do".
HealthCause cause_of_code(const HealthFacts& facts, const std::string& code) {
  const bus::ClusterStatus::Reply& status = facts.status;
  if (code == "GFS_FEW_SERVERS") {
    return {status.up == 0 ? "no chunkserver is up"
                           : fmt::format("only {} up", counted_noun(status.up, "chunkserver is", "chunkservers are")),
            facts.servers.size() == 2
                ? "Add a machine with `gfs-cli machine invite NAME`, or run `gfs-cli setpolicy / --replicas 2`."
                : "Add machines with `gfs-cli machine invite NAME`."};
  }
  if (code == "GFS_MASTERS_NO_SPARE")
    return {"the group has no spare master", "Add one with `gfs-cli machine invite NAME --master`."};
  if (code == "GFS_REPAIR_NEEDS_SPACE") return cause_of_missing_space(facts);
  if (code == "GFS_CHUNKS_UNDER_REPLICATED")
    return {counted_noun(status.chunks_under, "chunk lacks replicas", "chunks lack replicas"),
            "`gfs-cli repair status` shows the progress of repair."};
  std::string meaning(bus::meaning_of(code));
  if (meaning.empty()) return {code};
  std::ranges::replace(meaning, '\n', ' ');
  const std::size_t end = std::min(meaning.find_first_of(";."), meaning.size());
  HealthCause cause{meaning.substr(0, std::min(end, meaning.find(" ("))),
                    meaning.substr(std::min(end + 2, meaning.size()))};
  cause.text.front() = static_cast<char>(std::tolower(cause.text.front()));
  if (code == "GFS_CLUSTER_FULL" || code == "GFS_CLUSTER_NEARLY_FULL") cause.advice = advice_on_space(status.space);
  if (cause.advice.empty()) return cause;
  cause.advice.front() = static_cast<char>(std::toupper(cause.advice.front()));
  if (!cause.advice.ends_with('.')) cause.advice += '.';
  return cause;
}

// At most two, the more urgent first: the outages, and the most serious code that they do not explain.
std::vector<HealthCause> find_causes(const HealthFacts& facts, const HealthFindings& findings,
                                     const std::map<std::string, MachineOutage>& outages) {
  std::vector<std::string> codes = facts.status.codes;
  for (const Stoppage& one : facts.stoppages) std::erase(codes, one.code());
  for (const std::string& code : facts.hidden_codes) std::erase(codes, code);
  const bool names_version =
      std::ranges::any_of(outages, [](const auto& one) { return other_version_of(one.second).has_value(); });
  const auto is_effect = [&](const std::string& code) {
    return (names_version && code == "GFS_VERSIONS_DIFFER") || follows_from_outage(code) || code == "GFS_CHUNKS_LOST" ||
           code == "GFS_SERVERS_LOST" || code == "GFS_MASTERS_AWAY" ||
           (!outages.empty() && (code == "GFS_SERVERS_UNREACHABLE" || code == "GFS_SERVERS_MAINT"));
  };
  const auto worst = std::ranges::min_element(codes, {}, [&](const std::string& code) {
    return std::tuple(is_effect(code), !bus::is_critical(code), code != "GFS_DISKS_BAD", code != "GFS_FEW_SERVERS");
  });
  std::vector<HealthCause> causes;
  if (!outages.empty()) causes.push_back(cause_of_outages(outages, facts.status.address));
  if (worst == codes.end() || (is_effect(*worst) && !causes.empty())) return causes;
  causes.insert(bus::is_critical(*worst) ? causes.begin() : causes.end(),
                findings.cause_of(*worst).value_or(cause_of_code(facts, *worst)));
  return causes;
}

// Stopped work comes before forecasts.
HealthCause cause_of_stoppages(const HealthFacts& facts) {
  const Stoppage& first =
      *std::ranges::min_element(facts.stoppages, {}, [](const auto& one) { return one.alarm.kind; });
  const std::size_t more = facts.stoppages.size() - 1;
  return {more == 0
              ? first.text
              : fmt::format("{} (and {} with work)", first.text, counted_noun(more, "more problem", "more problems")),
          advice_for(facts, std::string(first.code()))};
}

// Empty: it is not known yet.
std::string state_of_data(const HealthFacts& facts) {
  const bus::ClusterStatus::Reply& status = facts.status;
  const std::uint64_t unreadable =
      status.chunks_lost - std::min<std::uint64_t>(status.chunks_lost, facts.only_in_doubt) + facts.withheld;
  if (unreadable > 0) {
    return fmt::format("{} of {} cannot be read{}", unreadable, counted_noun(status.chunks_total, "chunk", "chunks"),
                       facts.withheld > 0 ? " until all chunkservers have reported to the restored master" : "");
  }
  if (facts.only_in_doubt > 0) {
    return fmt::format(
        "synced data is readable, but writes to {} wait, because a power cut may have taken unsynced data",
        counted_noun(facts.only_in_doubt, "chunk", "chunks"));
  }
  if (status.suspect > 0 && facts.fewest_replicas <= status.suspect) return {};
  if (facts.last_replicas == 0) return "all data is readable";
  return fmt::format("all data is readable, but {} only one replica left",
                     counted_noun(facts.last_replicas, "chunk has", "chunks have"));
}

// Empty: no chunk waits for a missing server.
std::string advice_on_waiting(const HealthFacts& facts) {
  std::vector<std::string> commands;
  for (const HealthFacts::Chunkserver& one : facts.servers) {
    if (one.other_version) return {};  // the wait ends with its upgrade
    if (one.state != "up") commands.push_back(fmt::format("`gfs-cli server forget {}`", one.machine));
  }
  // Right after a start, no server has registered yet.
  if (commands.empty() || facts.status.up == 0 || facts.only_in_doubt + facts.withheld == 0) return {};
  return fmt::format(
      "A missing machine may have newer data. The wait ends when it returns, or after `salvage_after`. To continue "
      "without that data now, run {}.",
      list_of_names(commands));
}

// Empty: another failure would stop nothing, or the cluster was built without redundancy.
std::string margin_of(const HealthFacts& facts) {
  const auto stalled =
      static_cast<std::size_t>(std::ranges::count_if(facts.servers, &HealthFacts::Chunkserver::stalled));
  const std::size_t up = facts.status.up - std::min<std::size_t>(stalled, facts.status.up);
  if (up + facts.status.suspect < facts.needed_for_writing) return "files cannot be written";
  if (has_code(facts, "GFS_MASTERS_NO_SPARE")) return "one more failure stops the cluster";
  if (up == facts.needed_for_writing && up < facts.servers.size()) return "one more failure stops writes";
  return {};
}

}  // namespace

Diagnosis diagnose(const HealthFacts& facts) {
  const HealthFindings findings(facts);
  const std::map<std::string, MachineOutage> outages = find_outages(facts);
  Diagnosis result;
  result.findings = findings.all();
  for (const auto& [machine, outage] : outages) result.down.push_back(machine);
  std::vector<std::string> clauses;
  std::vector<HealthCause> causes = find_causes(facts, findings, outages);
  if (!facts.stoppages.empty()) causes.push_back(cause_of_stoppages(facts));
  if (causes.empty() && !facts.hidden_codes.empty())
    causes.push_back({"work outside this key's directory needs attention"});
  for (const HealthCause& cause : causes) {
    clauses.push_back(cause.text);
    if (result.advice.empty()) result.advice = cause.advice;
  }
  if (std::string waiting = advice_on_waiting(facts); !waiting.empty()) result.advice = std::move(waiting);
  if (clauses.empty()) clauses.emplace_back("all machines are up");
  // A master that is out of date knows nothing reliable about the data.
  if (!has_code(facts, "GFS_MASTER_BEHIND") && !has_code(facts, "GFS_OTHER_MASTER")) {
    if (!facts.servers.empty()) clauses.push_back(state_of_data(facts));
    clauses.push_back(margin_of(facts));
  }
  std::erase(clauses, "");
  result.summary = escape_for_terminal(fmt::format("{}", fmt::join(clauses, "; ")));
  result.advice = escape_for_terminal(result.advice);
  for (Diagnosis::Finding& one : result.findings) one.text = escape_for_terminal(one.text);
  result.paths = findings.paths();
  return result;
}

std::string advice_for(const HealthFacts& facts, const std::string& code) { return cause_of_code(facts, code).advice; }

bool follows_from_outage(std::string_view code) {
  return code == "GFS_MASTERS_NO_SPARE" || code == "GFS_CHUNKS_UNDER_REPLICATED" || code == "GFS_FEW_SERVERS" ||
         code == "GFS_REPAIR_HELD_BACK";
}

std::string list_of_names(const std::vector<std::string>& names) {
  if (names.size() <= 1) return names.empty() ? "" : names.front();
  const std::size_t listed = std::min(names.size() - 1, kNamesListed);
  return fmt::format("{} and {}", fmt::join(std::span(names).first(listed), ", "),
                     names.size() == listed + 1 ? names.back() : fmt::format("{} more", names.size() - listed));
}

}  // namespace gfs::master
