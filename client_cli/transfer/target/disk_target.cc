// The Target for a tree on this machine.
#include <sstream>

#include "client_cli/transfer/target/disk_tree.h"

namespace gfs::transfer {

namespace {

// Calls a member function of `object` on the worker, with copies of the arguments.
template <class Object, class Function, class... Arguments,
          class Value = typename std::invoke_result_t<Function, Object&, Arguments&...>::value_type>
Task<Value> on_worker(DiskWorkers* worker, std::shared_ptr<Object> object, Function function, Arguments... arguments) {
  auto work = [object = std::move(object), function, ... arguments = std::move(arguments)] {
    return std::invoke(function, *object, arguments...);
  };
  if (worker == nullptr) co_return co_await work();
  co_return co_await worker->run<Value>(std::move(work));
}

// What the copy of a log lacks, because it expired before it was copied. Zeros in its place would pass for data.
struct Missed {
  static constexpr const char* kKey = "gfs.missed";  // the extended attribute, with both numbers
  static Missed in(Xattrs xattrs) {
    Missed missed;
    std::istringstream text(xattrs[kKey]);
    return text >> missed.bytes >> missed.until && missed.bytes <= missed.until ? missed : Missed();
  }
  std::uint64_t bytes = 0;
  std::uint64_t until = 0;  // the log's offset after the last of them
};

class DiskContent final : public Content, public LogSink {
 public:
  DiskContent(DiskWorkers* worker, std::shared_ptr<DiskTree> tree, std::shared_ptr<SparseFile> file, std::uint64_t size)
      : worker_(worker), tree_(std::move(tree)), file_(std::move(file)), size_(size) {}

  // From now on, this object is only read or appended to, and its positions are those of the log.
  void use_as_log(std::string name, Missed missed) {
    name_ = std::move(name);
    missed_ = missed;
  }

  std::uint64_t begin() const override { return missed_.until; }
  std::uint64_t size() const override { return size_ + missed_.bytes; }
  Task<Bytes> read(std::uint64_t offset, std::uint64_t size) override {
    return on_worker(worker_, file_, &SparseFile::read, offset - missed_.bytes, size);
  }
  Task<std::vector<std::uint64_t>> hashes(std::uint64_t offset, std::uint64_t size) override {
    return on_worker(worker_, file_, &SparseFile::hashes, offset - missed_.bytes, size);
  }
  Task<> write(std::uint64_t offset, Bytes bytes) override {
    co_await on_worker(worker_, tree_, &DiskTree::write, file_, offset, bytes);
    size_ = std::max(size_, offset + bytes.size());
  }
  Task<> resize(std::uint64_t size) override {
    co_await on_worker(worker_, file_, &SparseFile::resize, size);
    size_ = size;
    synced_ = std::min(synced_, size);
  }
  // A copy is continued at its end, so bytes that may not be on the disk must not count.
  Task<> sync() override {
    const std::uint64_t written = size_;
    Result<> done = co_await on_worker(worker_, file_, &SparseFile::sync).outcome();
    if (done) synced_ = written;
    if (!done && synced_ < size_) (void)co_await resize(synced_).outcome();
    co_await std::move(done);
  }

  std::uint64_t end() const override { return size(); }
  Task<> append(client::Written piece) override {
    if (piece.missed > 0) co_await skip(piece.missed);
    co_await write(piece.offset - missed_.bytes, std::move(piece.bytes));
  }

 private:
  // The attribute reaches the disk after the earlier bytes, and before the later ones. A file system without extended
  // attributes gets a hole, because the size is its only record of the position.
  Task<> skip(std::uint64_t bytes) {
    const Missed missed{missed_.bytes + bytes, end() + bytes};
    const std::string key = Missed::kKey;
    const std::optional<std::string> value = fmt::format("{} {}", missed.bytes, missed.until);
    co_await sync();
    Result<> stored = co_await on_worker(worker_, tree_, &DiskTree::set_xattr, name_, key, value).outcome();
    if (!stored && stored.error().code == Code::refused) co_return;
    co_await std::move(stored);
    missed_ = missed;
    co_await sync();
  }

  DiskWorkers* const worker_;
  const std::shared_ptr<DiskTree> tree_;
  const std::shared_ptr<SparseFile> file_;
  std::uint64_t size_;
  std::uint64_t synced_ = size_;
  std::string name_;  // of a log
  Missed missed_;
};

struct NewDiskFile final : NewFile {
  Task<> append(std::uint64_t hole, Bytes bytes) override {
    if (hole > 0) co_await on_worker(worker, file, &NewLocalFile::skip, hole);
    co_await on_worker(worker, file, [bytes](NewLocalFile& local) { return local.write(bytes.view()); });
  }
  Task<> finish() override { return on_worker(worker, tree, &DiskTree::finish, file); }

  DiskWorkers* worker = nullptr;
  std::shared_ptr<DiskTree> tree;
  std::shared_ptr<NewLocalFile> file;
};

class DiskTarget final : public Target {
 public:
  DiskTarget(Executor& executor, std::shared_ptr<DiskTree> tree, std::shared_ptr<DiskWorkers> worker)
      : executor_(executor), worker_(std::move(worker)), tree_(std::move(tree)) {}
  DiskTarget(const DiskTarget&) = delete;
  DiskTarget& operator=(const DiskTarget&) = delete;
  ~DiskTarget() override {
    if (worker_) worker_->stop();
  }

 private:
  template <class Function, class... Arguments>
  auto call(Function function, Arguments... arguments) {
    return on_worker(worker_.get(), tree_, function, std::move(arguments)...);
  }
  template <class Interface>
  Task<std::unique_ptr<Interface>> open_file(std::string name, bool write) {
    std::shared_ptr<SparseFile> file = co_await call(&DiskTree::open, std::move(name), write);
    const std::uint64_t size = co_await on_worker(worker_.get(), file, &SparseFile::size);
    co_return std::make_unique<DiskContent>(worker_.get(), tree_, std::move(file), size);
  }
  template <class Interface>
  Task<std::unique_ptr<Interface>> open_as_log(std::string name, bool write) {
    std::unique_ptr<DiskContent> file = co_await open_file<DiskContent>(name, write);
    const Missed missed = Missed::in(co_await call(&DiskTree::xattrs, name));
    file->use_as_log(std::move(name), missed);
    co_return std::unique_ptr<Interface>(std::move(file));
  }
  Clocks now() const { return {executor_.wall_now(), to_ms(executor_.now().time_since_epoch())}; }

  Task<std::optional<Entry>> find(std::string name) override { return call(&DiskTree::find, name); }
  Task<Page> list(std::string directory, std::string after) override { return call(&DiskTree::list, directory, after); }
  Task<std::uint64_t> count_files(std::string directory) override { return call(&DiskTree::count_files, directory); }
  Task<Xattrs> xattrs(std::string name) override {
    Xattrs all = co_await call(&DiskTree::xattrs, name);
    all.erase(Missed::kKey);
    co_return all;
  }
  Task<Identity> identify() override { return call(&DiskTree::identify); }
  Task<> prepare() override { return call(&DiskTree::prepare); }
  void distrust_cache() override { tree_->distrust_cache(); }
  bool has_chunks() const override { return false; }
  bus::Attributes storable(const Entry& entry) const override { return tree_->storable(entry); }

  Task<std::unique_ptr<Content>> open(std::string name, bool write) override { return open_file<Content>(name, write); }
  Task<std::unique_ptr<LogSink>> open_log(std::string name) override { return open_as_log<LogSink>(name, true); }
  Task<std::unique_ptr<Content>> read_log(std::string name) override { return open_as_log<Content>(name, false); }
  Task<std::unique_ptr<NewFile>> create(NewFile::Settings settings) override {
    auto made = std::make_unique<NewDiskFile>();
    std::tie(made->worker, made->tree) = std::pair(worker_.get(), tree_);
    made->file = co_await call(&DiskTree::create, std::move(settings));
    co_return std::unique_ptr<NewFile>(std::move(made));
  }
  Task<std::vector<Result<>>> store(std::vector<Filesystem::SmallFile> files) override {
    return call(&DiskTree::store, std::move(files), now());
  }
  Task<> make_directory(NewDirectory directory) override { return call(&DiskTree::make_directory, directory); }
  Task<> make_link(Entry link, bool replace) override { return call(&DiskTree::make_link, link, replace); }
  Task<> set_attributes(Entry entry) override { return call(&DiskTree::set_attributes, entry); }
  Task<> set_xattr(std::string name, std::string key, std::optional<std::string> value) override {
    return call(&DiskTree::set_xattr, name, key, value);
  }
  Task<> complete(std::string name) override { return call(&DiskTree::set_incomplete, name, false); }

  Task<> rename(std::string from, std::string to) override { return call(&DiskTree::rename, from, to); }
  Task<> replace(std::string from, std::string to, Replacement how) override {
    return call(&DiskTree::replace, from, to, how, now());
  }
  Task<> retire(std::string name, Replacement how) override { return call(&DiskTree::retire, name, how, now()); }
  Task<std::uint64_t> clone(std::string from, std::string to) override { return call(&DiskTree::clone, from, to); }
  Task<> link(std::string from, std::string to) override { return call(&DiskTree::link, from, to); }
  Task<> remove(std::string name) override { return call(&DiskTree::remove, name, now()); }
  Task<> discard(std::string name) override { return call(&DiskTree::discard, name); }
  Task<std::uint64_t> make_room(std::uint64_t bytes) override { return call(&DiskTree::make_room, bytes); }
  Task<std::uint64_t> trashed_bytes() override { return call(&DiskTree::trashed_bytes); }
  Task<> sync() override { return call(&DiskTree::sync, now()); }

  Executor& executor_;
  const std::shared_ptr<DiskWorkers> worker_;
  const std::shared_ptr<DiskTree> tree_;
};

}  // namespace

std::unique_ptr<Target> disk_target(Executor& executor, std::shared_ptr<DiskTree> tree,
                                    std::shared_ptr<DiskWorkers> worker) {
  return std::make_unique<DiskTarget>(executor, std::move(tree), std::move(worker));
}

}  // namespace gfs::transfer
