// The checker `splits`. Its reference is a sequential read right after the plan: if the file changes between the two, no
// split may give the changed bytes anyway.
#include <ranges>

#include "base/probe.h"
#include "client_cli/client/record_writer.h"
#include "client_cli/client/whole/upload.h"
#include "client_cli/splits/split_planner.h"
#include "client_cli/splits/split_reader.h"
#include "tests/sim/guarantees/versions.h"

namespace gfs::sim::guarantees {
namespace {

class SplitFiles final : public Feature {
 public:
  explicit SplitFiles(Stage& stage) : stage_(stage) {}

  Task<> start(TaskGroup& users) override {
    co_await stage_.op.command("create the files for splits", std::bind_front(&SplitFiles::create, this));
    for (const std::string name : {"records", "lines"})
      users.spawn(stage_.repeat(name + " appender", std::bind_front(&SplitFiles::append, this, name)));
    users.spawn(stage_.repeat("table rewriter", std::bind_front(&SplitFiles::rewrite, this)));
    users.spawn(stage_.repeat("parallel job", std::bind_front(&SplitFiles::run_jobs, this)));
  }

  Task<> during_outage() override {
    const auto client = stage_.new_client();
    (void)co_await client->run(divide_unsynced(client->filesystem)).outcome();
  }

  Task<> after_outage() override {
    recovered_cuts_ = stage_.site.power_cuts();
    co_return;
  }

  Task<> check() override {
    for (const std::string name : {"records", "lines", "copy"})
      co_await stage_.op.command("run a parallel job", std::bind_front(&SplitFiles::run_job, this, name));
  }

 private:
  using Filesystem = client::Filesystem;
  using Unit = client::SplitUnit;
  using Pieces = std::map<std::uint64_t, std::string>;  // by offset

  static std::string path_of(const std::string& name) { return kDirectory + "/splits/" + name; }

  // A reader that starts inside this record finds frames there.
  std::string next_record() {
    std::string record;
    for (std::uint64_t left = stage_.random.below(40); left > 0; --left)
      record += client::framed(fmt::format("{:>2000}", ++serial_));
    return record;
  }
  // The text begins and ends in the middle of a line.
  std::string next_text(std::size_t size) {
    std::string text;
    while (text.size() < size) text += fmt::format("{:>{}}\n", ++serial_, 1 + stage_.random.below(9000));
    return text.substr(0, size);
  }

  // The logs begin shortly before the end of their first chunk.
  Task<> create(Filesystem& filesystem) {
    (void)co_await filesystem.make_directory(path_of("unsynced"), true);
    std::string frames;
    while (frames.size() < kSiteChunkSize + (100 << 10)) frames += client::framed(next_record());
    co_await store("copy", frames, filesystem);
    co_await store("table", next_text(kTableSize), filesystem);
    for (const std::string name : {"records", "lines"}) {
      const auto log = co_await filesystem.open_appender(path_of(name));
      for (std::uint64_t end = 0; end < kSiteChunkSize - (150 << 10);)
        end = (co_await log->append(next_append(name))).offset;
      co_await log->close();
    }
  }

  Task<> store(std::string name, std::string content, Filesystem& filesystem) {
    client::Upload upload(filesystem, path_of(name), {.replace = true});
    co_await upload.append(Bytes::of(std::move(content)));
    (void)co_await upload.finish();
  }

  Bytes next_append(const std::string& name) {
    return Bytes::of(name == "records" ? client::framed(next_record()) : next_text(1 + stage_.random.below(80'000)));
  }

  Task<> append(std::string name, Filesystem& filesystem) {
    const auto log = co_await filesystem.open_appender(path_of(name));
    for (std::uint64_t size = 0; !stage_.stopping;) {
      const client::Appended appended = co_await log->append(next_append(name));
      size = appended.offset + appended.length;
      if (stage_.random.chance(0.3)) {
        co_await log->sync();
        if (name == "records") synced_ = size;
      }
      co_await stage_.pause(size < kSiteChunkSize * 5 / 4 ? 5s : 40s);  // each job reads all of it
    }
  }

  Task<> rewrite(Filesystem& filesystem) {
    while (!stage_.stopping) {
      co_await stage_.pause(10s);
      if (stage_.random.chance(0.3)) {
        co_await store("table", next_text(kTableSize), filesystem);
        continue;
      }
      const auto file = co_await filesystem.open(path_of("table"), Filesystem::Open::write);
      co_await file->write(0, Bytes::of(next_text(kTableSize)));
      co_await file->close();
    }
  }

  Task<> run_jobs(Filesystem& filesystem) {
    const std::vector<std::string> names = {"records", "lines", "table", "table", "copy"};
    while (!stage_.stopping) {
      co_await run_job(stage_.random.pick(names), filesystem);
      co_await stage_.pause(15s);
    }
  }

  Task<> run_job(std::string name, Filesystem& filesystem) {
    const bool is_framed = name == "records" || name == "copy";
    const Unit unit = is_framed ? Unit::records : Unit::lines;
    const std::uint64_t length = name == "table" ? kTableSize / 4 : kSiteChunkSize / 2;
    const client::SplitOptions options{unit, length + stage_.random.below(2 * length)};
    const std::uint64_t synced = synced_, recovered_cuts = recovered_cuts_;
    std::vector<client::PlannedSplit> splits = co_await client::plan_splits(filesystem, path_of(name), options);
    if (splits.empty()) co_return;
    const client::PlannedSplit last = splits.back();
    if (name == "records" && last.offset + last.length < synced) found("the splits lack synced records");
    const Pieces expected = co_await read_reference(last, filesystem);
    stage_.random.shuffle(splits);
    Pieces got;
    for (const client::PlannedSplit& one : splits) {
      co_await stage_.pause(1s);
      const Result<> read = co_await read_split(one.split.token(), &got, filesystem).outcome();
      if (!std::ranges::includes(expected, got)) found("a split of " + name + " gave data that was not divided");
      if (!read && read.error().code == Code::conflict) {
        PROBE("a file changed after it was divided into splits");
        if (name == "copy") found(read.error().text());
        if (name == "records" || name == "lines") check_loss(read.error(), recovered_cuts);
      }
      co_await Result<>(read);
    }
    if (got != expected) found(fmt::format("the splits of {} gave {} of {} pieces", name, got.size(), expected.size()));
  }

  // Appends can be lost only by a power cut from which the site had not recovered when the splits were planned.
  void check_loss(const Error& conflict, std::uint64_t recovered_cuts) {
    if (stage_.site.power_cuts() == recovered_cuts || !conflict.message.contains("unsynced")) found(conflict.text());
  }

  // A file in doubt ends at its synced size, and may get the rest back.
  Task<Pieces> read_reference(client::PlannedSplit last, Filesystem& filesystem) {
    while (true) {
      const auto file = co_await filesystem.open(last.split.file.path, Filesystem::Open::read);
      Pieces pieces = co_await read_sequentially(file, last);
      if (!file->in_doubt()) co_return pieces;
      co_await stage_.pause(10s);
    }
  }

  Task<Pieces> read_sequentially(std::shared_ptr<client::File> file, client::PlannedSplit last) {
    const std::uint64_t end = last.offset + last.length;
    Pieces pieces;
    if (last.split.unit == Unit::records) {
      client::RecordReader reader(file);
      while (const std::optional<client::Record> record = co_await reader.next()) {
        if (record->after <= end) pieces[record->offset] = record->bytes.str();
      }
      co_return pieces;
    }
    std::string text = (co_await read_rest(file)).substr(0, end);
    if (last.split.file.may_grow) text.resize(text.rfind('\n') + 1);
    add_lines(pieces, 0, text);
    co_return pieces;
  }

  void add(Pieces& pieces, std::uint64_t offset, std::string_view piece) {
    if (!pieces.emplace(offset, piece).second) found(fmt::format("two splits gave offset {}", offset));
  }
  void add_lines(Pieces& pieces, std::uint64_t offset, std::string_view text) {
    while (!text.empty()) {
      const std::size_t size = std::min(text.find('\n'), text.size() - 1) + 1;
      add(pieces, std::exchange(offset, offset + size), text.substr(0, size));
      text.remove_prefix(size);
    }
  }

  Task<> read_split(std::string token, Pieces* got, Filesystem& filesystem) {
    const client::Split split = co_await client::Split::parse(token);
    client::SplitReader reader(filesystem, split);
    co_await reader.open();
    while (const std::optional<client::Record> piece = co_await reader.next()) {
      if (split.unit == Unit::records) {
        add(*got, piece->offset, piece->bytes.view());
      } else {
        add_lines(*got, piece->offset, piece->bytes.view());
      }
    }
  }

  // Divides each append at once. After the outage, new records take the offsets of those that it has lost.
  Task<> divide_unsynced(Filesystem& filesystem) {
    const std::string path = path_of(fmt::format("unsynced/{}", ++serial_));
    client::RecordWriter writer(co_await filesystem.open_appender(path));
    std::vector<std::pair<std::string, Pieces>> divided;
    for (const Instant begun = stage_.site.now(); stage_.site.now() < begun + 6s; co_await stage_.pause(100ms)) {
      const std::string record = fmt::format("{:>20}", ++serial_);
      const Instant asked = stage_.site.now();
      const client::SplitOptions rest{.unit = Unit::records, .offset = (co_await writer.append(record)).offset};
      const auto splits = co_await client::plan_splits(filesystem, path, rest).outcome();
      if (!splits || splits->empty() || stage_.site.now() > asked + 2s) break;
      divided.push_back({splits->front().split.token(), {{rest.offset, record}}});
    }
    for (int i = 0; i < 5; ++i) (void)co_await writer.append(fmt::format("{:>20}", ++serial_));
    for (const auto& [token, expected] : divided | std::views::reverse | std::views::take(5)) {
      Pieces got;
      const Result<> read = co_await read_split(token, &got, filesystem).outcome();
      if (!read && read.error().code == Code::conflict) {
        PROBE("a split lost its unsynced appends");
        check_loss(read.error(), recovered_cuts_);
      }
      if (read ? got != expected : !got.empty()) found("a split gave a record that was appended later");
    }
  }

  void found(const std::string& what) { stage_.site.found("splits", what); }

  static constexpr std::size_t kTableSize = 30'000;

  Stage& stage_;
  std::uint64_t serial_ = 0;
  std::uint64_t synced_ = 0;          // the end of the last synced record
  std::uint64_t recovered_cuts_ = 0;  // the site's power cuts when the last outage ended
};

}  // namespace

std::unique_ptr<Feature> split_files(Stage& stage) { return std::make_unique<SplitFiles>(stage); }

}  // namespace gfs::sim::guarantees
