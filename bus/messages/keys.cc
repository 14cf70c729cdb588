#include "bus/messages/keys.h"

#include "bus/codec/codec_instances.h"

GFS_CODEC(gfs::bus::KeyInfo);
