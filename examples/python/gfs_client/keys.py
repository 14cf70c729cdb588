"""Authentication for a cluster with keys. See "Keys" in docs/reference/protocol.md."""

import base64
import tomllib
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    import zmq

    from .wire import Body


def from_text(text: str) -> bytes:
    return base64.urlsafe_b64decode(text + "=")


class Keys:
    """The client's key pair, and the public key of the node at each address."""

    def __init__(self, path: str) -> None:
        """`path`: a key file, as `gfs-cli join` writes it."""
        with open(path, "rb") as file:
            own = tomllib.load(file)
        self.own = from_text(own["key"]), from_text(own["secret"])
        masters = [one.rsplit(" ", 1) for one in own["masters"]]
        self.at = {address: from_text(key) for address, key in masters}
        self.master: str = masters[0][0]

    def learn(self, listed: "list[Body]") -> None:
        """Add the keys from the master's reply to key.watch."""
        for one in listed:
            self.at.update({address: one["key"] for address in one["addresses"]})

    def prepare(self, socket: "zmq.Socket[Any]", address: str) -> None:
        """Set the keys of a socket before it connects to any port of the node with this control address."""
        socket.curve_publickey, socket.curve_secretkey = self.own
        socket.curve_serverkey = self.at[address]
