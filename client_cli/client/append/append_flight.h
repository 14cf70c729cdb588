// FileAppender::Flight: the state of one batch from one try to the next.
//
// FileAppender creates it when it takes the batch out of its queue, and destroys it when the batch has an outcome. Only
// FileAppender's .cc files include this header.
#pragma once

#include "base/runtime/wait_list.h"
#include "client_cli/client/append/appender.h"
#include "client_cli/client/io/push.h"

namespace gfs::client {

struct FileAppender::Flight {
  AppendBatch batch;
  RequestId id;
  std::uint64_t number = 0;  // of the batch
  std::uint64_t from = 0;    // the number of its first record, counting all records given to the appender
  Instant started;
  Attempts attempts;
  Backoff backoff;
  InARow in_a_row;
  std::shared_ptr<const Target> at;      // of the latest try
  bool bound = false;                    // sent to at's chunk, which has not yet said that it does not have the batch
  std::optional<std::int64_t> asked_ms;  // time of the first try, by the master's clock
  std::optional<std::uint32_t> sealed;   // index of the chunk that was full: the next one has a higher index
  ChunkVersion failed;                   // the master is asked for a newer version than this
  ServerId unreachable;                  // the master is asked to check this server
  std::uint64_t previous = 0;            // of the latest try
  unsigned first_hop = 0;
  std::optional<bus::Member> pushed_to;  // the first hop of the latest push
  bool along = false;                    // the request carries the bytes: they are few, or pushing them failed
  ChunkVersion staged;                   // its members have got the bytes, which need not be pushed again
  Instant sent;                          // when the bytes were sent, or when their series of pushes began
  PushSeries pushes;
  std::optional<Pace::Leg> leg;
  std::optional<std::uint64_t> offset;          // in the file, of a conditional append
  std::map<std::uint32_t, std::uint64_t> gaps;  // before the chunks of failed tries, by index
  WaitList<> landed;                            // the batch has an outcome

  ChunkAt chunk(const FileInfo& info) const { return {info.inode, at->layout.index, info.path}; }
};

}  // namespace gfs::client
