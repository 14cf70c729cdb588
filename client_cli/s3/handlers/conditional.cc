#include "client_cli/s3/handlers/conditional.h"

#include "base/mutant.h"
#include "client_cli/s3/protocol/conditions.h"

namespace gfs::s3 {

Task<Expectation> check_conditions(Call& call, std::string key, Fields headers) {
  if (!headers.contains("if-match") && !headers.contains("if-none-match") && !headers.contains("if-unmodified-since"))
    co_return Expectation();
  Task<Object> finding = headers.contains("if-match") ? call.require_object(call.target.bucket, key)
                                                      : call.find_object(call.target.bucket, key);
  const Object present = co_await std::move(finding);
  const bool exists = present.kind != Object::Kind::missing;
  if (exists && evaluate(headers, etag_of(present), last_change_of(present)) != Precondition::holds)
    co_await reject(kPreconditionFailed, "a condition of the request does not hold");
  co_return MUTANT("condition_in_gateway") ? Expectation() : Expectation{exists, present.version};
}

Task<bus::FileInfo> commit_object(Call& call, Description description, SendCommit send) {
  for (int round = 1;; ++round) {
    const Expectation expected = co_await check_conditions(call, call.target.key, call.http.headers);
    bus::CommitFile ask{call.bucket_path(), without_slash(call.target.key), description.encode(), expected.replace,
                        expected.version};
    ask.tags = description.tags;
    Result<bus::FileInfo> made = co_await send(std::move(ask)).outcome();
    const Code code = made ? Code::ok : made.error().code;
    const bool raced = code == Code::already_exists || (code == Code::conflict && expected.version.inode.value != 0);
    if (!raced || round == kRacesMax) co_return std::move(made);
  }
}

Task<> remove_object(Call& call, std::string key, Fields headers) {
  for (int round = 1;; ++round) {
    const Expectation expected = co_await check_conditions(call, key, headers);
    if (!expected.replace || !check_key(key)) co_return (void) co_await call.require_bucket(call.target.bucket);
    using enum bus::RemoveFile::Target;
    bus::RemoveFile ask{call.bucket_path(), without_slash(key), key.ends_with('/') ? directory : file,
                        expected.version};
    Result<> removed = co_await call.objects.remove(std::move(ask)).outcome();
    if (MUTANT("prune_in_second_op") && key.contains('/')) {
      ask = {call.bucket_path(), key.substr(0, key.rfind('/')), directory};
      (void)co_await call.objects.remove(std::move(ask)).outcome();
    }
    if (removed || removed.error().code != Code::conflict || round == kRacesMax) co_return co_await std::move(removed);
  }
}

}  // namespace gfs::s3
