#include "client_cli/cli/session/session.h"

#include <algorithm>
#include <filesystem>
#include <vector>

#include "base/home.h"
#include "base/log_file.h"
#include "base/runtime/signals_blocked.h"
#include "base/secrets.h"
#include "base/text.h"
#include "base/units.h"
#include "bus/address.h"
#include "bus/security/key_file.h"
#include "bus/security/keyring.h"
#include "client_cli/cli/output/progress.h"
#include "client_cli/cli/session/error_text.h"
#include "client_cli/cli/session/exit_code.h"
#include "client_cli/cli/session/failed_attempts.h"
#include "client_cli/client/whole/version_reader.h"

namespace gfs::cli {

namespace {

constexpr std::size_t kPathMax = 4096;
constexpr std::size_t kComponentMax = 255;
constexpr Duration kSilence = 1s;  // of the master, before people are told
constexpr Duration kNamesTime = 500ms;

struct Nodes {
  std::vector<bus::ServerInfo> servers;
  std::vector<bus::ListMasters::Master> masters;
};

Task<Nodes> list_nodes(Filesystem& filesystem) {
  Nodes nodes;
  nodes.servers = co_await filesystem.servers();
  bus::ListMasters::Reply group = co_await filesystem.masters();
  nodes.masters = std::move(group.masters);
  co_return nodes;
}

}  // namespace

Session::Session(GlobalOptions options, Streams streams)
    : options_(std::move(options)), out_(streams, options_.json, options_.quiet, options_.color) {}

Session::~Session() {
  if (!blocking_) return;
  (void)blocking_->run<void>([](Filesystem& filesystem) {
    Executor& on = filesystem.executor();
    return with_deadline<void>(on, on.now() + 250ms, "ending reads", client::wait_for_released_holds(filesystem));
  });
}

void Session::use_demo(std::shared_ptr<DemoCluster> demo, std::string key) {
  demo_ = std::move(demo);
  options_.key = std::move(key);
  options_.master.clear();
  options_.shadows.clear();
}

Result<> Session::connect() {
  if (blocking_) return {};
  Result<trace::Settings> traces = trace::settings_from_environment();
  if (!traces) return fail(std::move(traces));
  const SignalsBlocked blocked({SIGINT, SIGTERM, SIGHUP, SIGALRM});  // only the program's first thread gets these
  bus::Address address = options_.master;
  if (!options_.local.empty()) {
    // The terminal is for answers. The program may change its directory later.
    std::error_code unknown;
    log::write_to(std::filesystem::absolute(options_.local, unknown) / "servers.log");
    Result<std::unique_ptr<embedded::SharedCluster>> cluster = embedded::SharedCluster::open(options_.local);
    if (!cluster) return fail(std::move(cluster));
    cluster_ = std::move(*cluster);
    address = cluster_->master();
  }
  client::Settings settings;
  settings.master = address;
  if (options_.local.empty()) {
    Result<std::string> key = client::use_key(settings, options_.key);
    if (!key) return fail(std::move(key));
    key_path_ = std::move(*key);
  }
  if (settings.master.empty())
    return fail(Code::invalid_argument,
                "no cluster was given: --master ADDR, --local DIR, GFS_MASTER, or a key (join)");
  masters_ = bus::master_addresses(settings.master).value_or(std::vector{settings.master});
  if (settings.keys && out_.errors_to_terminal() && !state_directory().empty()) {
    names_path_ = fmt::format("{}/gfs-cli/{}.names", state_directory(), settings.keys->cluster());
    names_ = MachineNames::load(names_path_);
  }
  settings.trace = std::move(*traces);
  settings.shadows = options_.shadows;
  settings.stale_ok = options_.stale_ok;
  const Result<bool> metered = client::metered_from_environment();
  if (!metered) return fail(Error(metered.error()));
  settings.metered = *metered;
  settings.deadline = options_.timeout;
  settings.call_deadline = std::min<Duration>(settings.call_deadline, options_.timeout);
  blocking_ = std::make_unique<client::Blocking>(std::move(settings));
  return {};
}

trace::Ref Session::root() {
  if (traces() && !root_) root_ = trace::Span::inspected(traced_verb_);
  return root_.ref();
}

std::string Session::own_key_path() { return client::own_key_path(); }

Result<> Session::run_work(Work work, bool interruptible) {
  Result<> connected = connect();
  if (!connected) return connected;
  if (interruptible && interrupted()) return fail(Code::cancelled, "interrupted");
  return blocking_->run<void>([this, work = std::move(work), interruptible](Filesystem& filesystem) {
    const trace::Scope scope(root());
    return interruptible ? until_interrupted(*this, work, filesystem) : work(filesystem);
  });
}

Task<> Session::until_interrupted(Session& session, Work work, Filesystem& filesystem) {
  co_await first_of(work(filesystem), interruption(session, filesystem));
}

Task<> Session::interruption(Session& session, Filesystem& filesystem) {
  Executor& executor = session.executor();
  Output& out = session.out();
  const Instant begun = executor.now();
  while (!interrupted()) {
    if (session.ends_when_unread_) co_await out.check_reader();
    session.waited_ = std::min(executor.now() - begun, session.options_.timeout);
    const bool silent = filesystem.master_silent() && executor.now() - begun >= kSilence;
    if (silent && out.errors_to_terminal() && !std::exchange(session.told_silence_, true)) {
      std::vector<std::string> masters;
      masters.reserve(session.masters_.size());
      for (const std::string& address : session.masters_) masters.push_back(session.names_.of(address));
      std::ranges::sort(masters);
      out.note(escape_for_terminal(fmt::format("waiting for a master ({}) for up to {} ...", fmt::join(masters, ", "),
                                               format_duration(session.options_.timeout))));
    }
    co_await executor.sleep(20ms);
  }
  co_await fail(Code::cancelled, "interrupted");
}

Result<std::string> Session::path(std::string_view text) const {
  auto refuse = [&](std::string_view rule) {
    return fail(Code::invalid_argument, "{}: {}", escape_for_terminal(text.substr(0, 300)), rule);
  };
  if (text.empty()) return refuse("\"\" is not a path: a path begins with a slash");
  if (text.find('\0') != std::string_view::npos) return refuse("a path must not contain a NUL byte");
  bool relative = text[0] != '/';
  if (relative && !in_shell_) return refuse("a path must begin with a slash");
  std::string whole = relative ? directory_ + "/" + std::string(text) : std::string(text);
  std::vector<std::string_view> parts;
  for (const std::string_view part : split_at(whole, '/')) {
    if (part.empty()) continue;
    bool dots = part == "." || part == "..";
    if (dots && !in_shell_) return refuse("a path must not have . or .. in it");
    if (part.size() > kComponentMax) return refuse("a name is at most 255 bytes long");
    if (part == ".." && !parts.empty()) parts.pop_back();
    if (!dots) parts.push_back(part);
  }
  std::string path;
  for (std::string_view part : parts) path += "/" + std::string(part);
  if (path.empty()) path = "/";
  if (path.size() > kPathMax) return refuse("a path is at most 4096 bytes long");
  return path;
}

void Session::enter_shell(bool interactive) {
  in_shell_ = true;
  interactive_ = interactive;
  ignore_second_interrupt(interactive);
}

std::string Session::master() const {
  if (cluster_) return cluster_->master();
  return options_.master;
}

std::string Session::label() const {
  if (!options_.local.empty()) return "local";
  if (demo_) return "demo";
  const bool chosen = !options_.master.empty() && masters_.size() == 1;
  const std::string label = chosen ? bus::after_scheme(options_.master)
                                   : names_.of(leader_.empty() && !masters_.empty() ? masters_.front() : leader_);
  return escape_for_terminal(stale_ ? label + " (shadow)" : label);
}

void Session::learn_names() {
  // A shadow's answer would count as stale data of the command.
  if (!blocking_ || cluster_ || options_.stale_ok || interrupted() || std::exchange(asked_names_, true)) return;
  auto ask = [this](Filesystem& filesystem) {
    Executor& on = executor();
    return with_deadline<Nodes>(on, on.now() + kNamesTime, "listing the machines", list_nodes(filesystem));
  };
  const Result<Nodes> nodes = blocking_->run<Nodes>(ask);
  if (!nodes) return;
  names_ = {};
  for (const bus::ServerInfo& server : nodes->servers) {
    names_.add(server.server.text(), server.name);
    if (std::ranges::count(nodes->servers, server.address, &bus::ServerInfo::address) == 1)
      names_.add(server.address, server.name);
  }
  for (const bus::ListMasters::Master& master : nodes->masters) {
    names_.add(master.address, master.machine);
    if (master.role == "leader") leader_ = master.address;
  }
  if (!names_path_.empty()) names_.save(names_path_);
}

void Session::begin_command(bool takes_request) {
  takes_request_ = takes_request;
  ends_when_unread_ = told_silence_ = asked_names_ = false;
  out_.begin_command();
  request_before_.reset();
  if (blocking_) request_before_ = request();
}

std::optional<RequestId> Session::request() {
  if (!blocking_) return std::nullopt;
  auto ask = [](Filesystem& filesystem) -> Task<RequestId> { co_return filesystem.last_request(); };
  Result<RequestId> last = blocking_->run<RequestId>(ask);
  if (!last || last->sequence == 0 || (request_before_ && *last == *request_before_)) return std::nullopt;
  return *last;
}

int Session::report(std::string_view verb, const Error& error, std::string advice) {
  ErrorContext context{verb, options_.local.empty() ? options_.master : "local " + options_.local, {}};
  context.script = script_.script;
  context.line = script_.line;
  context.advice = std::move(advice);
  if (outcome_of(error.code) == Outcome::may_have_happened || exit_code(error.code) == kUnavailable) {
    context.request = request();
    context.repeatable = takes_request_ && !verb.empty();
    if (context.request) keep_client();
  }
  if (out_.json()) {
    out_.error(json_text(error_json(error, context)));
  } else {
    if (out_.errors_to_terminal()) {
      const bool names_nodes = !error.why.empty() && error.why.front().server != kThisMachine;
      if (names_nodes && outage_of(error) == Outage::none) learn_names();
      context.names = &names_;
      context.waited = waited_;
    }
    std::string text = error_text(error, context);
    std::size_t first = text.find('\n');
    out_.error(out_.colored_error(Output::Color::bad, text.substr(0, first)) + text.substr(first));
  }
  return exit_code(error.code);
}

void Session::leave() {
  if (!names_path_.empty() && !told_silence_ && MachineNames::is_outdated(names_path_)) learn_names();
  if (!blocking_ || keep_client_ || interrupted()) return;
  auto close = [this](Filesystem& filesystem) {
    Executor& on = executor();
    // This is enough for the request to leave the process. Its reply does not matter.
    return with_deadline<void>(on, on.now() + 5ms, "closing this client", filesystem.close_client());
  };
  (void)blocking_->run<void>(close);  // if this fails, the master forgets the client by itself later
}

void Session::report_staleness() {
  stale_ = false;
  if (!blocking_ || !options_.stale_ok) return;
  using Found = std::optional<client::Staleness>;
  auto ask = [](Filesystem& filesystem) -> Task<Found> { co_return filesystem.take_staleness(); };
  Result<Found> found = blocking_->run<Found>(ask);
  if (!found || !*found) return;
  stale_ = true;
  if (out_.json()) return;
  out_.note(
      fmt::format("read from the shadow {}: this data may be {} ms old", (*found)->shadow, to_ms((*found)->behind)));
}

std::unique_ptr<ProgressSink> Session::begin_progress(const std::string& label) {
  return std::make_unique<Progress>(out_, label, 0, 0);
}

void Session::warn(std::string_view text) {
  out_.error(out_.colored_error(Output::Color::warning, "warning: " + hide_secrets(escape_for_terminal(text))));
}

}  // namespace gfs::cli
