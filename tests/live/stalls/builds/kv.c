// Prints a line, and then calls `commit` for as long as it runs.
#include <stdio.h>
#include <unistd.h>

__attribute__((noinline)) void commit(void) { fsync(1); }

int main(void) {
    puts("started");
    fflush(stdout);
    for (;; usleep(10000)) commit();
}
