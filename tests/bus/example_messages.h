// One example of every message, all its fields set: what the golden bytes, the codec's tests and its fuzz target walk.
// A new message gets its line here.
//
// The order is part of the fuzz corpus (its first byte is the index): append.
#pragma once

#include "bus/envelope.h"
#include "bus/messages/backup.h"
#include "bus/messages/client/chunkserver.h"
#include "bus/messages/client/group.h"
#include "bus/messages/client/inode.h"
#include "bus/messages/client/local_sockets.h"
#include "bus/messages/client/log.h"
#include "bus/messages/client/master.h"
#include "bus/messages/client/masters.h"
#include "bus/messages/client/mount.h"
#include "bus/messages/client/object.h"
#include "bus/messages/client/open_pack.h"
#include "bus/messages/client/pack.h"
#include "bus/messages/client/policy.h"
#include "bus/messages/client/repair.h"
#include "bus/messages/client/scrub.h"
#include "bus/messages/client/snapshot.h"
#include "bus/messages/client/trash.h"
#include "bus/messages/client/tree.h"
#include "bus/messages/client/work.h"
#include "bus/messages/client/write_batch.h"
#include "bus/messages/cluster/chunk_growth.h"
#include "bus/messages/cluster/chunk_replicas.h"
#include "bus/messages/cluster/chunkserver_master.h"
#include "bus/messages/cluster/directory_fault.h"
#include "bus/messages/cluster/garbage_collection.h"
#include "bus/messages/cluster/gossip.h"
#include "bus/messages/cluster/link_test.h"
#include "bus/messages/cluster/log_seen.h"
#include "bus/messages/cluster/masters.h"
#include "bus/messages/cluster/new_server.h"
#include "bus/messages/cluster/port_probe.h"
#include "bus/messages/cluster/shadow_master.h"
#include "bus/messages/cluster/web_page.h"
#include "bus/messages/cluster/written_chunks.h"
#include "bus/messages/events.h"
#include "bus/messages/given_up.h"
#include "bus/messages/keys.h"
#include "bus/messages/monitoring.h"
#include "bus/messages/progress.h"

namespace gfs::bus {

template <class Id>
Id example_id(std::uint8_t first) {
  Id id;
  for (std::size_t i = 0; i < 16; ++i) id.bytes[i] = static_cast<std::uint8_t>(first + i);
  return id;
}

// Calls visit(name, message) for each: "master.stat", "master.stat.reply", ... Names are those of the golden files.
template <class Visit>
void each_example_message(Visit&& visit) {
  const ServerId server = example_id<ServerId>(0x10);
  const SessionId session = example_id<SessionId>(0x20);
  const ClusterId cluster = example_id<ClusterId>(0x30);
  const RequestId request{example_id<ClientId>(0x40), 77};
  const ChunkHandle handle{0x1234};
  const InodeId inode{99};
  const LogPosition seen{2, 1, 199, 0xfeedbeef};
  const std::vector<DiskInfo> disks = {
      {"/disk1", example_id<DiskId>(0x70), DiskState::read_only, true, "it failed", 4000, 1000, 0, 3, 10}};
  const Version version{3};
  const Serial serial{41};
  const std::vector<std::uint32_t> crcs = {1, 0xe3069283};
  const FileInfo file{"/a/b", FileType::file, 70000,  3,      2,     1767225600123, inode, AckMode::primary, 0640,
                      1000,   1001,           456789, "../b", false, 65536,         true,  SpecialFile::fifo};
  const LockHolder holder{0xabcdef, 2};
  const Attributes attributes{04755, 1000, 1001, 1767225600123, 456789};
  const Member member{server, "tcp://127.0.0.1:7510", "tcp://127.0.0.1:7511", "rack1", false};
  const ChunkLayout layout{1, handle, version, {member}, server, true, 5000};
  const ReplicaState state{version, serial, 5000, true, 0xdeadbeef, true, true};

  visit("envelope.request", Envelope{.v = kPublicProtocol,
                                     .cluster = cluster,
                                     .type = MessageType::request,
                                     .role = kClient,
                                     .kind = "master.stat",
                                     .id = 300,
                                     .request = request,
                                     .deadline_ms = 5000,
                                     .trace = "t"});
  visit("envelope.reply", Envelope{.v = kPublicProtocol,
                                   .cluster = cluster,
                                   .type = MessageType::reply,
                                   .role = kMaster,
                                   .id = 300,
                                   .code = 2,
                                   .text = "no file /a/b",
                                   .index = 200});
  visit("done", Done{});

  visit("hello", Hello{"gfs-cli 0.1.0"});
  visit("hello.reply",
        Hello::Reply{cluster, "gfs-master 0.1.0", 64u << 20, server, "10.0.0.1", {"tcp://10.0.0.1:7500"}, 3});
  visit("master.create", CreateFile{"/a/b", 3});
  visit("master.create.reply", file);
  visit("master.make_directory", MakeDirectory{"/a/c", true});
  visit("master.stat", Stat{"/a/b"});
  visit("master.exists", Exists{"/a/b"});
  visit("master.exists.reply", Exists::Reply{true, FileType::directory});
  visit("master.list", List{"/a", "b", 10});
  visit("master.list.reply", List::Reply{{file}, true});
  visit("master.rename", Rename{"/a/b", "/a/c", true});
  visit("master.remove", Remove{"/a", true});
  visit("master.remove.reply", Remove::Reply{4, 2});
  visit("master.locate_for_read", LocateForRead{inode, 1, 2});
  visit("master.locate_for_read.reply", LocateForRead::Reply{70000, 2, {layout}, 65536});
  visit("master.locate_for_write", LocateForWrite{inode, 1, version, server, holder});
  visit("master.locate_for_write.reply", layout);
  visit("master.set_size", SetSize{inode, 70000, true, 5000, true});
  visit("master.list_servers", ListServers{false});
  visit("master.list_servers.reply",
        ListServers::Reply{{ServerInfo{server, "tcp://127.0.0.1:7510", "rack1", "up", 1000, 2000, 3, 400, disks}}});
  visit("master.status", ClusterStatus{true});
  visit("master.status.reply", ClusterStatus::Reply{cluster,
                                                    "WARN",
                                                    {"GFS_FEW_SERVERS"},
                                                    "tcp://127.0.0.1:7500",
                                                    1,
                                                    2,
                                                    3,
                                                    4,
                                                    5,
                                                    6,
                                                    7,
                                                    8,
                                                    9,
                                                    10,
                                                    11,
                                                    12,
                                                    13,
                                                    14,
                                                    15,
                                                    "tcp://127.0.0.1:7600",
                                                    120,
                                                    16,
                                                    17,
                                                    18,
                                                    {ClusterStatus::Reply::Rack{"r1", 2}},
                                                    1,
                                                    1,
                                                    1,
                                                    {0, 1, 2, 3},
                                                    4,
                                                    "tcp://127.0.0.1:7510",
                                                    87,
                                                    3,
                                                    1,
                                                    false,
                                                    {},
                                                    {true, 3000, 200, "pi4", 1000, 500, true}});
  visit("master.list_chunks", ListChunks{"/a/b", 1, 2});
  visit(
      "master.list_chunks.reply",
      ListChunks::Reply{{ListChunks::Chunk{1,
                                           handle,
                                           version,
                                           5000,
                                           true,
                                           server,
                                           {ListChunks::Holder{server, "tcp://127.0.0.1:7510", "ok", version, false}}}},
                        true});

  const std::vector<DiskProgress> progress{{example_id<DiskId>(0xd0), 11, 12, 905, 900, true, true}};
  visit("server.register", RegisterServer{server, session, "tcp://127.0.0.1:7510", "tcp://127.0.0.1:7511", "rack1",
                                          4000, 1000, 3000, 3, seen, "10.0.0.2", "10.0.0.1", progress});
  visit("server.register.reply", RegisterServer::Reply{cluster,
                                                       60000,
                                                       1000,
                                                       4096,
                                                       1,
                                                       200,
                                                       1767225600123,
                                                       2,
                                                       0xfeedbeef,
                                                       {example_id<DiskId>(0xd1)},
                                                       {example_id<DiskId>(0xd0)}});
  visit("server.heartbeat", Heartbeat{server,
                                      session,
                                      4000,
                                      1000,
                                      3000,
                                      3,
                                      true,
                                      seen,
                                      2,
                                      5000,
                                      1767225600123,
                                      {Heartbeat::Pace{example_id<ServerId>(0xb0), 2500}},
                                      disks,
                                      progress,
                                      1767225600456});
  visit("server.heartbeat.reply",
        Heartbeat::Reply{false, 1, 200, 1767225600123, 2, 0xfeedbeef, "10.0.0.1", {"tcp://127.0.0.1:7500"}});
  visit(
      "server.report_chunks",
      ReportChunks{
          server, session, {ReportChunks::Held{handle, version, 5000, true, true, true}}, ChunkHandle{0x1233}, false});
  visit("server.report_chunks.reply", ReportChunks::Reply{false});
  visit("server.report_damage", ReportDamage{server, session, handle, 17, "checksum", true});
  visit("server.configure", Configure{handle,
                                      version,
                                      {member},
                                      true,
                                      {server},
                                      true,
                                      AckMode::primary,
                                      1,
                                      ChunkHandle{0x1233},
                                      Version{2},
                                      {member},
                                      true});
  visit("server.configure.reply", Configure::Reply{5000, {server}});
  visit("server.probe_address", ProbeAddress{"tcp://127.0.0.1:7510"});

  visit("chunk.push", PushFragment{request, handle, 65536, 2, crcs, {"tcp://127.0.0.1:7521"}, {server}, {}});
  visit("chunk.write", WriteChunk{handle, version, 65536, 100000, 0xdeadbeef, 70, false, false, {}, {}, true});
  visit("chunk.write.reply", WriteChunk::Reply{serial, 165536, false, false, {1500, 3, 1 << 20, 200}});
  visit("chunk.read", ReadChunk{handle, version, 65536, 100000, true});
  visit("chunk.read.reply", ReadChunk::Reply{crcs, 165536, version, true, {}});
  visit("chunk.sync", SyncChunk{handle, version});
  visit("chunk.sync.reply", SyncChunk::Reply{165536});
  visit("chunk.length", ChunkLength{handle, version, true, 4096, 1000});
  visit("chunk.length.reply", ChunkLength::Reply{165536, version, true, false, true});

  visit("replica.adopt",
        AdoptVersion{handle, version, server, true, state, "tcp://127.0.0.1:7510", {"tcp://127.0.0.1:7511"}});
  visit("replica.adopt.reply", AdoptVersion::Reply{5000});
  visit("replica.apply", ApplyWrite{handle,
                                    version,
                                    server,
                                    serial,
                                    Serial{40},
                                    request,
                                    MutationKind::append,
                                    65536,
                                    100000,
                                    0xdeadbeef,
                                    12,
                                    1,
                                    1767225600123,
                                    crcs,
                                    {},
                                    true});
  visit("replica.apply.reply", ApplyWrite::Reply{serial, 165536, true});
  visit("replica.sync", SyncReplica{handle, version, serial});
  visit("replica.sync.reply", SyncReplica::Reply{5000});

  visit("chunk.append", AppendChunk{handle, version, {100, 200}, 0xdeadbeef, 76, 1767225600123, crcs, {}});
  visit("chunk.append.reply", AppendChunk::Reply{1, 65536, 165536, true});
  visit("chunk.inspect", InspectChunk{handle, true, true});
  visit(
      "chunk.inspect.reply",
      InspectChunk::Reply{
          version, Version{4}, serial, 5000, true, true, true, true, crcs, {1}, {0x0123456789abcdef}, 0xdeadbeef, {}});
  visit("replica.prepare", PrepareVersion{handle, version, server});
  visit("replica.prepare.reply", PrepareVersion::Reply{true, state, 4096, true});
  visit("replica.make_equal", MakeEqual{handle, version, member, true});
  visit("replica.make_equal.reply", MakeEqual::Reply{state, 65536});
  visit("replica.read", ReadReplica{handle, 65536, 100000});
  visit("replica.read.reply", ReadReplica::Reply{crcs, 165536, {}});
  visit("replica.committed", Committed{handle, version, serial});
  visit("replica.ask_committed", AskCommitted{handle, version});
  visit("replica.ask_committed.reply", AskCommitted::Reply{serial, 5000});
  visit("server.accuse", AccuseMember{server, session, handle, version, server, 13, true, "no answer in time"});
  visit("server.accuse.reply", AccuseMember::Reply{version});
  visit("server.chunk_sealed", ChunkSealed{server, session, handle, version, 5000});
  visit("server.seal_chunk", SealChunk{handle, version});
  visit("server.seal_chunk.reply", SealChunk::Reply{5000});
  visit("server.truncate_chunk", TruncateChunk{handle, version, 5000, 7, 1700000000000000001});
  visit("server.clone_chunk", CloneChunk{handle, member});
  visit("server.clone_chunk.reply", CloneChunk::Reply{65536});
  visit("server.release_chunk", ReleaseChunk{handle, version, true});
  visit("master.locate_for_append", LocateForAppend{inode, version, server, 1, holder});
  visit("master.locate_for_append.reply", LocateForAppend::Reply{layout, 1767225600123});
  visit("master.truncate", Truncate{"/a/b", 5000});
  visit("master.set_policy", SetPolicy{"/a/b", AckMode::primary});
  visit("master.close_client", CloseClient{request.client});
  visit("master.list_leases", ListLeases{handle, 10});
  visit("master.list_leases.reply",
        ListLeases::Reply{{ListLeases::Lease{handle, inode, 1, version, server, "tcp://127.0.0.1:7510", 59000}}, true});
  visit("master.revoke_lease", RevokeLease{handle});
  visit("master.revoke_lease.reply", RevokeLease::Reply{version, server});
  visit("master.find_chunk", FindChunk{handle});
  visit("master.find_chunk.reply", FindChunk::Reply{inode,
                                                    ListChunks::Chunk{1, handle, version, 5000, true, server, {}},
                                                    3,
                                                    true,
                                                    true,
                                                    AckMode::primary,
                                                    {server},
                                                    2});
  visit("replica.apply_batch", ApplyBatch{{ApplyWrite{handle,
                                                      version,
                                                      server,
                                                      serial,
                                                      Serial{40},
                                                      request,
                                                      MutationKind::append,
                                                      65536,
                                                      100000,
                                                      0xdeadbeef,
                                                      12,
                                                      1,
                                                      1767225600123,
                                                      crcs,
                                                      {}}},
                                          {100000},
                                          {}});
  visit("replica.apply_batch.reply", ApplyBatch::Reply{{165536, 0}, {0, 22}, {"", "out of order"}});
  visit("master.checkpoint", Checkpoint{});
  visit("master.checkpoint.reply", Checkpoint::Reply{7, 8192, 12, 3});
  const Policy policy{2, 1, 2, 3600000, 1000, 1 << 30};
  visit("master.list_trash", ListTrash{1767225600123, inode, 10});
  visit(
      "master.list_trash.reply",
      ListTrash::Reply{{ListTrash::Item{inode, "/a/b", FileType::directory, 2, 1, 5000, 1767225600123, 1767484800123}},
                       true,
                       1767225600123,
                       1798761600456});
  visit("master.restore_trash", RestoreTrash{inode, "/a/c", true, false, {"/a/c"}});
  visit("master.purge_trash", PurgeTrash{{inode}});
  visit("master.purge_trash.reply", PurgeTrash::Reply{1});
  visit("master.set_directory_policy", SetDirectoryPolicy{"/a", policy});
  visit("master.get_policy", GetPolicy{"/a"});
  visit("master.get_policy.reply",
        GetPolicy::Reply{FileType::directory, policy, policy, 5, 2, 1 << 20, 60000, 5000, "/a", 65536});
  visit("master.set_replicas", SetReplicas{"/a/b", 2});
  visit("log.ship", ShipLog{1, 41, 0xdeadbeef, 1048576, 250});
  visit("log.ship.reply", ShipLog::Reply{1, 1, 3, 43, 42, 12, true, {100, 0}, {}, 300});
  visit("checkpoint.fetch", FetchCheckpoint{41, 524288});
  visit("checkpoint.fetch.reply", FetchCheckpoint::Reply{1, 41, 1000000, {}});
  visit("envelope.reply_of_a_shadow", Envelope{.v = kPublicProtocol,
                                               .cluster = cluster,
                                               .type = MessageType::reply,
                                               .role = kShadow,
                                               .id = 7,
                                               .index = 42,
                                               .behind_ms = 120});
  visit("server.list_held", ListHeld{handle, 1000});
  visit("server.list_held.reply", ListHeld::Reply{{ListHeld::Held{handle, version, Version{4}, 4096}}, false, 60000});
  visit("server.collect_chunks",
        CollectChunks{{CollectChunks::Item{handle, version, Version{4}, Garbage::stale}}, 200, true});
  visit("server.collect_chunks.reply",
        CollectChunks::Reply{{CollectChunks::Done::quarantined, CollectChunks::Done::refused}, 4096});
  visit("collection.allow", AllowCollection{server, 1000, 60000});
  visit("collection.allow.reply", AllowCollection::Reply{3});
  visit("collection.restore", RestoreChunk{server, handle, version});
  visit("collection.restore.reply", RestoreChunk::Reply{version, 5000});
  visit("collection.purge", PurgeQuarantine{server, 60000, 10});
  visit("collection.purge.reply", PurgeQuarantine::Reply{10, 5000, true});
  visit("collection.list", ListQuarantine{handle, 7, 10});
  visit("collection.list.reply",
        ListQuarantine::Reply{{ListQuarantine::Entry{handle, 8, version, 1767225600123, 5000, Garbage::stale}},
                              false,
                              1767225600999,
                              60000});
  visit("master.collection_status", CollectionStatus{});
  visit("master.collection_status.reply",
        CollectionStatus::Reply{{CollectionStatus::Server{server, "tcp://127.0.0.1:7510", 3, 5000, 60000, 2, 1, 4}},
                                "the master has just started"});
  visit("server.copy_chunk",
        CopyChunk{.source = handle, .version = version, .handle = ChunkHandle{0x1235}, .parts = {{100, 20}}});
  visit("server.read_positions", ReadPositions{{handle}});
  visit("server.read_positions.reply", ReadPositions::Reply{{{version, Serial{9}, 5000}}});
  visit("server.measure_chunks", MeasureChunks{{handle}});
  visit("server.measure_chunks.reply", MeasureChunks::Reply{{{version, 70000, 4464}}});
  visit("server.mark_journals", MarkJournals{{{InodeId{7}, 1, 905, 1700}}});
  visit("server.mark_journals.reply", MarkJournals::Reply{{{InodeId{7}, 1, 905, 1700}}});
  visit("server.read_origins", ReadOrigins{{handle}});
  visit("server.read_origins.reply",
        ReadOrigins::Reply{{{handle, InodeId{7}, 2, ChunkHandle{0x1233}, ChunkHandle{0x1200}}},
                           {{handle, 1700000000000000001}}});
  visit("server.copy_chunk.reply", CopyChunk::Reply{5000, 0xdeadbeef});
  visit("master.create_snapshot", CreateSnapshot{"/a", "monday"});
  visit("master.create_snapshot.reply", CreateSnapshot::Reply{file, 2, 1, 3});
  visit("master.list_snapshots", ListSnapshots{"monday", 10});
  visit("master.list_snapshots.reply",
        ListSnapshots::Reply{{ListSnapshots::Snapshot{"monday", "/a", 1767225600123, FileType::directory, 2, 1, 5000}},
                             true});
  visit("master.lock_snapshots", LockSnapshots{true, "monday", InodeId{7}, "/logs", 3'600'000, 24});
  visit("master.check_fit", CheckFit{"/cameras/clip", 4096, 1'700'000'000'000});
  visit("master.remove_snapshot", RemoveSnapshot{"monday"});
  visit("master.remove_snapshot.reply", RemoveSnapshot::Reply{2, 1});
  visit("master.compare_trees", CompareTrees{"/.snapshots/monday", "/a", "b/c", 10});
  visit("master.compare_trees.reply",
        CompareTrees::Reply{
            {CompareTrees::Difference{"b", CompareTrees::Change::changed, FileType::file, FileType::file, 5000, 6000}},
            "b/c"});
  visit("master.make_readable", MakeReadable{inode, 3});
  visit("log.view", ViewLog{42, 10});
  visit("log.view.reply", ViewLog::Reply{cluster,
                                         2,
                                         1,
                                         905,
                                         {ViewLog::Segment{"log/0000000000000001.log", 1, 1, 900, 65536}},
                                         {ViewLog::CheckpointFile{"checkpoint/0000000000000384.ckpt", 1, 900, 8192}},
                                         true});
  visit("log.read", ReadLog{41, 1048576});
  visit("log.read.reply", ReadLog::Reply{1, 1, 3, 43, 42, {100, 0}, {}});
  const auto node = example_id<NodeId>(0x90);
  const MemberRecord told{node,
                          kChunkserver,
                          MemberStatus::suspect,
                          7,
                          example_id<NodeId>(0xa0),
                          1767225600123,
                          "tcp://127.0.0.1:7513",
                          "rack 1",
                          "gfs-chunkserver 0.1.0",
                          5000,
                          6000,
                          42,
                          Verdict::back,
                          9};
  const Believed believed{MemberStatus::suspect, 7, node};
  const Exchange::Part part{NodeId{}, node, 3, 0xdeadbeefcafe};
  visit("gossip.ping", Ping{told, believed, 5, node, {told}});
  visit("gossip.ack", Ack{told, believed, 5, {told}});
  visit("gossip.probe_for", ProbeFor{told, believed, 5, told});
  visit("gossip.nack", Nack{told, believed, 5});
  visit("gossip.exchange", Exchange{told, believed, {part}, {told}, {part}});
  visit("gossip.find_members", FindMembers{3});
  visit("gossip.find_members.reply", FindMembers::Reply{{"tcp://127.0.0.1:7503"}});
  visit("gossip.list_members", ListMembers{node, 10});
  visit("gossip.list_members.reply", ListMembers::Reply{told, 2, {ListMembers::Row{told, 120, 90, 5000, 2}}, true});
  visit("master.mark_server", MarkServer{server, ServerMark::drain, 1800000, example_id<ServerId>(0xb0)});
  visit("master.forget_server", ForgetServer{server, true});
  visit("master.ask_stop", AskStop{{server}});
  visit("master.ask_stop.reply", AskStop::Reply{false, "why", 5, 1, 2, 3, {handle}, 4, 1, 8192, 4096});
  visit("master.set_repair", SetRepair{1, 4096, -1, 0});
  visit("master.list_repairs", ListRepairs{10});
  visit("master.list_repairs.reply",
        ListRepairs::Reply{true,
                           4096,
                           8192,
                           "held",
                           2,
                           1,
                           {0, 1, 1, 0},
                           3,
                           4000,
                           5,
                           {ListRepairs::Repair{handle, "copy", 1, 3, "running", "", server, server, 9000, 2}}});
  visit("server.scrub_status", ScrubStatus{1});
  visit("server.scrub_status.reply", ScrubStatus::Reply{false, true, true, handle, 1767225600123, 5, 6000, 1, 2, 7,
                                                        8000, 1767225600456, 3, 4, 65536});
  visit("server.control_scrub", ControlScrub{ScrubOrder::pause});
  visit("master.explain", Explain{handle, server, 10});
  visit("master.explain.reply",
        Explain::Reply{
            {"as it is"}, {Explain::Decision{1767225600123, "dropped", handle, server, "why"}}, 1767225600456});
  visit("master.show_balance", ShowBalance{10});
  visit("master.show_balance.reply",
        ShowBalance::Reply{true,
                           "why",
                           true,
                           0.5,
                           0.1,
                           3,
                           4,
                           {ShowBalance::Server{server, "r1", 0.75, true}},
                           {ShowBalance::Move{handle, server, example_id<ServerId>(0xb0), "why"}}});
  const EventPosition position{1, 905, 2};
  Event event{1,
              905,
              2,
              "chunk.sealed",
              1767225600123,
              "/a/b",
              "/c",
              inode,
              5000,
              handle,
              3,
              version,
              4000,
              true,
              {server},
              server,
              example_id<ServerId>(0xb0),
              "tcp://127.0.0.1:7510",
              "r1",
              3,
              "why",
              "bob",
              InodeId{7},
              InodeId{8},
              holder.mount};
  visit("events.event", event);
  visit("events.short", Event{1, 7, 0, "file.created"});
  visit("event", Notice{event});
  visit("events.list", EventList{{event, Event{1, 906, 0, "file.created"}}});
  visit("events.read", ReadEvents{ReadFrom::cursor,
                                  position,
                                  "camera",
                                  {"/a", {"chunk."}, handle, inode, server, holder.mount},
                                  65536,
                                  1000,
                                  true});
  visit("events.read.reply", ReadEvents::Reply{position, {1, 12, 0}, {1, 950, 0}, 4, 700, {}});
  visit("cursor.set", SetCursor{"camera", ReadFrom::now, position, true});
  visit("cursor.set.reply", SetCursor::Reply{position});
  visit("cursor.remove", RemoveCursor{"camera"});
  visit("cursor.list", ListCursors{1});
  visit("cursor.list.reply",
        ListCursors::Reply{
            {ListCursors::Cursor{"camera", position, 1767225600123, true}}, {1, 12, 0}, {1, 950, 0}, 65536});
  visit("group.take", TakeRecords{inode,
                                  "workers",
                                  example_id<ClientId>(0xc0),
                                  {0, 4096},
                                  {4096, 8192},
                                  1000,
                                  3,
                                  {{{8192, 9000}, Fate::again, 2, 500}},
                                  4});
  visit("group.take.reply", TakeRecords::Reply{true, 8192, {0, 4096}, 500, 3, 4});
  visit("group.take_files", TakeFiles{inode,
                                      "workers",
                                      example_id<ClientId>(0xc0),
                                      "*.jpg",
                                      true,
                                      1000,
                                      {{{3, 5}, Fate::again, 2, 500}},
                                      5,
                                      64,
                                      2});
  visit("group.take_files.reply", TakeFiles::Reply{{{5, "/a/b.jpg", inode, 77, 2, 1767225600123}}, true});
  const GroupRules group_rules{{"*.jpg", "*.png"}, {"tmp"}, true, 2000};
  visit("group.take_files.rules", TakeFiles{.inode = inode,
                                            .group = "workers",
                                            .match = "*.png",
                                            .settled = {{.range = {1, 2}, .dead = true}},
                                            .has_rules = true,
                                            .rules = group_rules,
                                            .remove = true});
  visit("group.take_files.rules.reply",
        TakeFiles::Reply{{{5, "/a/b.jpg", inode, 77, 2, 0, false, 3, 100}}, true, true, 2});
  visit("group.retry", RetryFiles{inode, "workers", {"/a/b.jpg"}});
  visit("group.retry.reply", RetryFiles::Reply{1});
  visit("master.claim_file", ClaimFile{inode, 9, 4096, true});
  visit("mount.look.version",
        MountLook{.inode = inode, .wants = MountLook::kWriteState | MountLook::kHold, .reader = 9});
  visit("mount.look.version.reply",
        MountLook::Reply{.record = {.takes_claims = true, .watched = true}, .writes = {true, 3, true, 900, 100}});
  visit("group.wait", WaitForTurn{inode, "workers", example_id<ClientId>(0xc0), 25000, true, true});
  visit("group.wait.reply", WaitForTurn::Reply{true});
  visit("group.list", ListGroups{1});
  visit("group.list.reply", ListGroups::Reply{{ListGroups::Group{inode, "/a/b", "workers", 8192, 2}}});
  visit("group.remove", RemoveGroup{inode, "workers"});
  visit("server.probe_address.reply", ProbeAddress::Reply{server});
  visit(
      "envelope.order",
      Envelope{.v = kPublicProtocol, .cluster = cluster, .role = kChunkserver, .kind = "replica.apply", .to = server});
  visit("master.directory_fault", ReportDirectoryFault{"00000000000000a1", "vote is missing", true, true});
  visit("server.check_new", CheckNewServer{"tcp://127.0.0.1:7510"});
  visit("server.log_seen", AskLogSeen{"gfs-master 0.1.0", "tcp://127.0.0.1:7500"});
  visit("server.log_seen.reply", AskLogSeen::Reply{server, seen, "tcp://127.0.0.1:7500"});
  visit("server.report_written",
        ReportWritten{server, session, {ReportWritten::Written{handle, 5000, 1767225600123, true}}});
  visit("server.report_written.reply", ReportWritten::Reply{{handle}});
  visit("bus.given_up", GivenUp{{7, 300}});
  visit("master.begin_file", BeginFile{"/a/b", 3, 60000});
  visit("master.finish_file", FinishFile{inode, "/a/b", 70000, true, attributes});
  visit("master.drop_file", DropFile{inode});
  const FinishPack::File packed{"/a/b", 4096, 100, true, attributes};
  visit("master.finish_pack", FinishPack{inode, {packed}});
  visit("master.finish_pack.reply", FinishPack::Reply{1, 3, "/a/c exists already"});
  visit("master.locate_packed", LocatePacked{{"/a/b", "/a/c"}});
  visit("master.locate_packed.reply", LocatePacked::Reply{{{ChunkLayout(), {{1, 4096, FileInfo()}}}}});
  visit("chunk.local_sockets", GetLocalSockets{});
  visit("chunk.local_sockets.reply",
        GetLocalSockets::Reply{{"ipc:///run/gfs-chunkserver/1", "one"}, {"ipc:///run/gfs-chunkserver/2", "two"}});
  visit("master.make_link", MakeLink{"/a/l", "../b", true, attributes});
  visit("master.set_attributes", SetAttributes{"/a/b", attributes});
  visit("master.list_tree", ListTree{"/a", "b/c", 10});
  visit("master.list_tree.reply", ListTree::Reply{{ListTree::Entry{file, true}}, "b/c"});
  visit("master.list_at_risk", ListAtRisk{"/a", true, "b/c", 2, 10});
  visit("master.list_at_risk.reply", ListAtRisk::Reply{{ListAtRisk::Entry{file, 1, 4095, 1}}, "b/c", 2});
  visit("master.list_usage", ListUsage{"/a", "b/c", 10});
  visit("master.list_usage.reply",
        ListUsage::Reply{ListUsage::Directory{"", 3, 2, 5000}, {ListUsage::Directory{"b", 2, 1, 4000}}, "b/c"});
  visit("master.set_retention", SetRetention{"/a", 60000, 5000, true});
  visit("master.set_expiry", SetExpiry{"/a", 60000, 5000, false, true});
  visit("master.set_expiry.reply", SetExpiry::Reply{10, 9000, 4, 4000});
  const MasterId master{7}, second{8};
  visit("master.group", GroupMessage{3,       master,
                                     second,  "tcp://127.0.0.1:7500",
                                     1,       2,
                                     true,    true,
                                     true,    905,
                                     2,       904,
                                     2,       900,
                                     1234567, {GroupMessage::Members{905, {master}, {second}}},
                                     {5},     Bytes::of("entry"),
                                     3,       512});
  visit("master.join", JoinMasters{second, "tcp://127.0.0.1:7600", "tcp://127.0.0.1:7500", master, true});
  visit("master.join.reply", JoinMasters::Reply{cluster, 2, 64 << 20});
  visit("master.list_masters", ListMasters{});
  visit("master.list_masters.reply",
        ListMasters::Reply{2, {ListMasters::Master{master, "tcp://127.0.0.1:7500", "leader", 905, 1, 20, "pi1"}}, 1});
  visit("master.remove_master", RemoveMaster{"tcp://127.0.0.1:7600"});
  visit("master.transfer_lead", TransferLead{"tcp://127.0.0.1:7600", 2});
  visit("master.transfer_lead.reply", TransferLead::Reply{"tcp://127.0.0.1:7600"});
  visit("server.attend",
        AttendMaster{RegisterServer{.server = server, .session = session}, Heartbeat{.server = server}});
  visit("server.attend.reply", AttendMaster::Reply{{"tcp://127.0.0.1:7500"}});
  visit("server.leader_changed", LeaderChanged{1, 2});
  visit("envelope.seeks", Envelope{.v = kPublicProtocol, .cluster = cluster, .kind = "master.stat", .seeks = true});
  visit("events.fetch", FetchEvents{EventPosition{1, 905, 2}});
  visit("events.fetch.reply", FetchEvents::Reply{EventPosition{1, 910, EventPosition::kWhole}, Bytes::of("block")});

  visit("backup.begin", BeginBackup{7});
  visit("backup.begin.reply",
        BeginBackup::Reply{7, true, cluster, 2, 905, 70000, 1767225600123, "key", "gfs-master 0.1.0", {"endorsement"}});
  visit("backup.read", ReadBackup{7, 4096});
  visit("backup.read.reply", ReadBackup::Reply{0x01020304, Bytes::of("bytes")});
  const ListOrphans::Orphan orphan{handle, version, version, 4096};
  visit("orphan.list", ListOrphans{server, handle});
  visit("orphan.list.reply", ListOrphans::Reply{{orphan}, handle, true, 60000});
  visit("orphan.drop", DropOrphans{server, {orphan}});
  visit("orphan.drop.reply", DropOrphans::Reply{1, 2});
  visit("orphan.read", ReadOrphan{handle, 4096, 100});
  visit("orphan.read.reply", ReadOrphan::Reply{{1, 2}, 70000, Bytes::of("bytes")});
  visit("shadow.promote", PromoteShadow{true});
  visit("shadow.promote.reply", PromoteShadow::Reply{2, 905, 300});

  PublicKey key;
  for (std::size_t i = 0; i < PublicKey::kSize; ++i) key.bytes[i] = static_cast<std::uint8_t>(0x80 + i);
  const KeyInfo known{key, "pi3", kGuest, kChunkserver, 1767225600123, server.text(), {"tcp://127.0.0.1:7510"}};
  const MasterKey leader{"tcp://127.0.0.1:7500", key};
  visit("key_info", known);
  visit("key.invite", InviteKey{key, "pi3", kChunkserver, 3600000});
  visit("key.invite.reply", InviteKey::Reply{cluster, {leader}});
  visit("key.join", JoinCluster{key, kChunkserver});
  visit("key.join.reply", JoinCluster::Reply{"pi3", kChunkserver, {leader}, false, {}, 905});
  visit("key.list", ListKeys{});
  visit("key.list.reply", ListKeys::Reply{{known}, 1767225600123});
  visit("key.revoke", RevokeKeys{"pi3"});
  visit("key.revoke.reply", RevokeKeys::Reply{2});
  visit("key.renew", RenewKey{key});
  visit("key.init", BeginKeys{});
  visit("key.init.reply", BeginKeys::Reply{"/var/lib/gfs/master/admin.key", leader.address});
  visit("key.require", RequireKeys{});
  visit("key.require.reply", RequireKeys::Reply{{server}});
  visit("key.adopt", AdoptKey{key, server.text()});
  visit("key.watch", WatchKeys{77, 20000});
  visit("key.watch.reply", WatchKeys::Reply{78, {known}, false, 905});
  visit("master.finish_upgrade", FinishUpgrade{});

  visit("node.counts", AskCounts{});
  visit("node.counts.reply",
        AskCounts::Reply{7, 60000, {{"chunk.read", true, 1, {5, 0, 2}}}, 4096, 70000, {{"yard", 3, 7, 71000, 4500}}});
  visit("node.spans", TakeSpans{"00f1e2d3c4b5a697"});
  visit("node.spans.reply", TakeSpans::Reply{true, Bytes::of("[]")});
  visit("node.report", AskReport{"log"});
  visit("node.report.reply", AskReport::Reply{"gfs-master 0.1.0", Bytes::of("text")});
  visit("node.log_level", SetLogLevel{"debug"});
  visit("node.log_level.reply", SetLogLevel::Reply{"debug"});
  visit("master.mute_alert", MuteAlert{"GFS_SERVERS_LOST", 3600000});
  visit("master.list_mutes", ListMutes{});
  visit("master.list_mutes.reply", ListMutes::Reply{{{"GFS_SERVERS_LOST", 60000}}});
  visit("master.test_alert", TestAlert{});
  visit("master.test_alert.reply", TestAlert::Reply{"no answer"});
  visit("master.overview", AskOverview{true});
  visit("master.overview.reply", AskOverview::Reply{{}, Bytes::of("{}")});

  visit("key.introduce", Introduce{{"endorsement"}});
  visit("key.introduce.reply", Introduce::Reply{"node", {"endorsement"}});
  visit("master.meet", MeetMaster{second, "tcp://127.0.0.1:7600", 1, {"endorsement"}});
  visit("master.meet.reply", MeetMaster::Reply{master, 1, true, {{master, "tcp://127.0.0.1:7500"}}, {"endorsement"}});
  visit("server.extend_chunk", ExtendChunk{handle, version, 5000, 7});

  visit("master.diagnose", Diagnose{});
  visit("master.diagnose.reply",
        Diagnose::Reply{"pi1 is down", "Check it.", {{"GFS_SERVERS_LOST", "pi1", "down"}}, "http://127.0.0.1:7504/"});
  visit("master.copy_history", CopyHistory{{second, "http://127.0.0.1:7604/"}, 9000});
  visit("master.copy_history.reply", CopyHistory::Reply{{{400, {900, 1, 200, 3000}, {}, 4096, 70000}},
                                                        {{400, -5000}},
                                                        {{1795485600123, 905, "server.lost", "pi1 is down"}},
                                                        {{master, "http://127.0.0.1:7504/"}}});
  visit("master.stat_inode", StatInode{InodeId{7}});
  visit("master.truncate_inode", TruncateInode{InodeId{7}, 5000, true, holder, InodeId{8}});
  visit("master.share_chunks", ShareChunks{InodeId{7}, InodeId{8}, 64 << 20, 5000, holder});
  visit("master.share_chunks.reply", ShareChunks::Reply{1, handle, 2});

  visit("master.set_snapshot_schedule", SetSnapshotSchedule{"/a", 3600000, 24});
  visit("master.list_snapshot_schedules", ListSnapshotSchedules{});
  visit("master.list_snapshot_schedules.reply",
        ListSnapshotSchedules::Reply{{{"/a", 3600000, 24, 2, "a-1h-20260101T000000Z", 5000, "/a does not exist"}}});

  visit("master.open_pack", OpenPack{"/a/b", 3, request.client, InodeId{7}, server, inode, true});
  visit("master.open_pack.reply", OpenPack::Reply{InodeId{7}, layout});
  visit("chunk.add_to_pack", AddToPack{handle, version, {0x1234}, Bytes::of("bytes")});
  visit("chunk.add_to_pack.reply", AddToPack::Reply{4096});
  visit("master.store_file", StoreFile{"/a/b", true, attributes, inode, InodeId{7}, 4096, 100});

  const Stamp stamp = stamp_of(1, 905);
  const InodeRecord mounted{inode,
                            InodeId{7},
                            FileType::file,
                            SpecialFile::block_device,
                            attributes,
                            1767225600123456789,
                            1767225500000000000,
                            70000,
                            2,
                            0x801,
                            3,
                            2,
                            handle,
                            4096,
                            true,
                            true,
                            true};
  const DirectoryEntry named{InodeId{7}, "b"};
  const FileLock range{100, 200, true, true};
  const MountCounters counters{900, 1, 70000, 4096, 100, 2, 50};
  const MountStep step{MountStep::Kind::rename,
                       MountStep::kNoReplace,
                       1767225600123456789,
                       inode,
                       named,
                       {InodeId{8}, "c"},
                       FileType::directory,
                       SpecialFile::socket,
                       0x801,
                       "../b",
                       attributes,
                       1767225500000000000,
                       InodeId{9},
                       4096,
                       100,
                       handle,
                       512,
                       50,
                       {range}};
  visit("mount.look",
        MountLook{inode, "b", "/a/b", {named}, MountLook::kPath | MountLook::kGaps, 1767225600123456789, {inode}});
  visit("mount.look.reply", MountLook::Reply{stamp,
                                             mounted,
                                             1,
                                             "/a/b",
                                             "../b",
                                             {{"user.tag", "red"}},
                                             {5000},
                                             65536,
                                             100,
                                             {layout},
                                             {4000, 1000, 20, 80, true},
                                             1767225600123,
                                             true});
  visit("mount.list", MountList{InodeId{7}, "a", 100, {named}});
  visit("mount.list.reply", MountList::Reply{stamp, mounted, 1, {{"b", mounted}}, true});
  visit("mount.open", MountOpen{holder.mount, "pi1", "/mnt/a", "/a"});
  visit("mount.close", MountClose{holder.mount, true});
  visit("mount.apply", MountApply{holder.mount, 2, 41, {step}});
  visit("mount.apply.reply", MountApply::Reply{stamp, {{3, "b exists", inode, InodeId{9}, true}}, {mounted}});
  const SubtreeLease::Request for_mount{holder.mount, InodeId{2}};
  const SubtreeLease leased{{{InodeId{7}, stamp - 9}, {InodeId{2}, stamp - 1}}, 1500};
  visit("mount.look.lease", MountLook{.inode = inode, .lease = for_mount});
  visit("mount.look.lease.reply", MountLook::Reply{.record = {.revision = 3}, .lease = leased});
  visit("mount.list.lease", MountList{.directory = InodeId{7}, .lease = for_mount});
  visit("mount.list.lease.reply", MountList::Reply{.lease = leased});
  visit("mount.apply.lease", MountApply{.mount = holder.mount, .lease = for_mount});
  visit("mount.apply.lease.reply", MountApply::Reply{.lease = leased});
  visit("mount.wait", MountWait{holder.mount, 2, {inode}, counters, 100});
  visit("mount.wait.reply", MountWait::Reply{2, {inode}, 1767225600123});
  visit("mount.await_lock", MountAwaitLock{holder.mount, inode, range, true, 100});
  visit("mount.await_lock.reply", MountAwaitLock::Reply{true, true, range});
  visit("mount.sessions", ListMounts{0xabcd});
  visit("mount.sessions.reply",
        ListMounts::Reply{{{holder.mount, "pi1", "/mnt/a", "/a", "bob", 1500, 1, counters}}, true});
  visit("master.view_page", ViewPage{"browse", PublicKey{{1, 2, 3}}, "/a", "b"});
  visit("master.view_page.reply", ViewPage::Reply{404, Bytes::of("/a does not exist")});

  const FileVersion expected{inode, 1767225600123456789};
  visit("master.commit_file", CommitFile{"/a",
                                         "b/c",
                                         "etag",
                                         false,
                                         expected,
                                         CommitFile::Content::packed,
                                         InodeId{7},
                                         4096,
                                         100,
                                         "/a/d",
                                         {InodeId{8}, 5000}});
  visit("master.remove_file", RemoveFile{"/a", "b/c", RemoveFile::Target::directory, expected});
  visit("master.list_objects", ListObjects{"/a", "b/", "b/c", true, 100});
  visit("master.list_objects.reply", ListObjects::Reply{{{"b/c", expected, 70000, 1767225600123, "etag", 2}}, "b/d"});
  visit("master.report_gateway", ReportGateway{"pi1:7590", "/a", 100, 3, 1, 70000, 5000});

  visit("bus.in_progress", InProgress{{7, 300}});
  visit("replica.forwarding", Forwarding{{request}});
  visit("server.test_link", TestLink{layout.members});
  visit("server.test_link.reply", TestLink::Reply{1250000});
  visit("server.exchange_bytes", ExchangeBytes{8192, {}});
  visit("server.exchange_bytes.reply", ExchangeBytes::Reply{8192, {}});
  visit("chunk.reserve", ReservePush{handle, version, 1 << 20});
  visit("chunk.reserve.reply", ReservePush::Reply{true});
  visit("master.commit_file.tags",
        CommitFile{.top = "/a", .key = "b", .content = CommitFile::Content::tags, .tags = "t"});
  visit("master.rename.epoch", Rename{"/a/b", "/a/c", true, false, 2});
  visit("server.note_dropped", NoteDropped{{handle}});
  visit("server.note_dropped.reply", NoteDropped::Reply{{4096}});
  visit("server.probe_ports", ProbePorts{layout.members.front(), true});
  visit("server.probe_ports.reply", ProbePorts::Reply{true, true});
  visit("server.push_marker", PushMarker{70000, {}});
  visit("server.await_marker", AwaitMarker{70000, 2500});
  visit("server.await_marker.reply", AwaitMarker::Reply{true});
  const std::string live = "00000000000000a1-7";
  visit("events.live_event", Event{.kind = "server.suspect", .server = server, .machine = "pi1", .id = live});
  visit("events.read.live", ReadEvents{.after = position, .wait_ms = 0, .live = live});
  visit("events.read.live.reply", ReadEvents::Reply{position, {1, 12, 0}, {1, 950, 0}, 4, 0, {}, live, 1});
  visit("server.await_growth", AwaitGrowth{7, {handle}, 2000});
  visit("server.await_growth.reply", AwaitGrowth::Reply{8, {{handle, version, 5000, true}}});
  visit("master.set_expected", SetExpected{"/a", 600000});
  visit("group.report", ReportWorker{InodeId{7}, "g", request.client, 900000});
  visit("cursor.report",
        ReportWatcher{"w", {"file."}, {.match = {"*.jpg"}}, 900000, ReportWatcher::Deliveries::failing, 2, "/a"});
  visit("cursor.report.reply", ReportWatcher::Reply{true});
  visit("cursor.list.lags", ListCursors{.with_lags = true});
  visit("cursor.list.lags.reply",
        ListCursors::Reply{
            {{.name = "w", .at = position, .waiting = 3, .oldest_ms = 70000, .watch_due_ms = 60000, .overdue = true}}});
  visit("master.report_gateway.stopping", ReportGateway{"pi1:7590", "/a", 100, 3, 1, 70000, 5000, "0.7.0", true});
  visit("master.mute_alert.acknowledge", MuteAlert{"GFS_DEAD_LETTERS", 0, true});
  visit("master.diagnose.work.reply",
        Diagnose::Reply{"s", "a", {{"GFS_SOURCE_SILENT", "", "t", "/a"}}, "", {"the mount m"}});
  visit("mount.wait.version", MountWait{.mount = 7, .term = 1, .wait_ms = 0, .version = "0.7.0"});
  visit("master.list_objects.descending", ListObjects{"/a", "", "c", true, 100, true});
  visit("master.list_objects.descending.reply", ListObjects::Reply{{}, "b", true});
  visit("master.report_gateway.page",
        ReportGateway{"pi1:7590", "/a", 100, 3, 1, 70000, 5000, "0.7.0", false, "https://pi1:7591/"});
  visit("chunk.write_batch", WriteBatch{handle, version, {{71, 65536, 100000, crcs}}, 70, true});
  visit("chunk.write_batch.reply", WriteBatch::Reply{{0, 5},
                                                     {"", "text"},
                                                     {{}, {"server", "reason"}},
                                                     {{}, {2}},
                                                     {serial, {}},
                                                     {165536, 0},
                                                     true,
                                                     {1500, 3, 1 << 20, 200}});

  visit("master.list_gaps", ListGaps{InodeId{7}, 128 << 20});
  visit("master.list_gaps.reply", ListGaps::Reply{{(192 << 20) - 5000}, false, 3000, 64 << 20, 1000});
  visit("master.stat.reply.gaps", FileInfo{.path = "/a/b",
                                           .size = (128 << 20) + 2000,
                                           .begin = (64 << 20) - 1000,
                                           .appends = true,
                                           .gaps = 3000,
                                           .expired_gaps = 1000});
  visit("master.truncate.gapless", Truncate{"/a/b", 5000, true});
}

}  // namespace gfs::bus
