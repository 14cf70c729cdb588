#include "master/replica_metrics.h"

#include "bus/monitoring/node_metrics.h"
#include "master/log/monitoring/cluster_metrics.h"
#include "master/log/monitoring/counters.h"

namespace gfs::master {

namespace {

void add_log(Sheet& sheet, const Replica& replica) {
  const std::uint64_t last = replica.log.store.last_index(), applied = replica.state.index();
  sheet.gauge("gfs_master_term", "Of the leader that it knows.", replica.log.group->raft().term());
  sheet.counter("gfs_master_leader_changes_total", "Leaders that it has seen after its first.", counted.leader_changes);
  sheet.gauge("gfs_master_commit_index", "The last log entry that is applied.", applied);
  sheet.gauge("gfs_master_apply_lag_entries", "Entries in its log that are not applied.",
              last - std::min(last, applied));
  // A failover needs three syncs: the candidate's vote, another master's vote, and the new leader's first entry.
  const Duration syncs = 3 * counted.log_syncs.quantile(0.99).value_or(Duration::zero());
  sheet.gauge("gfs_master_failover_budget_seconds",
              "The longest election timeout and three slow syncs; 0: it is alone.",
              replica.log.alone() ? Duration::zero() : raft::Settings().election_max + syncs);
  sheet.latencies("gfs_oplog_fsync_duration_seconds", "To write and sync a batch of the log.", counted.log_syncs);
  sheet.mean("gfs_oplog_batch_entries", "Entries that shared a sync.", counted.log_entries, counted.log_syncs.count());
  sheet.gauge("gfs_oplog_bytes", "Since the last checkpoint: a start reads them.",
              replica.log.checkpointer.bytes_since());
  sheet.latencies("gfs_checkpoint_duration_seconds", "To write a checkpoint.", counted.checkpoints);
  sheet.gauge("gfs_checkpoint_last_success_timestamp_seconds", "0: this process has written none.",
              counted.checkpoint_written / 1000);
  sheet.counter("gfs_checkpoint_failures_total", "Checkpoints that could not be written.",
                replica.log.checkpointer.failures());
}

void add_ops(Sheet& sheet) {
  static_assert(std::variant_size_v<OpBody> <= Counters().ops.size());
  std::map<std::string, Counters::Ops> by_name;  // two kinds may have the same name
  for (std::size_t kind = 0; kind < std::variant_size_v<OpBody>; ++kind) {
    Counters::Ops& sum = by_name[std::string(name_of_op(kind))];
    sum = {sum.ok + counted.ops[kind].ok, sum.refused + counted.ops[kind].refused};
  }
  for (const auto& [name, ops] : by_name) {
    sheet.counter("gfs_namespace_ops_total", "Changes that it has logged as the leader.", ops.ok,
                  {{"op", name}, {"code", "ok"}});
    sheet.counter("gfs_namespace_ops_total", {}, ops.refused, {{"op", name}, {"code", "refused"}});
  }
  bus::add_duplicates(sheet, "change", {.replayed = counted.replayed, .rejected = counted.rejected});
  const std::uint64_t fenced = by_name["reconfigure"].ok;
  sheet.counters("gfs_lease_events_total", "A heartbeat extends all leases of a server; a new version fences one.",
                 "event",
                 {{"grant", by_name["allocate_chunk"].ok + by_name["replace_chunk"].ok + fenced},
                  {"extend", counted.leases_extended},
                  {"revoke", counted.leases_revoked},
                  {"fence", fenced}});
}

// Estimates from typical entry sizes (see the headers of the tables), because counting pages would stall the loop.
void add_memory(Sheet& sheet, const Replica& replica) {
  constexpr std::uint64_t kPerName = 96, kPerChunk = 35, kPerMapEntry = 32;
  const Namespace& names = replica.state.names();
  sheet.gauges("gfs_master_memory_bytes", "Estimated from the number of entries.", "kind",
               {{"namespace", (names.files() + names.directories() + names.trashed().files) * kPerName},
                {"chunks", replica.state.chunks().size() * kPerChunk},
                {"locations", replica.cluster.servers.holdings() * (sizeof(ChunkHandle) + sizeof(Held))},
                {"dedup", replica.state.sessions().records() * (sizeof(ClientSessions::Record) + kPerMapEntry)},
                {"other", replica.log.events.memory()}});
}

void add_events(Sheet& sheet, const Replica& replica) {
  const std::uint64_t last = replica.log.events.last().index;
  sheet.gauge("gfs_event_last_sequence", "The log index up to which there are events.", last, {{"stream", "log"}});
  std::size_t shown = 0, lapsed = 0;
  for (const auto& [name, cursor] : replica.state.cursors().all()) {
    if (cursor.at < replica.log.events.oldest()) ++lapsed;
    if (++shown > kCursorsWithSeries) continue;
    sheet.gauge("gfs_event_cursor_lag", "Log entries after the cursor.", last - std::min(last, cursor.at.index),
                {{"cursor", name}});
  }
  sheet.counters("gfs_event_backfill_requests_total", "Requests for past events.", "result",
                 {{"ok", counted.backfills}, {"lapsed", counted.lapsed_reads}});
  sheet.counter("gfs_event_gap_detected_total", "Subscribers that were told that their events are gone.",
                counted.lapsed_reads, {{"side", "master"}});
  sheet.gauge("gfs_event_gap_unresolved", "Cursors whose next events are gone.", lapsed);
}

}  // namespace

void add_replica(Sheet& sheet, Replica& replica) {
  bus::add_endpoint(sheet, replica.log.endpoint);
  add_log(sheet, replica);
  add_ops(sheet);
  add_memory(sheet, replica);
  add_events(sheet, replica);
  sheet.counters(
      "gfs_alerts_total", "Tries to deliver an alert, and alerts that were given up.", "result",
      {{"sent", counted.alerts_sent}, {"failed", counted.alerts_failed}, {"dropped", counted.alerts_dropped}});
}

}  // namespace gfs::master
