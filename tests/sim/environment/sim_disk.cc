#include "tests/sim/environment/sim_disk.h"

#include <algorithm>
#include <utility>

#include "base/disk/disk_path.h"
#include "tests/sim/environment/sim_mount.h"

namespace gfs {

namespace {

std::string new_boot_id(Random& random) { return fmt::format("{:016x}{:016x}", random.next(), random.next()); }

}  // namespace

SimDisk::SimDisk(SimExecutor& world, std::uint64_t seed) : world_(world), random_(seed) {
  boot_id_ = new_boot_id(random_);
}

SimDisk::~SimDisk() { CHECK(mounts_.empty(), "a simulated disk outlives its mounts"); }

std::unique_ptr<Disk> SimDisk::mount(Executor& node) { return mount_sim_disk(*this, node, boot_id_); }

void SimDisk::power_cut() {
  for (SimMount* mount : std::vector<SimMount*>(mounts_)) mount->end();
  platter_.power_cut(random_);
  boot_id_ = new_boot_id(random_);
}

bool SimDisk::flip_bit(const std::string& path, std::uint64_t byte_offset, unsigned bit) {
  Result<SimPlatter::NodePointer> node = platter_.find(path);
  return node && !(*node)->is_directory && (*node)->data.flip_bit(byte_offset, bit);
}

bool SimDisk::rot_bit(const std::string& path, std::uint64_t byte_offset, unsigned bit) {
  Result<SimPlatter::NodePointer> node = platter_.find(path);
  return node && !(*node)->is_directory && (*node)->data.rot_bit(byte_offset, bit);
}

void SimDisk::lose_file(const std::string& path) {
  const std::size_t slash = path.rfind('/');
  const bool lost =
      platter_.remove(path) && platter_.sync_directory(slash == std::string::npos ? "" : path.substr(0, slash));
  CHECK(lost, "only an existing file can be lost");
}

void SimDisk::restore(const SimPlatter::Image& image) {
  CHECK(mounts_.empty(), "a disk is restored while no process uses it");
  platter_.restore(image);
}

std::optional<std::string> SimDisk::read_now(const std::string& path) const {
  Result<SimPlatter::NodePointer> node = platter_.find(path);
  if (!node || (*node)->is_directory) return std::nullopt;
  return (*node)->data.read(0, (*node)->data.size());
}

std::vector<std::string> SimDisk::files() const {
  std::vector<std::string> paths;
  platter_.walk([&](const std::string& path, SimPlatter::Node&) { paths.push_back(path); });
  return paths;
}

SimPlatter::Node& SimDisk::file_at(const std::string& path) const {
  const Result<SimPlatter::NodePointer> node = platter_.find(path);
  CHECK(node && !(*node)->is_directory, "only an existing file can have a fault");
  return **node;
}

}  // namespace gfs
