#include "client_cli/client/mirror/fetch/set_aside.h"

namespace gfs::mirror {

Task<std::string> set_aside(Target& source, std::string main, std::vector<std::string> names) {
  constexpr std::size_t kStemMax = 230;  // leaves room for the suffixes
  std::size_t size = std::min(main.size(), main.rfind('/') + 1 + kStemMax);
  while (size > 1 && (main[size] & 0xc0) == 0x80) --size;  // not within a character
  const auto numbered = [&](int number) { return fmt::format("{}.restored-{}", main.substr(0, size), number); };
  int unused = 1;
  while (co_await source.find(numbered(unused))) ++unused;
  const std::string aside = numbered(names.front() == main ? unused : std::max(unused - 1, 1));
  for (const std::string& name : names) co_await source.rename(name, aside + name.substr(main.size()));
  co_return aside;
}

Task<> put_back(Target& source, std::string aside, std::vector<std::string> names) {
  for (auto name = names.rbegin(); name != names.rend(); ++name)
    co_await source.rename(aside + name->substr(names.front().size()), *name);
}

}  // namespace gfs::mirror
