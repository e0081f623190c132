// Prints a line, and then runs a template, and a function that is inlined into the start of a thread.
#include <cstdio>
#include <thread>
#include <unistd.h>

namespace kv {
template <class Entry> __attribute__((noinline)) void commit(Entry entry) { fsync(entry); }

inline void snapshot() {
    commit(1);
    commit(2L);
}
}

int main() {
    puts("started");
    fflush(stdout);
    std::thread([] {
        for (;;) {
            kv::snapshot();
            usleep(10000);
        }
    }).join();
}
