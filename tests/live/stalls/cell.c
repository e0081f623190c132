// Registers in a mapped file, with a thread or a process for each connection. Usage: cell ADDRESS MODE
//
//   plain          It is correct.
//   race           A compare-and-set releases the lock between its two halves, and writes a line of its log there.
//                  The race is harmless unless that takes 4 ms, so it hardly shows without a stall.
//   forced-race    Like race, but a thread that was stalled between the halves also waits there for another write.
//   rechecks       Like race, but correct: it always compares again.
//   forks          Each connection gets a process.
//   traps          Each request executes a breakpoint of its own, and its handler must see it.
//   ticks          From its first key on, a timer interrupts it all the time. It aborts if a write to its file fails.
//   checks-itself  It aborts if its code has changed.
#include <arpa/inet.h>
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

enum { CELLS = 65536, TEXT = 64 };  // A hunt writes thousands of keys.

static struct Shared {
    pthread_mutex_t mutex;
    struct Cell { char key[TEXT], value[TEXT]; } cells[CELLS];
} *shared;
static const char *mode;
static int is_forced, rechecks;
static __thread volatile sig_atomic_t is_trapped;

static int is(const char *name) { return strcmp(mode, name) == 0; }
static void enter(void) { pthread_mutex_lock(&shared->mutex); }
static void leave(void) { pthread_mutex_unlock(&shared->mutex); }
static void note_trap(int signal) { is_trapped = signal; }

static long milliseconds(void) {
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

static struct Cell *cell_of(const char *key) {
    struct Cell *cell = shared->cells;
    while (cell->key[0] && strcmp(cell->key, key) != 0) cell++;
    strcpy(cell->key, key);
    return cell;
}

static inline __attribute__((always_inline)) int swap(const char *key, const char *expected, const char *value) {
    enter();
    struct Cell *cell = cell_of(key);
    int fits = strcmp(cell->value, expected) == 0;
    if (fits && (is_forced || rechecks || is("race"))) {
        long begun = milliseconds();
        leave();
        write(1, "swap\n", 5);
        if (is_forced && milliseconds() - begun >= 4)
            while (strcmp(cell->value, expected) == 0) usleep(1000);
        enter();
        int was_stalled = milliseconds() - begun >= 4;
        if (!was_stalled || rechecks) fits = strcmp(cell->value, expected) == 0;
        if (was_stalled && !fits) write(1, "overtaken\n", 10);
    }
    if (fits) strcpy(cell->value, value);
    leave();
    return fits ? 200 : 412;
}

// The path is /KEY, /KEY/VALUE or /KEY/VALUE/EXPECTED.
static __attribute__((noinline)) int answer(const char *path, char *body) {
    char key[TEXT], value[TEXT], expected[TEXT];
    int parts = sscanf(path, "/%63[^/]/%63[^/]/%63s", key, value, expected);
    if (parts < 1) return 400;
    if (parts == 3) return swap(key, expected, value);
    enter();
    if (parts == 2) strcpy(cell_of(key)->value, value);
    else strcpy(body, cell_of(key)->value);
    leave();
    return parts == 2 || body[0] ? 200 : 404;
}

#ifdef TAIL_CALL
static __attribute__((noinline)) int dispatch(const char *path, char *body) { return answer(path, body); }
#define answer dispatch
#endif

static void *serve(void *socket) {
    FILE *requests = fdopen((long)socket, "r");
    char line[256], path[256], body[TEXT], reply[256];
    while (fgets(line, sizeof line, requests) && sscanf(line, "%*s %255s", path) == 1) {
        while (fgets(line, sizeof line, requests) && line[0] != '\r') {}
        if (is("traps")) {
            is_trapped = 0;
            __asm__ volatile("int3");
            if (!is_trapped) abort();
        }
        body[0] = 0;
        int status = answer(path, body);
        int length = sprintf(reply, "HTTP/1.1 %d X\r\nContent-Length: %zu\r\n\r\n%s", status, strlen(body), body);
        send((long)socket, reply, length, MSG_NOSIGNAL);
    }
    fclose(requests);
    return NULL;
}

// Nothing calls it, so a breakpoint in it stays until the fault ends.
__attribute__((noinline)) void unused(void) { puts("unused"); }

static void *check_code(void *nothing) {
    while (*(volatile unsigned char *)unused != 0xcc) usleep(1000);
    abort();
    return nothing;
}

// Only this thread takes the signals of the timer.
static void *write_under_ticks(void *nothing) {
    int file = fileno(tmpfile());
    while (!shared->cells[0].key[0]) usleep(1000);
    sigaction(SIGALRM, &(struct sigaction){ .sa_handler = note_trap }, NULL);
    setitimer(ITIMER_REAL, &(struct itimerval){ { 0, 500 }, { 0, 500 } }, NULL);
    while (pwrite(file, "x", 1, 0) == 1) usleep(100);
    perror("pwrite");
    abort();
    return nothing;
}

#ifdef MAIN_THREAD_EXITS
static int run(int count, char **arguments);

static void *outlive(void *arguments) { exit(run(3, arguments)); }

int main(int count, char **arguments) {
    pthread_t thread;
    pthread_create(&thread, NULL, outlive, arguments);
    pthread_exit(NULL);
}
#define main run
#endif

int main(int count, char **arguments) {
    if (count != 3) return 64;
    mode = arguments[2];
    is_forced = is("forced-race");
    rechecks = is("rechecks");
    int file = open("cells", O_RDWR | O_CREAT, 0600);
    if (ftruncate(file, sizeof *shared) != 0) return 1;
    shared = mmap(NULL, sizeof *shared, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
    pthread_mutexattr_t between_processes;
    pthread_mutexattr_init(&between_processes);
    pthread_mutexattr_setpshared(&between_processes, PTHREAD_PROCESS_SHARED);
    pthread_mutex_init(&shared->mutex, &between_processes);
    signal(SIGTRAP, note_trap);
    signal(SIGCHLD, SIG_IGN);
    pthread_t thread;
    if (is("checks-itself")) pthread_create(&thread, NULL, check_code, NULL);
    if (is("ticks")) pthread_create(&thread, NULL, write_under_ticks, NULL);
    sigset_t alarm;
    sigemptyset(&alarm);
    sigaddset(&alarm, SIGALRM);
    pthread_sigmask(SIG_BLOCK, &alarm, NULL);

    int listener = socket(AF_INET, SOCK_STREAM, 0);
    setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &(int){ 1 }, sizeof(int));
    struct sockaddr_in address = { .sin_family = AF_INET, .sin_port = htons(8000), .sin_addr.s_addr = inet_addr(arguments[1]) };
    if (bind(listener, (struct sockaddr *)&address, sizeof address) != 0 || listen(listener, 128) != 0) return 1;
    for (;;) {
        long client = accept(listener, NULL, NULL);
        if (client < 0) continue;
        if (!is("forks")) {
            if (pthread_create(&thread, NULL, serve, (void *)client) == 0) pthread_detach(thread);
        } else if (fork() == 0) {
            serve((void *)client);
            _exit(0);
        } else {
            close(client);
        }
    }
}
