#include "master/log/consensus/log_end.h"

#include "base/mutant.h"

namespace gfs::master {

Task<LogEnd::Position> LogEnd::load(std::uint64_t epoch) {
  const EndMarker::Numbers numbers = (co_await marker_.load()).value_or(EndMarker::Numbers());
  if (numbers[0] != epoch) co_return Position();
  co_return Position{epoch, {numbers[1]}, numbers[2], numbers[3], numbers[4]};
}

Task<> LogEnd::check(Position found) {
  const Position marked = co_await load(found.epoch);
  if (marked.self != found.self || MUTANT("log_end_not_checked")) co_return;
  if (found.vote < marked.vote) co_await fail(Code::corrupt, "the file `vote` lacks this master's latest vote");
  if (std::pair(found.term, found.index) >= std::pair(marked.term, marked.index)) co_return;
  co_await fail(Code::corrupt, "the last segment in log/ ends with index {}, but entries up to index {} were durable",
                found.index, marked.index);
}

}  // namespace gfs::master
