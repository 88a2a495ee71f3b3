// Host names. Every name has an address, because the simulator decides by name which server it is. RFC 1035 has the messages.
#include "sockets.h"
#include <arpa/nameser.h>

// The addresses are in 100.64.0.0/10, which configurations rarely name.
#define NETWORK 0x64400000
#define HOST_MASK 0x3fffff
#define TTL_SECONDS 3600

static struct host {
	struct host *next;
	struct in_addr address;
	char name[MAX_NAME];
} *hosts;

const char *name_of(struct in_addr address) {
	for (struct host *h = hosts; h; h = h->next)
		if (h->address.s_addr == address.s_addr)
			return h->name;
	return NULL;
}

// An address is a hash of the name (FNV-1a), so that processes agree on it, and differ in their own.
struct in_addr address_of(const char *name) {
	if (!strcmp(name, "localhost"))
		return (struct in_addr){htonl(INADDR_LOOPBACK)};
	uint32_t hash = 0x811c9dc5;
	for (const char *at = name; *at; at++)
		hash = (hash ^ (unsigned char)*at) * 0x01000193;
	for (;; hash++) {
		struct in_addr address = {htonl(NETWORK | (hash & HOST_MASK))};
		const char *owner = name_of(address);
		if (!owner) {
			struct host *h = allocate(sizeof *h);
			*h = (struct host){.next = hosts, .address = address};
			snprintf(h->name, sizeof h->name, "%s", name);
			hosts = h;
		}
		if (!owner || !strcmp(owner, name))
			return address;
	}
}

// read_name returns the offset after the name of the question, or 0 if that is malformed.
static size_t read_name(const unsigned char *query, size_t size, char name[MAX_NAME]) {
	size_t at = NS_HFIXEDSZ, length = 0;
	for (; at < size && query[at] != 0; at += 1 + query[at]) {
		if (at + 1 + query[at] >= size || length + 1 + query[at] >= MAX_NAME)
			return 0;
		length += snprintf(name + length, MAX_NAME - length, "%s%.*s", length ? "." : "", query[at], query + at + 1);
	}
	return at < size ? at + 1 : 0;
}

void answer_query(const unsigned char *query, size_t size, struct buffer *reply) {
	enum { RECURSIVE_RESPONSE = 0x8180, POINTER_TO_QUESTION = 0xc000 | NS_HFIXEDSZ };
	char name[MAX_NAME] = "";
	size_t end = read_name(query, size, name);
	if (end == 0 || end + NS_QFIXEDSZ > size)
		return;
	int type = query[end] << 8 | query[end + 1];
	if (type != ns_t_a && type != ns_t_aaaa && type != ns_t_ptr)
		unsupported("a DNS query of type %d for %s", type, name);

	uint16_t header[] = {htons(RECURSIVE_RESPONSE | (type == ns_t_ptr ? ns_r_nxdomain : 0)), htons(1), htons(type == ns_t_a), 0, 0};
	append(reply, query, sizeof(uint16_t));
	append(reply, header, sizeof header);
	append(reply, query + NS_HFIXEDSZ, end + NS_QFIXEDSZ - NS_HFIXEDSZ);
	if (type == ns_t_a) {
		struct in_addr address = address_of(name);
		uint16_t record[] = {htons(POINTER_TO_QUESTION), htons(ns_t_a), htons(ns_c_in), 0, htons(TTL_SECONDS), htons(sizeof address)};
		append(reply, record, sizeof record);
		append(reply, &address, sizeof address);
	}
}
