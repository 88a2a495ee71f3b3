// Connections to the Redis at REDIS_HOST and REDIS_PORT.
#include "cases.h"
#include <netdb.h>
#include <netinet/tcp.h>
#include <sys/epoll.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/uio.h>

#define PING "*1\r\n$4\r\nPING\r\n"
#define QUIT "*1\r\n$4\r\nQUIT\r\n"
#define AWAIT_FOR_EVER "*3\r\n$5\r\nBLPOP\r\n$5\r\nempty\r\n$1\r\n0\r\n"
#define SUBSCRIBE "*2\r\n$9\r\nSUBSCRIBE\r\n$4\r\nnews\r\n"
#define PUBLISH "*3\r\n$7\r\nPUBLISH\r\n$4\r\nnews\r\n$1\r\nx\r\n"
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

static int tcp_state(int fd) {
	struct tcp_info info = {0};
	return getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &(socklen_t){sizeof info}) < 0 ? -1 : info.tcpi_state;
}

static void close_shows_without_a_read(void) {
	int polled = connected(), watched = connected(), asked = connected(), epoll = epoll_create1(0);
	struct pollfd p = {polled, POLLRDHUP, 0};
	struct epoll_event event = {EPOLLRDHUP, {0}};
	MUST(epoll_ctl(epoll, EPOLL_CTL_ADD, watched, &event) == 0 && SEND(polled, PING) > 0);
	SHOW(poll(&p, 1, TICK));
	SHOW(tcp_state(asked));
	MUST(SEND(asked, QUIT) > 0 && SEND(polled, QUIT) > 0 && SEND(watched, QUIT) > 0);
	SHOW(poll(&p, 1, 10 * TICK) + p.revents);
	SHOW(epoll_wait(epoll, &event, 1, 10 * TICK) + event.events);
	sleep_ticks(1);
	SHOW(tcp_state(asked));
	SHOW(read(polled, reply, sizeof reply));
	SHOW(read(polled, reply, sizeof reply));
}

static void shutdown_ends_the_session(void) {
	int publisher = connected();
	for (int how = SHUT_RD; how <= SHUT_RDWR; how++) {
		int fd = connected();
		MUST(SEND(fd, SUBSCRIBE) > 0 && read(fd, reply, sizeof reply) > 0 && shutdown(fd, how) == 0);
		sleep_ticks(1);
		SHOW(poll_now(fd));
		SHOW(tcp_state(fd));
		SHOW(setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &(int){1}, sizeof(int)));
		MUST(SEND(publisher, PUBLISH) > 0 && read(publisher, reply, sizeof reply) > 0);
		printf("%c subscribers\n", reply[1]);
		close(fd);
	}
}

static int option(int fd, int level, int name) {
	int value = 0;
	return getsockopt(fd, level, name, &value, &(socklen_t){sizeof value}) < 0 ? -1 : value;
}

static void options_can_be_read_back(void) {
	int fd = connected();
	SHOW(option(fd, SOL_SOCKET, SO_PROTOCOL));
	SHOW(option(fd, SOL_SOCKET, SO_RCVLOWAT));
	for (int on = 1; on >= 0; on--) {
		MUST(setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &on, sizeof on) == 0);
		MUST(setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on) == 0);
		MUST(setsockopt(fd, SOL_SOCKET, SO_LINGER, &(struct linger){on, 5}, sizeof(struct linger)) == 0);
		SHOW(option(fd, SOL_SOCKET, SO_KEEPALIVE));
		SHOW(option(fd, IPPROTO_TCP, TCP_NODELAY));
		SHOW(option(fd, SOL_SOCKET, SO_LINGER));
	}
}

MAIN(CASE(replies_can_be_polled_and_peeked), CASE(read_times_out), CASE(server_closes), CASE(shutdown_wakes_a_reader),
     CASE(unconnected_socket_fails), CASE(server_is_down), CASE(close_shows_without_a_read), CASE(shutdown_ends_the_session),
     CASE(options_can_be_read_back))
