// Connections to the Redis at REDIS_HOST and REDIS_PORT.
#include "cases.h"
#include <netdb.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/uio.h>

#define PING "*1\r\n$4\r\nPING\r\n"
#define QUIT "*1\r\n$4\r\nQUIT\r\n"
#define AWAIT_FOR_EVER "*3\r\n$5\r\nBLPOP\r\n$5\r\nempty\r\n$1\r\n0\r\n"
#define SEND(fd, text) send(fd, text, strlen(text), MSG_NOSIGNAL)

static char reply[64];

// dial returns a socket, and stores the result of connect.
static int dial(int *result) {
	struct addrinfo *server;
	MUST(getaddrinfo(getenv("REDIS_HOST"), getenv("REDIS_PORT"), &(struct addrinfo){.ai_socktype = SOCK_STREAM}, &server) == 0);
	int fd = socket(server->ai_family, SOCK_STREAM, 0);
	*result = connect(fd, server->ai_addr, server->ai_addrlen);
	return fd;
}

static int connected(void) {
	int result, fd = dial(&result);
	MUST(result == 0);
	return fd;
}

static void replies_can_be_polled_and_peeked(void) {
	int fd = connected(), available = 0;
	SHOW(recv(fd, reply, sizeof reply, MSG_DONTWAIT));
	SHOW(poll_now(fd));
	SHOW(writev(fd, (struct iovec[]){{PING, 5}, {&PING[5], strlen(PING) - 5}}, 2));
	SHOW(poll(&(struct pollfd){fd, POLLIN, 0}, 1, 10 * TICK));
	SHOW(ioctl(fd, FIONREAD, &available) + available);
	SHOW(recv(fd, reply, sizeof reply, MSG_PEEK));
	SHOW(readv(fd, (struct iovec[]){{reply, 1}, {reply + 2, 2}}, 2));
	printf("%s\n", reply);
	SHOW(poll_now(fd));
	SHOW(read(fd, reply, sizeof reply));
	SHOW(poll_now(fd));
}

static void *tick(void *unused) {
	sleep_ticks(1);
	puts("before the timeout");
	sleep_ticks(2);
	puts("after the timeout");
	return unused;
}

static void read_times_out(void) {
	int fd = connected();
	SHOW(setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &(struct timeval){0, 2 * TICK * 1000}, sizeof(struct timeval)));
	SHOW(SEND(fd, AWAIT_FOR_EVER));
	pthread_t other = spawn(tick, NULL);
	SHOW(read(fd, reply, sizeof reply));
	pthread_join(other, NULL);
}

static void server_closes(void) {
	int fd = connected();
	SHOW(SEND(fd, QUIT));
	SHOW(read(fd, reply, sizeof reply));
	SHOW(read(fd, reply, sizeof reply));
	SHOW(poll_now(fd));
}

static void *shut_down_later(void *fd) {
	sleep_ticks(1);
	MUST(shutdown(*(int *)fd, SHUT_RDWR) == 0);
	return NULL;
}

static void shutdown_wakes_a_reader(void) {
	int fd = connected();
	spawn(shut_down_later, &fd);
	SHOW(read(fd, reply, sizeof reply));
	SHOW(SEND(fd, PING));
}

static void unconnected_socket_fails(void) {
	int fd = socket(AF_INET, SOCK_STREAM, 0);
	struct sockaddr peer;
	SHOW(read(fd, reply, sizeof reply));
	SHOW(SEND(fd, PING));
	SHOW(getpeername(fd, &peer, &(socklen_t){sizeof peer}));
	SHOW(shutdown(fd, SHUT_RDWR));
	SHOW(poll_now(fd));
	close(fd);
	SHOW(SEND(fd, PING));
}

// The simulation reports a refusal only when the connection is used.
static void server_is_down(void) {
	int result, fd = dial(&result);
	SHOW(result < 0 || SEND(fd, PING) < 0 ? -1 : read(fd, reply, sizeof reply));
}

MAIN(CASE(replies_can_be_polled_and_peeked), CASE(read_times_out), CASE(server_closes), CASE(shutdown_wakes_a_reader),
     CASE(unconnected_socket_fails), CASE(server_is_down))
