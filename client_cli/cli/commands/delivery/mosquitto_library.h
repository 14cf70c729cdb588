// The functions of libmosquitto. The library is loaded at the first use, so gfs runs on machines that do not have it.
#pragma once

#include <dlfcn.h>
#include <mosquitto.h>

namespace gfs::cli {

class MosquittoLibrary {
  template <class Function>
  Function* symbol(const char* name) const {
    return library_ == nullptr ? nullptr : reinterpret_cast<Function*>(::dlsym(library_, name));
  }

  void* library_ = ::dlopen(kFile, RTLD_NOW | RTLD_LOCAL);

 public:
  static constexpr const char* kFile = "libmosquitto.so.1";

  static const MosquittoLibrary& get() {
    static const MosquittoLibrary loaded;
    return loaded;
  }

#define GFS_MOSQUITTO(name) decltype(&mosquitto_##name) name = symbol<decltype(mosquitto_##name)>("mosquitto_" #name)
  GFS_MOSQUITTO(lib_init);
  GFS_MOSQUITTO(destroy);
  GFS_MOSQUITTO(threaded_set);
  GFS_MOSQUITTO(int_option);
  GFS_MOSQUITTO(username_pw_set);
  GFS_MOSQUITTO(tls_set);
  GFS_MOSQUITTO(connect_v5_callback_set);
  GFS_MOSQUITTO(publish_v5_callback_set);
  GFS_MOSQUITTO(log_callback_set);
  GFS_MOSQUITTO(connect);
  GFS_MOSQUITTO(disconnect);
  GFS_MOSQUITTO(loop);
  GFS_MOSQUITTO(publish);
  GFS_MOSQUITTO(pub_topic_check);
  GFS_MOSQUITTO(validate_utf8);
  GFS_MOSQUITTO(strerror);
  GFS_MOSQUITTO(reason_string);
  GFS_MOSQUITTO(connack_string);
#undef GFS_MOSQUITTO
  decltype(&mosquitto_new) create = symbol<decltype(mosquitto_new)>("mosquitto_new");

  const bool is_usable = library_ != nullptr && lib_init() == MOSQ_ERR_SUCCESS;
};

}  // namespace gfs::cli
