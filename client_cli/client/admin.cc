#include "client_cli/client/admin.h"

#include <algorithm>
#include <utility>

#include "base/monitoring/sheet_text.h"
#include "base/trace/tracer.h"
#include "bus/monitoring/health_codes.h"
#include "client_cli/client/filesystem_parts.h"

namespace gfs::client {

namespace {

constexpr std::uint32_t kLogBytes = 1 << 20;

}  // namespace

Admin::Admin(std::unique_ptr<Parts> parts) : parts_(std::move(parts)) {}

Admin::~Admin() = default;

Task<bus::ClusterStatus::Reply> Admin::status() {
  bus::ClusterStatus ask{true};
  co_return co_await parts_->context.master.ask(std::move(ask), "status", parts_->context.deadline());
}

Task<std::vector<bus::ServerInfo>> Admin::servers() {
  bus::ListServers ask{true};
  bus::ListServers::Reply reply =
      co_await parts_->context.master.ask(std::move(ask), "list servers", parts_->context.deadline());
  co_return std::move(reply.servers);
}

Task<std::vector<bus::ListMounts::Mount>> Admin::mounts() {
  const Instant deadline = parts_->context.deadline();
  std::vector<bus::ListMounts::Mount> all;
  bus::ListMounts ask;
  while (true) {
    bus::ListMounts::Reply page =
        co_await parts_->context.master.ask(ask, "list mounts", deadline, MasterClient::AnswerFrom::master);
    std::ranges::move(page.mounts, std::back_inserter(all));
    if (!page.more || page.mounts.empty()) co_return all;
    if (all.back().mount <= ask.after) co_await fail(Code::malformed, "mounts: the master's listing does not advance");
    ask.after = all.back().mount;
  }
}

Task<> Admin::evict_mount(std::uint64_t mount) {
  const bus::MountClose ask{.mount = mount, .evict = true};
  std::string what = fmt::format("evict mount {:016x}", mount);
  (void)co_await parts_->context.master.change(ask, std::move(what), parts_->context.deadline());
}

Task<std::vector<bus::ListChunks::Chunk>> Admin::chunks(std::string path) {
  Instant deadline = parts_->context.deadline();
  std::vector<bus::ListChunks::Chunk> all;
  std::uint32_t first = 0;
  while (true) {
    bus::ListChunks ask{path, first, 256};
    bus::ListChunks::Reply page = co_await parts_->context.master.ask(std::move(ask), "chunks of " + path, deadline);
    std::ranges::move(page.chunks, std::back_inserter(all));
    if (!page.more || page.chunks.empty()) co_return all;
    std::uint32_t next = all.back().index + 1;
    if (next <= first) co_await fail(Code::malformed, "chunks of {}: the master's listing does not advance", path);
    first = next;
  }
}

Task<bus::FindChunk::Reply> Admin::find_chunk(ChunkHandle handle) {
  bus::FindChunk ask{handle};
  co_return co_await parts_->context.master.ask(std::move(ask), fmt::format("find chunk {}", handle),
                                                parts_->context.deadline());
}

Task<bus::InspectChunk::Reply> Admin::inspect(bus::Address server, ChunkHandle handle, bool verify) {
  bus::InspectChunk ask{handle, verify};
  return parts_->ask_server(std::move(server), std::move(ask), fmt::format("inspect chunk {}", handle));
}

Task<std::vector<bus::ListLeases::Lease>> Admin::leases() {
  Instant deadline = parts_->context.deadline();
  std::vector<bus::ListLeases::Lease> all;
  ChunkHandle after;
  while (true) {
    bus::ListLeases ask{after};
    bus::ListLeases::Reply page =
        co_await parts_->context.master.ask(std::move(ask), "list leases", deadline, MasterClient::AnswerFrom::master);
    std::ranges::move(page.leases, std::back_inserter(all));
    if (!page.more || page.leases.empty()) co_return all;
    if (all.back().handle <= after) co_await fail(Code::malformed, "leases: the master's listing does not advance");
    after = all.back().handle;
  }
}

Task<bus::RevokeLease::Reply> Admin::revoke_lease(ChunkHandle handle) {
  bus::RevokeLease ask{handle};
  co_return co_await parts_->context.master.change(std::move(ask), fmt::format("revoke the lease of chunk {}", handle),
                                                   parts_->context.deadline());
}

Task<> Admin::mark_server(bus::MarkServer ask) {
  std::string what = fmt::format("mark server {}", ask.server);
  (void)co_await parts_->context.master.change(std::move(ask), std::move(what), parts_->context.deadline());
}

Task<> Admin::forget_server(ServerId server, bool give_up) {
  bus::ForgetServer ask{server, give_up};
  (void)co_await parts_->context.master.change(std::move(ask), fmt::format("forget server {}", server),
                                               parts_->context.deadline());
}

Task<> Admin::finish_upgrade() {
  bus::FinishUpgrade ask;
  (void)co_await parts_->context.master.change(std::move(ask), "check the upgrade", parts_->context.deadline());
}

Task<bus::AskStop::Reply> Admin::ask_stop(std::vector<ServerId> servers) {
  bus::AskStop ask{std::move(servers)};
  co_return co_await parts_->context.master.ask(std::move(ask), "ask whether servers may stop",
                                                parts_->context.deadline(), MasterClient::AnswerFrom::master);
}

Task<> Admin::set_repair(bus::SetRepair ask) {
  (void)co_await parts_->context.master.change(std::move(ask), "change repair", parts_->context.deadline());
}

Task<bus::ListRepairs::Reply> Admin::repairs(std::uint32_t limit) {
  bus::ListRepairs ask{limit};
  co_return co_await parts_->context.master.ask(std::move(ask), "list repairs", parts_->context.deadline(),
                                                MasterClient::AnswerFrom::master);
}

Task<bus::ShowBalance::Reply> Admin::balance() {
  bus::ShowBalance ask;
  co_return co_await parts_->context.master.ask(std::move(ask), "ask about balance", parts_->context.deadline(),
                                                MasterClient::AnswerFrom::master);
}

Task<bus::Explain::Reply> Admin::explain(bus::Explain ask) {
  co_return co_await parts_->context.master.ask(std::move(ask), "ask why", parts_->context.deadline(),
                                                MasterClient::AnswerFrom::master);
}

Task<bus::CollectionStatus::Reply> Admin::collection_status() {
  bus::CollectionStatus ask;
  co_return co_await parts_->context.master.ask(std::move(ask), "get the garbage collector's status",
                                                parts_->context.deadline());
}

Task<bus::AllowCollection::Reply> Admin::allow_collection(bus::AllowCollection ask) {
  co_return co_await parts_->context.master.ask(std::move(ask), "allow garbage collection", parts_->context.deadline());
}

Task<bus::RestoreChunk::Reply> Admin::restore_chunk(ServerId server, ChunkHandle handle) {
  bus::RestoreChunk ask{server, handle, {}};
  co_return co_await parts_->context.master.ask(std::move(ask), fmt::format("restore chunk {}", handle),
                                                parts_->context.deadline());
}

Task<bus::PurgeQuarantine::Reply> Admin::purge_quarantine(bus::PurgeQuarantine ask) {
  co_return co_await parts_->context.master.ask(std::move(ask), "purge the quarantine", parts_->context.deadline());
}

Task<bus::ListQuarantine::Reply> Admin::list_quarantine(bus::Address server, bus::ListQuarantine ask) {
  return parts_->ask_server(std::move(server), std::move(ask), "list the quarantine");
}

Task<bus::ScrubStatus::Reply> Admin::scrub_status(bus::Address server) {
  return parts_->ask_server(std::move(server), bus::ScrubStatus{}, "get the status of scrubbing");
}

Task<> Admin::control_scrub(bus::Address server, bus::ScrubOrder order) {
  bus::ControlScrub ask{order};
  (void)co_await parts_->ask_server(std::move(server), std::move(ask), "control scrubbing");
}

Task<bus::ListMasters::Reply> Admin::masters() {
  co_return co_await parts_->context.master.ask(bus::ListMasters{}, "list masters", parts_->context.deadline(),
                                                MasterClient::AnswerFrom::master);
}

// Sends the id instead of the address, so that a delayed request cannot remove a successor at the same address.
Task<> Admin::remove_master(std::string master) {
  const bus::ListMasters::Reply group = co_await masters();
  const auto is_it = [&](const bus::ListMasters::Master& one) {
    return one.address == master || one.address == "tcp://" + master;
  };
  const auto found = std::ranges::find_if(group.masters, is_it);
  if (found != group.masters.end() && std::ranges::count_if(group.masters, is_it) == 1) master = hex(found->id);
  bus::RemoveMaster ask{std::move(master)};
  (void)co_await parts_->context.master.change(std::move(ask), "remove a master", parts_->context.deadline());
}

Task<std::string> Admin::transfer_lead(std::string master) {
  const bus::ListMasters::Reply before = co_await masters();
  bus::TransferLead ask{std::move(master), before.term};
  bus::TransferLead::Reply reply = co_await parts_->context.master.ask(
      std::move(ask), "transfer the leadership", parts_->context.deadline(), MasterClient::AnswerFrom::master);
  co_return std::move(reply.address);
}

Task<bus::ListMembers::Reply> Admin::members(bus::Address of, bus::ListMembers ask) {
  if (!of.empty()) return parts_->ask_server(std::move(of), std::move(ask), "list members");
  return parts_->context.master.ask(std::move(ask), "list members", parts_->context.deadline(),
                                    MasterClient::AnswerFrom::master);
}

Task<bus::Checkpoint::Reply> Admin::checkpoint() {
  bus::Checkpoint ask;
  const Duration patience = parts_->context.settings.deadline;  // each attempt would wait for a checkpoint of its own
  co_return co_await parts_->context.master.ask(std::move(ask), "checkpoint", parts_->context.deadline(),
                                                MasterClient::AnswerFrom::master, patience);
}

Task<bus::ViewLog::Reply> Admin::view_log(std::uint64_t after) {
  bus::ViewLog ask{.after = after};
  co_return co_await parts_->context.master.ask(std::move(ask), "view log", parts_->context.deadline(),
                                                MasterClient::AnswerFrom::master);
}

Task<bus::ReadLog::Reply> Admin::read_log(std::uint64_t after) {
  bus::ReadLog ask{after, kLogBytes};
  co_return co_await parts_->context.master.ask(std::move(ask), "read log", parts_->context.deadline(),
                                                MasterClient::AnswerFrom::master);
}

Task<bus::InviteKey::Reply> Admin::invite_key(bus::InviteKey ask) {
  return parts_->context.master.change(std::move(ask), "invite", parts_->context.deadline());
}

Task<bus::BeginKeys::Reply> Admin::begin_keys() {
  return parts_->context.master.change(bus::BeginKeys{}, "enable keys", parts_->context.deadline());
}

Task<bus::RequireKeys::Reply> Admin::require_keys() {
  return parts_->context.master.change(bus::RequireKeys{}, "require keys", parts_->context.deadline());
}

Task<bus::ListKeys::Reply> Admin::keys() {
  return parts_->context.master.ask(bus::ListKeys{}, "list keys", parts_->context.deadline(),
                                    MasterClient::AnswerFrom::master);
}

Task<bus::RevokeKeys::Reply> Admin::revoke_keys(std::string name) {
  bus::RevokeKeys ask{std::move(name)};
  return parts_->context.master.change(std::move(ask), "revoke keys", parts_->context.deadline());
}

Task<> Admin::renew_key(bus::PublicKey next) {
  (void)co_await parts_->context.master.change(bus::RenewKey{next}, "renew the key", parts_->context.deadline());
}

std::string Admin::metrics() const {
  const Context& context = parts_->context;
  Sheet sheet;
  context.meter.observe(sheet);
  sheet.counter("gfs_client_location_cache_hits_total", "Layouts of chunks that it knew.", context.layouts.hits());
  sheet.counter("gfs_client_location_cache_misses_total", "Those that it did not.", context.layouts.misses());
  const trace::Counts spans = trace::Tracer::here() != nullptr ? trace::Tracer::here()->counts() : trace::Counts();
  sheet.counters("gfs_client_trace_spans_total", "Spans that were to be exported.", "result",
                 {{"exported", spans.exported}, {"dropped", spans.dropped}});
  return text_of(sheet);
}

Task<bus::Diagnose::Reply> Admin::diagnose() {
  co_return co_await parts_->context.master.ask(bus::Diagnose(), "health", parts_->context.deadline());
}

Task<> Admin::acknowledge(std::string code) {
  bus::MuteAlert ask{.code = code, .for_ms = bus::is_reported_loss(code) ? 1U : 0U, .acknowledge = true};
  (void)co_await parts_->context.master.change(std::move(ask), "acknowledge " + code, parts_->context.deadline());
}

Task<> Admin::mute(std::string code, Duration time) {
  bus::MuteAlert ask{code, static_cast<std::uint64_t>(to_ms(time))};
  (void)co_await parts_->context.master.change(std::move(ask), "mute " + code, parts_->context.deadline());
}

Task<std::vector<bus::ListMutes::Mute>> Admin::mutes() {
  co_return (co_await parts_->context.master.ask(bus::ListMutes(), "list mutes", parts_->context.deadline())).mutes;
}

Task<> Admin::set_snapshot_schedule(std::string path, Duration every, std::uint32_t keep) {
  bus::SetSnapshotSchedule ask{path, to_ms(every), keep};
  (void)co_await parts_->context.master.change(std::move(ask), "schedule snapshots of " + path,
                                               parts_->context.deadline());
}

Task<std::vector<bus::ListSnapshotSchedules::Schedule>> Admin::snapshot_schedules() {
  Context& context = parts_->context;
  bus::ListSnapshotSchedules::Reply reply = co_await context.master.ask(
      bus::ListSnapshotSchedules(), "list snapshot schedules", context.deadline(), MasterClient::AnswerFrom::master);
  co_return std::move(reply.schedules);
}

Task<> Admin::test_alert() {
  Context& context = parts_->context;
  const bus::TestAlert::Reply reply =
      co_await context.master.ask(bus::TestAlert(), "send an alert", context.deadline(),
                                  MasterClient::AnswerFrom::master, context.settings.deadline);
  if (!reply.failure.empty()) co_await fail(Code::io_error, "the alert was not delivered: {}", reply.failure);
}

}  // namespace gfs::client
