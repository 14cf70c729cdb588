// The command line of gfs-mount, which is also that of a helper of mount(8). Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "base/time.h"

namespace gfs::mount::fuse {

// mount(8) calls the program by this name for the type fuse.gfs.
inline constexpr std::string_view kHelperName = "mount.fuse.gfs";

struct Options {
  enum class Action : std::uint8_t { mount, remount, help, version, nothing };  // nothing: `mount --fake`
  Action action = Action::mount;
  std::string source;      // as it was typed
  std::string masters;     // with commas between them; empty: SOURCE names none
  std::string path = "/";  // in the cluster
  std::string mountpoint;
  std::string key, local;
  std::optional<Duration> timeout;
  bool foreground = false;
  bool read_only = false;
  bool allow_other = false;
  bool xattr = false;
  bool metered = false;
  bool needs_master = true;               // false: the mount may be part of a boot
  std::vector<std::string> kernel_flags;  // such as noexec, in their order

  // Whether `flag`, such as "suid", or its opposite with "no" comes last. Nothing if neither was given.
  std::optional<bool> allows(std::string_view flag) const;
};

// `words` begins with the name of the program. invalid_argument.
Result<Options> parse_options(const std::vector<std::string>& words);

std::string_view help_text();

}  // namespace gfs::mount::fuse
