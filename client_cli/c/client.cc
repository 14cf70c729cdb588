// Creating and closing clients.
#include <sys/eventfd.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

#include "base/log.h"
#include "base/runtime/unique_fd.h"
#include "base/trace/span.h"
#include "bus/address.h"
#include "bus/zmq/zmq_context.h"
#include "client_cli/c/core.h"

using namespace gfs;  // the C API is in the global namespace
using c::note;
using client::Filesystem;

namespace {

Result<client::Settings> settings_of(const char* masters, const gfs_options* given) {
  const auto variable = [](const char* name) {
    const char* value = std::getenv(name);
    return std::string(value == nullptr ? "" : value);
  };
  gfs_options options{};
  if (Result<> known = c::copy_options(given, &options, sizeof options); !known) return fail(std::move(known));
  client::Settings settings;
  const std::string typed = masters != nullptr ? masters : variable("GFS_MASTER");
  const Result<std::vector<bus::Address>> found = bus::master_addresses(typed);
  if (!found) return fail(Error(found.error()));
  settings.master = fmt::format("{}", fmt::join(*found, ","));
  std::string key = options.key != nullptr ? options.key : variable("GFS_KEY");
  Result<std::string> used = client::use_key(settings, std::move(key));
  if (!used) return fail(std::move(used));
  if (settings.master.empty())
    return fail(Code::invalid_argument, "no cluster was given: its masters, GFS_MASTER, or a key");
  Result<std::vector<bus::Address>> shadows = bus::master_addresses(options.shadows == nullptr ? "" : options.shadows);
  if (!shadows) return fail(std::move(shadows));
  settings.shadows = std::move(*shadows);
  settings.stale_ok = !settings.shadows.empty();
  if (options.timeout_ms > 0) settings.deadline = std::chrono::milliseconds(options.timeout_ms);
  settings.call_deadline = std::min(settings.call_deadline, settings.deadline);
  Result<trace::Settings> traces = trace::settings_from_environment();
  if (!traces) return fail(std::move(traces));
  settings.trace = std::move(*traces);
  const Result<bool> metered = client::metered_from_environment();
  if (!metered) return fail(Error(metered.error()));
  settings.metered = *metered;
  return settings;
}

// The number of file descriptors that a client needs to start. The event loop and ZeroMQ would abort the process
// without them. A later shortage is reported as an ordinary error.
constexpr std::size_t kDescriptors = 16;

Result<> check_descriptors() {
  std::vector<UniqueFd> tried;
  while (tried.size() < kDescriptors) {
    if (!tried.emplace_back(::eventfd(0, EFD_CLOEXEC)))
      return fail(Code::overloaded, "a client needs {} file descriptors, and this process has only {} left: {}",
                  kDescriptors, tried.size() - 1, std::strerror(errno));
  }
  return {};
}

// ZeroMQ starts its threads with the first socket. Trigger that now, while descriptors are known to be available.
Task<> start_bus() {
  const zmq::socket_t first(bus::shared_context(), zmq::socket_type::pair);
  co_return;
}

}  // namespace

const char* gfs_version(void) { return GFS_VERSION; }

gfs_client* gfs_connect(const char* masters, const gfs_options* options) {
  return c::guarded([&]() -> gfs_client* {
    log::set_level(log::Level::off);  // a library must not write to the application's terminal
    Result<client::Settings> settings = settings_of(masters, options);
    if (!settings) {
      note(std::move(settings).error());
      return nullptr;
    }
    if (Result<> room = check_descriptors(); !room) {
      note(std::move(room).error());
      return nullptr;
    }
    auto client = std::make_unique<gfs_client>(c::make_core(std::move(*settings)));
    const int started = c::result_of(client->core, [](Filesystem&) { return start_bus(); });
    return started == 0 ? client.release() : nullptr;
  });
}

void gfs_disconnect(gfs_client* client) { delete client; }

std::int64_t gfs_metrics(gfs_client* client, char* into, std::size_t size) {
  return c::guarded([&]() -> std::int64_t {
    Result<std::string> text = client->core->run<std::string>(
        [](Filesystem& filesystem) -> Task<std::string> { co_return filesystem.metrics(); });
    if (!text) return note(std::move(text).error());
    if (into != nullptr && size > 0) into[text->copy(into, size - 1)] = '\0';
    return std::ssize(*text);
  });
}
