// Master -> leader: the requests of a browser that shows the web page.
#pragma once

#include <string>

#include "bus/messages/keys.h"

namespace gfs::bus {

// Forwards an HTTP request. The leader authorizes it, so a revocation takes effect on all masters at the same time.
struct ViewPage {
  static constexpr std::string_view kind = "master.view_page";
  static constexpr Roles senders = kMaster;
  struct Reply {
    std::uint32_t status = 200;  // of the HTTP response
    Bytes payload;               // JSON, or the text of an error
    GFS_FIELDS(status);
  };
  std::string view;  // overview, history, activity or browse
  PublicKey key;     // derived from the browser's token; nil in a cluster without keys
  std::string path;  // to browse; empty: the top directory of the key
  std::string from;  // the first name of a directory's page, or the index of the first chunk of a file's page
  GFS_FIELDS(view, key, path, from);
};

}  // namespace gfs::bus
