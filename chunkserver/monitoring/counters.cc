#include "chunkserver/monitoring/counters.h"

#include "bus/monitoring/node_metrics.h"

namespace gfs::chunkserver {

void add_counters(Sheet& sheet) {
  const Counters& now = counted;
  sheet.counter("gfs_chunk_read_bytes_total", "Read by clients.", now.read_bytes);
  sheet.counters("gfs_chunk_write_bytes_total", "Written as the primary, as a secondary, and for repair.", "path",
                 {{"client", now.primary_bytes}, {"forward", now.secondary_bytes}, {"clone", now.cloned_bytes}});
  sheet.counters("gfs_append_records_total", "Records at the primary. pad: sent on to the next chunk.", "result",
                 {{"ok", now.appended}, {"dup", now.repeated}, {"pad", now.next_chunk}, {"error", now.not_appended}});
  sheet.counter("gfs_append_pad_bytes_total", "Left unused at the ends of sealed chunks.", now.gap_bytes);
  bus::add_duplicates(sheet, "write", {.replayed = now.replayed_writes, .rejected = now.expired_writes});
  bus::add_duplicates(sheet, "append", {.replayed = now.replayed_appends, .rejected = now.expired_appends});
  sheet.counter("gfs_push_buffer_evictions_total", "Pushed fragments that were dropped unused.", now.evictions);
  sheet.latencies("gfs_chain_forward_delay_seconds", "To pass a fragment on, verify it and stage it.", now.forwards);
  sheet.latencies("gfs_chain_hop_duration_seconds", "From this primary's order to a secondary's answer.", now.hops);
  sheet.counters(
      "gfs_checksum_errors_total", "Bytes that did not match their checksum.", "source",
      {{"read", now.bad_reads}, {"scrub", now.bad_blocks}, {"clone", now.bad_clones}, {"push", now.bad_pushes}});
  sheet.counters("gfs_scrub_blocks_total", "Blocks that the scrubber has read.", "result",
                 {{"ok", now.scrubbed_blocks}, {"bad", now.bad_blocks}});
  sheet.counters("gfs_gc_chunks_deleted_total", "Replicas that went into quarantine.", "reason",
                 {{"orphan", now.orphans_collected}, {"stale", now.stale_collected}});
  sheet.counter("gfs_stale_master_rejections_total", "Answers of a master whose log is behind.", now.stale_masters);
}

void add_bytes(bus::AskCounts::Reply& counts) {
  counts.read_bytes = counted.read_bytes;
  counts.written_bytes = counted.primary_bytes;
}

}  // namespace gfs::chunkserver
