// The local sockets of ZmqBus: further addresses of its ROUTER and PULL sockets, so that their messages pass the same checks.
#include "base/log.h"
#include "bus/zmq/zmq_bus.h"

namespace gfs::bus {

Result<ListenAt> ZmqBus::bind_local_sockets() {
  ListenAt bound;
  for (const auto& [listener, address] : {std::pair(router_, &bound.control), std::pair(pull_, &bound.data)}) {
    Result<Address> path = socket_files_.add();
    if (path) path = listener->socket().bind_for_tokens(*path);
    listener->touched();
    if (!path) {
      log::info("no_local_sockets", {{"why", path.error().message}, {"then", "local clients use encryption"}});
      return fail(Code::refused, "{}", path.error().message);
    }
    *address = *path;
  }
  socket_files_.open_to_all();
  return bound;
}

Result<GetLocalSockets::Reply> ZmqBus::offer_local_sockets(const Identity& client) {
  if (!router_ || !pull_ || !guards(listening_.control) || !guards(listening_.data))
    return Bus::offer_local_sockets(client);
  if (!local_sockets_) local_sockets_ = bind_local_sockets();
  const Result<ListenAt>& bound = *local_sockets_;
  if (!bound) return fail(bound.error());
  GetLocalSockets::Reply offer{{bound->control, {}}, {bound->data, {}}};
  for (LocalSocket* socket : {&offer.control, &offer.data}) {
    Result<std::string> token = door_->issue_token(client.key, std::chrono::milliseconds(LocalSocket::kValidMs));
    if (!token) return fail(std::move(token));
    socket->token = std::move(*token);
  }
  return offer;
}

void ZmqBus::use_local_sockets(const ListenAt& node, const GetLocalSockets::Reply& offer) {
  const auto asked = controls_.find(node.control);
  if (asked == controls_.end() || !asked->second->is_connected() || asked->second->peer().nil()) return;
  const auto dial = [this, peer = asked->second->peer()](ZmqLink::Kind kind, const Address& to,
                                                         const LocalSocket& socket) {
    const auto current = links(kind).find(to);
    if (current != links(kind).end() && current->second->is_local()) return;
    if (spares_.contains(to) || socket.token.empty() || !SocketFiles::is_valid(socket.address)) return;
    ZmqLink::Owner& owner = *this;
    auto link = std::make_shared<ZmqLink>(poller_, hosts_, owner, kind, to, limits_, nullptr, socket, peer);
    if (!link->start({})) return link->close();
    spares_.emplace(to, std::move(link));
  };
  dial(ZmqLink::Kind::control, node.control, offer.control);
  dial(ZmqLink::Kind::data, node.data, offer.data);
}

bool ZmqBus::uses_local_sockets(const ListenAt& node) const {
  const auto is_local = [](const Links& all, const Address& to) { return all.contains(to) && all.at(to)->is_local(); };
  return is_local(controls_, node.control) && is_local(pushes_, node.data);
}

// The loss of a link that was never connected tells callers that nothing was sent, so such a link cannot become a spare.
void ZmqBus::switch_to_local(ZmqLink& link) {
  auto spare = spares_.extract(link.address());
  std::shared_ptr<ZmqLink>& current = links(link.kind())[link.address()];
  if (current && !current->is_connected() && link.kind() == ZmqLink::Kind::control) return link.close();
  std::swap(current, spare.mapped());
  if (spare.mapped()) spares_.insert(std::move(spare));
}

}  // namespace gfs::bus
