#include "chunkserver/replica/push_service.h"

#include "base/log.h"
#include "base/probe.h"
#include "chunkserver/format/block_checksums.h"
#include "chunkserver/format/chunk_format.h"
#include "chunkserver/monitoring/counters.h"

namespace gfs::chunkserver {

namespace {

constexpr std::size_t kChainMax = 8;
constexpr std::size_t kAddressMax = 256;
constexpr std::uint32_t kPartsMax = 16;
constexpr Duration kForwardGrace = 1s;
constexpr Duration kTransitCheck = 200ms;

Result<> check_bounds(const bus::PushFragment& fragment) {
  const std::uint64_t size = fragment.payload.size();
  if (size == 0 || size > kFragmentMax)
    return fail(Code::too_large, "a fragment of {} bytes (1 to {} are allowed)", size, kFragmentMax);
  if (fragment.handle.value == 0 || fragment.id.client.nil())
    return fail(Code::invalid_argument, "a fragment without chunk or request id");
  if (fragment.part >= kPartsMax || (fragment.part > 0 && fragment.offset != fragment.part * kFragmentMax))
    return fail(Code::invalid_argument, "part {} of an append, at {}", fragment.part, fragment.offset);
  if (fragment.offset > kChunkSize - size)
    return fail(Code::invalid_argument, "a fragment at {} that is beyond the end of a chunk", fragment.offset);
  if (fragment.crcs.size() != pieces_of(fragment.offset, size).size()) {
    return fail(Code::invalid_argument, "a fragment with {} checksums", fragment.crcs.size());
  }
  if (fragment.chain.size() > kChainMax) return fail(Code::too_large, "a chain of {} servers", fragment.chain.size());
  if (!fragment.servers.empty() && fragment.servers.size() != fragment.chain.size())
    return fail(Code::invalid_argument, "a chain of {} addresses and {} servers", fragment.chain.size(),
                fragment.servers.size());
  for (const std::string& address : fragment.chain) {
    if (address.size() > kAddressMax || address.find("://") == std::string::npos) {
      return fail(Code::invalid_argument, "a chain with an invalid address");
    }
  }
  return {};
}

}  // namespace

PushService::PushService(bus::Endpoint& endpoint, Staging& staging, PrimaryOf primary_of)
    : endpoint_(endpoint),
      staging_(staging),
      primary_of_(std::move(primary_of)),
      tracker_(endpoint.executor(), endpoint.bus()) {
  tracker_.on_moving = [this](const std::vector<bus::PushTracker::Push>& pushes) { notify_primaries(pushes); };
}

void PushService::expect(const std::vector<bus::Address>& peers) {
  for (std::size_t i = 0; i < peers.size() && i < kChainMax; ++i) {
    if (peers[i].size() <= kAddressMax) endpoint_.bus().connect_ahead(peers[i], bus::Bus::Port::data);
  }
}

void PushService::push(bus::PushFragment fragment) {
  const Instant begun = endpoint_.executor().now();
  Result<> accepted = check_bounds(fragment);
  if (accepted && !fragment.chain.empty()) {
    bus::PushFragment next;
    next.id = fragment.id;
    next.handle = fragment.handle;
    next.offset = fragment.offset;
    next.part = fragment.part;
    next.crcs = fragment.crcs;
    next.chain.assign(fragment.chain.begin() + 1, fragment.chain.end());
    next.payload = fragment.payload;
    ServerId receiver;
    if (!fragment.servers.empty()) {
      receiver = fragment.servers.front();
      next.servers.assign(fragment.servers.begin() + 1, fragment.servers.end());
    }
    Result<> forwarded = forward(fragment.chain.front(), receiver, std::move(next));
    if (!forwarded) {
      log::write_limited(
          log::Level::warn, "fragment_not_forwarded",
          {{"chunk", fragment.handle}, {"next", fragment.chain.front()}, {"reason", forwarded.error().text()}});
    }
  }
  if (accepted) {
    accepted = verify_wire(fragment.offset, fragment.payload, fragment.crcs);
    if (!accepted) ++counted.bad_pushes;
  }
  if (accepted) {
    writers_.note(fragment.id.client, fragment.handle, begun);
    StagedFragment staged;
    staged.handle = fragment.handle;
    staged.offset = fragment.offset;
    staged.digest = digest_of(fragment.crcs);
    staged.checksums = std::move(fragment.crcs);
    staged.bytes = std::move(fragment.payload);
    accepted = staging_.put(fragment.id, fragment.part, std::move(staged));
  }
  counted.forwards.add(endpoint_.executor().now() - begun);
  if (!accepted) {
    log::write_limited(log::Level::warn, "fragment_refused",
                       {{"chunk", fragment.handle}, {"request", fragment.id}, {"reason", accepted.error().text()}});
  }
}

Task<bus::Done> PushService::forwarding(bus::Forwarding ask, bus::Caller) {
  for (const RequestId& id : ask.ids) tracker_.note_moving(id);
  co_return bus::Done{};
}

Task<StagedBytes> PushService::receive(RequestId id, ChunkHandle handle, std::uint64_t offset, std::uint64_t size,
                                       Instant until) {
  const Instant begun = endpoint_.executor().now();
  while (true) {
    Result<StagedBytes> staged = co_await staged_bytes(staging_, id, handle, offset, size, until).outcome();
    const Instant now = endpoint_.executor().now();
    if (staged) note_wait(now - begun);
    if (staged || now < until || !may_still_arrive(id, now - begun)) co_return std::move(staged);
    PROBE("a primary waited for bytes that a member was forwarding");
    until = now + kTransitCheck;
  }
}

Result<> PushService::forward(const bus::Address& to, ServerId receiver, bus::PushFragment fragment) {
  const bus::PushTracker::Push tracked{fragment.id, fragment.handle, fragment.part};
  if (tracker_.is_sending(to, tracked)) return {};
  const Duration grace = fragment.payload.size() >= kBlockSize ? kForwardGrace : Duration::zero();
  Result<> pushed = endpoint_.push(to, std::move(fragment), receiver);
  if (pushed) tracker_.note_pushed(to, tracked, grace);
  return pushed;
}

// Half of the staging area stays free for writers that have not had a reply yet.
bus::WriteLoad PushService::load(Duration at_disk, const std::vector<bus::Member>& others) const {
  Duration round_trip{};
  for (const bus::Member& other : others) round_trip = std::max(round_trip, endpoint_.bus().distance(other.control));
  return {to_us(at_disk), writers_.count(), staging_.bytes_max() / 2 / writers_.count(), to_us(round_trip)};
}

void PushService::notify_primaries(const std::vector<bus::PushTracker::Push>& pushes) {
  std::map<bus::Address, bus::Forwarding> notices;
  for (const bus::PushTracker::Push& one : pushes) notices[primary_of_(one.handle)].ids.push_back(one.id);
  for (auto& [primary, notice] : notices) {
    if (!primary.empty()) (void)endpoint_.cast(bus::Peer::at(primary), std::move(notice));
  }
}

}  // namespace gfs::chunkserver
