// The network. No real socket is ever created.
#pragma once
#include "files.h"
#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/un.h>

#define SOCKET_TYPE_MASK 0xf
#define SIMULATED_OPTIONS 5
#define MAX_NAME 256
#define NAME_SERVER "10.0.0.53"

struct socket {
	struct file file;
	int family, type;
	struct sockaddr_in local, peer;
	// inbox holds bytes, or datagrams that each follow their size as a uint16_t.
	struct buffer inbox;

	// The remaining fields are for streams.

	// connection is the simulator's number for it, or 0 before connect or listen.
	int connection;
	struct socket *next_connected;
	// readable means that the simulator has data, an error or a new connection for it.
	bool readable;
	// ended means that nothing follows the inbox, except for error, which is reported once.
	bool ended;
	int error;
	// peer_closed and broken say why it has ended, if not by shutdown. released means that the simulator has closed it.
	bool peer_closed, broken, released;
	bool awaits_reply, half_closed, listening, accepted;
	// watched means that the program has looked for a connection to accept.
	bool watched;
	// path is what a Unix socket is bound to.
	char path[sizeof((struct sockaddr_un *)0)->sun_path + 1];
	// options holds the values of the simulated socket options, and has_options reports that one was set.
	int options[SIMULATED_OPTIONS];
	bool has_options;
};

// forks.c

// note_watch notes that the program looks for a connection to accept.
void note_watch(struct socket *listener);

// connections.c

extern const struct file_type stream_socket;
void dial(struct socket *s, const char *address);
void start_listening(struct socket *s, const char *address);
// accept_into gives a new socket the next connection of a listener that is readable.
void accept_into(struct socket *s, struct socket *listener);
// release_if_shut_down ends the peer's session once the program has shut down both directions.
void release_if_shut_down(struct socket *s);
// tcp_state returns a value such as TCP_ESTABLISHED.
int tcp_state(struct socket *s);
// set_stream_option ignores an option that is not simulated.
void set_stream_option(struct socket *s, int level, int name, const void *value);
// await_input lets time pass until a connection is readable, SIGTERM arrives or the deadline comes.
void await_input(int64_t deadline);
// refresh_connections notices the input that has arrived during a pause.
void refresh_connections(void);

// datagrams.c

extern const struct file_type datagram_socket;

// names.c

// address_of invents an address for a host name, which name_of turns back. That returns NULL for any other address.
struct in_addr address_of(const char *name);
const char *name_of(struct in_addr address);
// answer_query appends nothing if the query is malformed.
void answer_query(const unsigned char *query, size_t size, struct buffer *reply);

// interfaces.c

long describe_interfaces(unsigned request, void *argument);

// pipes.c

extern const struct file_type socket_pair;
long shut_down_pair(struct file *f, int how);
