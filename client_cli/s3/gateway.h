// Gateway: answers S3 requests. It authenticates a request, runs its handler, and turns errors into responses.
//
// It keeps no state that another gateway would need. One thread. It must outlive its tasks and their responses.
#pragma once

#include <memory>

#include "base/disk/disk_workers.h"
#include "client_cli/client/objects/access_keys.h"
#include "client_cli/client/objects/objects.h"
#include "client_cli/s3/protocol/http.h"

namespace gfs::s3 {

struct Settings {
  std::string root{client::kDefaultS3Root};
  std::string domain;                // BUCKET.domain addresses a bucket
  std::vector<std::string> origins;  // of web pages that may use the gateway
  bool local_hosts_only = false;     // refuses other names in Host, which a foreign web page could point here
  std::uint64_t part_min = 5 << 20;  // except for the last part of an upload
  // Returns the secret for signatures. If this is null, requests are not authenticated.
  std::function<Result<client::AccessKeys>()> access_keys;
  // Returns the client that acts for an access key, or the gateway's own client for an empty id.
  std::function<Result<std::shared_ptr<client::Filesystem>>(const std::string& id)> connect;
  std::shared_ptr<DiskWorkers> hashers;  // null: bodies are hashed on the executor's thread
};

struct Shared;
class HealthCheck;
namespace page {
class Page;
}

class Gateway {
 public:
  Gateway(Executor& executor, Random& random, Settings settings);
  ~Gateway();

  // Never fails.
  Task<HttpResponse> handle(HttpRequest request);
  // The same for the port of the page for files.
  Task<HttpResponse> handle_page(HttpRequest request);
  // The counters, without an address.
  bus::ReportGateway report() const;

 private:
  const std::unique_ptr<Shared> shared_;
  const std::unique_ptr<HealthCheck> health_;
  const std::unique_ptr<page::Page> page_;
};

}  // namespace gfs::s3
