// The TreeCursor for a tree in the cluster.
#include <algorithm>
#include <deque>

#include "base/escape.h"
#include "client_cli/transfer/host.h"
#include "client_cli/transfer/local/local_attributes.h"
#include "client_cli/transfer/paths.h"
#include "client_cli/transfer/target/cluster_tree.h"

namespace gfs::transfer {

namespace {

// Holds one page of the master's listing.
class RemoteCursor : public TreeCursor {
 public:
  RemoteCursor(Host& host, std::string top, bool for_get)
      : TreeCursor(std::move(top)), host_(host), for_get_(for_get) {}

  Result<> open(const FileInfo& top) {
    page_.push_back(convert(entry_of("", top)));
    if (top.type != FileType::directory) return {};
    parents_.emplace_back();
    return read_page();
  }

  const Node* current() const override { return page_.empty() ? nullptr : &page_.front(); }

  Result<> next() override {
    page_.pop_front();
    while (page_.empty() && pages_ && pages_->more()) {
      if (Result<> read = read_page(); !read) return read;
    }
    return {};
  }

  Result<> skip() override {
    const std::string name = current()->name;
    if (name.empty()) pages_.reset();
    Result<> moved = next();
    while (moved && is_below(name)) moved = next();
    return moved;
  }

 private:
  struct Parent {
    std::string name;
    std::string last;  // the latest entry in it
  };

  Node convert(const Entry& entry) const {
    Node node = static_cast<const Node&>(entry);
    node.size -= std::min(entry.begin, entry.size);  // the part that retention has kept
    if (for_get_) node.attributes = attributes_here(node.attributes, node.type);
    return node;
  }

  Result<> read_page() {
    Result<std::vector<Entry>> page = host_.run<std::vector<Entry>>([this](Filesystem& filesystem) {
      if (!pages_) pages_ = pages_of(tree_.emplace(filesystem, top()));
      return pages_->next();
    });
    if (!page) return fail(std::move(page));
    for (const Entry& entry : *page) {
      Node node = convert(entry);
      if (Result<> placed = check_place(node); !placed) return placed;
      page_.push_back(std::move(node));
    }
    return {};
  }

  // An entry must follow its directory. Otherwise get could write through a link that has since become a directory.
  Result<> check_place(const Node& node) {
    while (!transfer::is_below(node.name, parents_.back().name)) parents_.pop_back();
    Parent& parent = parents_.back();
    const std::string_view leaf = std::string_view(node.name).substr(parent.name.empty() ? 0 : parent.name.size() + 1);
    if (leaf.contains('/') || leaf <= parent.last) {
      return fail(Code::conflict, "{} changed while it was listed; run the command again",
                  escape_for_terminal(join(top(), node.name)));
    }
    parent.last = leaf;
    if (node.is_directory()) parents_.push_back({node.name, {}});
    return {};
  }

  Host& host_;
  const bool for_get_;
  std::deque<Node> page_;
  std::optional<ClusterTree> tree_;
  std::optional<client::Pages<Page>> pages_;
  std::vector<Parent> parents_;  // of the last entry of the page
};

}  // namespace

Result<Tree> remote_tree(Host& host, const FileInfo& top, bool for_get) {
  auto tree = std::make_unique<RemoteCursor>(host, top.path, for_get);
  if (Result<> opened = tree->open(top); !opened) return fail(std::move(opened));
  return tree;
}

Tree missing_remote_tree(Host& host, std::string top) {
  return std::make_unique<RemoteCursor>(host, std::move(top), false);
}

}  // namespace gfs::transfer
