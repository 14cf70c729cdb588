// Resolves symbolic links in the client. The master stores a link's target as opaque text.
//
// A request first uses the path as given. Only if that fails because of a link are the components resolved one by one.
#pragma once

#include <string>

#include "client_cli/client/cluster/master_client.h"

namespace gfs::client {

// without_links() resolves the links in a path, whose last component need not exist. `last` selects whether a link in
// that component is followed too. Fails with invalid_argument after 40 links, or with the errors of bus::Stat.
enum class LastLink : std::uint8_t { kept, followed };
Task<std::string> without_links(MasterClient& master, std::string path, LastLink last, Instant deadline,
                                MasterClient::AnswerFrom from);

// These functions send a query or a change for a path, and resolve links in its parent directories if necessary.
template <class M>
Task<typename M::Reply> ask_about_path(MasterClient& master, M ask, std::string what, Instant deadline,
                                       MasterClient::AnswerFrom from = MasterClient::AnswerFrom::any) {
  M first = ask;
  Result<typename M::Reply> reply = co_await master.ask(std::move(first), what, deadline, from).outcome();
  if (reply || reply.error().code != Code::not_a_directory) co_return std::move(reply);
  const std::uint64_t index = master.last_index();
  std::string path = co_await without_links(master, ask.path, LastLink::kept, deadline, from);
  if (path == ask.path) {
    master.return_to_index(index);
    co_return std::move(reply);
  }
  ask.path = std::move(path);
  co_return co_await master.ask(std::move(ask), std::move(what), deadline, from);
}
template <class M>
Task<typename M::Reply> change_path(MasterClient& master, M ask, std::string what, Instant deadline) {
  M first = ask;
  Result<typename M::Reply> reply = co_await master.change(std::move(first), what, deadline).outcome();
  if (reply || reply.error().code != Code::not_a_directory) co_return std::move(reply);
  const std::uint64_t index = master.last_index();
  constexpr MasterClient::AnswerFrom kMaster = MasterClient::AnswerFrom::master;
  std::string path = co_await without_links(master, ask.path, LastLink::kept, deadline, kMaster);
  if (path == ask.path) {
    master.return_to_index(index);
    co_return std::move(reply);
  }
  ask.path = std::move(path);
  co_return co_await master.change(std::move(ask), std::move(what), deadline);
}

}  // namespace gfs::client
