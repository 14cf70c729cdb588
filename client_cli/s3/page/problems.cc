#include "client_cli/s3/page/problems.h"

#include <algorithm>

#include "client_cli/s3/page/visit.h"

namespace gfs::s3::page {

namespace {

constexpr std::size_t kProblemMessageMax = 2048;  // it may quote the request
constexpr ErrorCode kExists{409, "Exists"};

struct Advice {
  ErrorCode code;
  std::string_view text;
};

constexpr auto kAdvice = std::to_array<Advice>({
    {kAccessDenied, "If you need this, ask an administrator for another access key."},
    {kBeingWritten, "Try again when that program has closed the file."},
    {kChanged, "It was not replaced. Look at it, and try again."},
    {kEntityTooLarge, "Use `gfs-cli put` or an S3 client for larger files."},
    {kExists, "Choose another name."},
    {kExpiredLink, "Ask its sender for a new link."},
    {kIncompleteBody, "Nothing was stored. Upload the file again."},
    {kInsufficientStorage, "The cluster is full. Delete files, or ask an administrator to add a disk."},
    {kInvalidLink, "Copy the whole link, or ask its sender for a new link."},
    {kKeyConflict, "A file and a folder cannot have the same name. Choose another name."},
    {kMissing, "It may have been renamed or deleted."},
    {kQuotaExceeded, "Delete files in that folder, or ask an administrator to raise its quota."},
    {kRestrictedKey, "An administrator creates one with `gfs-cli s3 key add NAME --root /`."},
    {kSlowDown, "Try again in a moment."},
    {kTooManyAttempts, "Wait a minute, and try again."},
    {kWrongSecret,
     "Paste both values that `gfs-cli s3 key add` has printed. If they are right, the gateway has a different secret "
     "file than that command."},
});

Problem outage(const Error& error, Attempt attempt) {
  const bool is_uncertain = attempt == Attempt::change && error.outcome() == Outcome::may_have_happened;
  return {kServiceUnavailable.status, std::string(kServiceUnavailable.name),
          "the cluster has no leader, or the machines with this data do not answer",
          fmt::format("{} If this lasts, check that its machines are on, and run `gfs-cli health`.",
                      is_uncertain ? "The change may have been made, so look before you try again."
                                   : "Try again in a moment.")};
}

}  // namespace

Problem problem_of(const Error& error, Attempt attempt) {
  ErrorCode code = code_of(error);
  std::string message = error.message.substr(0, kProblemMessageMax);
  if (code.name == kNoSuchKey.name || code.name == kNoSuchBucket.name) {
    message = code.name == kNoSuchKey.name ? "this file does not exist" : "this folder does not exist";
    code = kMissing;
  } else if (code.name == kInvalidAccessKeyId.name && error.code == Code::not_allowed) {
    message = attempt == Attempt::link ? "the access key that shared this file has been revoked"
                                       : "this access key has been revoked, or it belongs to another cluster";
    code = attempt == Attempt::link ? kExpiredLink : kNotSignedIn;
  } else if (error.code == Code::not_found || error.code == Code::already_exists) {
    code = error.code == Code::not_found ? kMissing : kExists;
  } else if (code.name == kQuotaExceeded.name) {
    message = fmt::format("a quota is too small for this ({})", message);
  } else if (error.code == Code::refused) {
    return {kAccessDenied.status, "Refused", std::move(message), {}};
  } else if (code.name == kServiceUnavailable.name && error.code != Code::conflict) {
    return outage(error, attempt);
  }
  const auto* advice = std::ranges::find(kAdvice, code.name, [](const Advice& one) { return one.code.name; });
  return {code.status, std::string(code.name), std::move(message),
          advice == kAdvice.end() ? std::string() : std::string(advice->text)};
}

}  // namespace gfs::s3::page
