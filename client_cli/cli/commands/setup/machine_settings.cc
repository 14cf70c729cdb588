#include "client_cli/cli/commands/setup/machine_settings.h"

#include <filesystem>

#include "base/config.h"
#include "client_cli/cli/commands/setup/setting_text.h"
#include "client_cli/transfer/local/local_files.h"

namespace gfs::cli {

Result<MasterSettings> master_settings() {
  Result<Config> config = Config::load(kMasterFile);
  if (!config) return fail(std::move(config));
  MasterSettings master;
  config->get("data", master.data);
  config->get("listen", master.listen);
  config->get("follow", master.follow);
  config->get("join", master.join);
  config->get("insecure", master.insecure);
  if (master.data.empty()) return fail(Code::invalid_argument, "{} does not set `data`", kMasterFile);
  std::error_code unknown;
  master.formatted = std::filesystem::exists(master.data + "/identity", unknown) ||
                     std::filesystem::exists(master.data + "/identity.copy", unknown);
  master.standby = !master.formatted && std::filesystem::exists(master.data + "/shadow", unknown);
  return master;
}

Result<std::string> chunkserver_directory() {
  Result<Config> config = Config::load(kChunkserverFile);
  if (!config) return fail(std::move(config));
  std::vector<std::string> data;
  config->get("data", data);
  if (data.empty() || data.front().empty())
    return fail(Code::invalid_argument, "{} does not set `data`", kChunkserverFile);
  return data.front();
}

Result<> change_settings(const std::string& path, const SettingChanges& changes) {
  Result<LocalSource> source = LocalSource::open(path, true);
  if (!source) return fail(std::move(source));
  Result<std::string> text = source->read();  // up to 1 MiB, which is the limit of a settings file
  if (!text) return fail(std::move(text));
  for (const auto& [name, value] : changes) *text = with_setting(std::move(*text), name, value);
  Result<NewLocalFile> target = NewLocalFile::begin(path, {.replace = true, .through_link = true}, {});
  if (!target) return fail(std::move(target));
  Result<> written = target->write(*text);
  if (written) written = target->end();
  return written ? target->appear() : written;
}

}  // namespace gfs::cli
