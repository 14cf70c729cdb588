#include "client_cli/cli/commands/delivery/delivery_options.h"

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <memory>

#include "base/units.h"
#include "client_cli/client/cluster/retry_policy.h"
#include "client_cli/transfer/paths.h"

namespace gfs::cli {

namespace {

constexpr Duration kReceiverTimeout = 30s;
constexpr std::size_t kSecretMax = 16 * KiB;
constexpr std::size_t kAuthoritiesChecked = 1 * MiB;

// The error does not name the file, because a user may have typed the secret in place of its name.
Result<std::string> read_file_start(std::string_view option, const std::string& path, std::size_t size) {
  const std::unique_ptr<std::FILE, int (*)(std::FILE*)> file(std::fopen(path.c_str(), "re"), std::fclose);
  std::string text(size, '\0');
  if (file) text.resize(std::fread(text.data(), 1, size, file.get()));
  if (!file || std::ferror(file.get()) != 0)
    return fail(Code::invalid_argument, "--{}: the file cannot be read: {}", option, std::strerror(errno));
  return text;
}

Result<std::string> read_secret_line(std::string_view option, const std::string& path) {
  Result<std::string> text = read_file_start(option, path, kSecretMax + 1);
  if (!text) return text;
  const bool is_too_long = text->size() > kSecretMax;
  text->resize(text->find_last_not_of("\r\n") + 1);
  if (is_too_long || text->empty() || std::ranges::any_of(*text, [](unsigned char one) { return one < ' '; }))
    return fail(Code::invalid_argument, "--{}: the file must contain one line of at most {} bytes", option, kSecretMax);
  return text;
}

Result<> add_secret(const std::string& path, Receiver& receiver) {
  ReceiverAddress& address = receiver.address;
  if (!address.password.empty()) return fail(Code::invalid_argument, "--to-secret: the URL already has a password");
  if (address.is_mqtt() && address.user.empty())
    return fail(Code::invalid_argument, "--to-secret: the URL must name the user, as in mqtt://USER@HOST/gfs");
  Result<std::string> secret = read_secret_line("to-secret", path);
  if (!secret) return fail(std::move(secret));
  (address.user.empty() ? receiver.token : address.password) = *std::move(secret);
  return {};
}

Result<> add_authorities(const std::string& path, Receiver& receiver) {
  if (!receiver.address.uses_tls()) return fail(Code::invalid_argument, "--to-ca: only with https:// or mqtts://");
  Result<std::string> text = read_file_start("to-ca", path, kAuthoritiesChecked);
  if (!text) return fail(std::move(text));
  if (!text->contains("CERTIFICATE-----"))
    return fail(Code::invalid_argument, "--to-ca: the file contains no certificate in the PEM format");
  receiver.authorities = path;
  return {};
}

Result<Receiver> read_receiver(const Arguments& arguments) {
  Result<std::string> url = arguments.value("to");
  if (url->starts_with('@')) url = read_secret_line("to", url->substr(1));
  if (!url) return fail(std::move(url));
  Result<ReceiverAddress> address = ReceiverAddress::parse(*url);
  if (!address) return fail(Code::invalid_argument, "--to: {}", address.error().message);
  Receiver receiver{*std::move(address)};
  Result<> valid;
  if (arguments.has("to-secret")) valid = add_secret(arguments.value("to-secret"), receiver);
  if (valid && arguments.has("to-ca")) valid = add_authorities(arguments.value("to-ca"), receiver);
  if (!valid) return fail(std::move(valid));
  return receiver;
}

// An empty command beside --to is no command, because the units of the services always pass --exec.
Result<> check_target_options(const Arguments& arguments) {
  const bool has_command = !arguments.value("exec").empty(), has_receiver = arguments.has("to");
  if (has_command && has_receiver) return fail(Code::invalid_argument, "--to: not with --exec");
  if (arguments.has("exec") && !has_command && !has_receiver) return fail(Code::invalid_argument, "--exec: no command");
  for (const std::string_view one : {"tries", "dead", "job-timeout"}) {
    if (arguments.has(one) && !has_command && !has_receiver)
      return fail(Code::invalid_argument, "--{}: only with --exec or --to", one);
  }
  for (const std::string_view one : {"to-secret", "to-ca"}) {
    if (arguments.has(one) && !has_receiver) return fail(Code::invalid_argument, "--{}: only with --to", one);
  }
  return {};
}

Result<> read_retries(const Session& session, const Arguments& arguments, client::RetryRules& retries) {
  if (arguments.has("tries") && !arguments.has("dead"))
    return fail(Code::invalid_argument, "--tries: --dead must say where records go that failed too often");
  if (!arguments.has("dead")) return {};
  Result<std::string> dead = session.path(arguments.value("dead"));
  if (!dead) return fail(std::move(dead));
  retries.dead_letter = *dead;
  Result<std::uint64_t> tries = arguments.number("tries", client::RetryRules::kDefaultTries, 1, 1'000'000);
  if (!tries) return fail(std::move(tries));
  retries.max_tries = static_cast<std::uint32_t>(*tries);
  return {};
}

Task<> probe_dead_letter(Filesystem& filesystem, std::string path) {
  Result<FileInfo> found = co_await filesystem.stat_at_master(co_await filesystem.real_path(path, true)).outcome();
  if (found && found->type == FileType::directory) co_await fail(Code::is_a_directory, "{} is a directory", path);
  if (!found && found.error().code == Code::not_found)
    found = co_await filesystem.stat_at_master(transfer::parent_of(path)).outcome();
  if (!found) co_await fail(std::move(found));
}

}  // namespace

Task<> warn_of_dead_letter_file(Session& session, Filesystem& filesystem, std::string path) {
  const Result<> usable = co_await probe_dead_letter(filesystem, std::move(path)).outcome();
  if (!usable && client::master_may_recover(usable.error().code)) co_await fail(Error(usable.error()));
  if (!usable) session.warn("--dead cannot be written: " + usable.error().message);
}

Result<DeliveryOptions> delivery_options(const Session& session, const Arguments& arguments) {
  if (Result<> valid = check_target_options(arguments); !valid) return fail(std::move(valid));
  DeliveryOptions options;
  options.command = arguments.value("exec");
  if (Result<> valid = read_retries(session, arguments, options.retries); !valid) return fail(std::move(valid));
  if (arguments.has("to")) {
    Result<Receiver> receiver = read_receiver(arguments);
    if (!receiver) return fail(std::move(receiver));
    options.receiver = *std::move(receiver);
    options.timeout = kReceiverTimeout;
  }
  if (!arguments.has("job-timeout")) return options;
  const Result<Duration> timeout = parse_duration(arguments.value("job-timeout"));
  if (!timeout || *timeout < 1ms)
    return fail(Code::invalid_argument, "--job-timeout: must be a time such as 30s or 2h");
  options.timeout = *timeout;
  return options;
}

}  // namespace gfs::cli
