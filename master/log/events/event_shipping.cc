#include "master/log/events/event_shipping.h"

#include <algorithm>
#include <map>

#include "base/probe.h"

namespace gfs::master {

namespace {

constexpr Duration kCallTime = 5s;

}  // namespace

Task<bus::FetchEvents::Reply> EventShipping::fetch(bus::FetchEvents ask, bus::Caller) {
  bus::FetchEvents::Reply reply;
  reply.last = events_.last();
  // At a gap, the other master would drop its older events, which may be the only ones left.
  if (ask.after.index > 0 && ask.after < events_.oldest() && events_.awaits_history())
    co_await fail(Code::unavailable, "this master has lost the events after {}", ask.after.text());
  const bus::EventPosition after = std::max(ask.after, events_.oldest());
  if (after >= reply.last) co_return reply;
  const std::shared_ptr<const EventBlock> block = co_await events_.block_after(after);
  reply.payload = Bytes::of(encode_event_block(*block));
  co_return reply;
}

Task<> fetch_events(bus::Endpoint& endpoint, bus::Peer from, EventLog& events, bus::EventPosition through) {
  while (events.last() < through) {
    bus::FetchEvents ask{events.last()};
    bus::CallOptions options;
    options.deadline = kCallTime;
    const bus::FetchEvents::Reply reply = co_await endpoint.call(from, std::move(ask), options);
    if (reply.payload.empty())
      co_await fail(Code::unavailable, "the other master has events up to {}, not {}", reply.last.text(),
                    through.text());
    PROBE("a master got past events from another one");
    const EventBlock block = co_await decode_event_block(reply.payload);
    co_await events.take(block, through);
    co_await events.catch_up();
  }
  // Drop any later events, which may have been fetched for another master's newer checkpoint.
  co_await events.end_at(through);
  events.cut();
  co_await events.write();
}

Task<bool> refetch_events(bus::Endpoint& endpoint, std::vector<bus::Address> masters, EventLog& events,
                          bus::EventPosition before) {
  std::multimap<bus::EventPosition, bus::Address> sources;
  Result<> all_answered;
  for (const bus::Address& master : masters) {
    const bus::CallOptions options{kCallTime};
    const auto first = co_await endpoint.call(bus::Peer::at(master), bus::FetchEvents{}, options).outcome();
    if (!first) all_answered = fail(Code::unavailable, "{}", first.error().message);
    const Result<EventBlock> block = decode_event_block(first ? first->payload : Bytes());
    if (block && block->from < before) sources.emplace(block->from, master);
  }
  if (sources.empty()) {
    co_await std::move(all_answered);
    co_return false;
  }
  // Each may have only a part. replace() fails unless the parts reach the events that are here.
  const EventLog::Fill fill = [&](EventLog* empty, bus::EventPosition through) -> Task<> {
    for (const auto& [from, source] : sources) {
      if (co_await fetch_events(endpoint, bus::Peer::at(source), *empty, through).outcome()) co_return;
    }
  };
  co_await events.replace(fill);
  co_return true;
}

}  // namespace gfs::master
