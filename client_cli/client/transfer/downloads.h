// Downloads: the steps of a copy from the cluster to this machine, and the state that they share.
#pragma once

#include "client_cli/client/transfer/local/case_aliases.h"
#include "client_cli/client/transfer/packed_reads.h"
#include "client_cli/client/transfer/steps.h"
#include "client_cli/client/transfer/transfer.h"

namespace gfs::transfer {

class Downloads {
 public:
  Downloads(Host& host, Stop stop) : host_(host), stop_(std::move(stop)) {}

  // The steps refer to this object. `salvages`: blocks that are damaged in every replica become zeros.
  Steps steps(bool salvages);
  const LostByPath& lost() const { return lost_; }

 private:
  // Small files that are read together, when the first of them is needed.
  struct Group {
    std::vector<std::string> unread;
    std::uint64_t bytes = 0;
    PackedFiles files;
    Semaphore turn{1};
  };

  void form_groups(const std::vector<const Step*>& files);
  Task<std::optional<PackedFile>> take_from_group(Filesystem& filesystem, std::string path);
  Task<Moved> send(Filesystem& filesystem, ProgressSink& progress, Step step, bool salvages);
  Result<Alias> find_alias(const Step& step);

  Host& host_;
  const Stop stop_;
  LocalArrivals arrivals_;
  LostByPath lost_;
  std::map<std::string, std::shared_ptr<Group>> groups_;  // by the paths that are not downloaded yet
  CaseAliases aliases_;
};

}  // namespace gfs::transfer
