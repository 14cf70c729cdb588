#include "client_cli/client/events/event_json.h"

#include <type_traits>

namespace gfs::client {

using Json = nlohmann::ordered_json;

Json event_json(const bus::Event& event) {
  Json json{
      {"epoch", event.epoch}, {"index", event.index}, {"sub", event.sub}, {"kind", event.kind}, {"path", event.path}};
  event.fields([&json](std::string_view name, const auto& value) {
    using Value = std::remove_cvref_t<decltype(value)>;
    const bool for_mounts = name == "parent" || name == "target_parent" || name == "mount";
    if (value == Value{} || for_mounts || json.contains(name)) return;
    Json& field = json[std::string(name)];
    if constexpr (std::is_same_v<Value, std::vector<ServerId>>) {
      for (ServerId server : value) field.push_back(server.text());
    } else if constexpr (std::is_same_v<Value, ServerId>) {
      field = value.text();
    } else if constexpr (std::is_same_v<Value, Version>) {
      field = value.value;
    } else if constexpr (std::is_same_v<Value, ChunkHandle> || std::is_same_v<Value, InodeId>) {
      field = hex(value);
    } else {
      field = value;
    }
  });
  return json;
}

}  // namespace gfs::client
