// completion: prints the completion script for bash, zsh or fish. The script calls gfs-cli to get the candidates for
// the current line (completion_line.h).
#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/session/exit_code.h"

namespace gfs::cli {

namespace {

constexpr std::string_view kBash = R"(# Completion of gfs-cli. In ~/.bashrc: source <(gfs-cli completion bash)
_gfs_cli() {
  local word
  COMPREPLY=()
  while IFS= read -r word; do
    COMPREPLY+=("$word")
  done < <("$1" completion bash --line "${COMP_LINE:0:COMP_POINT}" 2>/dev/null </dev/null)
}
complete -o nospace -F _gfs_cli gfs-cli
)";

constexpr std::string_view kZsh =
    R"(# Completion of gfs-cli. In ~/.zshrc, after compinit: source <(gfs-cli completion zsh)
_gfs_cli() {
  local -a found
  local line="${(j: :)words[1,CURRENT-1]} ${QIPREFIX}${PREFIX}"
  found=("${(@f)$(${(Q)words[1]} completion zsh --line "$line" 2>/dev/null </dev/null)}")
  found=(${found:#})
  compadd -S '' -- ${(M)found:#*/}
  compadd -- ${found:#*/}
}
compdef _gfs_cli gfs-cli
)";

constexpr std::string_view kFish =
    R"(# Completion of gfs-cli. Once: gfs-cli completion fish > ~/.config/fish/completions/gfs-cli.fish
complete -c gfs-cli -f -a '(gfs-cli completion fish --line (commandline -cp | string collect) 2>/dev/null </dev/null)'
)";

Result<int> run_completion(Session& session, const Arguments& arguments) {
  const std::string& shell = arguments[0];
  const std::string_view script = shell == "bash" ? kBash : shell == "zsh" ? kZsh : shell == "fish" ? kFish : "";
  if (script.empty())
    return fail(Code::invalid_argument, "no completion for {}: choose bash, zsh or fish",
                escape_for_terminal(shell.substr(0, 100)));
  session.out().data(script);
  return kOk;
}

}  // namespace

const Command kCompletion{
    .name = "completion",
    .group = "Help",
    .usage = "bash|zsh|fish",
    .summary = "print a tab completion script",
    .help =
        "The script completes commands, options, cluster paths, servers and more, as the\n"
        "gfs-cli shell does. For bash, add this line to ~/.bashrc:\n"
        "  source <(gfs-cli completion bash)\n"
        "Example: completion bash",
    .options = {},
    .arguments_min = 1,
    .arguments_max = 1,
    .run = run_completion,
    .takes = {Takes::text},
    .keywords = {"bash|zsh|fish"},
};

}  // namespace gfs::cli
