// Pages: goes through the listing of a tree, whose pages have `entries` and the position of the `next` one.
#pragma once

#include <functional>
#include <string>

#include "base/runtime/task.h"

namespace gfs::client {

template <class Page>
class Pages {
 public:
  using Entries = decltype(Page::entries);

  explicit Pages(std::function<Task<Page>(std::string after)> list) : list_(std::move(list)) {}

  bool more() const { return more_; }
  // The entries may be empty. After an error, the next call asks for the same page.
  Task<Entries> next() {
    Page page = co_await list_(after_);
    after_ = std::move(page.next);
    more_ = !after_.empty();
    co_return std::move(page.entries);
  }

 private:
  std::function<Task<Page>(std::string)> list_;
  std::string after_;
  bool more_ = true;
};

}  // namespace gfs::client
