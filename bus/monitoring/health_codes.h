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
               "This master's log is behind what the chunkservers have seen. Was its data directory restored from an\n"
               "old copy? The chunkservers reject this master and delete nothing. Start the master from the correct\n"
               "directory or, if that is lost, from this directory with --adopt-new-epoch. The master's log names\n"
               "the servers and the index."},
    HealthCode{"GFS_OTHER_MASTER",
               "chunkservers follow another master of this cluster, so this master rejects all changes; its log has "
               "the other master's address"},
    HealthCode{
        "GFS_MASTERS_AWAY",
        "some masters are unreachable; find them with `master ls`, then start or replace them (see `help master add`)"},
    HealthCode{"GFS_MASTERS_LAGGING",
               "a master does not keep up with the log, or a new one makes no progress: find it with `master ls`, and "
               "check its disk and its log"},
    HealthCode{
        "GFS_MASTERS_DUPLICATED",
        "two machines run the same master, one of them from a copy of its disk, which can lose changes; stop the "
        "copy and empty its data directories"},
    HealthCode{"GFS_MASTERS_NO_SPARE",
               "the cluster loses quorum and stops if one more master fails; check the masters with `master ls`"},
    HealthCode{"GFS_MASTER_DISK_FULL",
               "the master's disk is full, so only deletions are accepted; free some space on that disk"},
    HealthCode{"GFS_MASTER_DISK_NEARLY_FULL",
               "the master's disk is nearly full; free some space on it, or creating and changing files will fail"},
    HealthCode{"GFS_MASTER_MEMORY_FULL",
               "the smallest master has no memory for more files, so none can be created; remove files or snapshots, "
               "or add memory"},
    HealthCode{"GFS_MASTER_MEMORY_LOW",
               "the smallest master has little memory left for more files; remove files or snapshots, or add memory"},
    HealthCode{"GFS_CLUSTER_FULL",
               "too few servers have space for a new chunk, so new files cannot be written; remove files, run `trash "
               "purge` and `gc purge`, or add disks"},
    HealthCode{
        "GFS_CLUSTER_NEARLY_FULL",
        "most servers are nearly full even after purging deleted data early, or will be full within a day; remove "
        "files or add disks before writes fail"},
    HealthCode{
        "GFS_SERVERS_FULL",
        "some servers have full disks (see `server ls`); their chunks continue on other servers that have space"},
    HealthCode{"GFS_SERVERS_NEARLY_FULL", "some servers have less than 5 % free disk space; see `server ls`"},
    HealthCode{"GFS_CHUNKS_LOST",
               "some chunks have no reachable replica that is known to be complete; find their servers with `server "
               "ls` and bring them back; `find / --health unreadable` lists any files that cannot be read"},
    HealthCode{"GFS_CHUNKS_CORRUPT",
               "some replicas have corrupt blocks and are being replaced if a healthy replica exists; see `repair ls`"},
    HealthCode{"GFS_CHUNKS_SUSPECT",
               "some replicas may have lost data in a power failure and are being compared with the other replicas"},
    HealthCode{"GFS_CHUNKS_UNDER_REPLICATED",
               "some chunks have too few replicas; `repair ls` shows what repair is waiting for"},
    HealthCode{
        "GFS_SERVERS_LOST",
        "some servers are down (see `server ls`); restart them, or run `server forget` for those that will not return"},
    HealthCode{"GFS_SERVERS_UNREACHABLE",
               "some servers send heartbeats but cannot exchange data with other servers, so writers avoid them; `why "
               "server` shows the reason"},
    HealthCode{
        "GFS_SERVERS_REFUSED",
        "the master refuses to register some servers; its log and theirs give the reason and the setting to change"},
    HealthCode{"GFS_SERVERS_MAINT",
               "some servers are in maintenance; their chunks are not re-replicated until it ends"},
    HealthCode{"GFS_SERVERS_DRAIN",
               "some servers are draining; `server ok-to-stop` reports when all their chunks have moved"},
    HealthCode{
        "GFS_SERVERS_SLOW",
        "some servers are much slower than the rest and temporarily get no new chunks; `why server` shows the reason"},
    HealthCode{"GFS_SERVERS_FLAPPING",
               "some servers or their disks repeatedly fail and return; check their power, network and log, and run "
               "`why server`"},
    HealthCode{"GFS_VERSIONS_DIFFER",
               "nodes or clients run different versions of gfs; `health detail` names the machines to upgrade"},
    HealthCode{"GFS_CLOCKS_DIFFER",
               "some machines' clocks are off by more than a minute; find them with `why server` and correct them"},
    HealthCode{"GFS_KEYS_NOT_REQUIRED",
               "keys are enabled but not enforced; run `gfs-cli key require` to reject connections without a key"},
    HealthCode{"GFS_BALANCE_STOPPED", "an operator stopped rebalancing; run `rebalance start` to resume it"},
    HealthCode{
        "GFS_DISKS_BAD",
        "some disks are missing or reject writes; `health detail` names them, and `server info` shows the reason"},
    HealthCode{"GFS_DISKS_SLOW",
               "some disks have become much slower, so new chunks are placed elsewhere; see `server info`"},
    HealthCode{"GFS_FEW_SERVERS", "fewer servers are up than the replica count requires; start or add chunkservers"},
    HealthCode{"GFS_REPAIR_PAUSED", "an operator paused repair; run `repair resume` to resume it"},
    HealthCode{"GFS_REPAIR_HELD_BACK",
               "many servers were lost at the same time, so re-replication waits 5 minutes, except for chunks with "
               "only one replica left"},
    HealthCode{"GFS_REPAIR_NEEDS_SPACE",
               "the servers have too little space for all replicas, so repair and drains stop early and new chunks may "
               "get only two replicas; add a machine or a disk, or remove files"},
    HealthCode{"GFS_MIRROR_BEHIND",
               "a mirror has not caught up within its due time; `mirror ls` shows the reason, and `cursor rm` removes "
               "the cursor of a mirror that you no longer run"},
    HealthCode{"GFS_MIRROR_WARNING",
               "a mirror cannot start, has a full target, or has seen most files emptied; `mirror ls` shows which"},
    HealthCode{
        "GFS_GROUP_STALLED",
        "the jobs of a consumer group hang, keep failing, or have waited longer than their due time; `group ls` shows "
        "its backlog and retries, and the output of its workers shows the reason"},
    HealthCode{
        "GFS_WATCHER_BEHIND",
        "the deliveries of a watcher keep failing, or its events have waited longer than their due time; check the "
        "watcher's output and its receiver, or remove a retired watcher with `cursor rm`"},
    HealthCode{"GFS_DEAD_LETTERS",
               "jobs or events have failed too often and were set aside; read the file that the program's `--dead` "
               "names, then run "
               "`health ack GFS_DEAD_LETTERS`, or `group retry` to process files again"},
    HealthCode{
        "GFS_SERVICE_DIED",
        "a gateway or the last worker of a group has vanished without stopping cleanly; start it again, or retire "
        "it with `health ack GFS_SERVICE_DIED`"},
    HealthCode{
        "GFS_SOURCE_SILENT",
        "a directory has had no writes for longer than expected; check the device or program that writes there, or "
        "run `setpolicy DIR --expect off`"},
    HealthCode{"GFS_QUOTA_EXCEEDED",
               "a quota keeps refusing writes; remove files, or use `setpolicy` to raise the quota or to let old files "
               "expire"},
    HealthCode{
        "GFS_QUOTA_NEARLY_FULL",
        "a quota will be full within a day; remove files, or use `setpolicy` to raise the quota or to let old files "
        "expire"},
    HealthCode{
        "GFS_UPGRADE_UNFINISHED",
        "the leader cannot write the backup that precedes an upgrade; free space on the disk of its data directory"},
    HealthCode{"GFS_TRASH_FULL",
               "the trash is full, so its oldest items are purged early; see `trash ls` and `trash purge`"},
    HealthCode{"GFS_TRASH_PURGED",
               "removed files were purged from the trash early; `health detail` names their directory"},
    HealthCode{"GFS_EXPIRY_OVERTAKES",
               "files expire before a mirror or a consumer group has had them; check `mirror ls` and `group ls`, and "
               "look for the files with `trash ls`"},
    HealthCode{"GFS_MASS_DELETION",
               "most files of a directory were removed or have expired; restore them with `trash restore` or from a "
               "snapshot, or confirm "
               "it with `health ack GFS_MASS_DELETION`"},
    HealthCode{"GFS_FILES_IN_DOUBT",
               "some files may have wrong contents after a restore; check those that `health detail` names, then run "
               "`health ack GFS_FILES_IN_DOUBT`"},
    HealthCode{"GFS_BACKUP_FAILING", "a master's continuous backup is not current; check the disk of its `backup_to`"},
    HealthCode{"GFS_SNAPSHOTS_FAILING", "a scheduled snapshot has failed; `snapshot schedule` shows the reason"},
    HealthCode{"GFS_COLLECTION_REFUSED",
               "some servers have reached their limit for quarantining deleted chunks; check `gc status`, and run `gc "
               "allow` if the deletions are intended"},
    HealthCode{
        "GFS_UNKNOWN_CHUNKS",
        "some servers have chunks that this master never created, so its log may be out of date; see `gc status`"},
};

// Empty for an unknown code (of a newer master).
constexpr std::string_view meaning_of(std::string_view code) {
  for (const HealthCode& one : kHealthCodes) {
    if (one.code == code) return one.meaning;
  }
  return {};
}

// These report events that have happened. `health ack` confirms and clears them.
constexpr bool is_reported_loss(std::string_view code) {
  return code == "GFS_MASS_DELETION" || code == "GFS_FILES_IN_DOUBT" || code == "GFS_TRASH_PURGED" ||
         code == "GFS_EXPIRY_OVERTAKES";
}

// These make the health ERROR; the others WARN.
constexpr bool is_critical(std::string_view code) {
  return code == "GFS_CHUNKS_LOST" || code == "GFS_OTHER_MASTER" || code == "GFS_MASTER_BEHIND" ||
         code == "GFS_CLUSTER_FULL" || code == "GFS_UPGRADE_UNFINISHED";
}
constexpr std::string_view severity_of(std::string_view code) { return is_critical(code) ? "critical" : "warning"; }

}  // namespace gfs::bus
