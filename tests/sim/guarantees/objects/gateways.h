// Gateways: two S3 gateway processes, and the HTTP connections to them. Destroy it from within a task.
#pragma once

#include <array>

#include "client_cli/s3/protocol/http.h"
#include "tests/sim/guarantees/stage.h"

namespace gfs::sim::guarantees {

struct S3Request {
  enum class Flaw : std::uint8_t { none, aborted, corrupt };
  std::string method, target;
  s3::Fields headers;
  std::string body;
  Flaw flaw = Flaw::none;              // affects the body's last byte
  Duration stall{};                    // between the headers and the body
  std::optional<std::size_t> page_of;  // goes to the page's port of this gateway
};

class Gateways {
 public:
  static constexpr std::uint64_t kPartMin = 1000;

  explicit Gateways(Stage& stage);
  ~Gateways();

  // Uses any gateway, and returns the whole body. A broken connection, or an error after status 200, gives status 503.
  Task<s3::HttpResponse> send(S3Request request);
  // Kills a gateway and starts it again.
  void restart_one();

 private:
  struct Process;
  Task<s3::HttpResponse> exchange(Process& process, S3Request request);

  Stage& stage_;
  std::array<std::unique_ptr<Process>, 2> processes_;
};

// Returns the 16 bytes of the digest.
std::string md5_of(std::string_view bytes);
// Returns the text of each element of this name.
std::vector<std::string> elements_of(std::string_view xml, std::string_view name);

}  // namespace gfs::sim::guarantees
