# cmake -DFILES=a.js,b.css -DSOURCE=assets.cc -P embed_assets.cmake: the files of the gateway's page as a function of C++.
string(REPLACE "," ";" files ${FILES})
file(WRITE ${SOURCE} "#include <client_cli/s3/page/assets.h>
std::string_view gfs::s3::page::find_asset(std::string_view name) {
")
foreach(file IN LISTS files)
  file(READ ${file} text)
  get_filename_component(name ${file} NAME)
  file(APPEND ${SOURCE} "  if (name == \"${name}\") return R\"asset(${text})asset\";\n")
endforeach()
file(APPEND ${SOURCE} "  return {};\n}\n")
