// A record as commands show it: as a line, with its length first, or as a JSON object.
#pragma once

#include <string>

#include "client_cli/cli/output/output.h"
#include "client_cli/client/job.h"
#include "client_cli/client/record_reader.h"

namespace gfs::cli {

std::string record_text(const std::string& path, const client::Record& record, bool json, bool length_prefixed);
void print_record(Output& out, const std::string& path, const client::Record& record, bool length_prefixed);

// The same for a job, which is a record or the path of a file.
std::string job_text(const std::string& queue, const client::Job& job, bool json, bool length_prefixed);

}  // namespace gfs::cli
