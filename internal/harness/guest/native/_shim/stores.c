// Tells the simulator how the program uses the files that it writes, so that it can tell a store of data from a log.
// guest/need.go defines the kinds of access. A file that is only appended to causes no request.
#include "files.h"

#define BUCKETS 1024

// A reading is the last time that the program has read a path, or has tried to.
static struct reading {
	struct reading *next;
	uint64_t hash;
	int64_t at;
} *readings[BUCKETS];

// hash_of is FNV-1a.
static uint64_t hash_of(const char *path) {
	uint64_t hash = 0xcbf29ce484222325;
	for (; *path; path++)
		hash = (hash ^ (unsigned char)*path) * 0x100000001b3;
	return hash;
}

static struct reading *find_reading(uint64_t hash) {
	struct reading *r = readings[hash % BUCKETS];
	while (r && r->hash != hash)
		r = r->next;
	return r;
}

static void report(const char *path, const char *access, int64_t since_read) {
	// A series of reads or writes with no other request between them counts as one.
	static struct {
		uint64_t hash, requests;
		const char *access;
	} last;
	uint64_t hash = hash_of(path);
	if (last.hash == hash && last.access == access && last.requests == requests)
		return;
	begin_request("file");
	add_json(",\"access\":\"%s\",\"sinceRead\":%ld,", access, (long)since_read);
	add_string("text", path);
	send_request();
	last.hash = hash;
	last.access = access;
	last.requests = requests;
}

void note_read(const char *path, const struct node *n) {
	uint64_t hash = hash_of(path);
	struct reading *r = find_reading(hash);
	if (!r) {
		r = allocate(sizeof *r);
		*r = (struct reading){.next = readings[hash % BUCKETS], .hash = hash};
		readings[hash % BUCKETS] = r;
	}
	r->at = now;
	if (n && n->written && !n->scratch)
		report(path, "rereads", 0);
}

void note_write(const char *path, struct node *n, bool replaces) {
	const struct reading *r = find_reading(hash_of(path));
	n->written = true;
	if (r && !n->scratch)
		report(path, "updates", now - r->at);
	else if (replaces && !n->scratch)
		report(path, "replaces", 0);
}

void note_removal(const char *path, const struct node *n) {
	if (!n || !n->created)
		report(path, "replaces", 0);
	else if (!n->scratch)
		report(path, "discards", 0);
}
