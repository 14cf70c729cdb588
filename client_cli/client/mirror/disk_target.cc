#include "client_cli/client/mirror/disk_target.h"

#include <sys/stat.h>

#include "base/disk/disk_workers.h"
#include "client_cli/client/mirror/disk_tree.h"
#include "client_cli/client/transfer/local/local_attributes.h"

namespace gfs::mirror {

namespace {

// Calls a member function of `object` on the worker, with copies of the arguments.
template <class Object, class Function, class... Arguments,
          class Value = typename std::invoke_result_t<Function, Object&, Arguments&...>::value_type>
Task<Value> on_worker(DiskWorkers& worker, std::shared_ptr<Object> object, Function function, Arguments... arguments) {
  auto work = [object = std::move(object), function, ... arguments = std::move(arguments)] {
    return std::invoke(function, *object, arguments...);
  };
  if constexpr (std::is_void_v<Value>) {
    co_await worker.run<void>(std::move(work));
  } else {
    co_return co_await worker.run<Value>(std::move(work));
  }
}

class DiskFile final : public Content, public LogSink {
 public:
  DiskFile(DiskWorkers& worker, std::shared_ptr<Descriptor> file, std::uint64_t size)
      : worker_(worker), file_(std::move(file)), size_(size) {}

  std::uint64_t size() const override { return size_; }
  Task<Bytes> read(std::uint64_t offset, std::uint64_t size) override {
    return on_worker(worker_, file_, &Descriptor::read, offset, size);
  }
  Task<std::vector<std::uint64_t>> hashes(std::uint64_t offset, std::uint64_t size) override {
    return on_worker(worker_, file_, &Descriptor::hashes, offset, size);
  }
  Task<> write(std::uint64_t offset, Bytes bytes) override {
    auto work = [file = file_, offset, bytes] { return file->write(offset, bytes.view()); };
    co_await worker_.run<void>(std::move(work));
    size_ = std::max(size_, offset + bytes.size());
  }
  Task<> resize(std::uint64_t size) override {
    co_await on_worker(worker_, file_, &Descriptor::resize, size);
    size_ = size;
  }
  Task<> sync() override { return on_worker(worker_, file_, &Descriptor::sync); }

  std::uint64_t end() const override { return size_; }
  Task<> append(std::uint64_t offset, Bytes bytes) override { return write(offset, std::move(bytes)); }

 private:
  DiskWorkers& worker_;
  const std::shared_ptr<Descriptor> file_;
  std::uint64_t size_;
};

class DiskTarget final : public Target {
 public:
  DiskTarget(Executor& executor, std::shared_ptr<DiskWorkers> worker, std::string path)
      : executor_(executor), worker_(std::move(worker)), tree_(std::make_shared<DiskTree>(std::move(path))) {}
  DiskTarget(const DiskTarget&) = delete;
  DiskTarget& operator=(const DiskTarget&) = delete;
  ~DiskTarget() override { worker_->stop(); }

  Task<std::optional<Entry>> find(std::string name) override {
    return on_worker(*worker_, tree_, &DiskTree::find, std::move(name));
  }
  Task<Page> list(std::string directory, std::string after) override {
    return on_worker(*worker_, tree_, &DiskTree::list, std::move(directory), std::move(after));
  }
  Task<std::uint64_t> count_files(std::string directory) override {
    return on_worker(*worker_, tree_, &DiskTree::count_files, std::move(directory));
  }
  Task<Identity> identify() override { co_return Identity{.path = tree_->top()}; }
  Task<> prepare() override { return on_worker(*worker_, tree_, &DiskTree::prepare); }

  // The owner keeps the permissions that the mirror needs for later changes.
  bus::Attributes storable(const Entry& entry) const override {
    bus::Attributes attributes = transfer::attributes_here(entry.attributes, entry.type);
    if (entry.type == FileType::link) attributes.mode = bus::Attributes::kKeep;
    if (attributes.mode == bus::Attributes::kKeep) return attributes;
    attributes.mode |= entry.is_directory() ? S_IRWXU : S_IRUSR;
    if (entry.log) attributes.mode |= S_IWUSR;
    return attributes;
  }

  Task<std::unique_ptr<Content>> open(std::string name, bool write) override {
    co_return co_await open_file(std::move(name), write);
  }
  Task<std::unique_ptr<LogSink>> open_log(std::string name) override {
    co_return co_await open_file(std::move(name), true);
  }
  Task<std::vector<Result<>>> store(std::vector<Filesystem::SmallFile> files) override {
    using Results = std::vector<Result<>>;
    auto work = [tree = tree_, files = std::move(files)] { return Result<Results>(tree->store(files)); };
    co_return co_await worker_->run<Results>(std::move(work));
  }
  Task<> make_directory(std::string name) override {
    return on_worker(*worker_, tree_, &DiskTree::make_directory, std::move(name));
  }
  Task<> make_link(Entry link) override { return on_worker(*worker_, tree_, &DiskTree::make_link, std::move(link)); }
  Task<> set_attributes(Entry entry) override {
    return on_worker(*worker_, tree_, &DiskTree::set_attributes, std::move(entry));
  }
  Task<> rename(std::string from, std::string to) override {
    return on_worker(*worker_, tree_, &DiskTree::rename, std::move(from), std::move(to));
  }
  Task<> clone(std::string from, std::string to) override {
    return on_worker(*worker_, tree_, &DiskTree::clone, std::move(from), std::move(to));
  }
  Task<> remove(std::string name) override {
    return on_worker(*worker_, tree_, &DiskTree::remove, std::move(name), executor_.wall_now());
  }
  Task<> discard(std::string name) override { return on_worker(*worker_, tree_, &DiskTree::discard, std::move(name)); }
  Task<> sync() override { return on_worker(*worker_, tree_, &DiskTree::sync, executor_.wall_now()); }

 private:
  Task<std::unique_ptr<DiskFile>> open_file(std::string name, bool write) {
    std::shared_ptr<Descriptor> file = co_await on_worker(*worker_, tree_, &DiskTree::open, std::move(name), write);
    const std::uint64_t size = co_await on_worker(*worker_, file, &Descriptor::size);
    co_return std::make_unique<DiskFile>(*worker_, std::move(file), size);
  }

  Executor& executor_;
  const std::shared_ptr<DiskWorkers> worker_;
  const std::shared_ptr<DiskTree> tree_;
};

}  // namespace

// With a single worker, no other operation can come between the check of a path and its use.
Result<std::unique_ptr<Target>> disk_target(Executor& executor, std::string path) {
  constexpr std::size_t kQueued = 4096;
  Result<std::shared_ptr<DiskWorkers>> worker = DiskWorkers::start(executor, path, 1, kQueued);
  if (!worker) return fail(std::move(worker));
  return std::make_unique<DiskTarget>(executor, std::move(*worker), std::move(path));
}

}  // namespace gfs::mirror
