// FileService: answers requests about files and directories. Changes go through the journal.
//
// Owned by Master; lives on its loop.
#pragma once

#include "bus/endpoint.h"
#include "bus/messages/client/inode.h"
#include "bus/messages/client/master.h"
#include "master/log/journal/journal.h"

namespace gfs::master {

class FileService {
 public:
  // For directories without rules of their own.
  struct Defaults {
    std::uint32_t replicas = 3;
    WallMs trash = 0;
  };

  FileService(const MasterState& state, Journal& journal, Defaults defaults)
      : state_(state), journal_(journal), defaults_(defaults) {}

  void serve(bus::Endpoint& endpoint);
  // An upload gets its name only after `wait` has returned. Otherwise a stream of uploads could keep a snapshot from ever
  // finding all chunks of its tree frozen.
  void before_finishing(std::function<Task<>(InodeId file, std::uint64_t size)> wait) {
    before_finishing_ = std::move(wait);
  }

  Task<bus::FileInfo> create(bus::CreateFile ask, bus::Caller caller);
  Task<bus::FileInfo> begin_file(bus::BeginFile ask, bus::Caller caller);
  Task<bus::FileInfo> finish_file(bus::FinishFile ask, bus::Caller caller);
  Task<bus::Done> drop_file(bus::DropFile ask, bus::Caller caller);
  Task<bus::FileInfo> make_link(bus::MakeLink ask, bus::Caller caller);
  Task<bus::FileInfo> set_attributes(bus::SetAttributes ask, bus::Caller caller);
  Task<bus::FileInfo> make_directory(bus::MakeDirectory ask, bus::Caller caller);
  Task<bus::FileInfo> stat(bus::Stat ask, bus::Caller caller);
  Task<bus::FileInfo> stat_inode(bus::StatInode ask, bus::Caller caller);
  Task<bus::ListGaps::Reply> list_gaps(bus::ListGaps ask, bus::Caller caller);
  Task<bus::Exists::Reply> exists(bus::Exists ask, bus::Caller caller);
  Task<bus::List::Reply> list(bus::List ask, bus::Caller caller);
  Task<bus::FileInfo> rename(bus::Rename ask, bus::Caller caller);
  Task<bus::Remove::Reply> remove(bus::Remove ask, bus::Caller caller);
  Task<bus::Done> set_size(bus::SetSize ask, bus::Caller caller);
  Task<bus::Done> close_client(bus::CloseClient ask, bus::Caller caller);

 private:
  template <class Op, class FillIn>
  Task<bus::FileInfo> change(Op op, FillIn fill_in, std::string path, bus::Caller caller);
  void fill_in_replicas(auto& op) const;
  void fill_in_trash(auto& op) const;

  const MasterState& state_;
  Journal& journal_;
  const Defaults defaults_;
  std::function<Task<>(InodeId, std::uint64_t)> before_finishing_;
};

}  // namespace gfs::master
