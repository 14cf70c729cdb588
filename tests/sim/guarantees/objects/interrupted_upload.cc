#include "tests/sim/guarantees/objects/interrupted_upload.h"

#include "base/probe.h"
#include "client_cli/client/cluster/fragments.h"
#include "tests/sim/site/inspections.h"

namespace gfs::sim::guarantees {
namespace {

constexpr std::uint64_t kInterruptedPartSize = 4 * client::kBlockSize;

Task<s3::HttpResponse> send_until_served(Stage& stage, Gateways& gateways, S3Request request) {
  s3::HttpResponse response;
  const auto attempt = [&](client::Filesystem&) -> Task<> {
    response = co_await gateways.send(request);
    if (response.status != 200) co_await fail(Code::unavailable, "status {}: {}", response.status, response.body);
  };
  co_await stage.op.command(request.method + " " + request.target, attempt);
  co_return response;
}

// A resync repairs such a block before a client can see it.
std::uint64_t damaged_blocks_seen() { return Probe::report().at("a damaged block was found"); }

std::string part_body(int number) { return std::string(kInterruptedPartSize, static_cast<char>('0' + number)); }

}  // namespace

Task<> upload_across_power_cut(Stage& stage, Gateways& gateways, std::string object) {
  Site& site = stage.site;
  const S3Request create{"POST", object + "?uploads"};
  const std::string id = elements_of((co_await send_until_served(stage, gateways, create)).body, "UploadId").at(0);
  const std::string target = object + "?uploadId=" + id;
  const auto part = [&](int number) {
    return S3Request{"PUT", fmt::format("{}&partNumber={}", target, number), {}, part_body(number)};
  };
  std::map<int, std::string> etags;
  etags[1] = (co_await send_until_served(stage, gateways, part(1))).headers.at("etag");
  const Instant begun = site.now();
  etags[3] = (co_await send_until_served(stage, gateways, part(3))).headers.at("etag");
  const std::uint64_t damaged_before = damaged_blocks_seen();
  TaskGroup interrupted;
  interrupted.spawn(gateways.send(part(2)));
  co_await site.world().sleep((site.now() - begun) * stage.random.between(30, 100) / 100);
  for (Machine& machine : site.machines()) site.power_off(machine);
  co_await stage.pause(10s);
  for (Machine& machine : site.machines()) site.power_on(machine);
  co_await interrupted.idle();
  co_await check_whole(stage.op);
  if (damaged_blocks_seen() != damaged_before) site.found("objects", "a power cut has damaged a block of " + object);
  etags[2] = (co_await send_until_served(stage, gateways, part(2))).headers.at("etag");

  std::string listed;
  for (const auto& [number, etag] : etags)
    listed += fmt::format("<Part><PartNumber>{}</PartNumber><ETag>{}</ETag></Part>", number, etag);
  const S3Request complete{"POST", target, {}, "<CompleteMultipartUpload>" + listed + "</CompleteMultipartUpload>"};
  (void)co_await send_until_served(stage, gateways, complete);
  const S3Request load{"GET", object};
  if ((co_await send_until_served(stage, gateways, load)).body != part_body(1) + part_body(2) + part_body(3))
    site.found("objects", object + " has other bytes than its parts");
}

}  // namespace gfs::sim::guarantees
