#include "tests/sim/mutants.h"

#include <algorithm>

namespace gfs::sim {

namespace {

const std::string kMaster = "master";
const std::string kServer = "chunkserver";
const std::string kClient = "client";

// Many long faults.
void hard(Plan& plan) {
  plan.chunk_size = 1 << 20;
  plan.append_room = std::min<std::uint64_t>(plan.append_room, 100 << 10);
  plan.append_batch = std::min<std::uint64_t>(plan.append_batch, 64 << 10);
  plan.between_faults = 2s;
  plan.think = 200ms;
  plan.names = plan.truncates = plan.snapshots = 1;
}

// Many small files, from all clients at once.
void packing(Plan& plan) {
  hard(plan);
  plan.packs = 80;
  plan.think = 50ms;
}

// Each client mostly changes files of its own.
void truncating(Plan& plan) {
  hard(plan);
  plan.truncates = 100;
}

// No replica can move to another rack, so only the bug can make a member leave.
void one_server_per_rack(Plan& plan) { plan.racks = plan.chunkservers; }

void overloaded(Plan& plan, const char* bottleneck, const char* work) {
  plan.load = plan.keys = true;
  plan.procedures = {bottleneck, work, "heavy", "many_clients", "three_servers", "small_staging"};
}

void full_disks_with(Plan& plan, const char* incident) {
  plan.full_disks = plan.site = true;
  plan.procedures = {incident};
}

void with_versions(Plan& plan) {
  plan.guarantees = true;
  plan.procedures = {"versions"};
}

void with_mirror(Plan& plan) { plan.mirror = true; }

void mirror_with(Plan& plan, const char* condition) {
  plan.mirror = true;
  plan.procedures = {condition};
}

// Only these users of the mount simulation run, and faults are frequent.
void mounts_with(Plan& plan, std::set<std::string> users) {
  plan.mount = true;
  plan.procedures = std::move(users);
  plan.between_faults = 4s;
}

void guarantees_with(Plan& plan, const std::string& procedure) {
  plan.guarantees = true;
  plan.procedures = {procedure};
}

void damaged_by(Plan& plan, const std::string& scenario) {
  plan.site = plan.matrix = true;
  plan.procedures = {scenario};
}

void losing_log_end(Plan& plan) { damaged_by(plan, "lost_log_end"); }
void losing_vote(Plan& plan) { damaged_by(plan, "lost_vote"); }
void forgetting_writes(Plan& plan) { damaged_by(plan, "forgotten_writes"); }
void restoring_late(Plan& plan) { guarantees_with(plan, "late_restore"); }
void fetching(Plan& plan) {
  plan.guarantees = true;
  plan.procedures = {"mirrors", "restore"};
}
void deleting(Plan& plan) { mirror_with(plan, "deletion"); }
void listening(Plan& plan) { plan.procedures = {"live"}; }
void expiring(Plan& plan) { guarantees_with(plan, "expiry"); }
void storing_objects(Plan& plan) { guarantees_with(plan, "objects"); }

// Many renames.
void naming(Plan& plan) {
  plan.names = 100;
  plan.writes = plan.appends = plan.reads = plan.kept = plan.records = plan.scans = plan.truncates = 1;
  plan.think = 50ms;
}

// Primaries that acknowledge alone are cut off from the master, while clients with old layouts still use them. Requests
// are rare: with more of them a primary would notice that its secondaries lag.
void apart(Plan& plan) {
  hard(plan);
  plan.between_faults = 5s;
  plan.down_max = 12s;
  plan.think = 200ms;
  plan.linger = 12s;
  plan.lease = 2s;
  plan.heartbeat = 200ms;
  plan.layout_age = 30s;
  plan.data_files = plan.lone = 3;
  plan.bytes_max = 4 << 10;
  plan.writes = 60;
  plan.kept = plan.reads = plan.records = plan.scans = plan.appends = 1;
  plan.deadline = 4s;
}

// Readers that keep files open and do not refresh their layouts as often as they should.
void keeping(Plan& plan) {
  hard(plan);
  plan.layout_age = 1s;
  plan.lease = 60s;
  plan.heartbeat = 1s;
  plan.data_files = 1;
  plan.bytes_max = 4 << 10;
  plan.writes = plan.kept = 60;
  plan.reads = plan.records = plan.scans = plan.appends = 1;
  plan.deadline = 4s;
}

// Readers of appended records while the primary cannot reach all members.
void watched(Plan& plan) {
  hard(plan);
  plan.append_files = 1;
  plan.append_room = 512 << 10;
  plan.record_max = 1 << 10;
  plan.append_in_flight = 16;
  plan.append_batch = 1;
  plan.lease = 60s;
  plan.heartbeat = 1s;
  plan.layout_age = 30s;
  plan.down_max = 20s;
  plan.records = plan.scans = 60;
  plan.writes = plan.appends = plan.reads = 1;
  plan.deadline = 1s;
}

// Clients give up writes soon, and then write other bytes to the same place.
void given_up(Plan& plan) {
  hard(plan);
  plan.deadline = 1s;
  plan.late = plan.loss = 0;
  plan.late_writes = 0.2;
  plan.down_max = 3s;
  plan.data_files = 1;
  plan.bytes_max = 4 << 10;
  plan.writes = 60;
  plan.reads = 20;
  plan.records = plan.scans = plan.appends = 1;
}

// All clients append to one file, whose chunks are soon full.
void crowded(Plan& plan) {
  hard(plan);
  plan.append_files = 1;
  plan.append_room = 4 << 10;
  plan.record_max = 64 << 10;
  plan.append_in_flight = 64;
  plan.append_batch = 1;
  plan.records = 60;
  plan.scans = 20;
  plan.writes = plan.appends = plan.reads = 1;
  plan.deadline = 4s;
}

// The same, and old chunks go as soon as they may.
void short_kept(Plan& plan) {
  crowded(plan);
  plan.append_kept = 1;
}

// Servers and master restart all the time.
void restless(Plan& plan) {
  hard(plan);
  plan.between_faults = 1s;
  plan.down_max = 4s;
  plan.lease = 2s;
  plan.heartbeat = 200ms;
  plan.deadline = 1s;
}

// Writes that are too large for the journal to carry their bytes.
void bulky(Plan& plan) {
  hard(plan);
  plan.bytes_max = 192 << 10;
  plan.fragment = plan.window = 1 << 20;
}

// Members leave and return all the time, garbage is collected as soon as it is found, and orders arrive late.
void swept(Plan& plan) {
  restless(plan);
  plan.collect_after = 1s;
  plan.late = 0.005;
  plan.repeat = 0.1;
  plan.deadline = 4s;
}

// Clocks are set again and again, while things are in the trash for days.
void clocks_set(Plan& plan) {
  plan.between_faults = 1s;
  plan.trash = 72h;
}

// Few files, and many snapshots of them.
void many_snapshots(Plan& plan) {
  plan.names = plan.truncates = plan.scans = 1;
  plan.snapshots = 40;
  plan.data_files = 2;
  plan.append_files = 1;
  plan.lone = 0;
  plan.think = 100ms;
  plan.layout_age = 30s;
  plan.chunk_size = 1 << 20;
  plan.append_room = std::min<std::uint64_t>(plan.append_room, 100 << 10);
  plan.append_batch = std::min<std::uint64_t>(plan.append_batch, 64 << 10);
}

// The same, with a log entry for each name.
void snapshots_in_steps(Plan& plan) {
  many_snapshots(plan);
  plan.snapshot_step = 1;
}

// Three masters that lead in turn, and clients that use the names all the time.
void grouped(Plan& plan) {
  naming(plan);
  plan.masters = kMastersMax;
  plan.one_address = false;
  plan.between_faults = 1s;
  plan.down_max = 3s;
  plan.long_pause = 0;
  plan.deadline = 4s;
  plan.groups = 2;
  plan.shared_groups = 3;
}

// All machines lose power while entries are on their way to slow disks.
void slow_masters(Plan& plan) {
  grouped(plan);
  plan.master_disk = 20ms;
}

// Leaders stand still for about as long as the others take to elect another one, with requests before them.
void sleepy(Plan& plan) {
  grouped(plan);
  plan.between_faults = 300ms;
  plan.down_max = 1500ms;
}

// The site simulation, with an operator who repeats one procedure.
void on_site(Plan& plan, const char* procedure) {
  plan.site = true;
  plan.procedures = {procedure};
}

void on_site_with_keys(Plan& plan, const char* procedure) {
  on_site(plan, procedure);
  plan.keys = true;
}

void slow_disks(Plan& plan) {
  on_site(plan, "power_failure");
  plan.sync = 500ms;
}

void long_links(Plan& plan) {
  on_site(plan, "transfer");
  plan.round_trip = 600ms;
}

}  // namespace

const std::vector<Mutant>& mutants() {
  static const std::set<std::string> kCrashes = {"crash_chunkserver", "crash_client", "loss", "delay"};
  static const std::set<std::string> kSplits = {"partition", "swizzle", "pause", "loss"};
  static const std::set<std::string> kPower = {"power_chunkserver", "crash_chunkserver", "loss"};
  static const std::set<std::string> kHalves = {"split", "partition", "loss"};
  static const std::set<std::string> kCutOff = {"severed"};
  static const std::set<std::string> kLate = {"late", "delay", "loss", "crash_client"};
  static const std::set<std::string> kMasterCrash = {"crash_master", "power", "partition", "crash_chunkserver"};
  static const std::set<std::string> kRepeats = {"repeat", "loss", "delay", "crash_client", "partition"};
  static const std::vector<Mutant> kMutants = {
      {"apply_without_serial_check",
       kServer,
       "a serial is applied even if another one is expected",
       "I30",
       {"loss", "repeat", "delay"}},
      {"acknowledge_before_secondaries", kServer, "the primary answers when it has the bytes itself", "I08", kCrashes},
      {"skip_reconcile", kServer, "members adopt a version without a resync", "I07", kCrashes},
      {"resume_version_after_restart", kServer, "a restarted primary continues its version", "I08", kCrashes},
      {"no_fence", kServer, "a member takes mutations of a version older than the one it promised", "I09", kSplits},
      {"records_not_persisted", kServer, "append records are not in the journal", "I08", kCrashes},
      {"records_not_copied", kServer, "a resync copies the bytes but not the append records", "I07", kCrashes},
      {"import_skipped", kServer, "the next chunk takes appends without the append records of the previous one", "I12",
       kCrashes},
      {"repeat_executed", kServer, "a repeated append is executed again", "I08", kRepeats},
      {"adopt_not_durable", kServer, "a version is held in memory only", "I02", kPower},
      {"expire_by_own_clock",
       kServer,
       "append records expire by each server's own clock",
       "I12",
       {"clock", "crash_chunkserver"}},
      {"skip_log_sync", kMaster, "the log answers before it is on the disk", "I01", {"power", "crash_master", "loss"}},
      {"skip_version_bump", kMaster, "members change without a new version", "I01", kSplits},
      {"tell_before_log", kMaster, "a configuration is sent before it is logged", "I01", kMasterCrash, restless},
      {"forget_joining", kMaster, "a joining member counts as one that holds the chunk", "I09", kMasterCrash},
      {"reuse_requests", kMaster, "a repeated request is executed again", "I15", kRepeats},
      {"two_successors", kMaster, "a request for an existing chunk replaces it with a new one", "I11", kRepeats,
       crowded},
      {"records_let_go", kMaster, "a file lets go of the chunk whose append records its next one still needs", "I12",
       kRepeats, short_kept},
      {"seal_not_logged", kMaster, "a seal is answered before it is in the log", "I11", kMasterCrash},
      {"events_skip_rest_of_entry", kMaster,
       "a subscriber that returns in the middle of an entry's events misses the rest", "I34", kRepeats},
      {"events_by_old_names", kMaster, "a move into a directory is not an event of that directory", "I34", kRepeats,
       naming},
      {"lost_growth_not_repeated",
       kServer,
       "the lengths in a lost reply never reach live subscribers",
       "-",
       {},
       listening},
      {"live_events_of_all_paths",
       kMaster,
       "a restricted key gets the live events of other directories",
       "-",
       {},
       listening},
      {"retry_with_new_id", kClient, "a repeated request gets a new id", "I08", kRepeats},
      {"append_returns_address", kClient, "the offset of an append counts the gaps before it", "-", kLate, crowded},
      {"truncate_takes_address", kClient, "a truncation counts the gaps before the new end", "-", {"loss"}, truncating},
      {"quorum_acknowledges", kServer, "the primary answers when one secondary has the bytes", "I08", kCrashes,
       restless},
      {"order_ignored", kServer, "an append is executed before earlier ones of its writer", "I14", kLate, crowded},
      {"seal_locally_only", kServer, "the primary seals a chunk without its secondaries", "I11", kCrashes, crowded},
      {"read_uncommitted", kServer, "appended bytes are readable before they are committed", "I19", kHalves, watched},
      {"forgotten_marks_guessed", kServer, "what is not known to be committed counts as committed", "I19", kHalves,
       watched},
      {"overwrite_ignores_overlay", kServer, "a block's checksum leaves out the overwrites in flight", "-", {"delay"}},
      {"overwrite_rides_earlier_sync", kServer, "an overwrite behind another one does not wait for a sync", "-",
       kPower},
      {"durable_record_not_repeated", kServer, "bytes change although the record of their sync has failed", "-",
       kPower},
      {"fill_before_its_record",
       kServer,
       "a hole is filled before the intent is on the disk",
       "-",
       {},
       storing_objects},
      {"fill_of_unsynced_hole", kServer, "a hole is filled before the write that left it is synced", "-", kPower},
      {"torn_fill_stays", kServer, "recovery leaves the bytes of a lost write in a hole", "-", {}, storing_objects},
      {"undone_fill_not_synced", kServer, "recovery does not sync the zeros that it puts back", "-", kPower},
      {"punch_not_synced", kServer, "a chunk changes again before its punch is on the disk", "-", kPower},
      {"log_padding_stays", kMaster, "a log segment keeps its zeros when the next one begins", "-", kMasterCrash},
      {"journal_padding_stays", kServer, "a journal segment keeps its zeros when the next one begins", "-", kPower},
      {"carried_sync_skipped", kServer, "a write that carries its sync is reported as synced without one", "-", kPower},
      {"bytes_before_any_record", kServer, "a chunk grows although recovery would not truncate it", "-", kPower},
      {"direct_counts_as_synced", kServer, "a direct write is taken as durable without a sync", "-", kPower, bulky},
      {"new_name_not_synced", kServer, "a new data file is synced without its name", "-", kPower, bulky},
      {"active_without_adoption", kMaster, "a new chunk is logged as active although its members have failed", "-",
       kSplits},
      {"direct_merges_over_gap",
       kServer,
       "direct writes are merged although they are not adjacent",
       "-",
       {"delay"},
       bulky},
      {"ignore_suspect", kServer, "no replica is in doubt after a power cut", "I05", kPower, restless},
      {"lease_never_checked", kServer, "reads and mutations are served without a session", "I32", kCutOff, apart},
      {"lone_loss_unnoticed", kMaster, "a sync succeeds although its writes were lost with the primary", "-", kCutOff,
       apart},
      {"pack_ignores_pending", kServer, "bytes for an open pack overwrite those in flight", "-", kRepeats, packing},
      {"file_moves_to_next_pack", kMaster, "a file gets its part of a pack that its bytes are not in", "-",
       kMasterCrash, packing},
      {"batch_shares_offset", kClient, "files that share a write to a pack get the same offset", "-", kRepeats,
       packing},
      {"floor_ignored", kServer, "a write that its client gave up is executed", "I13", kLate, given_up},
      {"shrink_before_reports",
       kMaster,
       "members are dropped before they had time to report",
       "I03",
       {"crash_master", "crash_client"},
       one_server_per_rack},
      {"ages_by_wall_clock",
       kMaster,
       "the time in the trash is measured by the wall clock",
       "I35",
       {"clock", "crash_master"},
       clocks_set},
      {"salvage_at_once",
       kMaster,
       "a replica in doubt becomes the base though others may return",
       "I05",
       {"power_chunkserver", "crash_chunkserver", "split"},
       restless},
      {"lease_times_ten", kMaster, "servers get ten times the lease", "I32", kCutOff, apart},
      {"floor_never_raised", kClient, "a new write does not cancel earlier ones that were given up", "I13", kLate,
       given_up},
      {"collect_former_members",
       kMaster,
       "every replica of a non-member is garbage, settled or not",
       "I26",
       {"crash_chunkserver", "crash_master", "partition", "loss"},
       swept},
      {"collect_any_version",
       kServer,
       "a server collects replicas that are newer than the order says",
       "I26",
       {"crash_chunkserver", "late", "repeat", "delay", "partition"},
       swept},
      {"frozen_takes_serials",
       kServer,
       "a frozen primary still takes mutations",
       "I28",
       {"delay", "loss"},
       many_snapshots},
      {"copy_misses_changes",
       kMaster,
       "an inode is not copied for a pending snapshot before it changes",
       "I28",
       {"delay"},
       snapshots_in_steps},
      {"frozen_once",
       kMaster,
       "a file that is written after its slice of a tree was frozen is not frozen again",
       "I28",
       {"delay"},
       snapshots_in_steps},
      {"schedule_keeps_all", kMaster, "a schedule never deletes a snapshot", "I28", {"delay"}, snapshots_in_steps},
      {"raft_any_log_wins",
       kMaster,
       "a master is elected though it lacks committed entries",
       "I36",
       {"crash_master", "power", "partition", "delay"},
       grouped},
      {"raft_votes_twice",
       kMaster,
       "a master gives two votes in a term",
       "I36",
       {"crash_master", "delay", "loss"},
       grouped},
      {"raft_vote_not_durable",
       kMaster,
       "a vote is sent before it is on the disk",
       "I36",
       {"power", "delay", "loss"},
       grouped},
      {"raft_answers_before_sync",
       kMaster,
       "a follower counts before its entries are on the disk",
       "I36",
       {"power", "power_all"},
       slow_masters},
      {"raft_gaps_accepted",
       kMaster,
       "a follower takes entries that do not follow its own",
       "I36",
       {"loss", "delay", "partition", "crash_master"},
       grouped},
      {"raft_cuts_what_fits",
       kMaster,
       "a follower drops entries that are the leader's",
       "I36",
       {"delay", "loss", "repeat", "power"},
       slow_masters},
      {"raft_long_lease",
       kMaster,
       "a leader trusts its lease for too long",
       "I36",
       {"pause", "partition", "split"},
       sleepy},
      {"answers_without_lease",
       kMaster,
       "a leader answers though another one may lead by now",
       "I36",
       {"pause"},
       sleepy},
      {"layouts_kept", kClient, "layouts are never refreshed", "I18", kHalves, keeping},
      {"group_ignores_newer_epoch",
       kMaster,
       "superseded masters that form a majority serve again",
       "-",
       {},
       [](Plan& plan) { on_site(plan, "recover_alone"); }},
      {"recover_alone_unchecked",
       kMaster,
       "--recover-alone does not look for a living group",
       "-",
       {},
       [](Plan& plan) { on_site(plan, "recover_beside_group"); }},
      {"higher_term_is_ahead",
       kMaster,
       "a log with a higher term counts as complete",
       "-",
       {},
       [](Plan& plan) { on_site(plan, "disk_image_majority"); }},
      {"follower_never_reseeded",
       kMaster,
       "a follower that went back in time never catches up",
       "-",
       {},
       [](Plan& plan) { on_site(plan, "disk_image"); }},
      {"upload_outlives_epoch",
       kMaster,
       "a put that began before a restore is finished without its chunks",
       "-",
       {},
       [](Plan& plan) { on_site(plan, "restore"); }},
      {"no_introductions",
       kClient,
       "a key file trusts only the masters that it lists",
       "-",
       {},
       [](Plan& plan) { on_site_with_keys(plan, "replace_master"); }},
      {"key_watch_first_master",
       kClient,
       "keys are fetched from the first master, even if it is dead",
       "-",
       {},
       [](Plan& plan) { on_site_with_keys(plan, "power_failure"); }},
      {"own_key_list_only",
       kMaster,
       "a master that is behind judges others by its outdated key list",
       "-",
       {},
       [](Plan& plan) { on_site_with_keys(plan, "renew_machine"); }},
      {"removed_master_trusted",
       kClient,
       "a client trusts a master whose removal it has seen",
       "-",
       {},
       [](Plan& plan) { on_site_with_keys(plan, "replace_dead_machine"); }},
      {"new_admin_needs_leader",
       kMaster,
       "--new-admin has no effect on a follower",
       "-",
       {},
       [](Plan& plan) { on_site_with_keys(plan, "new_admin"); }},
      {"join_ends_running_key",
       kMaster,
       "a join under the name of a running machine ends its key",
       "-",
       {},
       [](Plan& plan) { on_site_with_keys(plan, "duplicate_name"); }},
      {"fixed_election_timeout", kMaster, "election timeouts ignore slow syncs", "-", {}, slow_disks},
      {"answers_only_with_lease", kMaster, "a leader answers only while it has a lease", "-", {}, long_links},
      {"lagging_follower_is_spare",
       kMaster,
       "a follower that cannot keep up counts as a spare",
       "-",
       {},
       [](Plan& plan) { on_site(plan, "full_master_disk"); }},
      {"unreachable_leader_stays",
       kMaster,
       "a leader that only masters can reach keeps leading",
       "-",
       {},
       [](Plan& plan) { on_site(plan, "firewalled_leader"); }},
      {"masters_ignore_hints",
       kMaster,
       "masters look for each other only at their old addresses",
       "-",
       {},
       [](Plan& plan) { on_site(plan, "all_new_addresses"); }},
      {"forgotten_server_stays",
       kMaster,
       "followers keep a server that was forgotten",
       "-",
       {},
       [](Plan& plan) { on_site(plan, "renew_machine"); }},
      {"client_runs_ahead",
       kClient,
       "a client has more changes in flight than the master remembers",
       "-",
       {},
       [](Plan& plan) { on_site(plan, "burst"); }},
      {"cursor_before_sync", kClient, "a mirror moves its cursor before the target has the data", "-", {}, with_mirror},
      {"append_without_offset", kServer, "an append ignores the offset that a mirror expects", "-", {}, with_mirror},
      {"mirror_polls_old_chunk",
       kClient,
       "a mirror waits at a chunk that its log has left",
       "-",
       {},
       [](Plan& plan) {
         with_mirror(plan);
         plan.faulty = 1200ms;
       }},
      {"rename_unchecked", kClient, "a mirror trusts a rename without comparing the names", "-", {}, with_mirror},
      {"lapse_ignored",
       kClient,
       "a mirror does not scan after its events have lapsed",
       "-",
       {},
       [](Plan& plan) { mirror_with(plan, "lapse"); }},
      {"failed_path_blocks",
       kClient,
       "a path that fails holds up all other paths of a mirror",
       "-",
       {},
       [](Plan& plan) { mirror_with(plan, "quota"); }},
      {"open_file_replaces_whole",
       kClient,
       "a mirror replaces a whole version with a file that is being written",
       "-",
       {},
       with_mirror},
      {"database_copied_by_file",
       kClient,
       "a mirror copies a database and its journal separately",
       "-",
       {},
       with_mirror},
      {"database_not_verified",
       kClient,
       "a mirror copies a database and its journal from different moments",
       "-",
       {},
       [](Plan& plan) { mirror_with(plan, "cluster"); }},
      {"database_switched_in_place",
       kClient,
       "a mirror shows a database beside the journal of another moment",
       "-",
       {},
       [](Plan& plan) { mirror_with(plan, "disk"); }},
      {"gaps_copied_to_disk",
       kClient,
       "the copy of a log on a disk has zeros for its gaps",
       "-",
       {},
       [](Plan& plan) { mirror_with(plan, "disk"); }},
      {"held_mirror_keeps_nothing",
       kClient,
       "a held mirror replaces the only copy of a file",
       "-",
       {},
       [](Plan& plan) { mirror_with(plan, "restore"); }},
      {"second_fetch_trusts_position",
       kClient,
       "an older mirror wins a second fetch by its position",
       "-",
       {},
       fetching},
      {"fetch_drops_journals", kClient, "a fetch keeps a database without its journal", "-", {}, fetching},
      {"origin_not_recorded",
       kMaster,
       "a restored file does not get the copy that a snapshot has caused",
       "-",
       {},
       restoring_late},
      {"truncation_not_recorded",
       kMaster,
       "a restored file has zeros where it was truncated after the backup",
       "-",
       {},
       restoring_late},
      {"returned_replica_not_compared", kMaster, "a mutation that a restart has interrupted stays on some members only",
       "-", kCrashes, hard},
      {"repacked_at_old_offset", kMaster, "a file keeps its offset when it moves to another pack", "-", kCrashes,
       packing},
      {"undelete_makes_newest", kMaster, "a restored file displaces newer ones", "-", {}, deleting},
      {"undelete_ignores_limit", kMaster, "a restored file expires immediately", "-", {}, deleting},
      {"copy_loses_order", kMaster, "a fetched file displaces newer ones", "-", {}, deleting},
      {"holes_count", kMaster, "a sparse file displaces others", "-", {}, deleting},
      {"unmeasured_holes_count", kMaster, "a new thin image displaces others", "-", {}, deleting},
      {"order_by_wall_clock", kMaster, "files are ordered by the wall clock", "-", {}, deleting},
      {"disk_trash_by_wall_clock", kClient, "a step of the clock empties a mirror's trash", "-", {}, deleting},
      {"no_pause_after_restore", kMaster, "files expire right after a restore", "-", {}, deleting},
      {"database_expires_alone", kMaster, "a database expires without its log", "-", {}, deleting},
      {"silent_expiry_before_mirror", kMaster, "expiry overtakes a mirror silently", "-", {}, deleting},
      {"silent_expiry_of_jobs", kMaster, "expiry overtakes a group silently", "-", {}, deleting},
      {"silent_mass_deletion", kMaster, "health ignores a mass deletion", "-", {}, deleting},
      {"expiry_by_mtime", kMaster, "a file with an old mtime expires as soon as it is stored", "-", {}, expiring},
      {"open_file_expires", kMaster, "a file expires while its writer has it open", "-", {}, expiring},
      {"expired_snapshot_not_held",
       kMaster,
       "a schedule frees the chunks of a snapshot that the last backup has",
       "-",
       {},
       [](Plan& plan) {
         restoring_late(plan);
         plan.quarantine_time = 60s;
       }},
      {"stale_journal_stays", kMaster, "a deleted journal is back beside its newer database", "-", {}, restoring_late},
      {"backup_not_synced",
       kMaster,
       "a power cut takes the end of a continuous backup",
       "-",
       {},
       [](Plan& plan) { guarantees_with(plan, "continuous_restore"); }},
      {"shared_chunk_not_pinned", kMaster, "a restored copy shows later writes to its source", "-", {}, restoring_late},
      {"quarantine_not_searched",
       kMaster,
       "a restored master leaves its chunks in quarantine",
       "-",
       {},
       restoring_late},
      {"mount_caches_overtaken_reply",
       kClient,
       "a mount caches a reply that an event has overtaken",
       "-",
       {"late"},
       [](Plan& plan) { mounts_with(plan, {"races"}); }},
      {"change_ignores_lease",
       kMaster,
       "the leader shows a change while a mount has a lease on its subtree",
       "-",
       {},
       [](Plan& plan) { mounts_with(plan, {"quiet"}); }},
      {"lease_trusts_old_cache",
       kClient,
       "a mount with a lease uses what it has cached before another client's change",
       "-",
       {},
       [](Plan& plan) { mounts_with(plan, {"quiet"}); }},
      {"claim_ends_silently",
       kMaster,
       "a claim that its writer has not ended leaves the file unchanged",
       "-",
       {},
       [](Plan& plan) { mounts_with(plan, {"dead_writer"}); }},
      {"mount_ignores_revision",
       kClient,
       "an open keeps the cached pages of a file that another client has claimed",
       "-",
       {},
       [](Plan& plan) { mounts_with(plan, {"dead_writer"}); }},
      {"file_takes_both_kinds",
       kMaster,
       "a file of raw appends accepts a record",
       "-",
       {},
       [](Plan& plan) { mounts_with(plan, {"log"}); }},
      {"mount_skips_recall",
       kMaster,
       "a lock is granted although another mount has the file's token",
       "-",
       {},
       [](Plan& plan) { mounts_with(plan, {"counters"}); }},
      {"mount_steps_before_sync",
       kClient,
       "a mount sends a batch before its data is synced",
       "-",
       {"power_all"},
       [](Plan& plan) { mounts_with(plan, {"tree"}); }},
      {"synced_before_its_bytes",
       kServer,
       "a data file is synced before it has the write that is recorded as synced",
       "-",
       {"power_all"},
       [](Plan& plan) { mounts_with(plan, {"photos"}); }},
      {"batch_hides_failed_write",
       kClient,
       "a failed write counts as applied because its batch has a reply",
       "-",
       {"crash_chunkserver"},
       [](Plan& plan) { mounts_with(plan, {"images"}); }},
      {"range_shared_unfrozen",
       kMaster,
       "a copy of a range shares chunks that still take writes",
       "-",
       {},
       [](Plan& plan) { mounts_with(plan, {"images"}); }},
      {"mount_batch_applied_twice",
       kMaster,
       "a repeated batch of a mount is applied again",
       "-",
       {"loss", "repeat"},
       [](Plan& plan) {
         mounts_with(plan, {"tree"});
         plan.loss = 0.01;
       }},
      {"mount_skips_fence",
       kMaster,
       "a mount that has lost its locks can still write",
       "-",
       {"pause", "split"},
       [](Plan& plan) {
         mounts_with(plan, {"counters"});
         plan.long_pause = 1;
       }},
      {"mount_read_outlasts_lease",
       kClient,
       "a read returns bytes although the mount has lost its locks meanwhile",
       "-",
       {"pause"},
       [](Plan& plan) {
         mounts_with(plan, {"counters", "paused_reads"});
         plan.long_pause = 1;
         plan.between_faults = 15s;
       }},
      {"mount_opens_replaced_file",
       kClient,
       "a mount opens a file whose name was replaced after the kernel had resolved it",
       "-",
       {"late"},
       [](Plan& plan) { mounts_with(plan, {"slow_opens"}); }},
      {"short_read_trusted",
       kClient,
       "a mount replies with a short read although the kernel may keep its larger size",
       "-",
       {},
       [](Plan& plan) { mounts_with(plan, {"truncations"}); }},
      {"mount_forgets_keep",
       kClient,
       "a mount does not keep a removed file that it has open",
       "-",
       {},
       [](Plan& plan) { mounts_with(plan, {"removed"}); }},
      {"sync_ignores_loss",
       kClient,
       "a sync succeeds although a power cut has taken earlier writes",
       "-",
       {},
       [](Plan& plan) { guarantees_with(plan, "power_cut"); }},
      {"sync_outlives_epoch",
       kMaster,
       "a sync succeeds although a restore has taken the chunk",
       "-",
       {},
       [](Plan& plan) { guarantees_with(plan, "restore"); }},
      {"direct_write_ignores_sync",
       kClient,
       "an append with O_SYNC returns before it is durable",
       "-",
       {},
       [](Plan& plan) { guarantees_with(plan, "power_cut"); }},
      {"missing_bytes_are_zeros",
       kClient,
       "bytes that a file has lost are read as zeros",
       "-",
       {},
       [](Plan& plan) { guarantees_with(plan, "power_cut"); }},
      {"queue_taken_before_sync",
       kMaster,
       "a consumer group passes records that are not synced",
       "-",
       {},
       [](Plan& plan) { guarantees_with(plan, "power_cut"); }},
      {"lease_outlives_its_size",
       kMaster,
       "a job is leased although the size in the same commit does not cover it",
       "-",
       {},
       [](Plan& plan) { guarantees_with(plan, "power_cut"); }},
      {"size_logged_before_sync",
       kMaster,
       "the master logs a size that is not synced",
       "-",
       {},
       [](Plan& plan) { guarantees_with(plan, "power_cut"); }},
      {"follower_ignores_loss",
       kClient,
       "a follower is not told that its records were lost",
       "-",
       {},
       [](Plan& plan) { guarantees_with(plan, "power_cut"); }},
      {"job_done_before_sync",
       kClient,
       "a job is acknowledged before its result is durable",
       "-",
       {},
       [](Plan& plan) { guarantees_with(plan, "power_cut"); }},
      {"new_file_is_job",
       kMaster,
       "a file is a job before its writer has closed it",
       "-",
       {},
       [](Plan& plan) { guarantees_with(plan, "power_cut"); }},
      {"moved_directory_gives_no_jobs",
       kMaster,
       "the files of a directory that is moved into a queue are no jobs",
       "-",
       {},
       [](Plan& plan) { guarantees_with(plan, "power_cut"); }},
      {"rename_repeats_job",
       kMaster,
       "a file that is renamed within a queue is a job again",
       "-",
       {},
       [](Plan& plan) { guarantees_with(plan, "power_cut"); }},
      {"claim_keeps_revision",
       kMaster,
       "a file changes its revision only when an overwrite is reported",
       "-",
       {},
       with_versions},
      {"reader_ignores_revision",
       kClient,
       "a read is confirmed although the file was rewritten",
       "-",
       {},
       with_versions},
      {"split_ignores_revision", kClient, "a split is read although its file was rewritten", "-", {}, with_versions},
      {"split_ignores_loss", kClient, "a split is read although its appends were lost", "-", {}, with_versions},
      {"split_starts_at_next_frame",
       kClient,
       "a split takes the inside of a record for records",
       "-",
       {},
       with_versions},
      {"open_file_is_version", kClient, "a file is read while it is being rewritten", "-", {}, with_versions},
      {"open_file_skips_version", kClient, "an open file is read on after it was rewritten", "-", {}, with_versions},
      {"path_has_two_jobs",
       kMaster,
       "the job of a replacement does not wait for that of the replaced file",
       "-",
       {},
       with_versions},
      {"removal_ignores_other_groups",
       kMaster,
       "an input is removed before all groups have processed it",
       "-",
       {},
       with_versions},
      {"open_input_removed",
       kMaster,
       "an input is removed although a writer has opened it again",
       "-",
       {},
       with_versions},
      {"append_goes_unnoticed",
       kMaster,
       "appended bytes get no job, and are removed with their file",
       "-",
       {},
       with_versions},
      {"removal_without_proof", kMaster, "an input is removed without asking its chunkservers", "-", {}, with_versions},
      {"removal_ignores_overwrite",
       kMaster,
       "an input is removed with an unreported overwrite",
       "-",
       {},
       with_versions},
      {"removed_input_stays_writable", kMaster, "writes are acknowledged into the trash", "-", {}, with_versions},
      {"open_file_settles", kMaster, "a stalled upload becomes a job", "-", {}, with_versions},
      {"rewrite_during_job_lost",
       kMaster,
       "new content is no job if the job of the old content is still running",
       "-",
       {},
       [](Plan& plan) { guarantees_with(plan, "power_cut"); }},
      {"file_versions_share_id",
       kMaster,
       "the jobs of two versions of a file have the same id",
       "-",
       {},
       [](Plan& plan) { guarantees_with(plan, "power_cut"); }},
      {"event_done_before_sync",
       kClient,
       "a cursor moves before earlier appends are durable",
       "-",
       {},
       [](Plan& plan) { guarantees_with(plan, "power_cut"); }},
      {"evicted_appends_forgotten",
       kServer,
       "a retry is executed again after 4096 other writers",
       "-",
       {},
       [](Plan& plan) { guarantees_with(plan, "late_retry"); }},
      {"repeated_job_is_undated",
       kClient,
       "a retry that is too old is executed again",
       "-",
       {},
       [](Plan& plan) { guarantees_with(plan, "late_retry"); }},
      {"doubt_hides_synced_data",
       kMaster,
       "replicas in doubt do not serve synced bytes",
       "-",
       {},
       [](Plan& plan) { guarantees_with(plan, "one_stays_off"); }},
      {"survivor_withholds_keys",
       kMaster,
       "the last master gives its restarted chunkserver no keys",
       "-",
       {},
       [](Plan& plan) {
         guarantees_with(plan, "last_machine");
         plan.keys = true;
       }},
      {"finish_before_checksum", kClient, "an object appears before its body is verified", "-", {}, storing_objects},
      {"condition_in_gateway", kClient, "only the gateway checks the condition of a change", "-", {}, storing_objects},
      {"prune_in_second_op", kMaster, "a removal leaves empty implicit directories", "-", {}, storing_objects},
      {"list_in_directory_order", kMaster, "objects are listed in the order of their names", "-", {}, storing_objects},
      {"etag_survives_write", kMaster, "an object keeps its ETag after a write", "-", {}, storing_objects},
      {"object_change_not_stamped", kMaster, "a restore revives an outdated ETag", "-", {}, restoring_late},
      {"overwrite_not_stamped", kMaster, "a restored file has new bytes with its old mtime", "-", {}, restoring_late},
      {"retry_overwrites_part", kClient, "another attempt overwrites an acknowledged part", "-", {}, storing_objects},
      {"complete_with_open_attempt", kClient, "a part can still write to a completed object", "-", {}, storing_objects},
      {"log_end_not_checked",
       kMaster,
       "a master that has lost the end of its log still votes",
       "-",
       {},
       losing_log_end},
      {"missing_vote_means_alone", kMaster, "a master without its vote file leads alone", "-", {}, losing_vote},
      {"returning_replica_serves_at_once",
       kServer,
       "a replica serves before it is compared",
       "-",
       {},
       forgetting_writes},
      {"led_chunks_not_compared",
       kMaster,
       "chunks whose primary stayed up are not compared",
       "-",
       {},
       forgetting_writes},
      {"moving_bytes_resent",
       kServer,
       "bytes that are late count as lost",
       "-",
       {},
       [](Plan& plan) { overloaded(plan, "link", "large_records"); }},
      {"deadlines_ignore_progress",
       kServer,
       "a busy member counts as failed",
       "-",
       {},
       [](Plan& plan) { overloaded(plan, "disk", "uploads"); }},
      {"no_flow_control",
       kClient,
       "each file keeps its whole window in flight",
       "-",
       {},
       [](Plan& plan) { overloaded(plan, "link", "uploads"); }},
      {"heartbeat_waits_for_disk",
       kServer,
       "a busy disk delays heartbeats",
       "-",
       {},
       [](Plan& plan) { overloaded(plan, "disk", "uploads"); }},
      {"window_never_reopens",
       kClient,
       "a client stays slow after an overload",
       "-",
       {},
       [](Plan& plan) { overloaded(plan, "link", "uploads"); }},
      {"repair_ignores_reserve",
       kMaster,
       "repair uses the space that is reserved for writers",
       "-",
       {},
       [](Plan& plan) { full_disks_with(plan, "lose_machine"); }},
      {"short_lived_chunks_use_up_limit",
       kServer,
       "a burst of tiny chunks stops garbage collection",
       "-",
       {},
       [](Plan& plan) { full_disks_with(plan, "burst"); }},
      {"moved_chunk_not_synced",
       kServer,
       "a chunk leaves its disk before the other disk has synced it",
       "-",
       {},
       [](Plan& plan) { full_disks_with(plan, "add_disk"); }},
  };
  return kMutants;
}

const Mutant* find_mutant(const std::string& name) {
  for (const Mutant& mutant : mutants()) {
    if (mutant.name == name) return &mutant;
  }
  return nullptr;
}

}  // namespace gfs::sim
