// The stack of a PHP script, as debug_backtrace gives it. The layouts are those of PHP 8.
#include "callers.h"

struct string {
	uint64_t references, hash, length;
	char text[];
};

struct value {
	union {
		long number;
		struct string *string;
		void *array;
	};
	uint64_t type;
};

void walk_php(struct caller *c, enum occasion occasion) {
	enum { IGNORE_ARGUMENTS = 2 };
	IMPORT(bool, zend_is_executing, void);
	IMPORT(const char *, zend_get_executed_filename, void);
	IMPORT(int, zend_get_executed_lineno, void);
	IMPORT(void, zend_fetch_debug_backtrace, struct value *result, int skip, int options, int limit);
	IMPORT(struct value *, zend_hash_index_find, void *array, long index);
	IMPORT(struct value *, zend_hash_str_find, void *array, const char *key, size_t length);
	IMPORT(void, zval_ptr_dtor, struct value *v);
	if (occasion == ON_THREAD_START || !zend_is_executing())
		return;
	// A backtrace lists calls, and echo is none.
	struct site running = {zend_get_executed_filename(), zend_get_executed_lineno()};
	add_script_site(c, running.file, running.line);

	struct value trace = {0}, *frame;
	zend_fetch_debug_backtrace(&trace, 0, IGNORE_ARGUMENTS, MAX_FRAMES);
	for (long i = 0; (frame = zend_hash_index_find(trace.array, i)); i++) {
		const struct value *file = zend_hash_str_find(frame->array, "file", 4), *line = zend_hash_str_find(frame->array, "line", 4);
		if (file && line && (line->number != running.line || strcmp(file->string->text, running.file)))
			add_script_site(c, file->string->text, line->number);
	}
	zval_ptr_dtor(&trace);
}

// PHP reserves this status for fatal errors, which include uncaught exceptions.
bool php_crashed(int status) { return status == 255; }
