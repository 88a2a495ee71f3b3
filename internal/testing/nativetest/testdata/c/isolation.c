// What a program learns about its machine, and what it may not do.
#include "cases.h"
#include <arpa/inet.h>
#include <netdb.h>
#include <netinet/tcp.h>
#include <sys/mman.h>
#include <sys/random.h>
#include <sys/shm.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <x86intrin.h>

static void identity(void) {
	char name[64];
	unsigned random = 0;
	MUST(gethostname(name, sizeof name) == 0 && getrandom(&random, sizeof random, 0) == sizeof random);
	struct hostent *host = gethostbyname(name);
	MUST(host);
	printf("%s %s %x\n", name, inet_ntoa(*(struct in_addr *)host->h_addr), random);
	printf("%ld processor, secret %s\n", sysconf(_SC_NPROCESSORS_ONLN), getenv("SECRET") ? "inherited" : "absent");
}

// A constructor runs before main, like the initializers of libraries.
static struct timeval at_load;
__attribute__((constructor)) static void load(void) { gettimeofday(&at_load, NULL); }

static void clocks(void) {
	struct timespec wall, before, after;
	clock_gettime(CLOCK_MONOTONIC, &before);
	sleep(2);
	clock_gettime(CLOCK_REALTIME, &wall);
	clock_gettime(CLOCK_MONOTONIC, &after);
	printf("loaded %ld, now %ld and %ld, slept %ld\n", at_load.tv_sec, wall.tv_sec, time(NULL), after.tv_sec - before.tv_sec);
}

static void say_goodbye(int signal) { _exit(signal == SIGTERM ? 7 : 1); }

static void handles_sigterm(void) {
	signal(SIGTERM, say_goodbye);
	pause();
}

static void raises_sigterm(void) {
	printf("%d %d\n", getpid(), getppid());
	fflush(stdout);
	raise(SIGTERM);
	printf("%u s left\n", sleep(3));
}

static void loses_its_server(void) {
	const char ping[] = "*1\r\n$4\r\nPING\r\n";
	char reply[16];
	struct addrinfo *server;
	int fd = socket(AF_INET, SOCK_STREAM, 0);
	MUST(setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &(int){1}, sizeof(int)) == 0);
	MUST(getaddrinfo("r1", "6379", NULL, &server) == 0 && connect(fd, server->ai_addr, server->ai_addrlen) == 0);
	MUST(setsockopt(fd, IPPROTO_TCP, TCP_KEEPIDLE, &(int){10}, sizeof(int)) == 0);
	MUST(setsockopt(fd, IPPROTO_TCP, TCP_KEEPINTVL, &(int){1}, sizeof(int)) == 0);
	MUST(write(fd, ping, strlen(ping)) > 0 && read(fd, reply, sizeof reply) > 0);
	SHOW(read(fd, reply, sizeof reply));
}

static void has_a_user_timeout(void) {
	const char ping[] = "*1\r\n$4\r\nPING\r\n";
	char reply[16];
	struct addrinfo *server;
	int fd = socket(AF_INET, SOCK_STREAM, 0);
	MUST(setsockopt(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &(int){3000}, sizeof(int)) == 0);
	MUST(getaddrinfo("r1", "6379", NULL, &server) == 0 && connect(fd, server->ai_addr, server->ai_addrlen) == 0);
	MUST(write(fd, ping, strlen(ping)) > 0 && read(fd, reply, sizeof reply) > 0);
	sleep(3);
	MUST(write(fd, ping, strlen(ping)) > 0);
	SHOW(read(fd, reply, sizeof reply));
}

static void is_suspended(void) {
	struct timespec monotonic, boottime;
	sleep(2);
	clock_gettime(CLOCK_MONOTONIC, &monotonic);
	clock_gettime(CLOCK_BOOTTIME, &boottime);
	printf("%ld\n", boottime.tv_sec - monotonic.tv_sec);
}

static void aborts(void) { abort(); }

// The test listens on these ports of the loopback interface.
static void calls_the_test(void) {
	static const char request[] = "GET / HTTP/1.1\r\nHost: test\r\n\r\n";
	for (int type = SOCK_STREAM; type <= SOCK_DGRAM; type++) {
		const char *port = getenv(type == SOCK_STREAM ? "TCP_PORT" : "UDP_PORT");
		MUST(port);
		struct sockaddr_in to = {AF_INET, htons(atoi(port)), {htonl(INADDR_LOOPBACK)}, {0}};
		int fd = socket(AF_INET, type, 0);
		MUST(connect(fd, (struct sockaddr *)&to, sizeof to) == 0);
		SHOW(write(fd, request, strlen(request)));
	}
}

static void named_call(void) { SHOW(shmget(IPC_PRIVATE, 0, 0)); }

static void unknown_call(void) { SHOW(syscall(9999)); }

static void forks(void) { SHOW(fork()); }

static int open_port(void) {
	int fd = socket(AF_INET, SOCK_STREAM, 0);
	MUST(listen(fd, 1) == 0);
	return fd;
}

static void forks_a_worker(void) {
	int lifeline[2], master = getpid();
	MUST(pipe(lifeline) == 0);
	open_port();
	SHOW(system("true"));
	forks();
	close(lifeline[1]);
	SHOW(getppid() == master && getpid() != master);
	SHOW(poll_now(lifeline[0]));
	forks();
	raise(SIGTERM);
}

static void forks_while_serving(void) {
	poll_now(open_port());
	forks();
}

static void forks_while_holding(void) {
	puts("lock: acquire doc\nlock: acquired doc");
	int port = open_port();
	forks();
	poll_now(port);
}

static void forks_a_helper(void) {
	open_port();
	forks();
}

static void runs_a_shell(void) { SHOW(system(getenv("LINE"))); }

static void leaves_a_shell(void) {
	static FILE *input;
	input = popen(getenv("LINE"), "w");
	MUST(input);
}

static void keeps_a_shell(void) {
	leaves_a_shell();
	pause();
}

static void replaces_itself(void) { SHOW(execl("/bin/true", "true", NULL)); }

static void shares_a_mapping(void) { SHOW(mmap(NULL, 1, PROT_WRITE, MAP_SHARED, open("shared", O_RDWR | O_CREAT, 0600), 0)); }

static void hoards_memory(void) { SHOW(mmap(NULL, 5UL << 30, PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0)); }

static void reads_the_cycle_counter(void) { printf("%llu\n", __rdtsc()); }

static void spins(void) {
	for (volatile unsigned long n = 0; n < 300000000; n++) // This is worth a snapshot.
		;
	sleep(1);
	for (;;)
		;
}

static void leaves_signals_unhandled(void) {
	int ends[2];
	ualarm(1000, 0);
	SHOW(usleep(20000));
	SHOW(raise(SIGQUIT));
	SHOW(kill(getpid(), SIGUSR1));
	SHOW(kill(getpid(), SIGRTMIN));
	MUST(pipe(ends) == 0 && close(ends[0]) == 0);
	SHOW(write(ends[1], "x", 1));
}

static void unprotects_a_map(void) {
	SHOW(mprotect(mmap(NULL, 1, PROT_READ, MAP_SHARED, open("shared", O_RDWR | O_CREAT, 0600), 0), 1, PROT_WRITE));
}

static void changes_a_map(void) {
	MUST(mmap(NULL, 1, PROT_READ, MAP_SHARED, open("c/cases.h", O_RDONLY), 0) != MAP_FAILED);
	SHOW(write(open("c/cases.h", O_WRONLY), "/", 1));
}

MAIN(CASE(identity), CASE(clocks), CASE(handles_sigterm), CASE(aborts), CASE(calls_the_test), CASE(named_call), CASE(unknown_call),
     CASE(forks), CASE(runs_a_shell), CASE(replaces_itself), CASE(shares_a_mapping), CASE(hoards_memory), CASE(reads_the_cycle_counter),
     CASE(spins), CASE(raises_sigterm), CASE(loses_its_server), CASE(has_a_user_timeout), CASE(is_suspended),
     CASE(leaves_signals_unhandled), CASE(unprotects_a_map), CASE(changes_a_map), CASE(forks_a_worker), CASE(forks_while_serving),
     CASE(forks_while_holding), CASE(forks_a_helper), CASE(leaves_a_shell), CASE(keeps_a_shell))
