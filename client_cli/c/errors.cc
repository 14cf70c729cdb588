#include <algorithm>
#include <cstring>
#include <vector>

#include "client_cli/c/core.h"

namespace gfs::c {

namespace {

struct LastError {
  Error error{Code::ok, "", {}};
  std::string name;
  std::vector<std::string> texts;  // of the reasons
  std::vector<gfs_reason> reasons;
  gfs_error shown{0, GFS_DID_NOT_HAPPEN, "ok", "", 0, nullptr};
};

LastError& last_error() {
  thread_local LastError last;
  return last;
}

}  // namespace

int note(Error error) {
  LastError& last = last_error();
  last.error = std::move(error);
  // Other advice names options of the shell.
  if (last.error.code == Code::corrupt && !last.error.advice.empty()) last.error.message += "; " + last.error.advice;
  last.name = name_of(last.error.code);
  last.reasons.clear();
  last.texts.clear();
  for (const Reason& one : last.error.why) last.texts.push_back(one.text());
  for (std::size_t i = 0; i < last.texts.size(); ++i)
    last.reasons.push_back({last.error.why[i].server.c_str(), last.texts[i].c_str(), {}});
  const int code = static_cast<int>(last.error.code);
  const bool unknown = last.error.outcome() == Outcome::may_have_happened;
  last.shown = {code,
                unknown ? GFS_MAY_HAVE_HAPPENED : GFS_DID_NOT_HAPPEN,
                last.name.c_str(),
                last.error.message.c_str(),
                last.reasons.size(),
                last.reasons.data()};
  return -code;
}

Result<std::string> text_of(const char* text, const char* name) {
  if (text != nullptr) return std::string(text);
  return fail(Code::invalid_argument, "{} is missing", name);
}

Result<> check_flags(int flags, int accepted) {
  if ((flags & ~accepted) == 0) return {};
  return fail(Code::invalid_argument, "this call does not accept the flags {:#x}", flags & ~accepted);
}

Result<> check_reserved(std::span<const std::uint64_t> reserved, const char* name) {
  if (std::ranges::all_of(reserved, [](std::uint64_t one) { return one == 0; })) return {};
  return fail(Code::invalid_argument, "the reserved fields of {} must be 0", name);
}

Result<> copy_options(const void* given, void* to, std::size_t size) {
  if (given == nullptr) return {};
  const auto* const bytes = static_cast<const unsigned char*>(given);
  const std::size_t given_size = *static_cast<const std::size_t*>(given);
  const std::size_t known = std::min(given_size, size);
  if (known < sizeof given_size || std::any_of(bytes + known, bytes + given_size, [](auto one) { return one != 0; }))
    return fail(Code::invalid_argument, "the options are of another version: their size is {}", given_size);
  std::memcpy(to, given, known);
  return {};
}

}  // namespace gfs::c

const gfs_error* gfs_last_error(void) { return &gfs::c::last_error().shown; }
