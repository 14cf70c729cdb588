#include "master/cluster/layout/hole_survey.h"

#include <algorithm>
#include <ranges>

#include "base/log.h"
#include "base/probe.h"
#include "master/state/holes/file_holes.h"
#include "master/state/namespace/rules.h"

namespace gfs::master {

namespace {

constexpr Duration kSurveyRound = 1s, kMeasureTime = 3s;
constexpr Duration kWriterRemembered = 60s;  // longer than a client caches a layout
constexpr Duration kFirstPassAfter = 1min, kPassEvery = 7 * 24h;
constexpr Duration kFirstWritePoll = 20ms;
constexpr int kFirstWritePolls = 25;
constexpr std::size_t kDuePlacesMax = 1 << 16, kWritersMax = 4096, kPlacesPerOp = 1024;
constexpr std::size_t kMeasuredPerStep = 64, kVisitedPerStep = 4096;  // of a pass, in each round

}  // namespace

Task<> HoleSurvey::run() {
  while (true) {
    co_await endpoint_.executor().sleep(kSurveyRound);
    std::erase_if(writers_, [this](const auto& one) { return one.second <= now(); });
    running_ = std::exchange(due_, {});
    for (const Place place : std::views::keys(writers_)) {
      if (const std::optional<Chunk> chunk = chunk_at(place); chunk && chunk->stored) running_.insert(place);
    }
    Survey survey;
    co_await measure(running_, &survey);
    running_.clear();
    co_await stop_barred_writers();
  }
}

Task<> HoleSurvey::run_passes() {
  Executor& executor = endpoint_.executor();
  co_await executor.sleep(kFirstPassAfter);
  while (true) {
    ChunkHandle chunk;
    InodeId file;
    for (bool has_owned = true; has_owned || file.value != 0;) {
      Places places = has_owned ? next_owned(chunk) : Places();
      has_owned = chunk.value != 0;
      if (!has_owned) places.merge(next_borrowed(file));
      Survey survey;
      co_await measure(std::move(places), &survey);
      co_await executor.sleep(kSurveyRound);
    }
    co_await executor.sleep(kPassEvery);
  }
}

HoleSurvey::Places HoleSurvey::next_owned(ChunkHandle& from) const {
  Places places;
  std::size_t visited = 0;
  state_.chunks().walk(std::exchange(from, {}), [&](ChunkHandle handle, const Chunk& chunk) {
    const Inode* file = state_.names().inode(chunk.inode);
    if (file != nullptr && extent_of(state_, chunk, file->size) >= kHoleMin) places.insert({chunk.inode, chunk.index});
    if (++visited == kVisitedPerStep || places.size() == kMeasuredPerStep) from = handle;
    return from.value == 0;
  });
  return places;
}

// A step ends between two files.
HoleSurvey::Places HoleSurvey::next_borrowed(InodeId& from) const {
  Places places;
  std::size_t visited = 0;
  InodeId last;
  state_.chunks().walk_borrowed(std::exchange(from, {}), [&](InodeId file, std::uint32_t index, ChunkHandle) {
    if (std::exchange(last, file) != file && (visited >= kVisitedPerStep || places.size() >= kMeasuredPerStep)) {
      from = file;
      return false;
    }
    ++visited;
    const std::optional<Chunk> chunk = chunk_at({file, index});
    if (chunk && (chunk->stored || chunk->inode.value == 0)) places.insert({file, index});
    return true;
  });
  return places;
}

void HoleSurvey::note(const ChunkRange& range) {
  if (due_.size() < kDuePlacesMax) add_places(range, due_);
}

void HoleSurvey::note_writer(InodeId file, std::uint32_t index) {
  if (!state_.check_file(file) || !quota_room(state_.names(), file)) return;
  if (writers_.size() < kWritersMax || writers_.contains({file, index}))
    writers_[{file, index}] = now() + kWriterRemembered;
}

void HoleSurvey::add_places(const ChunkRange& range, Places& places) const {
  state_.chunks().walk_file(range.file, range.first, [&](std::uint32_t index, ChunkHandle) {
    if (index < range.end) places.insert({range.file, index});
    return index < range.end;
  });
}

std::optional<Chunk> HoleSurvey::chunk_at(Place place) const {
  if (place.index == 0 && (state_.chunks().part(place.file) || state_.names().packs().contains(place.file)))
    return std::nullopt;
  return state_.chunks().find(state_.chunks().at(place.file, place.index));
}

// An unfinished file counts against a quota only when it gets its name.
bool HoleSurvey::is_barred(InodeId file, std::uint32_t index) const {
  if (state_.names().policies().empty()) return false;
  const std::optional<Chunk> chunk = chunk_at({file, index});
  return chunk && chunk->stored && !state_.names().is_unfinished(file) && quota_room(state_.names(), file) == 0;
}

Task<> HoleSurvey::prepare_quota(InodeId file, std::uint64_t size) {
  Survey survey{.growing = file, .size = size, .has_skipped = true};
  for (int polls = 0; std::exchange(survey.has_skipped, false) && state_.check_file(file); ++polls) {
    const std::optional<std::uint64_t> room = quota_room(state_.names(), file);
    const std::uint64_t known = state_.names().is_unfinished(file) ? state_.names().whole(file).stored() : 0;
    if (!room || *room > known + unsynced_bytes(state_, file)) co_return;
    Places places = due_;
    places.insert(running_.begin(), running_.end());
    for (const Place place : std::views::keys(writers_)) places.insert(place);
    add_places({file, static_cast<std::uint32_t>(state_.names().inode(file)->size / state_.chunk_size())}, places);
    if (polls > 0) co_await endpoint_.executor().sleep(kFirstWritePoll);
    survey.skips_empty = polls < kFirstWritePolls;
    co_await measure(std::move(places), &survey);
  }
}

Task<HoleSurvey::Files> HoleSurvey::measure_files(std::vector<InodeId> files) {
  Survey survey;
  Places places;
  for (const InodeId file : files) {
    survey.files[file] = {};
    add_places({file}, places);
  }
  co_await measure(std::move(places), &survey);
  co_return std::move(survey.files);
}

Task<> HoleSurvey::measure(Places places, Survey* survey) {
  while (!places.empty()) {
    std::vector<Place> page;
    while (!places.empty() && page.size() < kPlacesPerOp) page.push_back(places.extract(places.begin()).value());
    co_await measure_page(std::move(page), survey);
  }
}

Task<> HoleSurvey::measure_page(std::vector<Place> places, Survey* survey) {
  std::map<ServerId, std::vector<ChunkHandle>> questions;
  for (const Place place : places) {
    const std::optional<Chunk> chunk = chunk_at(place);
    if (!chunk || chunk->configuration.unwritten) continue;
    const ChunkHandle handle = state_.chunks().at(place.file, place.index);
    if (const ServerId server = choose_server(handle, *chunk); !server.nil()) questions[server].push_back(handle);
  }
  Answers answers;
  std::vector<Task<>> calls;
  calls.reserve(questions.size());
  for (auto& [server, handles] : questions) calls.push_back(ask(server, std::move(handles), &answers));
  (void)co_await all_of(std::move(calls));

  NoteHolesOp op;
  std::set<InodeId> files;
  for (const Place place : places) {
    const std::size_t changes = op.chunks.size();
    judge(place, answers, *survey, op);
    if (op.chunks.size() > changes) op.files.push_back(place.file);
    // Another file that shares the chunk may have logged its holes.
    const std::optional<Chunk> chunk = chunk_at(place);
    if (chunk && (chunk->shared() || chunk->inode != place.file)) files.insert(place.file);
  }
  for (const InodeId file : files) {
    const Usage known = state_.names().whole(file);
    if (known.holes != std::min(known.bytes, count_holes(state_, file, state_.names().inode(file)->size)))
      op.files.push_back(file);
  }
  if (op.files.empty()) co_return;
  std::ranges::sort(op.files);
  op.files.erase(std::ranges::unique(op.files).begin(), op.files.end());
  PROBE("the master logged the holes of a file");
  const Result<Decision> logged = co_await journal_.commit(op).outcome();
  if (logged) co_return;
  log::write_limited(log::Level::debug, "holes_not_logged", {{"why", logged.error().text()}});
  for (const InodeId file : op.files) survey->files[file].is_complete = false;
}

ServerId HoleSurvey::choose_server(ChunkHandle handle, const Chunk& chunk) const {
  const Configuration& configuration = chunk.configuration;
  const auto is_usable = [&](ServerId server) {
    return servers_.up(server, now()) && !configuration.joins(server) &&
           servers_.replica(server, handle, false) == ServerTable::Replica::ok;
  };
  if (is_usable(configuration.primary)) return configuration.primary;
  const auto found = std::ranges::find_if(configuration.members, is_usable);
  return found == configuration.members.end() ? ServerId() : *found;
}

Task<> HoleSurvey::ask(ServerId server, std::vector<ChunkHandle> handles, Answers* answers) {
  for (std::size_t first = 0; first < handles.size(); first += bus::MeasureChunks::kChunksMax) {
    const Server* known = servers_.find(server);
    if (known == nullptr) co_return;
    bus::MeasureChunks request;
    for (std::size_t i = first; i < std::min(handles.size(), first + bus::MeasureChunks::kChunksMax); ++i)
      request.handles.push_back(handles[i]);
    bus::CallOptions options;
    options.deadline = kMeasureTime;
    bus::Peer peer = bus::Peer::on(known->route);
    const bus::MeasureChunks::Reply reply = co_await endpoint_.call(std::move(peer), request, std::move(options));
    if (reply.replicas.size() != request.handles.size()) co_return;
    for (std::size_t i = 0; i < reply.replicas.size(); ++i) (*answers)[request.handles[i]] = reply.replicas[i];
  }
}

void HoleSurvey::judge(Place place, const Answers& answers, Survey& survey, NoteHolesOp& op) {
  const Inode* file = state_.names().inode(place.file);
  const std::optional<Chunk> chunk = chunk_at(place);
  if (file == nullptr || !chunk) return;
  const ChunkHandle handle = state_.chunks().at(place.file, place.index);
  const bus::MeasureChunks::Replica replica = find_or(answers, handle);
  Measured& measured = survey.files[place.file];
  const Configuration& configuration = chunk->configuration;
  if (!configuration.unwritten && (replica.version.value == 0 || replica.version < configuration.settled)) {
    measured.is_complete = false;
    return;
  }
  measured.bytes += std::min(replica.stored, extent_of(state_, *chunk, file->size));
  if (survey.skips_empty && replica.length == 0 && !chunk->stored) {
    survey.has_skipped = true;
    return;
  }
  // The size will cover a chunk that has a successor. Another file may have more of a shared chunk than this one.
  std::uint64_t size = std::max(file->size, place.file == survey.growing ? survey.size : 0);
  if (place.index + 1 < file->chunks || (chunk->shared() && chunk->stored)) size = UINT64_MAX;
  const std::uint64_t extent = extent_of(state_, *chunk, size);
  const bool is_sparse = extent >= kHoleMin && replica.stored <= extent - kHoleMin;
  const std::uint64_t stored = is_sparse ? replica.stored : NoteHolesOp::Measured::kFull;
  if (stored == chunk->stored.value_or(NoteHolesOp::Measured::kFull)) return;
  op.chunks.push_back({handle, stored});
  // It may still be changing, and another survey may log an older answer after this one.
  if (due_.size() < kDuePlacesMax) due_.insert(place);
  note_writer(place.file, place.index);
}

Task<> HoleSurvey::stop_barred_writers() {
  std::vector<Task<bus::Configure::Reply>> orders;
  std::vector<std::pair<ChunkHandle, Version>> versions;
  for (const Place place : std::views::keys(writers_)) {
    if (!is_barred(place.file, place.index)) continue;
    const ChunkHandle handle = state_.chunks().at(place.file, place.index);
    const Chunk chunk = *state_.chunks().find(handle);
    if (!active_.is_led(handle, chunk) || active_.is_frozen(handle, chunk)) continue;
    PROBE("a quota stopped a writer that filled holes");
    orders.push_back(orders_.configure(handle, chunk, true));
    versions.emplace_back(handle, chunk.configuration.version);
  }
  if (orders.empty()) co_return;
  (void)co_await all_of(std::move(orders));
  for (const auto& [handle, version] : versions) active_.forget_up_to(handle, version);
}

}  // namespace gfs::master
