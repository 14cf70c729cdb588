#include "bus/messages/monitoring.h"

#include "bus/codec/codec_instances.h"

GFS_CODEC(gfs::bus::AskCounts);
GFS_CODEC(gfs::bus::AskCounts::Reply);
GFS_CODEC(gfs::bus::TakeSpans);
GFS_CODEC(gfs::bus::TakeSpans::Reply);
GFS_CODEC(gfs::bus::AskReport);
GFS_CODEC(gfs::bus::AskReport::Reply);
GFS_CODEC(gfs::bus::SetLogLevel);
GFS_CODEC(gfs::bus::SetLogLevel::Reply);
GFS_CODEC(gfs::bus::MuteAlert);
GFS_CODEC(gfs::bus::ListMutes);
GFS_CODEC(gfs::bus::ListMutes::Reply);
GFS_CODEC(gfs::bus::TestAlert);
GFS_CODEC(gfs::bus::TestAlert::Reply);
GFS_CODEC(gfs::bus::AskOverview);
GFS_CODEC(gfs::bus::AskOverview::Reply);
