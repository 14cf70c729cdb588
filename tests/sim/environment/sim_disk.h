// SimDisk: a disk of the simulated world. Its content outlives the processes that mount it. By its seed it tears
// writes, loses unsynced data, flips bits, fills up and fails.
//
//   SimDisk platter(world, seed);
//   auto disk = platter.mount(node);   // one life of a process
//   disk.reset();                      // the process dies: operations in flight happen or not
//   platter.power_cut();               // the machine dies: unsynced data may be lost (tests/sim/environment/sim_platter.h)
//
// Owned by the test or the simulation. It outlives every Disk that it has mounted, and each Disk its executor. One
// thread.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/disk/disk.h"
#include "base/random.h"
#include "tests/sim/environment/sim_device.h"
#include "tests/sim/environment/sim_executor.h"
#include "tests/sim/environment/sim_platter.h"

namespace gfs {

class SimMount;

class SimDisk {
 public:
  struct Faults {
    Duration latency_min = 50us;
    Duration latency_max = 500us;
    Duration sync_max = {};        // a sync takes between half of this and all of it longer than other operations
    Duration direct_per_mib = {};  // a direct write waits for the device: this much longer for each MiB
    double read_error = 0;
    double write_error = 0;    // the bytes may be written all the same
    double sync_error = 0;     // later syncs then skip some of the unwritten bytes, as with real kernels
    bool fail_all = false;     // the disk is gone: io_error for everything
    bool read_only = false;    // every change fails with read_only
    Duration sync_fixed = {};  // added to each sync, so that the time of an operation counts its syncs in sequence
  };

  SimDisk(SimExecutor& world, std::uint64_t seed);
  SimDisk(const SimDisk&) = delete;
  SimDisk& operator=(const SimDisk&) = delete;
  ~SimDisk();

  // Several mounts at a time are several processes on one machine.
  std::unique_ptr<Disk> mount(Executor& node);

  // Ends every mount (their operations never answer), and may lose unsynced data. The next mount has another boot id.
  void power_cut();

  void set_faults(const Faults& faults) { faults_ = faults; }
  const Faults& faults() const { return faults_; }
  // The speed and the queue, which have no limits by default. The latencies of the faults are added to their time.
  SimDevice& device() { return *device_; }
  // Puts this disk on the device of `owner`, before it is mounted. Contents, space and faults stay separate.
  void share_device(const SimDisk& owner) { device_ = owner.device_; }
  // Writes beyond it fail with no_space.
  void set_capacity(std::uint64_t bytes) { platter_.set_capacity(bytes); }
  std::uint64_t used() const { return platter_.used(); }

  // Flips one bit, as a decaying disk does. False if there is no such byte.
  bool flip_bit(const std::string& path, std::uint64_t byte_offset, unsigned bit);
  // The same on the platter alone: processes read the old byte from memory until a power cut, unless they ask for what
  // is stored. After a direct write, memory has no copy of the byte until a buffered read loads it.
  bool rot_bit(const std::string& path, std::uint64_t byte_offset, unsigned bit);

  // The means of tests/sim/environment/sim_file_fault.h. The file must exist, and may be open.
  void set_content(const std::string& path, std::string_view bytes) { platter_.set_content(file_at(path), bytes); }
  void lose_file(const std::string& path);
  void set_errors(const std::string& path, SimPlatter::Errors errors) { file_at(path).errors = errors; }
  SimPlatter::Errors errors(const std::string& path) const { return file_at(path).errors; }

  // Copies all files as processes see them now, and puts such a copy back: the disk goes back in time. Nothing may be
  // mounted then.
  SimPlatter::Image image() const { return platter_.image(); }
  void restore(const SimPlatter::Image& image);

  // For checkers: the file's content as a process would read it now.
  std::optional<std::string> read_now(const std::string& path) const;
  std::vector<std::string> files() const;
  // Called before a process removes a file.
  void on_remove(std::function<void(const std::string& path)> call) { removing_ = std::move(call); }

 private:
  friend class SimMount;
  friend class SimDiskLock;

  struct Lock {
    const SimMount* holder = nullptr;
    std::uint64_t number = 0;
  };

  SimPlatter::Node& file_at(const std::string& path) const;

  SimExecutor& world_;
  Random random_;
  Faults faults_;
  std::shared_ptr<SimDevice> device_ = std::make_shared<SimDevice>(world_);
  SimPlatter platter_;
  std::string boot_id_;
  std::vector<SimMount*> mounts_;
  std::function<void(const std::string& path)> removing_;
  std::map<std::string, Lock> locks_;
  std::uint64_t last_lock_ = 0;
};

}  // namespace gfs
