#include "tests/sim/guarantees/stage.h"

#include "client_cli/client/record_reader.h"
#include "client_cli/transfer/jobs.h"
#include "tests/sim/cluster/hardware.h"

namespace gfs::sim::guarantees {

client::Settings Stage::client_settings() const {
  client::Settings settings;
  for (const Machine& machine : site.machines())
    settings.master += (settings.master.empty() ? "" : ",") + machine.address(bus::kMaster);
  settings.deadline = allow_for(site.plan(), 60s, 100);
  return settings;
}

std::unique_ptr<ClientProcess> Stage::new_client(bool stale_ok) {
  client::Settings settings = client_settings();
  settings.stale_ok = stale_ok;
  return std::make_unique<ClientProcess>(site.world(), site.network(), kUserHost, random.next(), std::move(settings),
                                         key());
}

Task<> Stage::repeat(std::string user, Operator::Command round) {
  while (!stopping) {
    const auto client = new_client();
    const Result<> done = co_await client->run(round(client->filesystem)).outcome();
    if (!done) site.note(user + ": " + done.error().text());
    co_await pause(500ms);
  }
}

Task<> check_each(std::size_t count, std::function<Task<>(std::size_t)> check) {
  Result<> all;
  co_await transfer::for_each(count, 64, [&](std::size_t number) -> Task<> {
    Result<> one = co_await check(number).outcome();
    if (all) all = std::move(one);
  });
  co_await std::move(all);
}

Task<std::string> read_rest(std::shared_ptr<client::File> file) {
  for (std::string all;;) {
    const Bytes piece = co_await file->next();
    if (piece.empty()) co_return all;
    all += piece.view();
  }
}

Task<std::vector<std::string>> read_records(client::Filesystem& filesystem, std::string path) {
  std::shared_ptr<client::File> file = co_await filesystem.open(std::move(path), client::Filesystem::Open::read);
  client::RecordReader reader(std::move(file));
  std::vector<std::string> records;
  while (const std::optional<client::Record> record = co_await reader.next()) records.push_back(record->bytes.str());
  co_return records;
}

}  // namespace gfs::sim::guarantees
