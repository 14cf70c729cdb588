#include "bus/security/key_file.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sodium.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cctype>
#include <cerrno>
#include <charconv>
#include <cstring>
#include <filesystem>

#include "base/config.h"
#include "base/runtime/unique_fd.h"
#include "base/secrets.h"

namespace gfs::bus {

namespace {

constexpr std::size_t kFileMax = 64 << 10;
constexpr std::size_t kMastersMax = 64;
constexpr std::string_view kVersionLine = "\n# masters_version = ";
constexpr std::string_view kTokenLine = "\n# used_token = ";
constexpr std::string_view kMachineLine = "\n# of_machine = true";

constexpr std::string_view kCheckOption = "check --key and GFS_KEY";
constexpr std::string_view kUseToken = "exchange it for a key with `gfs-cli join TOKEN`";
constexpr std::string_view kCheckMode = "check the owner and mode of the file and its directories (`ls -l`)";

// Checks the open descriptor, because the path may refer to a different file by now.
Result<> check_private(int file, const std::string& path) {
  struct stat status{};
  if (::fstat(file, &status) != 0) return fail(Code::io_error, "{}: {}", path, std::strerror(errno));
  if (!S_ISREG(status.st_mode))
    return with_advice(kCheckOption, fail(Code::refused, "the key {} is not a regular file", path));
  if (status.st_uid != ::geteuid() && status.st_uid != 0)
    return with_cause(Cause::key_of_other_user, fail(Code::refused, "the key {} belongs to another user", path));
  if ((status.st_mode & 077) != 0)
    return with_advice(kKeyExposedAdvice,
                       fail(Code::refused, "other users can read the key {}; run `chmod 600 {}`", path, path));
  return {};
}

// A bare secret, or a key file that a CI system has encoded.
bool is_base64(std::string_view text) {
  constexpr std::size_t kSecretSize = 43;
  const auto fits = [](unsigned char c) { return std::isalnum(c) != 0 || std::strchr("-_+/=\r\n", c) != nullptr; };
  const auto has = [text](int (*is)(int)) {
    return std::ranges::any_of(text, [is](unsigned char c) { return is(c); });
  };
  return text.size() >= kSecretSize && !text.starts_with('/') && std::ranges::all_of(text, fits) && has(::isupper);
}

std::unexpected<Error> open_error(const std::string& path, int number) {
  if (Token::looks_like_one(path))
    return with_advice(kUseToken,
                       fail(Code::invalid_argument, "a token was given where the path of a key file is expected"));
  if (has_secret(path) || is_base64(path)) {
    return with_advice(
        "save the key in a file with mode 600, and set GFS_KEY or --key to its path",
        fail(Code::invalid_argument, "the key itself was given where the path of a key file is expected"));
  }
  // The file may be on a disk that is not mounted, so this must not look like a node without a key.
  std::error_code unknown;
  if (number == ENOENT && std::filesystem::is_symlink(path, unknown))
    return with_advice(kCheckOption,
                       fail(Code::refused, "the key {} is a symbolic link to a file that does not exist", path));
  if (struct stat status{}; number == EACCES && ::stat(path.c_str(), &status) == 0 && status.st_uid != ::geteuid())
    return with_cause(Cause::key_of_other_user,
                      fail(Code::io_error, "cannot read the key {}: it belongs to another user", path));
  const bool is_missing = number == ENOENT;
  return with_advice(
      is_missing ? "check --key and GFS_KEY, or create a key with `gfs-cli join TOKEN`" : kCheckMode,
      fail(is_missing ? Code::not_found : Code::io_error, "cannot read the key {}: {}", path, std::strerror(number)));
}

// A link to a key file survives when the key is replaced. Other links are not followed, so that no other file can be
// overwritten through them.
std::string resolve_key_link(const std::string& path) {
  struct stat link{};
  const bool trusted =
      ::lstat(path.c_str(), &link) == 0 && S_ISLNK(link.st_mode) && (link.st_uid == ::geteuid() || link.st_uid == 0);
  if (!trusted || !KeyFile::load(path)) return path;
  std::error_code failed;
  const std::filesystem::path target = std::filesystem::canonical(path, failed);
  return failed ? path : target.string();
}

std::string in_quotes(std::string_view text) {
  std::string out = "\"";
  for (char c : text) {
    if (c == '"' || c == '\\') out += '\\';
    out += c;
  }
  return out + "\"";
}

Result<KnownMaster> master_from(const std::string& text, const std::string& name) {
  const std::size_t blank = text.rfind(' ');
  const std::size_t begin = blank == std::string::npos ? 0 : blank + 1;
  Result<PublicKey> key = PublicKey::parse(std::string_view(text).substr(begin));
  if (!key || begin < 2) return fail(Code::malformed, "{}: masters: expected an address, a space and a key", name);
  return KnownMaster{text.substr(0, begin - 1), *key};
}

Result<> write_all(int file, std::string_view text, const std::string& path) {
  while (!text.empty()) {
    const ssize_t written = ::write(file, text.data(), text.size());
    if (written < 0 && errno == EINTR) continue;
    if (written <= 0) return fail(Code::io_error, "cannot write {}: {}", path, std::strerror(errno));
    text.remove_prefix(static_cast<std::size_t>(written));
  }
  if (::fsync(file) != 0) return fail(Code::io_error, "cannot write {}: {}", path, std::strerror(errno));
  return {};
}

}  // namespace

Result<std::string> read_private_file(const std::string& path) {
  const UniqueFd file(::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
  if (file.get() < 0) return open_error(path, errno);
  Result<> checked = check_private(file.get(), path);
  if (!checked) return fail(std::move(checked));
  std::string text(kFileMax + 1, '\0');
  std::size_t size = 0;
  while (size < text.size()) {
    const ssize_t got = ::read(file.get(), text.data() + size, text.size() - size);
    if (got < 0 && errno == EINTR) continue;
    if (got < 0)
      return with_advice(kCheckMode, fail(Code::io_error, "cannot read the key {}: {}", path, std::strerror(errno)));
    if (got == 0) break;
    size += static_cast<std::size_t>(got);
  }
  if (size > kFileMax) return fail(Code::malformed, "{} is too large for a key", path);
  text.resize(size);
  return text;
}

std::string_view advice_on_key(const Error& error, std::string_view otherwise) {
  if (error.cause != Cause::key_of_other_user) return otherwise;
  return "if this daemon has been run as root, give its directory back to its user, as with `chown -R gfs:gfs DIR`";
}

Result<KeyFile> KeyFile::load(const std::string& path) {
  Result<std::string> text = read_private_file(path);
  if (!text) return fail(std::move(text));
  Result<KeyFile> parsed = parse(*text, path);
  sodium_memzero(text->data(), text->size());
  return parsed;
}

Result<> KeyFile::save(const std::string& given) const {
  std::string content = text();
  Result<> written = write_private_file(resolve_key_link(given), content, true);
  sodium_memzero(content.data(), content.size());
  return written;
}

Result<> write_private_file(const std::string& path, std::string_view content, bool replace) {
  const std::filesystem::path folder = std::filesystem::path(path).parent_path();
  std::error_code error;
  if (!folder.empty() && !std::filesystem::exists(folder, error)) {
    std::filesystem::create_directories(folder, error);
    if (!error) std::filesystem::permissions(folder, std::filesystem::perms::owner_all, error);
    if (error) return fail(Code::read_only, "cannot create {}: {}", folder.string(), error.message());
  }
  const std::string temporary = replace ? path + ".tmp" : fmt::format("{}.{}.tmp", path, ::getpid());
  ::unlink(temporary.c_str());
  Result<> written;
  {
    const UniqueFd file(
        ::open(temporary.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, S_IRUSR | S_IWUSR));
    if (file.get() < 0) return fail(Code::read_only, "cannot write {}: {}", temporary, std::strerror(errno));
    written = write_all(file.get(), content, temporary);
  }
  if (written && (replace ? ::rename : ::link)(temporary.c_str(), path.c_str()) != 0)
    written = fail(errno == EEXIST ? Code::already_exists : Code::io_error, "cannot write {}: {}", path,
                   std::strerror(errno));
  if (!written || !replace) ::unlink(temporary.c_str());
  if (!written) return written;
  const UniqueFd names(::open(folder.empty() ? "." : folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (names.get() < 0 || ::fsync(names.get()) != 0)
    return fail(Code::io_error, "cannot write {}: {}", path, std::strerror(errno));
  return {};
}

std::string KeyFile::text() const {
  std::string out = "# A key of a gfs cluster. Keep it secret: it grants all that the key permits.\n";
  out +=
      fmt::format("cluster = {}\nname = {}\nrole = {}\n", in_quotes(cluster.text()), in_quotes(name), in_quotes(role));
  out += fmt::format("key = {}\nsecret = {}\nmasters = [\n", in_quotes(pair.key.text()), in_quotes(pair.secret.text()));
  for (const KnownMaster& one : masters) out += fmt::format("  {},\n", in_quotes(one.address + " " + one.key.text()));
  out += "]";
  if (version != 0) out += fmt::format("{}{}", kVersionLine, version);
  if (!token.nil()) out += fmt::format("{}{}", kTokenLine, token.text());
  if (of_machine) out += kMachineLine;
  return out + (beside ? "\nbeside = true\n" : "\n");
}

Result<KeyFile> KeyFile::parse(std::string_view text, std::string name) {
  if (Token::looks_like_one(text))
    return with_advice(kUseToken, fail(Code::malformed, "{} contains a token, not a key", name));
  Result<Config> config = Config::parse(text, name);
  if (!config)
    return with_advice(kCheckOption,
                       fail(Code::malformed, "{} is not a key file", name));  // the parser might quote the secret
  std::string cluster, key, secret;
  std::vector<std::string> masters;
  KeyFile file;
  config->get("cluster", cluster);
  config->get("name", file.name);
  config->get("role", file.role);
  config->get("key", key);
  config->get("secret", secret);
  config->get("masters", masters);
  config->get("beside", file.beside);
  Result<> finished = config->finish();
  if (!finished) return fail(Code::malformed, "{}", finished.error().message);
  Result<PublicKey> open = PublicKey::parse(key);
  Result<Secret> own = Secret::parse(secret);
  sodium_memzero(secret.data(), secret.size());
  const std::optional<ClusterId> id = ClusterId::parse(cluster);
  if (!open || !own || !id)
    return with_advice(kCheckOption,
                       fail(Code::malformed, "{} is incomplete: a key file needs cluster, key and secret", name));
  file.cluster = *id;
  file.pair = {*open, *own};
  if (const std::size_t at = text.find(kVersionLine); at != text.npos)
    (void)std::from_chars(text.data() + at + kVersionLine.size(), text.data() + text.size(), file.version);
  if (const std::size_t at = text.find(kTokenLine); at != text.npos) {
    const std::string_view rest = text.substr(at + kTokenLine.size());
    file.token = PublicKey::parse(rest.substr(0, rest.find_first_of("\r\n"))).value_or(PublicKey());
  }
  file.of_machine = text.contains(kMachineLine);
  if (masters.size() > kMastersMax) return fail(Code::malformed, "{}: {} masters are too many", name, masters.size());
  for (const std::string& one : masters) {
    Result<KnownMaster> master = master_from(one, name);
    if (!master) return fail(std::move(master));
    file.masters.push_back(std::move(*master));
  }
  return file;
}

}  // namespace gfs::bus
