#include "client_cli/transfer/local/case_aliases.h"

#include <clocale>
#include <cwchar>
#include <cwctype>

#include "client_cli/transfer/local/local_tree.h"
#include "client_cli/transfer/paths.h"

namespace gfs::transfer {

std::string folded(std::string_view name) {
  static const locale_t kUnicode = ::newlocale(LC_CTYPE_MASK, "C.UTF-8", nullptr);
  const locale_t before = ::uselocale(kUnicode);
  std::string key;
  while (!name.empty()) {
    std::mbstate_t state{};
    wchar_t letter = 0;
    std::size_t size = std::mbrtowc(&letter, name.data(), name.size(), &state);
    if (size == 0 || size > name.size()) {  // not UTF-8
      letter = static_cast<unsigned char>(name.front());
      size = 1;
    }
    key += fmt::format("{:x} ", std::towlower(std::towupper(static_cast<std::wint_t>(letter))));
    name.remove_prefix(size);
  }
  ::uselocale(before);
  return key;
}

Result<std::string> CaseAliases::find(const std::string& path) {
  if (!local_node(path, false)) return std::string();
  const std::string directory = parent_of(path);
  const std::string_view name = base_name(path);
  const std::string key = folded(name);
  if (directory != directory_ || !names_.contains(key)) {
    directory_ = directory;
    names_.clear();
    bool listed = false;
    Result<> read = for_each_local_name(directory, [&](std::string_view one) {
      listed = listed || one == name;
      names_.emplace(folded(one), one);
    });
    if (!read || listed) names_.clear();
    if (!read) return fail(std::move(read));
    if (listed) return std::string();  // it was created after the directory was listed, and will not be replaced
  }
  const auto found = names_.find(key);
  if (found == names_.end()) {
    return fail(Code::conflict, "{}: the target treats this name as that of another entry", path);
  }
  return path.substr(0, path.size() - name.size()) + found->second;
}

Result<bool> CaseAliases::is_spelled_as(const std::string& path) {
  constexpr std::size_t kSpellingsMax = 1 << 16;
  const std::string key = folded(path), directory = parent_of(path);
  Result<Node> exists = local_node(path, false);
  if (!exists && exists.error().code != Code::not_found) return fail(std::move(exists));
  if (spellings_.size() > kSpellingsMax && !spellings_.contains(key)) forget();
  if (!exists) spellings_[key] = base_name(path);
  const auto note = [&](std::string_view one) { spellings_[folded(join(directory, one))] = one; };
  if (Result<> read = spellings_.contains(key) ? Result<>() : for_each_local_name(directory, note); !read)
    return fail(std::move(read));
  return spellings_.contains(key) && spellings_.at(key) == base_name(path);
}

}  // namespace gfs::transfer
