// TruncateWork: a client writes, truncates, extends and reads files of its own, so that every byte of them is known.
//
// The writes are near the border of the first two chunks and at the beginnings of later chunks, so that a truncation
// removes whole chunks. Snapshots of these files, which share their chunks, get the same treatment. Some files get
// records, which must arrive at their end. A record may leave a gap, which no later step must notice. After a failed
// operation, or when all machines lose power, the client abandons the file.
//
// Owned by a Client. One thread.
#pragma once

#include <map>
#include <string>

#include "base/random.h"
#include "client_cli/client/filesystem.h"
#include "tests/sim/workload/workload.h"

namespace gfs::sim {

class TruncateWork {
 public:
  TruncateWork(SimExecutor& world, Shared& shared, Random& choices, client::Filesystem& filesystem)
      : world_(world), shared_(shared), choices_(choices), filesystem_(filesystem) {}

  Task<> one_file();

 private:
  // The expected content: runs of bytes by offset, with holes between them. No run reaches beyond the size.
  struct Model {
    std::map<std::uint64_t, std::string> runs;
    std::uint64_t size = 0;
    void write(std::uint64_t offset, const std::string& bytes);
    void truncate(std::uint64_t to);
    std::string read(std::uint64_t offset, std::uint64_t length) const;
  };

  Task<> write(std::string path, Model* model);
  Task<> truncate(std::string path, Model* model, std::uint64_t to);
  Task<> append(std::string path, Model* model, std::uint64_t size);
  // Appends a record that does not fit into the first chunk.
  Task<> leave_gap(std::string path, Model* model);
  Task<> look(std::string path, const Model* model);
  std::uint64_t any_offset();
  std::uint64_t any_size(const Model& model);

  SimExecutor& world_;
  Shared& shared_;
  Random& choices_;
  client::Filesystem& filesystem_;
};

}  // namespace gfs::sim
