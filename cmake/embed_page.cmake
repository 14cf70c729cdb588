# cmake -DPAGE=page.html -DTHEME=theme.css -DSOURCE=page.cc -P embed_page.cmake: the master's page as a function of C++.
file(READ ${PAGE} html)
file(READ ${THEME} theme)
string(REPLACE "/* theme.css */" "${theme}" html "${html}")
file(WRITE ${SOURCE} "#include <master/health/web/page.h>
namespace gfs::master {
std::string_view page_html() { return R\"page(${html})page\"; }
}
")
