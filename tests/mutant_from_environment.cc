// GFS_MUTANT=NAME enables a deliberate bug for a whole run of a unit test program (tests/rare_mutants.txt).
#include <cstdlib>

#include "base/mutant.h"

#ifdef GFS_MUTANTS
namespace {

const char* const kMutantName = std::getenv("GFS_MUTANT");
const gfs::ScopedMutant kMutantOfTheRun(kMutantName == nullptr ? "" : kMutantName);

}  // namespace
#endif
