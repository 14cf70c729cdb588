// The master's web page. The build embeds page.html in the program.
#pragma once

#include <string_view>

namespace gfs::master {

std::string_view page_html();

}  // namespace gfs::master
