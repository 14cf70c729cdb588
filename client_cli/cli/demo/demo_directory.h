// DemoDirectory: the directory and the ports of a demo, reserved for as long as this object lives.
//
//   demo.port    is locked, and contains the first port once the cluster is complete
//   key          is an admin key that knows all masters
//   s3.secret    is the secret file of the gateway, which writes gateway.log
//   pi1/ ...     contain master/, master.log, chunkserver/ and chunkserver.log
#pragma once

#include <memory>
#include <string>

#include "base/disk/posix_file.h"
#include "client_cli/cli/demo/demo_process.h"

namespace gfs::cli {

class DemoDirectory {
 public:
  static constexpr int kPortsPerDaemon = 10, kPorts = 6 * kPortsPerDaemon;

  ~DemoDirectory();

  // An empty `given` creates a temporary directory, which is removed even if this process is killed.
  // refused: it contains other files. in_use: another demo has it, or its ports are taken.
  Result<> open(const std::string& given);

  const std::string& path() const { return path_; }
  std::string key() const { return path_ + "/key"; }
  bool has_cluster() const;
  Result<> mark_complete() const;
  int first_port() const { return first_port_; }
  // A temporary directory stays until all processes have closed this descriptor. It is -1 for other directories.
  int keep_alive() const { return keep_alive_ ? keep_alive_->number() : -1; }

 private:
  Result<> create_temporary();
  Result<> lock();
  Result<> choose_ports();
  Result<> reuse_ports();
  Result<> reserve_ports();

  std::string path_;
  int first_port_ = 0;
  std::unique_ptr<Descriptor> port_file_, reservation_, keep_alive_;
  DemoProcess remover_;
};

}  // namespace gfs::cli
