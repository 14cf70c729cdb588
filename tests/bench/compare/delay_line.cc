// delay_line MBIT FD...: a network with a delay, for kernels without netem.
//
// Each FD is an open tun device. An IPv4 packet goes to the device whose position in the list, counted from 1, is the last
// byte of its destination address. Each device sends at most MBIT Mbit/s. A line on standard input sets the one-way delay
// in microseconds, which is 0 at first. The program exits at the end of its input.
#include <fcntl.h>
#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdio>
#include <deque>
#include <memory>
#include <string>
#include <vector>

namespace {

using Clock = std::chrono::steady_clock;
using Buffer = std::array<unsigned char, 65536>;

constexpr std::size_t kLastByteOfDestination = 19;
constexpr std::chrono::milliseconds kQueueMax{100};  // a packet that would wait longer for its sender's link is dropped

struct Packet {
  Clock::time_point due;
  std::size_t size = 0;
  std::unique_ptr<Buffer> bytes;
};

struct Device {
  int descriptor = -1;
  Clock::time_point busy_until;
  std::deque<Packet> sent;
};

class DelayLine {
 public:
  DelayLine(double mbit, std::vector<Device> devices) : mbit_(mbit), devices_(std::move(devices)) {}

  void run() {
    std::vector<pollfd> watched{{STDIN_FILENO, POLLIN, 0}};
    for (const Device& device : devices_) watched.push_back({device.descriptor, POLLIN, 0});
    while (true) {
      const auto wait = std::chrono::nanoseconds(std::max(deliver() - Clock::now(), Clock::duration::zero()));
      const timespec timeout{wait.count() / 1'000'000'000, wait.count() % 1'000'000'000};
      ppoll(watched.data(), watched.size(), &timeout, nullptr);
      if (watched[0].revents != 0 && !read_delay()) return;
      for (std::size_t i = 0; i < devices_.size(); ++i) {
        if (watched[i + 1].revents != 0) receive(devices_[i]);
      }
    }
  }

 private:
  bool read_delay() {
    std::array<char, 32> line{};
    if (read(STDIN_FILENO, line.data(), line.size() - 1) <= 0) return false;
    delay_ = std::chrono::microseconds(std::stoll(line.data()));
    return true;
  }

  void receive(Device& device) {
    while (true) {
      if (spare_.empty()) spare_.push_back(std::make_unique<Buffer>());
      const ssize_t size = read(device.descriptor, spare_.back()->data(), spare_.back()->size());
      if (size <= 0) return;
      const Clock::time_point now = Clock::now();
      const bool ipv4 = static_cast<std::size_t>(size) > kLastByteOfDestination && spare_.back()->front() >> 4 == 4;
      if (!ipv4 || device.busy_until > now + kQueueMax) continue;
      const std::chrono::duration<double, std::micro> sending(static_cast<double>(size) * 8 / mbit_);
      device.busy_until = std::max(device.busy_until, now) + std::chrono::duration_cast<Clock::duration>(sending);
      device.sent.push_back({device.busy_until + delay_, static_cast<std::size_t>(size), std::move(spare_.back())});
      spare_.pop_back();
    }
  }

  // Delivers the packets that are due. Returns when the next one is.
  Clock::time_point deliver() {
    Clock::time_point next = Clock::now() + std::chrono::seconds(1);
    for (Device& device : devices_) {
      while (!device.sent.empty() && device.sent.front().due <= Clock::now()) {
        Packet& packet = device.sent.front();
        const std::size_t to = (*packet.bytes)[kLastByteOfDestination];
        if (to >= 1 && to <= devices_.size() &&
            write(devices_[to - 1].descriptor, packet.bytes->data(), packet.size) < 0) {
          std::perror("delay_line: a packet is lost");
        }
        spare_.push_back(std::move(packet.bytes));
        device.sent.pop_front();
      }
      if (!device.sent.empty()) next = std::min(next, device.sent.front().due);
    }
    return next;
  }

  const double mbit_;
  std::vector<Device> devices_;
  std::vector<std::unique_ptr<Buffer>> spare_;
  Clock::duration delay_{};
};

}  // namespace

int main(int argc, char** argv) {
  const std::vector<std::string> arguments(argv + 1, argv + argc);
  if (arguments.size() < 3) {
    (void)std::fputs("usage: delay_line MBIT FD FD...\n", stderr);
    return 2;
  }
  std::vector<Device> devices(arguments.size() - 1);
  for (std::size_t i = 0; i < devices.size(); ++i) {
    devices[i].descriptor = std::stoi(arguments[i + 1]);
    fcntl(devices[i].descriptor, F_SETFL, O_NONBLOCK);
  }
  DelayLine(std::stod(arguments[0]), std::move(devices)).run();
}
