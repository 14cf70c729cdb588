#include "client_cli/cli/transfer/copy_target.h"

#include "client_cli/cli/session/words.h"
#include "client_cli/cli/transfer/earlier_copy.h"
#include "client_cli/transfer/paths.h"

namespace gfs::cli {

namespace {

Result<Reading> reading_at(const CopySides& sides, const std::string& path, bool same_name, Choice choice) {
  Result<Tree> source = sides.open_source();
  if (!source) return fail(std::move(source));
  Result<Tree> directory = sides.open_target(path);
  if (!directory) return fail(std::move(directory));
  if ((*directory)->current() == nullptr) return Reading::parent;
  Result<Resemblance> found = compare_trees(**source, **directory);
  if (!found) return fail(std::move(found));
  return reading_of(*found, same_name, choice.remove);
}

bool target_has(const CopySides& sides, const std::string& path) {
  const Result<Tree> tree = sides.open_target(path);
  return tree && (*tree)->current() != nullptr;
}

// Returns the name of the source's first file or link, or an empty string if it has none.
Result<std::string> first_file(const CopySides& sides) {
  Result<Tree> source = sides.open_source();
  if (!source) return fail(std::move(source));
  for (TreeCursor& tree = **source; tree.current() != nullptr;) {
    if (!tree.current()->is_directory()) return tree.current()->name;
    if (Result<> moved = tree.next(); !moved) return fail(std::move(moved));
  }
  return std::string();
}

Result<Reading> read_destination(const CopySides& sides, const Destination& destination, const Named& source,
                                 Choice choice) {
  const Result<std::string> first = first_file(sides);
  if (!first) return fail(first.error());
  const std::string inner = join(destination.path, source.name);
  const bool same_name = sides.destination_name == source.name;
  if (!target_has(sides, inner)) {
    // A source without files, such as a disk that is not mounted, resembles nothing.
    if (first->empty() && choice.remove) return Reading::ambiguous;
    return reading_at(sides, destination.path, same_name, choice);
  }
  // `inner` is a copy of either the whole source, or an entry with the source's name that the source has or once had.
  const bool has_own_name = sides.source_has(source.name);
  if (!has_own_name && (first->empty() || !target_has(sides, join(destination.path, *first)))) return Reading::parent;
  Result<Reading> outer = reading_at(sides, destination.path, same_name, choice);
  if (!outer || (has_own_name && *outer == Reading::earlier_copy)) return outer;
  if (!has_own_name && *outer != Reading::earlier_copy) return Reading::parent;
  Result<Reading> nested = reading_at(sides, inner, true, choice);
  if (!nested) return nested;
  return *nested == Reading::earlier_copy ? Reading::parent : Reading::ambiguous;
}

// Combines the record with the evidence. --delete trusts only a record that was made with --delete.
Result<Reading> decide(const CopySides& sides, const Destination& destination, const Named& source, Choice choice) {
  using Claim = CopyRecord::Claim;
  const Claim claim = sides.record.claim(sides.identity());
  if (claim == Claim::none) {
    return destination.slash || destination.path == "." ? Reading::parent
                                                        : read_destination(sides, destination, source, choice);
  }
  if (claim == Claim::mirror || !choice.remove) return Reading::earlier_copy;
  if (claim == Claim::shared) return Reading::ambiguous;
  Result<Reading> reading = read_destination(sides, destination, source, choice);
  return reading && *reading != Reading::earlier_copy ? Reading::ambiguous : reading;
}

}  // namespace

Result<CopyTarget> choose_target(const Destination& destination, const Named& source, bool several, Choice choice,
                                 const std::function<CopySides()>& sides) {
  Result<std::string> path = path_in(destination, source, several);
  if (!path) return fail(std::move(path));
  if (!source.directory || destination.is == Destination::Is::other) return CopyTarget{*path};
  const CopySides both = sides();
  CopyTarget inside{*path, [record = both.record] { record.mark_shared(); }};
  CopyTarget itself{destination.path, [record = both.record, identity = both.identity, deletes = choice.remove] {
                      const std::string created = identity();
                      const CopyRecord::Claim claim = record.claim(created);
                      if (claim == CopyRecord::Claim::none || (deletes && claim == CopyRecord::Claim::copy))
                        record.save(created, deletes);
                    }};
  if (source.contents) return several ? inside : CopyTarget{*path};
  if (destination.is == Destination::Is::missing) return itself;
  if (several || !choice.update) return inside;
  const Result<Reading> reading = decide(both, destination, source, choice);
  if (!reading) return fail(reading.error());
  if (*reading != Reading::ambiguous) return *reading == Reading::earlier_copy ? itself : inside;
  // Scheduled jobs from before copy records rely on the name alone. Without --delete, no file is removed.
  if (!choice.remove && both.destination_name == source.name) return itself;
  return fail(Code::refused,
              "it is not clear whether {} is an earlier copy of {}. If it is, run `{} {}`. To copy to {}, run `{} {}`",
              destination.path, source.name, both.contents, quote_word(destination.path), *path, both.contents,
              quote_word(*path));
}

}  // namespace gfs::cli
