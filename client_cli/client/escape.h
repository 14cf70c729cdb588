// Moved: keeps the released path for programs that include it.
#pragma once

#include "base/escape.h"
