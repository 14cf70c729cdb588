#include "tests/sim/guarantees/objects/gateways.h"

#include <gnutls/crypto.h>

#include "bus/codec/base64.h"
#include "client_cli/s3/gateway.h"

namespace gfs::sim::guarantees {

struct Gateways::Process {
  explicit Process(Stage& stage) : client(stage.new_client()), gateway(client->node, client->random, settings()) {}

  s3::Settings settings() const {
    std::shared_ptr<client::Filesystem> filesystem(client, &client->filesystem);
    return {
        .root = kDirectory, .part_min = kPartMin, .connect = [filesystem](const std::string&) { return filesystem; }};
  }

  const std::shared_ptr<ClientProcess> client;
  s3::Gateway gateway;
  TaskGroup connections;
};

Gateways::Gateways(Stage& stage) : stage_(stage) {
  for (auto& process : processes_) process = std::make_unique<Process>(stage);
}

Gateways::~Gateways() = default;

Task<s3::HttpResponse> Gateways::send(S3Request request) {
  // The page's tokens do not follow from the seed.
  const std::string what = request.method + " " + request.target.substr(0, request.target.find("&token="));
  Process& process = *processes_[request.page_of ? *request.page_of : stage_.random.below(processes_.size())];
  Result<s3::HttpResponse> response =
      co_await detached(process.connections, exchange(process, std::move(request))).outcome();
  if (!response) response = s3::HttpResponse{.status = 503, .body = response.error().text()};
  stage_.site.note(fmt::format("{}: {} {}", what, response->status, response->status < 300 ? "" : response->body));
  co_await stage_.pause(1ms);  // the caller may destroy the process, which must not be delivering a reply then
  co_return std::move(response);
}

void Gateways::restart_one() {
  stage_.site.note("a gateway is killed");
  processes_[stage_.random.below(processes_.size())] = std::make_unique<Process>(stage_);
}

Task<s3::HttpResponse> Gateways::exchange(Process& process, S3Request request) {
  s3::HttpRequest http{request.method, request.target, request.headers};
  http.headers["host"] = "localhost";
  http.headers["content-length"] = std::to_string(request.body.size());
  if (!request.body.empty()) http.headers["content-md5"] = base64(md5_of(request.body));
  if (request.flaw == S3Request::Flaw::corrupt) request.body.back() ^= 1;
  if (request.flaw == S3Request::Flaw::aborted) request.body.pop_back();
  std::string_view rest = request.body;
  const auto receive = [&](std::size_t size) -> Task<Bytes> {
    co_await process.client->node.sleep(std::exchange(request.stall, 1ms));
    if (size > rest.size() && request.flaw == S3Request::Flaw::aborted && stage_.random.chance(0.5))
      co_await fail(Code::cancelled, "the connection was reset");
    std::string piece(rest.substr(0, size));
    rest.remove_prefix(piece.size());
    co_return Bytes::of(std::move(piece));
  };
  http.body = std::cref(receive);
  s3::HttpResponse response = co_await (request.page_of ? process.gateway.handle_page(std::move(http))
                                                        : process.gateway.handle(std::move(http)));
  // A client that knows the length does not wait for the end of the stream.
  while (response.stream && response.length != response.body.size()) {
    const Bytes piece = co_await response.stream();
    if (piece.empty()) break;
    response.body += piece.view();
  }
  response.stream = nullptr;
  if (response.status == 200 && request.method != "GET" && response.body.contains("<Error")) response.status = 503;
  co_return response;
}

std::string md5_of(std::string_view bytes) {
  std::string digest(16, '\0');
  CHECK(gnutls_hash_fast(GNUTLS_DIG_MD5, bytes.data(), bytes.size(), digest.data()) == 0, "GnuTLS has MD5");
  return digest;
}

std::vector<std::string> elements_of(std::string_view xml, std::string_view name) {
  const std::string tag = fmt::format("<{}>", name);
  std::vector<std::string> texts;
  while (xml.contains(tag)) {
    xml.remove_prefix(xml.find(tag) + tag.size());
    std::string& text = texts.emplace_back(xml.substr(0, xml.find('<')));
    for (const std::string_view quote = "&quot;"; text.contains(quote);)
      text.replace(text.find(quote), quote.size(), "\"");
  }
  return texts;
}

}  // namespace gfs::sim::guarantees
