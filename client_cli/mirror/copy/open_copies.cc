#include "client_cli/mirror/copy/open_copies.h"

namespace gfs::mirror {

Task<> OpenCopies::load() {
  if (!co_await context_.target.find(kOpenName)) co_return;
  for (auto pages = pages_of(context_.target, kOpenName); pages.more();) {
    for (const Entry& entry : co_await pages.next()) {
      if (!entry.is_directory()) note(entry.name.substr(kOpenName.size() + 1));
    }
  }
  for (const auto& [name, noted] : names_) context_.backlog.add(Lane::compare, {.name = name});
  if (context_.marker.restored && !names_.empty()) {
    for (const auto& [name, noted] : names_) (void)co_await context_.kept.keep({place_of(name)});
    co_await context_.target.sync();
    names_.clear();
  }
  if (names_.empty()) co_await context_.kept.erase(kOpenName, Deletion::working);
}

Task<std::string> OpenCopies::prepare(std::string name) {
  const std::string place = place_of(name);
  const std::optional<Entry> there = co_await context_.target.find(place);
  if (there && there->is_directory()) co_await drop(name, Deletion::to_trash);
  note(name);
  if (!co_await context_.make_directories(parent_name(place)))
    co_await fail(Code::unavailable, "the copy of another open file is in the way of {}", place);
  co_return place;
}

Task<> OpenCopies::drop(std::string name, Deletion how) {
  const auto is_affected = [&name](const auto& one) { return is_at_or_below(one.first, name); };
  const auto below = names_.lower_bound(name.empty() ? name : name + "/");
  if (!has(name) && (below == names_.end() || !is_affected(*below))) co_return;
  co_await context_.check_source_unchanged();
  if (how == Deletion::for_space && context_.marker.held) co_return;  // they would only be kept
  const bool all = std::ranges::all_of(names_, is_affected);
  const std::uint64_t before = notes_;
  co_await context_.kept.erase(all ? kOpenName : place_of(name), how);
  // A copy that was made during the deletion may still exist.
  std::erase_if(names_, [&](const auto& one) { return is_affected(one) && one.second <= before; });
}

}  // namespace gfs::mirror
