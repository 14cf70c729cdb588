#include "client_cli/client/mirror/cluster_target.h"

#include "client_cli/client/log_copy.h"
#include "client_cli/client/mirror/cluster_tree.h"

namespace gfs::mirror {

namespace {

class ClusterLog final : public LogSink {
 public:
  explicit ClusterLog(std::unique_ptr<client::LogWriter> writer) : writer_(std::move(writer)) {}
  std::uint64_t end() const override { return writer_->end(); }
  Task<> append(std::uint64_t offset, Bytes bytes) override { return writer_->append(offset, std::move(bytes)); }
  Task<> sync() override { return writer_->sync(); }

 private:
  const std::unique_ptr<client::LogWriter> writer_;
};

template <class T>
Task<> without_reply(Task<T> change) {
  (void)co_await std::move(change);
}

Task<> unless_absent(Task<bus::Remove::Reply> removal) {
  Result<bus::Remove::Reply> removed = co_await std::move(removal).outcome();
  if (!removed && removed.error().code != Code::not_found) co_await fail(std::move(removed));
}

class ClusterTarget final : public Target {
 public:
  ClusterTarget(Filesystem& filesystem, std::string path)
      : filesystem_(filesystem), tree_(filesystem, std::move(path)) {}

  Task<std::optional<Entry>> find(std::string name) override { return tree_.find(std::move(name)); }
  Task<Page> list(std::string directory, std::string after) override {
    return tree_.list(std::move(directory), std::move(after));
  }
  Task<std::uint64_t> count_files(std::string directory) override { return tree_.count_files(std::move(directory)); }

  Task<Identity> identify() override {
    const bus::EventPosition position = co_await tree_.position();
    co_return Identity{filesystem_.cluster(), tree_.path(""), position.epoch, filesystem_.chunk_size()};
  }
  Task<> prepare() override { return make_directory(""); }

  Task<std::unique_ptr<Content>> open(std::string name, bool write) override {
    const Filesystem::Open how = write ? Filesystem::Open::create : Filesystem::Open::read;
    std::shared_ptr<client::File> file = co_await filesystem_.open(tree_.path(name), how);
    co_return std::make_unique<ClusterFile>(filesystem_, std::move(file));
  }
  Task<std::unique_ptr<LogSink>> open_log(std::string name) override {
    std::unique_ptr<client::LogWriter> writer = co_await client::LogWriter::open(filesystem_, tree_.path(name));
    co_return std::make_unique<ClusterLog>(std::move(writer));
  }
  Task<std::vector<Result<>>> store(std::vector<Filesystem::SmallFile> files) override {
    for (Filesystem::SmallFile& file : files) file.path = tree_.path(file.path);
    return filesystem_.store_small(std::move(files));
  }
  Task<> make_directory(std::string name) override {
    return without_reply(filesystem_.make_directory(tree_.path(name), true));
  }
  Task<> make_link(Entry link) override {
    return without_reply(filesystem_.make_link(tree_.path(link.name), link.target, {true, link.attributes}));
  }
  Task<> set_attributes(Entry entry) override {
    return without_reply(filesystem_.set_attributes(tree_.path(entry.name), entry.attributes));
  }
  Task<> rename(std::string from, std::string to) override {
    return without_reply(filesystem_.rename(tree_.path(from), tree_.path(to), true));
  }
  Task<> clone(std::string from, std::string to) override {
    return without_reply(filesystem_.create_snapshot(tree_.path(from), tree_.path(to)));
  }
  Task<> remove(std::string name) override { return unless_absent(filesystem_.remove(tree_.path(name), true)); }
  Task<> discard(std::string name) override { return unless_absent(filesystem_.remove_now(tree_.path(name), true)); }
  // The master has logged each change before it replied.
  Task<> sync() override { co_return; }

 private:
  Filesystem& filesystem_;
  ClusterTree tree_;
};

}  // namespace

std::unique_ptr<Target> cluster_target(Filesystem& filesystem, std::string path) {
  return std::make_unique<ClusterTarget>(filesystem, std::move(path));
}

}  // namespace gfs::mirror
