#include "client_cli/cli/commands/command_search.h"

#include <algorithm>
#include <cctype>
#include <map>
#include <span>
#include <utility>

#include "client_cli/cli/commands/commands.h"

namespace gfs::cli {

namespace {

// What a word counts for a command, by the place in which it was found.
constexpr int kInFirstName = 60, kInSynonyms = 50, kInName = 40, kInSummary = 20, kInOptionName = 8, kInText = 3;
constexpr std::size_t kSearchedWordsMax = 16;

constexpr std::string_view kFillerWords =
    "a an and are can do does for from how i in is it me my of on or that the this to what with";

// Words for a task, and the command names of other tools.
struct Synonyms {
  std::string_view words;
  std::vector<const Command*> commands;  // the best first
};

const std::vector<Synonyms> kSynonyms{
    {"list dir ll", {&kLs}},
    {"type more less read view", {&kCat}},
    {"follow", {&kTail, &kWatch}},
    {"upload import store", {&kPut}},
    {"download export fetch", {&kGet}},
    {"copy", {&kCp, &kPut, &kGet, &kMirror}},
    {"scp rsync sync synchronize", {&kPut, &kGet, &kMirror}},
    {"md folder", {&kMkdir}},
    {"move rename", {&kMv}},
    {"del remove unlink erase", {&kRm}},
    {"delete", {&kRm, &kTrashPurge, &kTrashRestore}},
    {"symlink link", {&kLn}},
    {"info", {&kStat, &kStatus}},
    {"search locate", {&kFind}},
    {"size big large", {&kDu, &kFind, &kDf}},
    {"space capacity free full usage disk", {&kDf, &kDu}},
    {"hash md5 md5sum sha256 sha256sum cksum", {&kChecksum}},
    {"permission acl", {&kChmod, &kChown, &kKeyInvite}},
    {"chgrp", {&kChown}},
    {"undelete undo unrm recover restore", {&kTrashRestore, &kSnapshotRestore}},
    {"recycle bin", {&kTrashLs, &kTrashRestore}},
    {"empty", {&kTrashPurge}},
    {"rollback revert", {&kSnapshotRestore}},
    {"clone", {&kSnapshotCreate, &kCp}},
    {"backup", {&kMirror, &kSnapshotSchedule, &kRestore}},
    {"cron", {&kSnapshotSchedule}},
    {"quota setquota limit policy retention expire expiry ttl lifecycle rotate old", {&kSetpolicy, &kGetpolicy}},
    {"replica replication redundancy", {&kSetpolicy, &kSetrep, &kRepairStatus}},
    {"offsite replicate", {&kMirror}},
    {"queue job worker group", {&kConsume, &kGroupLs, &kGroupRetry}},
    {"publish produce enqueue", {&kRappend}},
    {"subscribe notify notification inotify webhook mqtt trigger hook", {&kWatch, &kConsume}},
    {"alert alarm", {&kHealth, &kHealthTest, &kHealthMute, &kHealthAck}},
    {"acknowledge", {&kHealthAck}},
    {"problem error warning doctor diagnose troubleshoot", {&kHealth, &kWhy, &kSupport}},
    {"fsck check verify corrupt integrity", {&kHealth, &kScrubStart, &kChunkVerify}},
    {"monitor dashboard", {&kStatus, &kTop, &kHealth}},
    {"slow latency performance speed benchmark", {&kTop, &kBenchWrite, &kBenchRead}},
    {"debug verbose", {&kLogLevel, &kSupport}},
    {"node host peer", {&kMachineLs, &kServerLs, &kMasterLs}},
    {"add expand grow scale", {&kMachineInvite, &kMasterAdd, &kKeyInvite}},
    {"decommission retire shrink rid", {&kMachineRemove, &kServerDrain}},
    {"maintenance reboot restart shutdown", {&kServerMaint, &kServerOkToStop}},
    {"failover leader quorum election raft", {&kMasterLs, &kMasterTransfer, &kMasterPromote}},
    {"broken failed failure", {&kHealth, &kMachineReplace, &kGroupRetry}},
    {"heal", {&kRepairStatus, &kHealth}},
    {"balance", {&kRebalanceStatus, &kRebalanceStart}},
    {"user account password access auth token", {&kKeyInvite, &kKeyLs, &kJoin, &kS3KeyAdd}},
    {"login connect", {&kJoin}},
    {"encrypt encryption security tls", {&kKeyInit, &kKeyRequire}},
    {"share", {&kS3Public, &kKeyInvite}},
    {"browser web page gui", {&kS3KeyAdd, &kDemo}},
    {"install format", {&kSetup, &kDemo}},
    {"update", {&kUpgradeFinalize, &kPut, &kGet}},
    {"umount unmount fuse", {&kMounts, &kMountsEvict}},
    {"man manual he", {&kHelp}},
    {"bye logout", {&kQuit}},
};

// "delete", "deletes", "deleted" and "deleting" have the same stem.
std::string stem_of(std::string word) {
  constexpr std::size_t kStemMin = 3;
  if (word.size() > kStemMin + 2 && word.ends_with("ies")) return word.substr(0, word.size() - 3) + "y";
  if (word.size() > kStemMin && word.ends_with('s') && !word.ends_with("ss")) word.pop_back();
  for (const std::string_view ending : {"ing", "ed", "e"}) {
    if (word.size() >= kStemMin + ending.size() && word.ends_with(ending))
      return word.substr(0, word.size() - ending.size());
  }
  return word;
}

Words stems_in(std::string_view text) {
  Words stems;
  std::string word;
  for (const unsigned char letter : std::string(text) + " ") {
    if (std::isalnum(letter) != 0) {
      word += static_cast<char>(std::tolower(letter));
    } else if (!word.empty()) {
      stems.push_back(stem_of(std::exchange(word, {})));
    }
  }
  return stems;
}

bool mentions(std::string_view text, const std::string& stem) { return std::ranges::count(stems_in(text), stem) > 0; }

Words stems_to_search(std::span<const std::string> words) {
  Words stems = stems_in(fmt::format("{}", fmt::join(words, " ")));
  stems.resize(std::min(stems.size(), kSearchedWordsMax));
  std::erase_if(stems, [](const std::string& stem) { return stem.size() < 2 || mentions(kFillerWords, stem); });
  return stems;
}

int synonym_score(const Command& command, const std::string& stem) {
  for (const Synonyms& row : kSynonyms) {
    const auto found = std::ranges::find(row.commands, &command);
    if (found != row.commands.end() && mentions(row.words, stem))
      return kInSynonyms - static_cast<int>(found - row.commands.begin());
  }
  return 0;
}

int word_score(const Command& command, const std::string& stem) {
  // Of a family of commands, "snapshots" most likely means the listing.
  if (stems_in(command.name).front() == stem) return kInFirstName - (command.name.ends_with(" ls") ? 0 : 1);
  if (const int score = synonym_score(command, stem); score > 0) return score;
  if (mentions(command.name, stem)) return kInName;
  if (mentions(command.summary, stem) || mentions(command.group, stem)) return kInSummary;
  // The names in an example are arbitrary.
  int score = mentions(command.help.substr(0, command.help.find("Example")), stem) ? kInText : 0;
  for (const Option& option : command.options) {
    if (mentions(option.name, stem)) return kInOptionName;
    if (mentions(option.help, stem)) score = kInText;
  }
  return score;
}

int score_of(const Command& command, const Words& stems) {
  int score = 0;
  for (const std::string& stem : stems) score += word_score(command, stem);
  return score;
}

bool is_plain_word(const std::string& word) {
  return std::ranges::all_of(word, [](unsigned char letter) { return std::isalnum(letter) != 0; });
}

}  // namespace

std::vector<const Command*> search_commands(const Words& words) {
  const Words stems = stems_to_search(words);
  std::multimap<int, const Command*, std::greater<>> scored;  // equal scores keep the order of commands()
  for (const Command* command : commands()) {
    if (const int score = score_of(*command, stems); score > 0) scored.emplace(score, command);
  }
  std::vector<const Command*> best;
  for (const auto& [score, command] : scored) {
    if (3 * score >= scored.begin()->first) best.push_back(command);
  }
  return best;
}

const Command* command_for_task(const Words& words) {
  if (words.front() == "?") return &kHelp;
  if (words.front().contains('.') || words.front().starts_with("gfs")) return nullptr;  // a file or a program
  const Words first = stems_to_search(std::span(words).first(1));
  const bool has_object = words.size() > 1 && is_plain_word(words[1]);
  const Command* best = nullptr;
  int best_score = 0;
  for (const Command* command : commands()) {
    int score = score_of(*command, first);
    if (score < kInSummary) continue;
    if (has_object && mentions(command->name, stem_of(words[1]))) score += kInName;
    if (score <= best_score) continue;
    best = command;
    best_score = score;
  }
  return best;
}

std::vector<const Command*> related_commands(const Command& command) {
  const std::string family = fmt::format("{} ", command.name), stem = stem_of(std::string(command.name));
  std::vector<const Command*> related;
  for (const Command* other : commands()) {
    if (other != &command && (other->name.starts_with(family) || synonym_score(*other, stem) > 0))
      related.push_back(other);
  }
  return related;
}

}  // namespace gfs::cli
