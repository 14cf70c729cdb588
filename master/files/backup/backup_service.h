// BackupService: serves an online backup of this master's state, in pieces.
//
// A backup is a fresh checkpoint. Its file stays open for the reader, so that later checkpoints may replace it.
//
// Each call uses bounded memory and disk time. Requests beyond kMost concurrent backups fail with overloaded.
//
// Owned by Leadership; lives on its loop. Changes no state.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "base/disk/disk.h"
#include "base/runtime/task_group.h"
#include "bus/endpoint.h"
#include "bus/messages/backup.h"
#include "master/cluster/keys/key_directory.h"
#include "master/files/backup/backup_file.h"
#include "master/log/checkpoint/checkpointer.h"
#include "master/log/journal/journal.h"

namespace gfs::master {

// Returns the text of this master's key file, or an empty string in a cluster without keys.
std::string key_for_backup(const MasterState& state, const bus::Keyring* keys, const KeyDirectory& directory,
                           ClusterId cluster);

class BackupService {
 public:
  static constexpr std::size_t kMost = 4;
  static constexpr Duration kSilenceMax = 60s;

  // `keys` is the keyring of this process, or null if it has none.
  BackupService(const MasterState& state, Journal& journal, Checkpointer& checkpointer, CheckpointStore& checkpoints,
                const bus::Keyring* keys, const KeyDirectory& directory)
      : state_(state),
        journal_(journal),
        checkpointer_(checkpointer),
        checkpoints_(checkpoints),
        keys_(keys),
        directory_(directory) {}

  void add_endorsements(std::function<std::vector<std::string>()> texts) { endorsements_ = std::move(texts); }
  void serve(bus::Endpoint& endpoint);
  // Whether a backup waits for its checkpoint.
  bool is_being_written() const;

  struct Source {
    BackupAbout about;
    std::shared_ptr<File> checkpoint;
  };
  // Writes and verifies a checkpoint for a backup, without holding its chunks. Call it after serve().
  Task<Source> open_source();

  Task<bus::BeginBackup::Reply> begin(bus::BeginBackup ask, bus::Caller caller);
  Task<bus::ReadBackup::Reply> read(bus::ReadBackup ask, bus::Caller caller);

 private:
  struct OpenBackup {
    Instant used{};
    WallMs begun = 0;     // the master's time
    bool stored = false;  // the reader has finished, and can at most repeat its last request
    std::optional<Error> failed;
    std::shared_ptr<File> file;  // null: not written yet
    bus::BeginBackup::Reply about;
  };

  Instant now() const { return endpoint_->executor().now(); }
  Task<> make(std::uint64_t number);
  Task<> write(std::uint64_t number);
  // Discards the backup once its reader has been idle for kSilenceMax.
  Task<> expire_when_idle(std::uint64_t number);
  // Fails with not_found, or with the error that occurred while the backup was written.
  Result<OpenBackup*> find(std::uint64_t number);
  // Logs that a backup needs the current chunks (pack_holds.h). The backup does not depend on the outcome.
  Task<> hold_packs(WallMs release_before);

  const MasterState& state_;
  Journal& journal_;
  Checkpointer& checkpointer_;
  CheckpointStore& checkpoints_;
  const bus::Keyring* const keys_;
  std::function<std::vector<std::string>()> endorsements_;
  const KeyDirectory& directory_;
  bus::Endpoint* endpoint_ = nullptr;
  std::map<std::uint64_t, OpenBackup> backups_;
  TaskGroup group_;
};

}  // namespace gfs::master
