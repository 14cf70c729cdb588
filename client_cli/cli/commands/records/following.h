// Following: for commands that follow a file. It prints news until Ctrl-C, whatever happens to servers meanwhile.
#pragma once

#include <memory>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "client_cli/cli/session/exit_code.h"
#include "client_cli/cli/session/session.h"
#include "client_cli/client/cluster/outage_notice.h"
#include "client_cli/client/follow.h"

namespace gfs::cli {

// Says that bytes before `offset` had gone before they were read (setpolicy --keep).
inline void warn_of_missed(Session& session, const std::string& path, std::uint64_t offset, std::uint64_t missed) {
  if (missed == 0) return;
  session.warn(fmt::format("{}: left out {} bytes before offset {}: they have expired", path, missed, offset));
}

inline client::UnframedHandler warning_of_unframed(Session& session, std::string path) {
  return [&session, path = std::move(path)](std::uint64_t offset, std::uint64_t size) {
    session.warn(fmt::format("{}: skipped {} bytes at offset {} that are not records; write records with `rappend`",
                             path, size, offset));
  };
}

// F is client::Follower or client::RecordFollower; it lives on the client's thread. Used on the calling thread.
template <class F>
class Following {
 public:
  Following(Session& session, std::string path, std::uint64_t offset)
      : session_(session), path_(std::move(path)), offset_(offset) {
    session_.end_when_unread();
  }
  ~Following() {
    if (follower_) (void)session_.run_to_end<void>([this](Filesystem&) { return drop(follower_); });
  }
  Following(const Following&) = delete;
  Following& operator=(const Following&) = delete;

  // Calls `print` with all news, in order. Always ends with an error: cancelled after Ctrl-C, not_found if the file was
  // removed, io_error if nobody reads the output any more.
  template <class Print>
  Result<> print_all(Print print) {
    client::OutageNotice outage;
    while (true) {
      auto ask = [this](Filesystem& filesystem) { return some(*this, filesystem); };
      Result<std::vector<client::Followed>> news = session_.run<std::vector<client::Followed>>(ask);
      if (!news) {
        const Code code = news.error().code;
        if (!begun_ || exit_code(code) != kUnavailable) return fail(std::move(news));
        if (outage.note_failure(news.error()))
          session_.warn("waiting for servers; nothing will be missed: " + news.error().message);
        continue;
      }
      if (outage.note_success()) session_.warn("the servers answer again");
      for (const client::Followed& one : *news) {
        warn_of_missed(session_, path_, one.offset, one.missed);
        if (one.what == client::Followed::What::bytes) print(one);
        if (one.what == client::Followed::What::cut)
          session_.warn(fmt::format("{} was truncated to {} bytes; following from there", path_, one.offset));
      }
      Result<> written = session_.out().flush();
      if (!written) return written;
      if (!news->empty() && news->back().what == client::Followed::What::removed)
        return fail(Code::not_found, "{} was removed, or replaced by another file", path_);
    }
  }

 private:
  static constexpr std::size_t kAtOnce = 1 << 20;

  // Waits for the first news, then takes what is available, up to about 1 MiB.
  static Task<std::vector<client::Followed>> some(Following& following, Filesystem& filesystem) {
    std::shared_ptr<F>& follower = following.follower_;
    if (!follower) {
      follower = std::make_shared<F>(filesystem, following.path_, following.offset_);
      if constexpr (std::is_same_v<F, client::RecordFollower>)
        follower->on_unframed(warning_of_unframed(following.session_, following.path_));
    }
    std::vector<client::Followed> news;
    news.push_back(co_await follower->next());
    following.begun_ = true;
    for (std::size_t bytes = 0; bytes < kAtOnce && news.back().what != client::Followed::What::removed;) {
      Result<std::optional<client::Followed>> more = co_await follower->now().outcome();
      if (!more || !*more) break;  // the next call reports an error again
      bytes += (*more)->after - (*more)->offset;
      news.push_back(std::move(**more));
    }
    co_return news;
  }
  static Task<> drop(std::shared_ptr<F>& follower) {
    follower.reset();
    co_return;
  }

  Session& session_;
  const std::string path_;
  const std::uint64_t offset_;
  bool begun_ = false;  // the file existed
  std::shared_ptr<F> follower_;
};

}  // namespace gfs::cli
