#include "master/start_check.h"

#include <cstdio>
#include <filesystem>
#include <fstream>

#include "bus/security/key_file.h"
#include "bus/start_checks.h"
#include "master/log/recovery/identity.h"

namespace gfs::master {

namespace {

Result<> check_identity_file(const std::string& directory, const std::string& name) {
  std::ifstream file(directory + "/" + name, std::ios::binary);
  if (!file) return {};  // only the daemon's user may be able to read it
  std::string bytes(4096, '\0');
  file.read(bytes.data(), std::ssize(bytes));
  bytes.resize(static_cast<std::size_t>(file.gcount()));
  Result<Identity> identity = decode_identity(Bytes::of(std::move(bytes)));
  return identity ? Result<>() : fail(identity.error().code, "{}/{}", directory, identity.error().message);
}

Result<> check_master_directory(const Options& options) {
  const bool creates = options.format || !options.restore.empty();
  std::error_code failed;
  if (is_master_directory(options.data, failed)) {
    if (creates)
      return fail(Code::refused,
                  "the directory {} is formatted already; start without --format and --restore, or choose an empty one",
                  options.data);
    Result<> valid = check_identity_file(options.data, "identity");
    const bool has_copy = std::filesystem::exists(options.data + "/identity.copy", failed);
    if (valid || valid.error().code != Code::corrupt || !has_copy) return valid;
    return check_identity_file(options.data, "identity.copy");
  }
  if (failed) return {};
  std::string foreign;
  for (std::filesystem::directory_iterator at(options.data, failed), end; !failed && at != end; at.increment(failed)) {
    const std::string name = at->path().filename().string();
    if (!is_allowed_in_new_directory(name)) foreign = name;
  }
  if (creates && !foreign.empty())
    return fail(Code::refused, "the directory {} is not empty: {} is in it; choose an empty one with --data",
                options.data, foreign);
  if (creates || !options.join.empty()) return {};
  if (!foreign.empty()) return fail(Code::not_formatted, "{} is not the data directory of a master", options.data);
  fmt::print(stderr, "warning: {} is missing or empty; the master needs its disk, --format or --join\n", options.data);
  return {};
}

}  // namespace

bool is_master_directory(const std::string& directory, std::error_code& failed) {
  return std::filesystem::exists(directory + "/identity", failed) ||
         (!failed && std::filesystem::exists(directory + "/identity.copy", failed));
}

Result<> check_start(const Options& options) {
  if (options.data.empty()) {  // a shadow that keeps nothing
    if (options.key.empty()) return {};
    Result<bus::KeyFile> key = bus::KeyFile::load(options.key);
    return key ? Result<>() : fail(std::move(key));
  }
  Result<> checked = bus::check_data_directory(options.data);
  if (checked && options.follow.empty()) checked = check_master_directory(options);
  if (!checked) return checked;
  return bus::check_node_key(options.data, bus::Token::looks_like_one(options.join) ? options.join : "", bus::kMaster);
}

}  // namespace gfs::master
