// ScopeExit: calls a function at the end of its scope, also when the task that holds it fails or is cancelled.
#pragma once

#include <utility>

namespace gfs {

template <class Function>
class [[nodiscard]] ScopeExit {
 public:
  explicit ScopeExit(Function function) : function_(std::move(function)) {}
  ScopeExit(const ScopeExit&) = delete;
  ScopeExit& operator=(const ScopeExit&) = delete;
  ~ScopeExit() { function_(); }

 private:
  Function function_;
};

}  // namespace gfs
