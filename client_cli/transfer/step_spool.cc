#include "client_cli/transfer/step_spool.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <utility>

#include "client_cli/transfer/local/local_files.h"

namespace gfs::transfer {

namespace {

constexpr std::size_t kBlockBytes = 256 << 10;

// The fixed part of a step, followed by its two paths. Only this process reads it back.
struct Record {
  bus::Attributes attributes;
  std::uint64_t fingerprint;
  std::size_t from_size, to_size;
  Step::Action action;
  bus::FileType type;
};
static_assert(std::is_trivially_copyable_v<Record>);

std::vector<Step> decode(std::string_view block) {
  std::vector<Step> steps;
  while (!block.empty()) {
    Record record{};
    std::memcpy(&record, block.data(), sizeof record);
    block.remove_prefix(sizeof record);
    steps.push_back({.action = record.action,
                     .node = {.type = record.type, .attributes = record.attributes},
                     .from = std::string(block.substr(0, record.from_size)),
                     .to = std::string(block.substr(record.from_size, record.to_size)),
                     .exists = true,
                     .fingerprint = record.fingerprint});
    block.remove_prefix(record.from_size + record.to_size);
  }
  return steps;
}

std::string temporary_directory() {
  const char* directory = std::getenv("TMPDIR");
  return directory != nullptr && *directory != '\0' ? directory : "/tmp";
}

std::unexpected<Error> file_failed(int number) {
  return fail(local_error("temporary file in " + temporary_directory(), number));
}

}  // namespace

Result<> StepSpool::add(const Step& step) {
  const Record record{step.node.attributes, step.fingerprint, step.from.size(),
                      step.to.size(),       step.action,      step.node.type};
  const std::size_t at = block_.size();
  block_.resize(at + sizeof record);
  std::memcpy(&block_[at], &record, sizeof record);
  block_.append(step.from).append(step.to);
  ++size_;
  if (block_.size() < kBlockBytes) return {};
  if (!file_) {
    std::string path = temporary_directory() + "/gfs-cli-XXXXXX";
    const int created = ::mkostemp(path.data(), O_CLOEXEC);
    if (created < 0) return file_failed(errno);
    file_.emplace(created, path);
    ::unlink(path.c_str());
  }
  if (const int number = write_fully(file_->number(), block_); number != 0) return file_failed(number);
  written_.push_back(block_.size());
  block_.clear();
  return {};
}

Result<> StepSpool::for_each_block(const std::function<Result<>(std::vector<Step>)>& visit) const {
  off_t offset = 0;
  for (const std::size_t size : written_) {
    std::string block(size, '\0');
    const ssize_t got = ::pread(file_->number(), block.data(), size, offset);
    if (std::cmp_not_equal(got, size)) return file_failed(got < 0 ? errno : EIO);
    offset += got;
    if (Result<> visited = visit(decode(block)); !visited) return visited;
  }
  return visit(decode(block_));
}

}  // namespace gfs::transfer
