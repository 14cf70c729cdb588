// ReservationService: makes writers take turns whose pieces are too large for their windows.
//
// Flow control always allows a writer one piece, and a record or an atomic write cannot be cut. Many such writers would
// overflow the staging area, and all their bytes would have to be pushed again when an appended chunk becomes full.
//
// A reservation ends with its request. It also expires soon if its bytes do not arrive although the servers' links are
// free, so that slow or dead clients cannot hold up the others.
//
// Owned by ChunkServer; lives on its executor's thread.
#pragma once

#include <map>

#include "chunkserver/primary/primary_order.h"

namespace gfs::chunkserver {

class ReservationService {
 public:
  ReservationService(Executor& executor, const Staging& staging, const PushService& pushes, PrimaryOrder& order);

  Task<bus::ReservePush::Reply> reserve(bus::ReservePush ask, bus::Caller caller);
  // A write or append has ended with this code.
  void note_ended(RequestId id, Code code);

 private:
  Task<> hold(RequestId id, Semaphore::Held bytes);

  Executor& executor_;
  const Staging& staging_;
  const PushService& pushes_;
  PrimaryOrder& order_;
  const std::uint64_t bytes_max_;

  Semaphore bytes_;
  std::map<RequestId, std::uint64_t> held_;  // the task of each reservation
  TaskGroup holding_;
};

}  // namespace gfs::chunkserver
