// Copies of files and trees: gfs_upload(), gfs_download() and gfs_copy().
#include "client_cli/c/calls.h"
#include "client_cli/c/library_host.h"
#include "client_cli/client/special_files.h"
#include "client_cli/transfer/paths.h"
#include "client_cli/transfer/tree_copy.h"
#include "client_cli/transfer/tree_cursor.h"

using namespace gfs;  // the functions of the library have no namespace
using c::Arguments;
using c::Returned;
using client::FileInfo;
using client::Filesystem;
using transfer::CopyDone;
using transfer::Tree;

namespace {

Result<transfer::Choice> choice_of(int flags) {
  if (Result<> known = c::check_flags(flags, GFS_NO_REPLACE | GFS_UPDATE | GFS_DELETE | GFS_INCOMPLETE); !known)
    return fail(std::move(known));
  const bool keep = (flags & GFS_NO_REPLACE) != 0, update = (flags & GFS_UPDATE) != 0,
             remove = (flags & GFS_DELETE) != 0;
  if (remove && !update) return fail(Code::invalid_argument, "deleting extra entries is only possible in an update");
  if (keep && update) return fail(Code::invalid_argument, "an update always replaces the entries that differ");
  // An update replaces files without `replace`, which would also allow an empty source to empty the target.
  return transfer::Choice{.replace = !keep && !update, .update = update, .remove = remove};
}

class Copy {
 public:
  Copy(c::LibraryHost& host, transfer::Choice choice, client::Accept accept)
      : host_(host), choice_(choice), accept_(accept) {}

  Result<CopyDone> upload(const std::string& local, const std::string& path) {
    transfer::TreeCopy copy(host_, {transfer::Route::upload, replaces()}, {.verb = "put", .choice = choice_});
    Result<Tree> source =
        transfer::local_tree(local, [&copy](const Error& error) { copy.refuse(error); }, host_.stop());
    if (!source) return fail(std::move(source));
    if (const std::string_view special = (*source)->current()->special; !special.empty())
      return fail(Code::invalid_argument, "{} is {}, not a plain file", local, special);
    return run(copy, **source, open_target(path));
  }

  Result<CopyDone> download(const std::string& path, const std::string& local) {
    Result<Tree> source = open_source(path, true);
    if (!source) return fail(std::move(source));
    transfer::TreeCopy copy(host_, {.kind = transfer::Route::download, .stop = host_.stop(), .accept = accept_},
                            {.verb = "get", .choice = choice_});
    return run(copy, **source, transfer::local_target(local, true, host_.stop()));
  }

  Result<CopyDone> within_cluster(const std::string& from, const std::string& to) {
    Result<Tree> source = open_source(from, false);
    if (!source) return fail(std::move(source));
    Result<Tree> target = open_target(to);
    if (!target) return fail(std::move(target));
    const auto contains = [](const std::string& above, const std::string& path) {
      return above == "/" || path == above || path.starts_with(above + "/");
    };
    const std::string &real_from = (*source)->top(), &real_to = (*target)->top();
    if (contains(real_from, real_to))
      return fail(Code::invalid_argument, "{} cannot be copied to itself: {}", from, to);
    if (choice_.remove && contains(real_to, real_from))
      return fail(Code::invalid_argument, "{} is inside {}, so the copy would delete its own source", from, to);
    transfer::TreeCopy copy(host_, {.kind = transfer::Route::within_cluster, .replace = replaces(), .accept = accept_},
                            {.verb = "cp", .choice = choice_});
    return run(copy, **source, std::move(target));
  }

 private:
  bool replaces() const { return choice_.replace || choice_.update; }

  static Result<CopyDone> run(transfer::TreeCopy& copy, transfer::TreeCursor& source, Result<Tree> target) {
    if (!target) return fail(std::move(target));
    copy.allow_merge();
    copy.add(source, **target);
    return copy.finish();
  }

  // Follows links, and changes `path` to the place where they lead.
  Result<FileInfo> find(std::string& path, bool for_change) {
    return host_.run<FileInfo>([&](Filesystem& filesystem) -> Task<FileInfo> {
      path = co_await filesystem.real_path(path, for_change);
      co_return co_await filesystem.stat(path);
    });
  }

  Result<Tree> open_source(std::string path, bool for_get) {
    const Result<FileInfo> top = find(path, false);
    if (!top) return fail(Error(top.error()));
    if (Result<> plain = client::refuse_special(*top); !plain) return fail(std::move(plain));
    return transfer::remote_tree(host_, *top, for_get);
  }

  Result<Tree> open_target(std::string path) {
    const Result<FileInfo> top = find(path, true);
    if (top) return transfer::remote_tree(host_, *top);
    if (top.error().code != Code::not_found) return fail(Error(top.error()));
    return transfer::missing_remote_tree(host_, std::move(path));
  }

  c::LibraryHost& host_;
  const transfer::Choice choice_;
  const client::Accept accept_;
};

Result<CopyDone> perform(c::LibraryHost& host, int what, const Arguments& given) {
  const Result<std::string> source = given.path(), target = given.other("target");
  if (!source || !target) return fail(Error((source ? target : source).error()));
  if (source->empty() || target->empty()) return fail(Code::invalid_argument, "a path must not be empty");
  const Result<transfer::Choice> choice = choice_of(given.flags);
  if (!choice) return fail(Error(choice.error()));
  const bool takes_any = (given.flags & GFS_INCOMPLETE) != 0;
  if (takes_any && what == GFS_CALL_UPLOAD)
    return fail(Code::invalid_argument, "only a source in the cluster can be incomplete");
  // The library cannot warn of a file that is still growing, so it refuses that, too.
  Copy copy(host, *choice, takes_any ? client::Accept::any : client::Accept::closed);
  if (what == GFS_CALL_UPLOAD) return copy.upload(*source, *target);
  return what == GFS_CALL_DOWNLOAD ? copy.download(*source, *target) : copy.within_cluster(*source, *target);
}

int copy_now(gfs_function what, gfs_client* client, const char* source, const char* target, int flags,
             gfs_totals* totals) {
  Returned done;
  const std::int64_t code = c::run({.on = client, .path = source, .other = target, .what = what, .how = flags}, &done);
  if (totals != nullptr) *totals = done.structs ? *static_cast<const gfs_totals*>(done.structs.get()) : gfs_totals{};
  return static_cast<int>(code);
}

}  // namespace

c::Call c::call_of_copies(const gfs_call& call) {
  if (call.what < GFS_CALL_UPLOAD || call.what > GFS_CALL_COPY) return {};
  const Core& core = static_cast<gfs_client*>(call.on)->core;
  auto work = [core, what = call.what, given = Arguments(call, 0)](const std::atomic<bool>& cancelled) {
    LibraryHost host(core, cancelled);
    const Result<CopyDone> result = perform(host, what, given);
    const CopyDone done = result.value_or(CopyDone{});
    const gfs_totals totals{done.jobs.files, done.jobs.bytes, done.unchanged,
                            done.deleted,    done.skipped,    done.jobs.failed};
    return Returned{.structs = std::make_shared<gfs_totals>(totals),
                    .failure = result ? host.failure() : result.error()};
  };
  return {.core = core, .long_work = std::move(work)};
}

int gfs_upload(gfs_client* client, const char* local, const char* target, int flags, gfs_totals* totals) {
  return copy_now(GFS_CALL_UPLOAD, client, local, target, flags, totals);
}

int gfs_download(gfs_client* client, const char* source, const char* local, int flags, gfs_totals* totals) {
  return copy_now(GFS_CALL_DOWNLOAD, client, source, local, flags, totals);
}

int gfs_copy(gfs_client* client, const char* source, const char* target, int flags, gfs_totals* totals) {
  return copy_now(GFS_CALL_COPY, client, source, target, flags, totals);
}
