// SourceHistory: tells a fetch where a file of the restored source comes from, and whether the mirror had got further.
//
// Owned by FetchBack.
#pragma once

#include <set>

#include "bus/files/restored_order.h"
#include "client_cli/mirror/state/marker.h"

namespace gfs::mirror {

enum class Origin : std::uint8_t {
  unknown,  // the source was not restored since the mirror last followed it
  backup,
  lost_log,  // it may have been written in place after the backup, and such writes survive a restore
  fetch,
  later_change,  // after the restore
};

// The mirror's position in the lost log, compared with that of the backup or of the mirrors that were fetched before.
enum class Standing : std::uint8_t { unknown, behind, ahead };

// The mtime stands in for a missing order.
inline WallMs order_of(const transfer::Node& copy) {
  return copy.written_ms != 0 ? copy.written_ms : std::max<WallMs>(copy.attributes.mtime_ms, 1);
}

class SourceHistory {
 public:
  // `into` writes to the source.
  SourceHistory(ClusterTree& source, Target& into) : source_(source), into_(into) {}

  // Also records the mirror's position in the source.
  Task<> begin(Target& mirror);
  // Records that a file is fetched without an order, and gets its mtime as one.
  Task<> note_missing_order();
  // Whether the order of a file is that of a write.
  bool has_order(const Entry& present) const;

  Task<Origin> origin_of(Entry present);
  Task<Origin> last_change(Entry present);  // by its ctime
  Standing standing(Origin origin) const;
  bool is_behind() const { return to_backup_ == Standing::behind || to_fetched_ == Standing::behind; }
  // The orders of another cluster come from another clock.
  bool is_same_cluster() const { return marker_.cluster == source_.filesystem().cluster().text(); }
  WallMs restored_ms() const { return log_.restored_ms; }  // 0 where the origins are unknown
  RestoredOrder order() const { return RestoredOrder(restored_ms()); }

 private:
  Standing compare_with(bus::EventPosition done, bus::EventPosition read) const;
  Task<> read_events();

  ClusterTree& source_;
  Target& into_;
  Marker marker_;
  std::string positions_;      // as kFetchesKey has them
  bool lacks_orders_ = false;  // some fetched files do
  bus::ListCursors::Reply log_;
  Standing to_backup_ = Standing::unknown, to_fetched_ = Standing::unknown;
  std::set<std::string> moved_;    // the paths to which something was moved or copied after the restore
  std::map<WallMs, WallMs> runs_;  // the beginnings and ends of the fetches since then
};

}  // namespace gfs::mirror
