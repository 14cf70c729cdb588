// The Target for a directory of a cluster.
#include "client_cli/client/addresses.h"
#include "client_cli/client/filesystem_parts.h"
#include "client_cli/client/inode_xattrs.h"
#include "client_cli/client/io/open_file.h"
#include "client_cli/client/log_copy.h"
#include "client_cli/client/whole/upload.h"
#include "client_cli/transfer/paths.h"
#include "client_cli/transfer/target/cluster_tree.h"
#include "client_cli/transfer/target/descriptions.h"

namespace gfs::transfer {

namespace {

class ClusterLog final : public LogSink {
 public:
  explicit ClusterLog(std::unique_ptr<client::LogWriter> writer) : writer_(std::move(writer)) {}
  std::uint64_t end() const override { return writer_->end(); }
  Task<> append(client::Written piece) override {
    return writer_->append(piece.offset, std::move(piece.bytes), piece.gaps);
  }
  Task<> sync() override { return writer_->sync(); }

 private:
  const std::unique_ptr<client::LogWriter> writer_;
};

struct NewClusterFile final : NewFile {
  NewClusterFile(Filesystem& in, const Settings& wanted)
      : filesystem(in),
        original(wanted.original),
        upload(in, wanted.name, {wanted.replace, wanted.attributes}, wanted.replicas) {}

  Task<> append(std::uint64_t hole, Bytes bytes) override {
    if (hole > 0) co_await upload.skip(hole);
    co_await upload.append(std::move(bytes));
  }
  Task<> finish() override {
    if (original.xattrs) co_await upload.begin();
    co_await copy_xattrs(filesystem, original, co_await upload.finish());
  }
  Task<> drop() override { return upload.drop(); }

  Filesystem& filesystem;
  const bus::FileInfo original;
  client::Upload upload;
};

template <class T>
Task<> without_reply(Task<T> change) {
  (void)co_await std::move(change);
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
  Task<Xattrs> xattrs(std::string name) override { return tree_.xattrs(std::move(name)); }

  Task<Identity> identify() override {
    const bus::EventPosition position = co_await tree_.position();
    co_return Identity{filesystem_.cluster(), tree_.path(""), position.epoch, filesystem_.chunk_size()};
  }
  void require_epoch(std::uint64_t epoch) override { epoch_ = epoch; }
  // make_directory() would follow a link that find() and list() do not follow.
  Task<> prepare() override {
    ClusterTree cluster(filesystem_, "");
    for (std::string path = tree_.path(""); path.size() > 1; path = parent_of(path)) {
      const std::optional<Entry> found = co_await cluster.find(path);
      if (found && found->type == FileType::link)
        co_await fail(Code::invalid_argument, "{} is a symbolic link; use the path that it leads to", path);
      if (found) break;
    }
    co_await make_directory({});
  }
  bool has_chunks() const override { return true; }
  bus::Attributes storable(const Entry& entry) const override {
    bus::Attributes attributes = entry.attributes;
    if (!entry.log) attributes.written_ms = entry.written_ms;
    return attributes;
  }

  Task<std::unique_ptr<Content>> open(std::string name, bool write) override {
    const Filesystem::Open how = write ? Filesystem::Open::create : Filesystem::Open::read;
    std::shared_ptr<client::File> file = co_await filesystem_.open(tree_.path(name), how);
    co_await static_cast<client::OpenFile&>(*file).write_unclaimed();
    co_return std::make_unique<ClusterFile>(filesystem_, std::move(file));
  }
  Task<std::unique_ptr<LogSink>> open_log(std::string name) override {
    std::unique_ptr<client::LogWriter> writer = co_await client::LogWriter::open(filesystem_, tree_.path(name));
    co_return std::make_unique<ClusterLog>(std::move(writer));
  }
  Task<std::unique_ptr<Content>> read_log(std::string name) override {
    std::shared_ptr<client::File> file = co_await client::open_by_address(filesystem_, tree_.path(name));
    co_return std::make_unique<ClusterFile>(filesystem_, std::move(file));
  }
  Task<std::unique_ptr<NewFile>> create(NewFile::Settings settings) override {
    settings.name = tree_.path(settings.name);
    co_return std::make_unique<NewClusterFile>(filesystem_, settings);
  }
  Task<std::vector<Result<>>> store(std::vector<Filesystem::SmallFile> files) override {
    for (Filesystem::SmallFile& file : files) file.path = tree_.path(file.path);
    return filesystem_.store_small(std::move(files));
  }
  Task<> make_directory(NewDirectory directory) override {
    return without_reply(filesystem_.make_directory(tree_.path(directory.name), !directory.is_top));
  }
  Task<> make_link(Entry link, bool replace) override {
    return without_reply(filesystem_.make_link(tree_.path(link.name), link.target, {replace, link.attributes}));
  }
  Task<> set_attributes(Entry entry) override {
    const std::string path = tree_.path(entry.name);
    if (path == "/") co_return;
    (void)co_await filesystem_.set_attributes(path, entry.attributes);
  }
  Task<> set_xattr(std::string name, std::string key, std::optional<std::string> value) override {
    if (value && key == kDescription) value = without_prefix(*value);
    bus::FileInfo file = co_await filesystem_.stat_at_master(tree_.path(name));
    (void)co_await client::set_inode_xattr(filesystem_, std::move(file), std::move(key), std::move(value));
  }
  Task<> complete(std::string name) override {
    const bus::FileInfo file = co_await filesystem_.stat_at_master(tree_.path(name));
    const bus::SetSize ask{file.inode, file.end_address(), true, bus::SetSize::kNowhere, true, epoch_};
    (void)co_await context().master.change_aside(ask, "close " + file.path, context().deadline());
  }

  Task<> rename(std::string from, std::string to) override {
    return send({tree_.path(from), tree_.path(to), false, false, epoch_});
  }
  Task<> replace(std::string from, std::string to, Replacement how) override {
    return send({tree_.path(from), tree_.path(to), true, how.incomplete, epoch_});
  }
  Task<> retire(std::string name, Replacement how) override {
    const std::optional<Entry> old = co_await find(name);
    if (old) co_await (how.incomplete && old->incomplete ? discard(name) : remove(name));
  }
  Task<std::uint64_t> clone(std::string from, std::string to) override {
    co_await link(std::move(from), std::move(to));
    co_return 0;
  }
  Task<> link(std::string from, std::string to) override {
    return without_reply(filesystem_.create_snapshot(tree_.path(from), tree_.path(to)));
  }
  Task<> remove(std::string name) override { return unless_absent(filesystem_.remove(tree_.path(name), true)); }
  Task<> discard(std::string name) override { return unless_absent(filesystem_.remove_now(tree_.path(name), true)); }
  // A cluster purges its trash without being asked.
  Task<std::uint64_t> make_room(std::uint64_t) override { co_return UINT64_MAX; }
  // The master has logged each change before it replied.
  Task<> sync() override { co_return; }

 private:
  client::Context& context() const { return filesystem_.parts().context; }
  // Only a plain rename follows links in its paths.
  Task<> send(const bus::Rename& ask) {
    if (!ask.incomplete && ask.epoch == 0)
      return without_reply(filesystem_.rename(ask.source, ask.target, ask.replace));
    return without_reply(
        context().master.change(ask, "rename " + ask.source + " to " + ask.target, context().deadline()));
  }

  Filesystem& filesystem_;
  ClusterTree tree_;
  std::uint64_t epoch_ = 0;  // 0: any
};

}  // namespace

std::unique_ptr<Target> cluster_target(Filesystem& filesystem, std::string path) {
  return std::make_unique<ClusterTarget>(filesystem, std::move(path));
}

}  // namespace gfs::transfer
