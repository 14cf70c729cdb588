// The master's page: page.html, which the build makes a part of the program.
#pragma once

#include <string_view>

namespace gfs::master {

std::string_view page_html();

}  // namespace gfs::master
