// The shim's own memory. It cannot use malloc, whose system calls it serves.
#include "shim.h"
#include <sys/mman.h>

#define CHUNK_SIZE (256UL << 10)

// A block has 2^order bytes, including this header.
struct block {
	size_t order;
	struct block *next_free;
};

static struct block *free_blocks[64];

static char *map(size_t size) {
	long address = real(SYS_mmap, 0, size, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1);
	if (address <= 0)
		give_up("out of memory");
	return (char *)address;
}

static struct block *carve(size_t size) {
	static char *rest;
	static size_t left;
	if (size >= CHUNK_SIZE)
		return (struct block *)map(size);
	if (size > left)
		rest = map(left = CHUNK_SIZE);
	left -= size;
	return (struct block *)(rest + left);
}

void *allocate(size_t size) {
	size_t order = 5;
	while (order < COUNT(free_blocks) - 1 && (1UL << order) - sizeof(struct block) < size)
		order++;
	struct block *b = free_blocks[order];
	if (b) {
		free_blocks[order] = b->next_free;
		memset(b + 1, 0, size);
	} else {
		b = carve(1UL << order);
	}
	b->order = order;
	return b + 1;
}

void deallocate(void *block) {
	if (!block)
		return;
	struct block *b = (struct block *)block - 1;
	b->next_free = free_blocks[b->order];
	free_blocks[b->order] = b;
}

char *copy_string(const char *text) { return strcpy(allocate(strlen(text) + 1), text); }

bool has_prefix(const char *text, const char *prefix) { return !strncmp(text, prefix, strlen(prefix)); }

void resize(struct buffer *b, size_t size) {
	if (!b->data || size > b->capacity) {
		b->capacity = MAX(size, 2 * b->capacity);
		char *larger = allocate(b->capacity);
		peek(b, 0, larger, b->size);
		deallocate(b->data);
		b->data = larger;
	} else if (size > b->size) {
		memset(b->data + b->size, 0, size - b->size);
	}
	b->size = size;
}

void append(struct buffer *b, const void *data, size_t size) {
	resize(b, b->size + size);
	memcpy(b->data + b->size - size, data, size);
}

size_t peek(const struct buffer *b, size_t offset, void *to, size_t size) {
	if (!b->data || offset >= b->size)
		return 0;
	size = MIN(size, b->size - offset);
	memcpy(to, b->data + offset, size);
	return size;
}

void drop_front(struct buffer *b, size_t size) {
	if (size > 0)
		memmove(b->data, b->data + size, b->size -= size);
}

long append_file(struct buffer *b, int fd) {
	static char part[1 << 14];
	long got;
	for (size_t offset = 0; (got = real(SYS_pread64, fd, part, sizeof part, offset)) > 0; offset += got)
		append(b, part, got);
	return got;
}
