#include "client_cli/cli/commands/attributes/file_mode.h"

#include <grp.h>
#include <pwd.h>

#include <map>
#include <optional>

#include "base/text.h"
#include "client_cli/cli/output/output.h"

namespace gfs::cli {

using bus::Attributes;
using client::FileType;

namespace {

constexpr std::int64_t kEverybody = 0777;

std::optional<std::int64_t> number(std::string_view text, int base, std::int64_t high) {
  const auto value = parse_integer<std::int64_t>(text, base);
  return value && text[0] != '-' && *value <= high ? value : std::nullopt;
}

// Returns the bits that the letters after +, - or = stand for, in all three permission classes.
std::optional<std::int64_t> bits_of(std::string_view letters, std::int64_t mode, bool directory) {
  std::int64_t bits = 0;
  for (const char letter : letters) {
    const bool runs = directory || (mode & 0111) != 0;
    switch (letter) {
      case 'r':
        bits |= 0444;
        break;
      case 'w':
        bits |= 0222;
        break;
      case 'x':
        bits |= 0111;
        break;
      case 'X':
        bits |= runs ? 0111 : 0;
        break;
      case 's':
        bits |= 06000;
        break;
      case 't':
        bits |= 01000;
        break;
      case 'u':
        bits |= (mode >> 6 & 7) * 0111;
        break;
      case 'g':
        bits |= (mode >> 3 & 7) * 0111;
        break;
      case 'o':
        bits |= (mode & 7) * 0111;
        break;
      default:
        return std::nullopt;
    }
  }
  return bits;
}

// Applies one clause, such as "go-w". Returns nullopt if it is invalid.
std::optional<std::int64_t> changed_by(std::string_view clause, std::int64_t mode, bool directory) {
  std::int64_t who = 0;
  std::size_t at = 0;
  for (; at < clause.size() && std::string_view("ugoa").contains(clause[at]); ++at) {
    who |= clause[at] == 'u' ? 04700 : clause[at] == 'g' ? 02070 : clause[at] == 'o' ? 01007 : 07777;
  }
  if (who == 0) who = 07777;
  if (at == clause.size()) return std::nullopt;
  while (at < clause.size()) {
    const char action = clause[at];
    const std::size_t end = std::min(clause.find_first_of("+-=", at + 1), clause.size());
    const std::optional<std::int64_t> bits = bits_of(clause.substr(at + 1, end - at - 1), mode, directory);
    if (!std::string_view("+-=").contains(action) || !bits) return std::nullopt;
    if (action == '=') mode &= ~(who & (directory ? kEverybody : 07777));  // a directory keeps its special bits
    mode = action == '-' ? mode & ~(*bits & who) : mode | (*bits & who);
    at = end;
  }
  return mode;
}

// Caches the names, because a listing has few distinct owners.
template <class Ask>
std::string name_of(std::int64_t id, std::map<std::int64_t, std::string>& known, Ask ask) {
  if (id < 0) return "-";
  const auto found = known.find(id);
  if (found != known.end()) return found->second;
  const char* name = ask(id);
  return known[id] = name == nullptr ? std::to_string(id) : name;
}

template <class Find>
Result<std::int64_t> id_of(std::string_view text, std::string_view what, Find find) {
  if (text.empty()) return Attributes::kKeep;
  if (const std::optional<std::int64_t> named = find(std::string(text))) return *named;
  if (const std::optional<std::int64_t> id = number(text, 10, Attributes::kIdMax)) return *id;
  return fail(Code::invalid_argument, "{}: this machine has no such {}; a number works everywhere",
              escape_for_terminal(text.substr(0, 100)), what);
}

}  // namespace

Result<std::int64_t> changed_mode(std::string_view change, std::int64_t mode, bool directory) {
  if (const std::optional<std::int64_t> octal = number(change, 8, Attributes::kModeMax)) return *octal;
  std::optional<std::int64_t> now = mode;
  for (const std::string_view clause : split_at(change, ',')) {
    if (now) now = changed_by(clause, *now, directory);
  }
  if (now && !change.empty()) return *now;
  return fail(Code::invalid_argument, "{} is not a mode: give octal digits as 0644, or changes as u+x,go-w",
              escape_for_terminal(change.substr(0, 100)));
}

std::int64_t mode_or_default(const client::FileInfo& info) {
  if (info.mode != Attributes::kKeep) return info.mode;
  return info.type == FileType::directory ? 0755 : 0644;
}

char type_letter(const client::FileInfo& info) {
  constexpr std::string_view kOfFiles = "fpscb";  // by bus::SpecialFile
  if (info.type != FileType::file) return info.type == FileType::directory ? 'd' : 'l';
  const auto special = static_cast<std::size_t>(info.special);
  return special < kOfFiles.size() ? kOfFiles[special] : '?';
}

std::string mode_text(const client::FileInfo& info) {
  const char type = type_letter(info) == 'f' ? '-' : type_letter(info);
  if (info.type == FileType::link) return "lrwxrwxrwx";
  const std::int64_t mode = mode_or_default(info);
  std::string text = std::string(1, type) + "rwxrwxrwx";
  for (std::size_t i = 0; i < 9; ++i) {
    if ((mode >> (8 - i) & 1) == 0) text[i + 1] = '-';
  }
  constexpr std::string_view kSpecial = "sst", kWithoutX = "SST";
  for (std::size_t i = 0; i < 3; ++i) {
    if ((mode >> (11 - i) & 1) != 0) text[3 + 3 * i] = text[3 + 3 * i] == 'x' ? kSpecial[i] : kWithoutX[i];
  }
  return text;
}

std::string user_text(std::int64_t uid) {
  static std::map<std::int64_t, std::string> known;
  return name_of(uid, known, [](std::int64_t id) -> const char* {
    const passwd* user = ::getpwuid(static_cast<uid_t>(id));
    return user == nullptr ? nullptr : user->pw_name;
  });
}

std::string group_text(std::int64_t gid) {
  static std::map<std::int64_t, std::string> known;
  return name_of(gid, known, [](std::int64_t id) -> const char* {
    const group* found = ::getgrgid(static_cast<gid_t>(id));
    return found == nullptr ? nullptr : found->gr_name;
  });
}

Result<Attributes> owner_of(std::string_view text) {
  const std::size_t colon = std::min(text.find(':'), text.size());
  const auto user = [](const std::string& name) -> std::optional<std::int64_t> {
    const passwd* found = ::getpwnam(name.c_str());
    return found == nullptr ? std::nullopt : std::optional<std::int64_t>(found->pw_uid);
  };
  const auto group = [](const std::string& name) -> std::optional<std::int64_t> {
    const ::group* found = ::getgrnam(name.c_str());
    return found == nullptr ? std::nullopt : std::optional<std::int64_t>(found->gr_gid);
  };
  Result<std::int64_t> uid = id_of(text.substr(0, colon), "user", user);
  if (!uid) return fail(std::move(uid));
  Result<std::int64_t> gid = id_of(text.substr(std::min(colon + 1, text.size())), "group", group);
  if (!gid) return fail(std::move(gid));
  if (*uid == Attributes::kKeep && *gid == Attributes::kKeep) {
    return fail(Code::invalid_argument, "name an owner: USER, USER:GROUP or :GROUP");
  }
  Attributes attributes;
  attributes.uid = *uid;
  attributes.gid = *gid;
  return attributes;
}

}  // namespace gfs::cli
