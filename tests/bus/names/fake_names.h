// A name service with a table, without threads or a network.
#pragma once

#include <map>
#include <set>
#include <string>
#include <utility>

#include "bus/names/name_service.h"

namespace gfs::bus {

class FakeNames final : public NameService {
 public:
  QueryId ask(const std::string& host, Executor& executor, Answer answer) override {
    ++asked[host];
    if (silent.contains(host)) return ++last_;
    auto found = table.find(host);
    Result<HostNumbers> result = fail(Code::unreachable, "unknown host {}", host);
    if (found != table.end()) result = found->second;
    executor.post([answer = std::move(answer), result = std::move(result)] { answer(result); });
    return ++last_;
  }
  void forget(QueryId) override {}

  std::map<std::string, HostNumbers> table;
  std::set<std::string> silent;      // lookups of these names never complete
  std::map<std::string, int> asked;  // the number of lookups per name

 private:
  QueryId last_ = 0;
};

}  // namespace gfs::bus
