// For tests of buses with keys: key pairs, and a node that records what it receives.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "bus/bus.h"
#include "bus/security/identity.h"
#include "tests/bus/run_until.h"

namespace gfs::bus {

inline KeyPair pair(std::uint8_t number) {
  Secret seed;
  seed.bytes[0] = number;
  return KeyPair::from(seed);
}

inline Frames message() { return {Bytes::of("e"), Bytes::of("b"), {}}; }

struct Hearer : Bus::Receiver {
  void on_message(const Peer& from, Frames frames) override {
    senders.push_back(frames.sender);
    heard.push_back(std::string(frames.envelope.view()) + "|" + std::string(frames.body.view()) + "|" +
                    std::string(frames.payload.view()));
    if (on_heard) on_heard(from);
    if (echoes != nullptr) (void)echoes->send(from, std::move(frames));
  }
  void on_data(Frames frames) override { data.push_back(frames.sender); }
  void on_event(const Address&, std::string topic, Frames) override { topics.push_back(std::move(topic)); }
  void on_link_lost(const Peer&, const LinkLoss& loss) override { losses.push_back(loss.reason); }

  Bus* echoes = nullptr;  // sends each message back
  std::function<void(const Peer&)> on_heard;
  std::vector<std::shared_ptr<const Identity>> senders, data;
  std::vector<std::string> heard, topics, losses;
};

}  // namespace gfs::bus
