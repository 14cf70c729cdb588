// UniqueFd: owns a file descriptor and closes it. A negative number, as a failed call returns it, means none.
#pragma once

#include <unistd.h>

#include <utility>

namespace gfs {

class UniqueFd {
 public:
  explicit UniqueFd(int number = -1) : number_(number) {}
  UniqueFd(UniqueFd&& other) noexcept : number_(std::exchange(other.number_, -1)) {}
  UniqueFd& operator=(UniqueFd&& other) noexcept {
    reset(std::exchange(other.number_, -1));
    return *this;
  }
  ~UniqueFd() { reset(); }

  explicit operator bool() const { return number_ >= 0; }
  int get() const { return number_; }
  void reset(int number = -1) {
    if (const int old = std::exchange(number_, number); old >= 0) ::close(old);
  }

 private:
  int number_;
};

}  // namespace gfs
