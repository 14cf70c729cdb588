#include "client_cli/s3/server/options.h"

#include <fmt/ranges.h>

#include <CLI/CLI.hpp>
#include <filesystem>
#include <iostream>

#include "base/home.h"
#include "base/runtime/daemon.h"
#include "base/secrets.h"
#include "base/units.h"
#include "bus/address.h"
#include "bus/host_address.h"
#include "client_cli/s3/protocol/names.h"

namespace gfs::s3 {

namespace {

struct Typed {
  std::string listen = "127.0.0.1:7590", page, master, key;
  bool insecure = false;
};

std::string or_variable(const std::string& typed, const char* name) {
  const char* value = std::getenv(name);
  return typed.empty() && value != nullptr ? value : typed;
}

Result<> find_cluster(const Typed& typed, client::Settings& settings) {
  Result<std::vector<bus::Address>> masters = bus::master_addresses(or_variable(typed.master, "GFS_MASTER"));
  if (!masters) return fail(std::move(masters));
  settings.master = fmt::format("{}", fmt::join(*masters, ","));
  if (const std::string text = or_variable({}, "GFS_TIMEOUT"); !text.empty()) {
    const bool has_unit = text.find_first_not_of("0123456789.") != std::string::npos;
    const Result<Duration> timeout = parse_duration(has_unit ? text : text + "s");
    if (!timeout || *timeout < 1ms || *timeout > 24h)
      return fail(Code::invalid_argument, "GFS_TIMEOUT must be a time from 1ms to 24h");
    settings.deadline = *timeout;
  }
  Result<bool> metered = client::metered_from_environment();
  if (!metered) return fail(std::move(metered));
  settings.metered = *metered;
  if (Result<std::string> key = client::use_key(settings, or_variable(typed.key, "GFS_KEY")); !key)
    return fail(std::move(key));
  if (settings.master.empty())
    return fail(Code::invalid_argument, "no cluster was given: use --master, --key or --local");
  return {};
}

// Beyond loopback, the page always uses HTTPS, because its users send their secrets.
Result<> complete_page(const Typed& typed, Options& options) {
  const std::optional<bus::ListenPort> page = bus::parse_host_port(typed.page);
  if (!page || page->host.empty()) return fail(Code::invalid_argument, "--page must be HOST:PORT");
  if (page->port != 0 && page->port == options.listen.port)
    return fail(Code::invalid_argument, "--page needs another port than --listen");
  options.page = *page;
  options.page_certificate = options.certificate;
  if (!options.certificate.empty() || bus::is_loopback(page->host)) return {};
  if (state_directory().empty())
    return fail(Code::invalid_argument, "HOME is not set: name the page's certificate with --certificate");
  options.page_certificate = state_directory() + "/gfs/page.pem";
  std::error_code ignored;  // writing the certificate reports it
  std::filesystem::create_directories(state_directory() + "/gfs", ignored);
  return {};
}

Result<> complete_options(const Typed& typed, Options& options) {
  for (std::string* path : {&options.local, &options.secret, &options.certificate}) {
    if (Result<> expanded = expand_home(*path); !expanded) return expanded;
  }
  std::string& root = options.gateway.root;
  if (root != "/" && (!root.starts_with('/') || !check_key(root.substr(1))))
    return fail(Code::invalid_argument, "--root must be an absolute path in the cluster, without '.' or '..'");
  if (root != "/") root = without_slash(root);
  const std::optional<bus::ListenPort> listen = bus::parse_host_port(typed.listen);
  if (!listen) return fail(Code::invalid_argument, "--listen must be HOST:PORT");
  options.listen = *listen;
  if (Result<> valid = typed.page.empty() ? Result<>() : complete_page(typed, options); !valid) return valid;
  if (Result<> found = options.local.empty() ? find_cluster(typed, options.client) : Result<>(); !found) return found;
  const bool is_local = bus::is_loopback(listen->host) && (typed.page.empty() || bus::is_loopback(options.page.host));
  if (!options.client.keys && !typed.insecure && !is_local)
    return fail(Code::refused,
                "without a key of the cluster, the gateway listens only on loopback; --insecure overrides this");
  const std::string usual = client::AccessKeys::default_path();
  std::error_code unknown;
  if (options.secret.empty() && (options.client.keys || std::filesystem::exists(usual, unknown)))
    options.secret = usual;
  if (options.secret.empty() && options.client.keys)
    return fail(Code::invalid_argument, "HOME is not set: name the secret file with --secret");
  options.gateway.local_hosts_only = options.secret.empty() && !typed.insecure;
  return {};
}

}  // namespace

std::expected<Options, int> parse_options(int count, char** arguments) {
  CLI::App app{"Serves a directory of a gfs cluster over the S3 protocol.", std::string(kProgram)};
  app.set_version_flag("--version", "gfs-s3 " GFS_VERSION);
  Options options;
  Typed typed;
  app.add_option("--root", options.gateway.root, "directory of the cluster that holds the buckets (default /s3)");
  app.add_option("--listen", typed.listen, "address for S3 clients: HOST:PORT (default 127.0.0.1:7590)");
  app.add_option("--page", typed.page, "also serve a web page for the files at this address: HOST:PORT");
  app.add_option("--secret", options.secret, "secret file of `gfs-cli s3 key add` (default ~/.config/gfs/s3.secret)");
  CLI::Option* local = app.add_option("--local", options.local, "run a cluster in this local directory");
  app.add_option("--master", typed.master, "addresses of the masters, separated by commas (default $GFS_MASTER)")
      ->excludes(local);
  app.add_option("--key", typed.key, "the gateway's own key file (default $GFS_KEY, or ~/.config/gfs/key)")
      ->excludes(local);
  app.add_option("--certificate", options.certificate,
                 "serve HTTPS with the certificate and key in this PEM file; a missing file is created, self-signed");
  app.add_option("--domain", options.gateway.domain, "also address buckets by host name, as BUCKET.DOMAIN");
  app.add_option("--cors", options.gateway.origins, "allow web pages of this origin; may be repeated")
      ->allow_extra_args(false);
  app.add_flag("--insecure", typed.insecure, "listen on the network although the cluster has no keys");
  try {
    app.parse(count, arguments);
  } catch (const CLI::ParseError& error) {
    std::ostringstream errors;
    const int status = app.exit(error, std::cout, errors);
    std::cerr << hide_secrets(errors.str());
    return std::unexpected(status == 0 ? 0 : 2);
  }
  if (const Result<> valid = complete_options(typed, options); !valid)
    return std::unexpected(complain(kProgram, "cannot start with these options", valid.error(), "see `gfs-s3 --help`"));
  return options;
}

}  // namespace gfs::s3
