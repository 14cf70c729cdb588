#include "master/cluster/keys/key_changes.h"

#include <algorithm>
#include <set>

namespace gfs::master {

namespace {

constexpr std::size_t kKeysInBatch = 256;  // keeps the op well below the size limit of a log record

bool changes_no_key(const ChangeKeysOp& op) { return op.set.empty() && op.removed.empty() && op.doors == 0; }

// A copy of the key table that sums up its changes in one op.
class KeyDraft {
 public:
  explicit KeyDraft(KeyTable keys) : keys_(std::move(keys)) {}

  // A failure leaves the draft unchanged.
  Result<> apply(const KeyChanges::Plan& plan) {
    Result<ChangeKeysOp> op = plan(keys_);
    if (!op) return fail(std::move(op));
    op->after = keys_.revision();
    if (Result<> valid = KeyTable::check(*op); !valid) return valid;
    if (Result<> changed = keys_.change(*op, op->after); !changed) return changed;
    touched_.insert(op->removed.begin(), op->removed.end());
    for (const bus::KeyInfo& one : op->set) touched_.insert(one.key);
    if (op->doors != 0) doors_ = op->doors;
    return {};
  }

  bool full() const { return touched_.size() >= kKeysInBatch; }

  ChangeKeysOp sum() const {
    ChangeKeysOp op{.after = keys_.revision(), .doors = doors_};
    for (const bus::PublicKey& key : touched_) {
      if (keys_.all().contains(key)) {
        op.set.push_back(keys_.all().at(key));
      } else {
        op.removed.push_back(key);
      }
    }
    return op;
  }

 private:
  KeyTable keys_;  // keeps the revision of the original
  std::set<bus::PublicKey> touched_;
  std::uint8_t doors_ = 0;
};

}  // namespace

Task<> KeyChanges::commit(Plan plan) {
  if (changes_no_key(co_await plan(state_.keys()))) co_return;
  std::erase_if(waiting_, [](const Change& one) { return one.done.abandoned(); });
  Future<void> done = waiting_.emplace_back(std::move(plan)).done.future();
  if (!std::exchange(committing_, true)) group_.spawn(commit_batches());
  co_await std::move(done);
}

Task<> KeyChanges::commit_batches() {
  while (!waiting_.empty()) {
    Batch batch = take_batch();
    const Result<> logged = co_await log_op(batch.op).outcome();
    // The removal of a master also changes the table.
    if (!logged && logged.error().code == Code::conflict && state_.keys().revision() != batch.op.after) {
      std::ranges::move(batch.changes, std::inserter(waiting_, waiting_.begin()));
      continue;
    }
    for (Change& one : batch.changes) one.done.set(logged ? one.verdict : logged);
  }
  committing_ = false;
}

KeyChanges::Batch KeyChanges::take_batch() {
  KeyDraft draft(state_.keys());
  std::vector<Change> changes;
  for (; !waiting_.empty() && !draft.full(); waiting_.pop_front()) {
    Change& next = waiting_.front();
    if (next.done.abandoned()) continue;
    next.verdict = draft.apply(next.plan);
    changes.push_back(std::move(next));
  }
  return {std::move(changes), draft.sum()};
}

Task<> KeyChanges::log_op(ChangeKeysOp op) {
  if (changes_no_key(op)) co_return;
  const bool limited = std::ranges::any_of(op.set, [](const bus::KeyInfo& one) { return !one.path.empty(); });
  OpBody body = limited ? OpBody(ChangeLimitedKeysOp{std::move(op)}) : OpBody(std::move(op));
  (void)co_await journal_.commit(std::move(body));
  directory_.refresh();
}

}  // namespace gfs::master
