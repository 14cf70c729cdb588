// NodeThread: one node of an embedded cluster on its own thread, with its own loop and randomness.
//
//   NodeThread node("master", make);      // calls make(loop, random), then start(), on the new thread
//   Result<> started = node.started();    // waits until start() is done
//   ~NodeThread                           // calls stop(), then destroys the node, on its thread
#pragma once

#include <functional>
#include <future>
#include <memory>
#include <string>
#include <thread>

#include "base/random.h"
#include "base/runtime/event_loop.h"
#include "base/runtime/task.h"

namespace gfs::embedded {

class NodeThread {
 public:
  class Node {
   public:
    virtual ~Node() = default;
    virtual Task<> start() = 0;
    virtual Task<> stop() = 0;
  };
  using Make = std::function<Result<std::unique_ptr<Node>>(EventLoop&, Random&)>;

  NodeThread(std::string name, Make make);
  ~NodeThread();

  // Whether the node has started; an error names the node.
  const Result<>& started() { return started_.get(); }
  // Runs `work` on the node's thread and waits for it. The node must have started.
  void call(const std::function<void(Node&)>& work);

 private:
  static constexpr Duration kStopDeadline = 5s;

  void live(Make make, std::promise<Result<>> started);

  const std::string name_;
  EventLoop loop_;
  Node* node_ = nullptr;  // owned by the thread
  std::shared_future<Result<>> started_;
  std::thread thread_;
};

}  // namespace gfs::embedded
