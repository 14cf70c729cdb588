#include "client_cli/mount/fuse/options.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <initializer_list>
#include <ranges>

#include "base/units.h"
#include "bus/address.h"

namespace gfs::mount::fuse {

namespace {

bool is_one_of(std::string_view word, std::initializer_list<std::string_view> words) {
  return std::ranges::find(words, word) != words.end();
}

// Options that only mount(8) or systemd act on, and those about access times, which a mount never updates.
bool has_no_effect(std::string_view name) {
  return name.starts_with("x-") || name.starts_with("X-") ||
         is_one_of(name, {"",           "defaults",    "auto",     "noauto",     "user",
                          "users",      "nouser",      "owner",    "group",      "comment",
                          "atime",      "noatime",     "diratime", "nodiratime", "relatime",
                          "norelatime", "strictatime", "lazytime", "nolazytime", "default_permissions"});
}

Result<> set_timeout(Options& options, std::string_view text) {
  const Result<Duration> timeout = parse_duration(text);
  if (!timeout || *timeout < 1s || *timeout > 24h)
    return fail(Code::invalid_argument, "timeout={}: must be a time from 1s to 24h, such as 30s", text);
  options.timeout = *timeout;
  return {};
}

// not_found: the option is unknown.
Result<> apply_option(Options& options, std::string_view option) {
  const std::string_view name = option.substr(0, option.find('='));
  const std::string_view value = option.substr(std::min(option.size(), name.size() + 1));
  if (is_one_of(name, {"key", "local", "timeout"}) && value.empty())
    return fail(Code::invalid_argument, "the option {} needs a value", name);
  if (name == "timeout") return set_timeout(options, value);
  if (name == "key") {
    options.key = value;
  } else if (name == "local") {
    options.local = value;
  } else if (is_one_of(option, {"ro", "rw"})) {
    options.read_only = option == "ro";
  } else if (option == "allow_other") {
    options.allow_other = true;
  } else if (option == "metered") {
    options.metered = true;
  } else if (option == "xattr") {
    options.xattr = true;
  } else if (is_one_of(option, {"_netdev", "nofail"})) {
    options.needs_master = false;
  } else if (is_one_of(option, {"suid", "nosuid", "dev", "nodev", "exec", "noexec", "sync", "async", "dirsync"})) {
    options.kernel_flags.emplace_back(option);
  } else if (is_one_of(option, {"allow_suid", "allow_dev"})) {
    // mount(8) drops `suid` and `dev`. These come first, so that `nosuid`, as the option `user` implies it, always wins.
    options.kernel_flags.emplace(options.kernel_flags.begin(), option.substr(option.find('_') + 1));
  } else if (option == "remount") {
    options.action = Options::Action::remount;
  } else if (!has_no_effect(name)) {
    return fail(Code::not_found, "unknown mount option '{}'", option);
  }
  return {};
}

Result<> apply_options(Options& options, std::string_view list, bool sloppy) {
  const bool is_remount = fmt::format(",{},", list).contains(",remount,");
  for (const auto range : std::views::split(list, ',')) {
    const std::string_view option(range);
    // For a remount, mount(8) may pass on what the kernel shows.
    if (is_remount && is_one_of(option.substr(0, option.find('=')), {"user_id", "group_id", "max_read"})) continue;
    const Result<> applied = apply_option(options, option);
    if (applied || (sloppy && applied.error().code == Code::not_found)) continue;
    return fail(Code::invalid_argument, "{}", applied.error().message);
  }
  return {};
}

Result<> split_source(Options& options) {
  // mount(8) resolves a source that looks like a local path, so fstab needs the prefix.
  std::string_view source = options.source;
  if (source.starts_with("gfs:/")) source.remove_prefix(source.find('/'));
  if (!source.starts_with('/') && !source.starts_with("tcp://"))
    return fail(Code::invalid_argument, "SOURCE must be tcp://HOST:PORT/PATH, gfs:/PATH or /PATH, not '{}'", source);
  std::size_t slash = source.find('/');
  while (slash != std::string_view::npos && source.substr(0, slash + 2).ends_with("tcp://"))
    slash = source.find('/', slash + 2);
  if (slash != std::string_view::npos) options.path = source.substr(slash);
  while (options.path.size() > 1 && options.path.ends_with('/')) options.path.pop_back();
  if (slash == 0) return {};
  const Result<std::vector<bus::Address>> masters = bus::master_addresses(source.substr(0, slash));
  if (!masters) return fail(masters.error());
  options.masters = fmt::format("{}", fmt::join(*masters, ","));
  return {};
}

// The command line, sorted by the kind of each word.
struct Words {
  std::string flags;  // the letters of those without a value
  std::string options;
  std::vector<std::string> operands;
  std::optional<Options::Action> request;
};

Result<Words> sort_words(const std::vector<std::string>& words) {
  Words sorted;
  bool operands_only = false;
  for (std::size_t i = 1; i < words.size(); ++i) {
    const std::string& word = words[i];
    if (operands_only || word.size() < 2 || word[0] != '-') {
      sorted.operands.push_back(word);
    } else if (word == "--") {
      operands_only = true;
    } else if (is_one_of(word, {"-h", "--help", "--version"})) {
      sorted.request = word == "--version" ? Options::Action::version : Options::Action::help;
    } else {
      const std::size_t end = word.find_first_not_of("fnsv", 1);
      sorted.flags += word.substr(0, end).substr(1);
      if (end == std::string::npos) continue;
      // mount(8) passes the type with -t.
      if (word[end] != 'o' && word[end] != 't') return fail(Code::invalid_argument, "unknown flag {}", word);
      const bool attached = end + 1 < word.size();
      if (!attached && ++i == words.size()) return fail(Code::invalid_argument, "-{} needs a value", word[end]);
      if (word[end] == 'o') sorted.options += "," + (attached ? word.substr(end + 1) : words[i]);
    }
  }
  return sorted;
}

}  // namespace

std::optional<bool> Options::allows(std::string_view flag) const {
  for (const std::string& given : kernel_flags | std::views::reverse) {
    if (given == flag || given == fmt::format("no{}", flag)) return given == flag;
  }
  return std::nullopt;
}

Result<Options> parse_options(const std::vector<std::string>& words) {
  const Result<Words> sorted = sort_words(words);
  if (!sorted) return fail(sorted.error());
  Options options;
  options.action = sorted->request.value_or(Options::Action::mount);
  if (options.action != Options::Action::mount) return options;
  if (sorted->operands.size() != 2 || sorted->operands[1].empty())
    return fail(Code::invalid_argument, "two arguments are needed: SOURCE and MOUNTPOINT");
  options.source = sorted->operands[0];
  options.mountpoint = sorted->operands[1];

  const bool helper = words[0].substr(words[0].rfind('/') + 1) == kHelperName;
  options.needs_master = !helper;
  options.foreground = !helper && sorted->flags.contains('f');

  Result<> valid = apply_options(options, sorted->options, sorted->flags.contains('s'));
  if (valid) valid = split_source(options);
  if (!valid) return fail(std::move(valid));
  if (helper && sorted->flags.contains('f')) options.action = Options::Action::nothing;
  if (!options.local.empty() && (!options.masters.empty() || !options.key.empty()))
    return fail(Code::invalid_argument, "local= cannot be combined with key= or with a master in SOURCE");
  return options;
}

std::string_view help_text() {
  return R"(Mounts a directory of a gfs cluster as a local file system.
Usage: gfs-mount [-f] [-o OPTIONS] SOURCE MOUNTPOINT

SOURCE is tcp://HOST:PORT[,...]/PATH, or gfs:/PATH or /PATH with the masters from GFS_MASTER or from the key.
The command returns when the mount is ready. End the mount with umount or `fusermount3 -u`.

Options:
  -h,--help        print this help and exit
  --version        print the version and exit
  -f               stay in the foreground, and log to standard error instead of syslog
  -o key=FILE      the key file (default: GFS_KEY, or ~/.config/gfs/key if it is for this cluster)
  -o ro            mount read-only
  -o allow_other   allow access by other users; always on for root. Needs user_allow_other in /etc/fuse.conf
  -o xattr         support extended attributes (user.*); this slows down small writes
  -o metered       send less while idle, and notice failures later (default: $GFS_METERED)
  -o timeout=TIME  fail a call with EIO after it has waited this long for the cluster (default: no limit)
  -o local=DIR     run or join the embedded cluster that is stored in DIR
  -o nofail        mount even if no master answers; so does _netdev, and so does every mount from /etc/fstab
  -o allow_suid    honor set-user-ID bits (root only); `suid` does the same, but mount(8) does not pass it on
  -o allow_dev     honor device files (root only); `dev` does the same, but mount(8) does not pass it on
  -o remount       make a running mount read-only (with ro) or writable again (root only)

Examples:
  gfs-mount tcp://pi1:7500,pi2:7500,pi3:7500/cameras /mnt/cameras
  gfs-mount -o local=gfs-data / mnt
  In /etc/fstab:  /cameras  /mnt/cameras  fuse.gfs  key=/etc/gfs/cameras.key,_netdev  0  0
)";
}

}  // namespace gfs::mount::fuse
