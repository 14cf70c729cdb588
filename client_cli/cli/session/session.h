// Session: what commands share: the connection (made when first needed), the current directory, and the output.
//
// With --local the first command that needs the cluster joins it, or starts it in this process. run() does client
// work on the client's thread and waits for it. Ctrl-C cancels the work (Code::cancelled), but not that of
// run_to_end(), which is for cleaning up. If the master does not answer, people at a terminal hear of it after a second.
//
// One per program; used on the calling thread.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/trace/span.h"
#include "client_cli/cli/output/interrupt.h"
#include "client_cli/cli/output/output.h"
#include "client_cli/cli/session/machine_names.h"
#include "client_cli/client/blocking.h"
#include "client_cli/embedded/shared_cluster.h"
#include "client_cli/transfer/host.h"
#include "client_cli/transfer/paths.h"

namespace gfs::cli {

// The commands are a front end of the client library's transfers, and use their names without a prefix.
using namespace transfer;
using client::FileInfo;
using client::Filesystem;
using client::FileType;

class DemoCluster;

struct GlobalOptions {
  std::string master;
  std::vector<std::string> shadows;  // asked while the master does not answer; only with stale_ok
  bool stale_ok = false;
  std::string local;
  std::string key;  // the file; empty: one's own, if it is of that cluster
  bool json = false;
  bool quiet = false;
  bool color = true;
  bool keep_going = false;
  Duration timeout = 30s;
  bool trace = false;
};

struct ScriptLine {
  std::string script;  // its file
  std::size_t line = 0;
};

class Session final : public Host {
 public:
  Session(GlobalOptions options, Streams streams);
  ~Session() override;

  Output& out() { return out_; }
  const GlobalOptions& options() const { return options_; }
  // ~/.config/gfs/key; empty: there is no home.
  static std::string own_key_path();
  // Of the key that is used; empty: none. After connect().
  const std::string& key_path() const { return key_path_; }

  // Makes the session use this cluster instead of the one in its options, and keeps it running. Before connect().
  void use_demo(std::shared_ptr<DemoCluster> demo, std::string key);
  DemoCluster* demo() const { return demo_.get(); }

  Result<> connect();
  Executor& executor() { return blocking_->executor(); }  // after connect()

  // An absolute, valid path. In the shell it may be relative to the current directory, with . and .. in it. The error
  // (invalid_argument) names the text and the rule.
  Result<std::string> path(std::string_view text) const;
  const std::string& directory() const { return directory_; }
  void set_directory(std::string directory) { directory_before_ = std::exchange(directory_, std::move(directory)); }
  const std::string& directory_before() const { return directory_before_; }  // for cd -

  // A shell or a script: cd works, paths may be relative.
  void enter_shell(bool interactive);
  bool in_shell() const { return in_shell_; }
  bool interactive() const { return interactive_; }
  bool input_is_script() const { return input_is_script_; }
  void set_input_is_script() { input_is_script_ = true; }
  // The line of a script that runs now: errors begin with it. `script` is empty on standard input. Line 0: none.
  void set_script_line(std::string script, std::size_t line) { script_ = {std::move(script), line}; }
  void ask_to_quit() { quit_ = true; }
  bool wants_to_quit() const { return quit_; }
  std::vector<std::string>& history() { return history_; }  // of the interactive shell, oldest first

  std::string master() const;  // address, "" before connect()
  std::string label() const;   // for the prompt: "local", "pi2", "127.0.0.1:7500"
  // Asks for the names of the machines, for the prompt and for errors. Takes at most half a second.
  void learn_names();

  // Reports an error on stderr (three lines, or JSON) and returns its exit code. `advice`: what to try, if the command
  // knows better than the usual advice for the error's code.
  int report(std::string_view verb, const Error& error, std::string advice = {});
  void failed(std::string_view verb, const Error& error, std::string advice) override {
    report(verb, error, std::move(advice));
  }
  void warn(std::string_view text) override;
  std::unique_ptr<ProgressSink> begin_progress(const std::string& label) override;
  // Notes, once for each command and only for people, if the shown data may be stale.
  void report_staleness();
  // From here on errors name only requests that were sent later. `takes_request`: the command has --req, so an error
  // may suggest to repeat a request.
  void begin_command(bool takes_request);
  // For commands that wait for news and only print them: run() ends this command once the reader of stdout has gone.
  void end_when_unread() { ends_when_unread_ = true; }
  std::optional<RequestId> request();  // the last mutation of this command

  // A request of this client may be repeated later: its id was printed, or --req gave one.
  void keep_client() { keep_client_ = true; }
  // Before the program ends: lets the master forget this client's requests, unless one may be repeated. Takes at most
  // half a second.
  void leave();

  // From now on all work belongs to one inspected trace, whose root begins with the first work.
  void begin_trace(std::string_view verb) { traced_verb_ = verb; }
  bool traces() const { return !traced_verb_.empty(); }
  // Ends that. The root, which is empty if there was no work, must end on the client's thread.
  trace::Span take_trace() {
    traced_verb_ = {};
    return std::move(root_);
  }

 private:
  trace::Ref root();  // on the client's thread
  Result<> run_work(Work work, bool interruptible) override;
  static Task<> until_interrupted(Session& session, Work work, Filesystem& filesystem);
  // Ends with the reason to stop: Ctrl-C, or nobody reads the output. Says meanwhile if the master does not answer.
  static Task<> interruption(Session& session, Filesystem& filesystem);

  GlobalOptions options_;
  std::string key_path_;
  Output out_;
  std::string directory_ = "/";
  std::string directory_before_ = "/";
  bool in_shell_ = false;
  bool interactive_ = false;
  bool input_is_script_ = false;
  bool quit_ = false;
  bool keep_client_ = false;
  bool takes_request_ = false;  // the running command has --req
  bool ends_when_unread_ = false;
  bool told_silence_ = false;         // that the master does not answer
  bool asked_names_ = false;          // during this command
  Duration waited_{};                 // for the latest work
  std::vector<std::string> masters_;  // the addresses that the client started with
  std::string leader_;                // its address, as of learn_names()
  MachineNames names_;
  std::string names_path_;  // empty: they are not remembered
  ScriptLine script_;
  std::string_view traced_verb_;
  trace::Span root_;
  std::vector<std::string> history_;
  bool stale_ = false;  // the last command showed stale data
  std::optional<RequestId> request_before_;
  std::unique_ptr<embedded::SharedCluster> cluster_;
  std::shared_ptr<DemoCluster> demo_;
  std::unique_ptr<client::Blocking> blocking_;  // after cluster_: destroyed first
};

}  // namespace gfs::cli
