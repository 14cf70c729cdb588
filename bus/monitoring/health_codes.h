// The meaning of each health code, and what to do: one line each. The codes are stable. Pure.
// docs/operations/health_codes.md has a longer answer for each.
#pragma once

#include <array>
#include <string_view>

namespace gfs::bus {

struct HealthCode {
  std::string_view code, meaning;
};

inline constexpr std::array kHealthCodes{
    HealthCode{"GFS_MASTER_BEHIND",
               "Chunkservers have seen more of the log than this master has: its directory is older than the truth\n"
               "(a restored copy?). They refuse this master and delete nothing. Start the master from the right\n"
               "directory or, if that is lost, from this one with --adopt-new-epoch. The master's log names the\n"
               "servers and the index."},
    HealthCode{
        "GFS_OTHER_MASTER",
        "chunkservers follow another master of this cluster: this one changes nothing (its log has the address)"},
    HealthCode{"GFS_MASTERS_AWAY",
               "masters of the group do not answer (master ls): start them, or replace them (help master add)"},
    HealthCode{"GFS_MASTERS_LAGGING",
               "a master does not keep up with the log, or a new one makes no progress: find it with `master ls`, and "
               "check its disk and its log"},
    HealthCode{"GFS_MASTERS_NO_SPARE", "if one more master fails, the cluster stops (master ls)"},
    HealthCode{"GFS_MASTER_DISK_FULL",
               "the master's disk is full: only removing works until there is free space again"},
    HealthCode{"GFS_MASTER_DISK_NEARLY_FULL",
               "the master's disk will soon be full: make room there, or no file can be made or changed"},
    HealthCode{
        "GFS_CLUSTER_FULL",
        "too few servers have room for a new chunk, so new files cannot be written: rm files, empty the trash and "
        "the quarantine (trash purge, gc purge), or add disks"},
    HealthCode{"GFS_CLUSTER_NEARLY_FULL",
               "most servers are nearly full, and what was deleted has given way: rm files or add disks, before writes "
               "fail"},
    HealthCode{"GFS_SERVERS_FULL",
               "disks of servers are full (server ls): their chunks go on without them where others have room"},
    HealthCode{"GFS_SERVERS_NEARLY_FULL", "servers have less than 5 % of their disks free (server ls)"},
    HealthCode{"GFS_CHUNKS_LOST", "no replica of some chunks can be reached: bring their servers back (server ls)"},
    HealthCode{"GFS_CHUNKS_CORRUPT", "some replicas have bad blocks: good ones replace them (repair ls)"},
    HealthCode{"GFS_CHUNKS_SUSPECT", "some replicas may have lost bytes in a power cut: they are being compared"},
    HealthCode{"GFS_CHUNKS_UNDER_REPLICATED",
               "some chunks have fewer replicas than they should: repair ls shows what repair waits for"},
    HealthCode{"GFS_SERVERS_LOST", "servers do not answer: server ls names them; forget those that never come back"},
    HealthCode{
        "GFS_SERVERS_UNREACHABLE",
        "servers send heartbeats, but no other server can reach them: they get nothing new (why server says why)"},
    HealthCode{"GFS_SERVERS_REFUSED",
               "servers ask to register and may not: the master's log and theirs say why, and what to set"},
    HealthCode{"GFS_SERVERS_MAINT", "servers are in maintenance: their chunks are not copied until it is over"},
    HealthCode{"GFS_SERVERS_DRAIN", "servers drain: their chunks are copied elsewhere (server ok-to-stop)"},
    HealthCode{"GFS_SERVERS_SLOW",
               "servers are much slower than the others: they get no new chunks for a while (why server gives the "
               "reason)"},
    HealthCode{"GFS_SERVERS_FLAPPING",
               "servers keep coming and going, or their disks do: look at their power, link and log (why server)"},
    HealthCode{"GFS_VERSIONS_DIFFER",
               "nodes run programs of different versions (gossip shows them): finish the update"},
    HealthCode{"GFS_CLOCKS_DIFFER",
               "the clocks of some boards are wrong by more than a minute (why server names them): set them right"},
    HealthCode{"GFS_KEYS_NOT_REQUIRED",
               "the cluster has keys, and still lets in everybody: key require turns away who has none"},
    HealthCode{"GFS_BALANCE_STOPPED", "an operator stopped balancing: rebalance start continues it"},
    HealthCode{"GFS_DISKS_BAD",
               "disks of servers are gone or take no writes (server info names them and the reason): replace them"},
    HealthCode{"GFS_DISKS_SLOW", "disks are much slower than they used to be: new chunks go elsewhere (server info)"},
    HealthCode{"GFS_FEW_SERVERS", "fewer servers are up than a file has replicas: start or add chunkservers"},
    HealthCode{"GFS_REPAIR_PAUSED", "an operator paused repair: repair resume continues it"},
    HealthCode{"GFS_REPAIR_HELD_BACK",
               "very many servers were lost together: copies wait 5 minutes, except of chunks with one replica left"},
    HealthCode{"GFS_TRASH_FULL", "the trash is full: the oldest items are purged early (trash ls, trash purge)"},
    HealthCode{
        "GFS_COLLECTION_REFUSED",
        "servers refuse to quarantine so many deleted chunks at once: gc status shows them, gc allow permits it"},
    HealthCode{"GFS_UNKNOWN_CHUNKS",
               "servers have chunks that this master never created: its log may be older than the truth (gc status)"},
};

// Empty for an unknown code (of a newer master).
constexpr std::string_view meaning_of(std::string_view code) {
  for (const HealthCode& one : kHealthCodes) {
    if (one.code == code) return one.meaning;
  }
  return {};
}

// These make the health ERROR; the others WARN.
constexpr bool is_critical(std::string_view code) {
  return code == "GFS_CHUNKS_LOST" || code == "GFS_OTHER_MASTER" || code == "GFS_MASTER_BEHIND" ||
         code == "GFS_CLUSTER_FULL";
}
constexpr std::string_view severity_of(std::string_view code) { return is_critical(code) ? "critical" : "warning"; }

}  // namespace gfs::bus
