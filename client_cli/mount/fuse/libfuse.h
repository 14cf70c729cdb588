// libfuse's low-level API, in a version that 3.14 and later offer.
#pragma once

#define FUSE_USE_VERSION 35
#include <fuse3/fuse_lowlevel.h>
