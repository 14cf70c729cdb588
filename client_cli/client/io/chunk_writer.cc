#include "client_cli/client/io/chunk_writer.h"

#include <algorithm>

#include "base/mutant.h"
#include "client_cli/client/cluster/fragments.h"
#include "client_cli/client/io/push.h"

namespace gfs::client {

namespace {

Task<> until_cleared(WriteFloors::Wanted& wanted) {
  while (wanted.must_wait()) co_await wanted.cleared();
}

Acknowledged acknowledged_by(const bus::ChunkLayout& layout, const bus::WriteChunk::Reply& reply,
                             Pace::Completion completion) {
  Acknowledged by = Acknowledged::by(layout);
  by.serial = reply.serial;
  by.completion = completion;
  by.length = reply.length;
  if (reply.synced) by.synced_length = reply.length;
  return by;
}

}  // namespace

// The state of one operation from one try to the next.
struct ChunkWriter::Operation {
  ChunkAt at;
  Instant deadline;
  Attempts attempts;
  Meter::Op op = Meter::Op::write;
  Backoff backoff;
  InARow in_a_row;
  bus::ChunkLayout layout;  // of the latest try
  ChunkVersion failed;      // the master is asked for a newer version than this
  ServerId unreachable;     // the master is asked to check this server
  unsigned first_hop = 0;   // the member the bytes are pushed to first, counted from the best one
  unsigned starved = 0;     // tries in a row in which the bytes did not reach the primary
  bool keeps_description = false;
  bool frees = false;
};

Result<bus::Member> primary_of(const bus::ChunkLayout& layout) {
  for (const bus::Member& member : layout.members) {
    if (member.server == layout.primary) return member;
  }
  return fail(Code::unavailable, "chunk {} version {} has {} members and no primary at the moment", layout.handle,
              layout.version, layout.members.size());
}

Task<ChunkHandle> ChunkWriter::try_write(ChunkAt at, std::uint64_t offset, Content content, Instant deadline,
                                         Acknowledged* version, SyncHint hint, Turn turn) {
  RequestId id = context_.master.next_request();
  WriteFloors::Wanted wanted(context_.floors, {at.inode, at.index}, id.sequence);
  if (wanted.must_wait()) {
    Result<> alone =
        co_await with_deadline(context_.executor, deadline, "older writes", until_cleared(wanted)).outcome();
    if (!alone) {
      co_await fail(Code::unavailable, "write of {} bytes at {} of {}: older writes to the chunk have no outcome yet",
                    content.size(), offset, at.text());  // nothing was sent
    }
  }
  Result<Acknowledged> written =
      co_await write_as(id, wanted, std::move(at), offset, std::move(content), deadline, hint, turn).outcome();
  if (written || written.error().outcome() == Outcome::did_not_happen) wanted.decided();
  const Acknowledged applied = co_await std::move(written);
  if (version != nullptr) *version = applied;
  co_return applied.handle;
}

Task<Acknowledged> ChunkWriter::write_as(RequestId id, WriteFloors::Wanted& wanted, ChunkAt at, std::uint64_t offset,
                                         Content content, Instant deadline, SyncHint hint, Turn turn) {
  bus::PushFragment fragment;
  fragment.id = id;
  fragment.offset = offset;
  fragment.crcs = piece_checksums(offset, content.bytes);
  fragment.payload = content.bytes;
  std::uint32_t digest = digest_of(fragment.crcs);
  Operation operation{at, deadline,
                      Attempts(fmt::format("write of {} bytes at {} of {}", content.size(), offset, at.text()))};
  operation.keeps_description = hint == SyncHint::before_naming;
  operation.frees = content.hole > 0;
  ChunkVersion staged;  // whose members have got the bytes
  Instant sent;
  PushSeries pushes;
  while (true) {
    bus::Member primary = co_await next_primary(operation);
    std::vector<bus::Member> chain = context_.members_for(at.inode, operation.layout);
    context_.blocked_ports.rotate(chain, operation.first_hop, context_.executor.now());
    fragment.handle = operation.layout.handle;
    const bool precedes_sync = hint != SyncHint::none && hint != SyncHint::before_naming;
    const bool carries =
        content.hole > 0 || precedes_sync || context_.blocked_ports.contains_all(chain, context_.executor.now());
    const bool is_staged = std::exchange(staged, {}) == version_of(operation.layout);
    if (turn == Turn::reserved && !is_staged) {
      auto reserved =
          co_await reserve(&context_, &operation.layout, primary, id, content.size(), &operation.deadline).outcome();
      if (!reserved) {
        operation.attempts.failed(server_text(primary), reserved.error());
        co_await recover(operation, reserved.error(), primary.server);
        continue;
      }
    }
    if (carries) pushes = {};
    if (!is_staged && !pushes.has_begun()) sent = context_.executor.now();
    Result<> pushed = carries || is_staged ? Result<>() : push(context_, chain, fragment);
    if (!pushed) {
      operation.attempts.failed(server_text(chain.front()), pushed.error());
      ++operation.first_hop;
      co_await recover(operation, pushed.error(), chain.front().server);
      continue;
    }
    if (!carries && !is_staged) pushes.note_push(context_, content.size(), chain.size());
    Result<bus::WriteChunk::Reply> written;
    for (bool again = true; again;) {
      const std::uint64_t floor = MUTANT("floor_never_raised") ? 0 : wanted.floor();
      bus::WriteChunk order{operation.layout.handle, operation.layout.version, offset, content.size(), digest, floor};
      order.more = hint == SyncHint::after_more_writes;
      order.sync = hint == SyncHint::after_this_write;
      order.unnamed = hint == SyncHint::before_naming;
      order.punch = content.hole > 0;
      if (carries) {
        order.crcs = fragment.crcs;
        order.payload = content.bytes;
      }
      bus::CallOptions options = context_.one_try(operation.deadline, id);
      options.ticket = operation.layout.ticket;
      wanted.sent();
      const Instant asked = context_.executor.now();
      written = co_await batcher_.send(primary, std::move(order), std::move(options)).outcome();
      pushes.note_reply(context_, written ? Code::ok : written.error().code);
      if (written) break;
      operation.deadline = batcher_.extended(operation.deadline, asked);
      again = written.error().code == Code::missing_data &&
              co_await is_on_its_way(&context_, id, asked, pushes, &operation.deadline);
    }
    if (written)
      co_return acknowledged_by(
          operation.layout, *written,
          {context_.executor.now() - sent, context_.endpoint.bus().distance(primary.control), written->load});
    if (!carries && keeps_pushed_bytes(written.error().code)) staged = version_of(operation.layout);
    if (!carries && written.error().code == Code::missing_data)
      context_.blocked_ports.note_lost_push(chain.front(), context_.executor.now());
    operation.attempts.failed_with_effect(server_text(primary), written.error());
    co_await recover(operation, written.error(), primary.server);
  }
}

Task<std::optional<std::uint64_t>> ChunkWriter::try_sync(ChunkAt at, ChunkHandle written, Instant deadline,
                                                         Acknowledged* version) {
  Operation operation{at, deadline, Attempts(fmt::format("sync of {}", at.text()))};
  operation.op = Meter::Op::sync;
  operation.keeps_description = true;
  while (true) {
    operation.failed = std::max(operation.failed, ChunkVersion{written, {}});
    std::optional<bus::ChunkLayout> known =
        context_.layouts.find(at.inode, at.index, LayoutCache::Use::write, context_.executor.now());
    bool to_read = false;
    if (!known || version_of(*known) <= operation.failed) {
      // Locating the chunk for writing would create it again if it was truncated away, and copy it if it is shared.
      Result<std::optional<bus::ChunkLayout>> there =
          co_await look(at, operation.deadline, version != nullptr ? &version->loss_stamp : nullptr).outcome();
      if (!there) {
        operation.attempts.failed("master", there.error());
        co_await fail(operation.attempts.give_up(there.error()));
      }
      known = std::move(*there);
      if (!known) co_return std::nullopt;
      to_read = version_of(*known) > operation.failed && primary_of(*known);
    }
    if (to_read) operation.layout = std::move(*known);
    bus::Member primary = to_read ? *primary_of(operation.layout) : co_await next_primary(operation);
    bus::SyncChunk ask{operation.layout.handle, operation.layout.version};
    bus::Peer to = bus::Peer::at(primary.control);
    const Instant asked = context_.executor.now();
    bus::CallOptions options = context_.one_try(operation.deadline);
    options.ticket = operation.layout.ticket;
    Result<bus::SyncChunk::Reply> synced =
        co_await context_.endpoint.call(std::move(to), std::move(ask), std::move(options)).outcome();
    if (synced && version != nullptr) *version = Acknowledged::by(operation.layout);
    if (synced) co_return synced->length;
    operation.deadline = context_.extended(operation.deadline, asked, bus::SyncChunk::kind);
    operation.attempts.failed_with_effect(server_text(primary), synced.error());
    Error refused = std::move(synced).error();
    co_await recover(operation, std::move(refused), primary.server);
  }
}

Task<std::optional<bus::ChunkLayout>> ChunkWriter::look(ChunkAt at, Instant deadline, bus::Stamp* loss_stamp) {
  bus::LocateForRead ask{at.inode, at.index, 1};
  std::string what = "looking for " + at.text();
  Result<bus::LocateForRead::Reply> page =
      co_await context_.master.ask(std::move(ask), std::move(what), deadline, MasterClient::AnswerFrom::master)
          .outcome();
  if (loss_stamp != nullptr) *loss_stamp = page ? page->loss_stamp : 0;
  if (!page && page.error().code == Code::not_kept) co_return std::nullopt;
  if (!page) co_await fail(std::move(page));
  auto found = std::ranges::find(page->layout, at.index, &bus::ChunkLayout::index);
  if (found == page->layout.end()) co_return std::nullopt;
  found->loss_stamp = page->loss_stamp;
  co_return std::move(*found);
}

Task<bus::Member> ChunkWriter::next_primary(Operation& operation) {
  while (true) {
    const Instant asked = context_.executor.now();
    Result<bus::ChunkLayout> located = co_await locate(operation.at, operation.failed, operation.unreachable,
                                                       operation.deadline, operation.keeps_description, operation.frees)
                                           .outcome();
    if (!located) {
      operation.attempts.failed("master", located.error());
      co_await fail(operation.attempts.give_up(located.error()));
    }
    operation.deadline = context_.extended(operation.deadline, asked, bus::LocateForWrite::kind);
    if (operation.at.gaps.value_or(located->gaps) != located->gaps) {
      const Error moved{
          Code::conflict, fmt::format("{} was appended to or truncated meanwhile", operation.at.path), {}};
      co_await fail(operation.attempts.give_up(moved));
    }
    if (version_of(*located) > version_of(operation.layout)) operation.in_a_row.forward();
    operation.layout = std::move(*located);
    operation.failed = {};
    operation.unreachable = {};
    Result<bus::Member> primary = primary_of(operation.layout);
    if (primary) co_return std::move(*primary);
    operation.attempts.failed("master", primary.error());
    Error no_primary = std::move(primary).error();
    co_await recover(operation, std::move(no_primary));
  }
}

Task<> ChunkWriter::recover(Operation& operation, Error error, ServerId server) {
  Rule rule = rule_of(Trying::write, error.code);
  bool again = operation.in_a_row.again(error.code, rule, server == operation.layout.primary ? server : ServerId{});
  if (error.code == Code::no_space && !context_.master.waits_for_space()) again = false;
  if (rule.change != Change::first_hop) operation.starved = 0;
  switch (rule.change) {
    case Change::first_hop:
      ++operation.first_hop;
      // Every way was tried: the primary gets our requests but not the pushed bytes.
      if (++operation.starved % std::max<std::size_t>(operation.layout.members.size(), 1) == 0) {
        operation.failed = version_of(operation.layout);
        operation.unreachable = server;
      }
      break;
    case Change::primary:
      operation.failed = version_of(operation.layout);
      operation.unreachable = server;
      break;
    case Change::layout:
    case Change::space:
      operation.failed = version_of(operation.layout);
      break;
    default:
      break;
  }
  if (operation.failed.handle.value != 0)
    context_.layouts.drop(operation.at.inode, operation.at.index, operation.failed);
  Duration wait = operation.backoff.before_next(rule.pause, context_.random);
  if (!again || context_.executor.now() + wait >= operation.deadline) co_await fail(operation.attempts.give_up(error));
  context_.meter.note_retry(operation.op, error.code);
  if (wait > Duration::zero()) co_await context_.executor.sleep(wait);
}

Task<bus::ChunkLayout> ChunkWriter::locate(ChunkAt at, ChunkVersion failed, ServerId unreachable, Instant deadline,
                                           bool keeps_description, bool frees) {
  while (true) {
    std::optional<bus::ChunkLayout> cached =
        context_.layouts.find(at.inode, at.index, LayoutCache::Use::write, context_.executor.now());
    if (cached && version_of(*cached) > failed) co_return std::move(*cached);
    Task<bus::ChunkLayout> asking = ask_master(at, failed, unreachable, deadline, keeps_description, frees);
    auto flight = context_.locating_to_write.join({at.inode, at.index, failed}, std::move(asking));
    std::string what = "locating " + at.text();
    Result<bus::ChunkLayout> located =
        co_await context_.await_master(std::move(flight.landing), bus::LocateForWrite::kind, std::move(what), deadline)
            .outcome();
    if (located || !context_.may_fly_again(flight.own, located.error().code, deadline)) co_return std::move(located);
  }
}

Task<bus::ChunkLayout> ChunkWriter::ask_master(ChunkAt at, ChunkVersion failed, ServerId unreachable, Instant deadline,
                                               bool keeps_description, bool frees) {
  const LayoutCache::Question question = context_.layouts.question();
  bus::LocateForWrite ask{at.inode,         at.index, failed.version, unreachable, context_.lock_holder(at.inode),
                          keeps_description};
  ask.frees = frees;
  bus::ChunkLayout layout =
      co_await context_.master.change_aside(std::move(ask), "locating " + at.text() + " for writing", deadline);
  if (layout.index != at.index || layout.handle.value == 0 || layout.version.value == 0) {
    co_await fail(Code::malformed, "the master answered chunk {} handle {} version {} for {}", layout.index,
                  layout.handle, layout.version, at.text());
  }
  context_.layouts.put(at.inode, layout, LayoutCache::Use::write, question, context_.executor.now());
  co_return layout;
}

}  // namespace gfs::client
