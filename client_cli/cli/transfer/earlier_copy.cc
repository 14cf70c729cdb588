#include "client_cli/cli/transfer/earlier_copy.h"

#include <algorithm>
#include <compare>
#include <cstdlib>

namespace gfs::cli {

namespace {

// Orders names as a TreeCursor does, where a/b comes before a.b.
std::strong_ordering tree_order(std::string_view left, std::string_view right) {
  const auto rank = [](char letter) { return letter == '/' ? -1 : static_cast<unsigned char>(letter); };
  return std::lexicographical_compare_three_way(left.begin(), left.end(), right.begin(), right.end(),
                                                [&](char a, char b) { return rank(a) <=> rank(b); });
}

// FAT rounds times to 2 s, and exFAT to 10 ms.
bool same_time(const bus::Attributes& source, const bus::Attributes& copy) {
  const std::int64_t unit = copy.mtime_ms % 1000 == 0 ? 2000 : 10;
  const bool rounded = copy.mtime_ns == 0 && copy.mtime_ms % 10 == 0;
  return source.mtime_ms == copy.mtime_ms || (rounded && std::abs(source.mtime_ms - copy.mtime_ms) < unit);
}

// `original` is null if the source has no entry with this name.
void count(const Node& there, const Node* original, Resemblance& found) {
  if (!there.name.contains('/')) {
    ++found.names;
    if (original != nullptr) ++found.common_names;
  }
  if (there.is_directory()) return;
  if (original == nullptr) {
    ++found.foreign;
  } else if (original->type == there.type && original->size == there.size && original->target == there.target &&
             same_time(original->attributes, there.attributes)) {
    ++found.equal;
  } else {
    ++(there.attributes.mtime_ms <= original->attributes.mtime_ms ? found.older : found.newer);
  }
}

}  // namespace

Result<Resemblance> compare_trees(TreeCursor& source, TreeCursor& directory) {
  Resemblance found;
  Result<> moved = directory.next();
  while (moved && directory.current() != nullptr) {
    const Node* original = source.current();
    const Node& there = *directory.current();
    if (original != nullptr && tree_order(original->name, there.name) < 0) {
      moved = is_below(there.name, original->name) ? source.next() : source.skip();
      continue;
    }
    count(there, original != nullptr && original->name == there.name ? original : nullptr, found);
    moved = directory.next();
  }
  if (!moved) return fail(std::move(moved));
  return found;
}

Reading reading_of(const Resemblance& found, bool same_name, bool deletes) {
  const bool names_agree = same_name || (found.common_names > 0 && 2 * found.common_names >= found.names);
  if (found.equal + found.older + found.newer + found.foreign == 0) {  // there are no files to lose
    return names_agree && !deletes ? Reading::earlier_copy : Reading::parent;
  }
  const bool mostly_equal = deletes ? found.equal > found.older + found.foreign
                                    : found.equal >= found.older && found.equal + found.older >= found.foreign;
  const bool evidence = found.equal > 0 && found.newer == 0 && mostly_equal;
  if (evidence != names_agree) return Reading::ambiguous;
  return evidence ? Reading::earlier_copy : Reading::parent;
}

}  // namespace gfs::cli
