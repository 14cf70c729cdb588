#include "chunkserver/replica/push_service.h"

#include "base/log.h"
#include "chunkserver/format/block_checksums.h"
#include "chunkserver/format/chunk_format.h"
#include "chunkserver/monitoring/counters.h"

namespace gfs::chunkserver {

namespace {

constexpr std::size_t kChainMax = 8;
constexpr std::size_t kAddressMax = 256;
constexpr std::uint32_t kPartsMax = 16;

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
    Result<> forwarded = endpoint_.push(fragment.chain.front(), std::move(next), receiver);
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

}  // namespace gfs::chunkserver
