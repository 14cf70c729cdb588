// ObjectReader: reads a range of an object with read-ahead. The range counts from the first retained byte.
//
// It returns the last piece only after the master has confirmed that the file is unchanged. One thread.
#pragma once

#include <deque>

#include "client_cli/s3/call.h"
#include "client_cli/s3/protocol/conditions.h"

namespace gfs::s3 {

class ObjectReader {
 public:
  // An unfinished file has no Object::content, and is not confirmed. The reader may outlive the call.
  ObjectReader(Call& call, Object object, Extent range);

  // Empty at the end. conflict, not_found: the file was changed or deleted meanwhile.
  Task<Bytes> next();

 private:
  struct Ahead {
    Buffers::Piece piece;
    Future<Bytes> bytes;
  };

  Task<> request_piece();

  Buffers& buffers_;
  const std::shared_ptr<client::Filesystem> filesystem_;
  const Object object_;
  const std::shared_ptr<client::File> unfinished_;
  Extent left_;  // not requested yet
  std::deque<Ahead> ahead_;
  Semaphore::Held returned_;  // the memory of the piece that the caller has
  TaskGroup reads_;
};

}  // namespace gfs::s3
