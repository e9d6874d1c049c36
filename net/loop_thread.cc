#include "net/loop_thread.h"

#include <utility>

#include "base/threads/awaited.h"
#include "base/threads/thread_name.h"

namespace warren::net {

void LoopTasks::Post(Task task) {
  const absl::MutexLock lock(&mutex_);
  if (loop_ == nullptr) return;  // The caller destroys the task after the lock is released.
  tasks_.push_back(std::move(task));
  if (tasks_.size() == 1) loop_->Wake();
}

void LoopTasks::Run() {
  std::vector<Task> tasks;
  {
    const absl::MutexLock lock(&mutex_);
    tasks.swap(tasks_);
  }
  for (Task& task : tasks) task();
}

void LoopTasks::Close() {
  // Destroyed without the lock, because a task's destructor may post another task.
  std::vector<Task> dropped;
  const absl::MutexLock lock(&mutex_);
  loop_ = nullptr;
  dropped.swap(tasks_);
}

LoopThread::LoopThread(std::unique_ptr<Loop> loop, std::string name)
    : loop_(std::move(loop)),
      name_(std::move(name)),
      tasks_(std::make_shared<LoopTasks>(loop_.get())) {}

LoopThread::~LoopThread() { Stop(); }

void LoopThread::Start() {
  thread_ = std::thread([this] {
    base::NameThisThread(name_);
    while (!stops_) {
      tasks_->Run();
      ++turns_;
      loop_->Turn(absl::Seconds(10));
    }
  });
}

void LoopThread::Stop() {
  if (thread_.joinable()) {
    stops_ = true;
    loop_->Wake();
    thread_.join();
  }
  tasks_->Close();
}

void LoopThread::Do(LoopTasks::Task task) {
  base::Awaited<> end;
  Post([&task, done = end.Callback()] {
    task();
    done();
  });
  end.Wait();
}

}  // namespace warren::net
