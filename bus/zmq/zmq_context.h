// The process's one ZeroMQ context, and the limits of the process that ZeroMQ needs raised.
//
// There is one context, because closing one of several can crash the others (libzmq #4242). It is made on first use and
// never terminated: terminating waits for every socket, and the end of the process frees the same things. The child of a
// fork() gets one of its own.
#pragma once

#include <cstdint>
#include <string>
#include <zmq.hpp>

namespace gfs::bus {

// For main(), before any thread starts. ZeroMQ allocates every frame in its I/O thread, and the loop's thread frees it:
// with glibc's default trimming that costs page faults for each 1 MiB fragment (half of the throughput, measured). No
// effect with another allocator, as in the daemons.
void tune_memory();

// For main(). Raises the soft limit of open descriptors to `wanted` or to the hard limit, whichever is less: at the
// limit libzmq's I/O thread spins instead of waiting. Returns the limit that holds now.
unsigned long raise_descriptor_limit(unsigned long wanted = 65536);

// The context; safe on every thread.
zmq::context_t& shared_context();
// The same as libzmq itself takes it.
void* zmq_context();

// The value of ZMQ_AFFINITY. A server that forwards data should not decrypt and encrypt it on the same thread.
std::uint64_t io_threads_for(int socket_type);

// A name for one socket monitor, unique in this process.
std::string next_monitor_address();

}  // namespace gfs::bus
