// Every command of gfs-cli, and how one is found and run. Each is defined in the file of its name.
#pragma once

#include "client_cli/cli/session/command.h"

namespace gfs::cli {

extern const Command kLs, kTree, kStat, kCat, kTail, kPut, kGet, kMkdir, kRm, kMv, kCp, kDu, kDf, kTest, kChecksum;
extern const Command kLn, kChmod, kChown, kTouch;
extern const Command kAppend, kRappend, kRecords, kTruncate, kSetpolicy, kGetpolicy, kSetrep;
extern const Command kHead, kRmdir, kFind, kLcd, kLpwd, kClear, kCompletion;
extern const Command kTrashLs, kTrashRestore, kTrashPurge;
extern const Command kSnapshotCreate, kSnapshotLs, kSnapshotDiff, kSnapshotRestore, kSnapshotRm, kSnapshotUnlock,
    kSnapshotSchedule;
extern const Command kStatus, kHealth, kWhy, kServerLs, kServerInfo, kServerDrain, kServerUndrain, kServerMaint;
extern const Command kKeyInit, kKeyRequire, kKeyInvite, kKeyLs, kKeyRevoke, kKeyRenew, kS3KeyAdd, kS3Public, kJoin,
    kSetup;
extern const Command kServerReplace, kServerForget, kMasterLs, kMasterAdd, kMasterRemove, kMasterTransfer,
    kMasterPromote, kServerOkToStop, kRepairStatus, kRepairLs, kRepairPause, kRepairResume, kRepairLimit,
    kRebalanceStatus, kRebalanceStart, kRebalanceStop;
extern const Command kMachineInvite, kMachineLs, kMachineRemove, kMachineReplace;
extern const Command kUpgradeFinalize;
extern const Command kMounts, kMountsEvict;
extern const Command kTop, kHealthAck, kHealthMute, kHealthUnmute, kHealthTest, kLogLevel, kSupport;
extern const Command kScrubStatus, kScrubStart, kScrubPause, kScrubResume;
extern const Command kGossip, kChunkLs, kChunkInfo, kChunkVerify, kLeaseLs, kLeaseRevoke;
extern const Command kBackup, kRestore, kOrphanLs, kOrphanGet, kOrphanRm;
extern const Command kCheckpointNow, kLogStat, kLogDump, kLogRepair;
extern const Command kConsume, kGroupLs, kGroupRetry, kGroupRm;
extern const Command kWatch, kEventsTail, kCursorLs, kCursorSet, kCursorRm;
extern const Command kMirror, kMirrorLs, kMirrorAllow;
extern const Command kGcStatus, kGcLs, kGcAllow, kGcRestore, kGcPurge;
extern const Command kBenchRead, kBenchWrite, kBenchAppend, kBenchMeta;
extern const Command kDemo, kDemoStop, kDemoStart;
extern const Command kHelp, kVersion, kCd, kPwd, kHistory, kQuit, kExit;

// All commands. `help all` lists each subject where its first command is, and keeps this order within a subject.
const std::vector<const Command*>& commands();

// The command at the start of `words`, and how many words its name has; null if there is none.
struct Found {
  const Command* command = nullptr;
  std::size_t words = 0;
};
Found find_command(const Words& words);

// The error for words that name no command; it suggests a command by its task, or else by its spelling.
Error unknown_verb(const Words& words);

// Runs one command to its end, reports its errors, and returns the exit code. `patterns`: as in Statement; without
// them, every * ? and [ is special.
int execute(Session& session, const Words& words);
int execute(Session& session, const Words& words, const Words& patterns);

std::string usage_of(const Command& command);
std::string help_of(const Command& command);

}  // namespace gfs::cli
