// A JVM loads a thousand classes for its first request, and would do so in every fork. So one process lists them, and
// the others load them before they listen. The libraries' classes are also initialized, but no code of the user's runs early.
#include "java.h"

#define SetEventCallbacks TOOL(122, void *, int)
#define SetEventNotificationMode ((int (*)(void *, int, int, void *, ...))(*(void ***)tool)[1])
#define JNI(result, index, ...) ((result (*)(void *, ...))(*(void ***)jni)[index])(jni, ##__VA_ARGS__)

// These are positions in the table of JNI.
enum {
	FindClass = 6,
	ExceptionClear = 17,
	PushLocalFrame = 19,
	PopLocalFrame = 20,
	GetMethodID = 33,
	CallObjectMethod = 34,
	GetStaticMethodID = 113,
	CallStaticObjectMethod = 114,
	NewStringUTF = 167,
};

// An entry of the list is one of these marks, the name of a class, and a semicolon.
#define INITIALIZE '+'
#define ONLY_LOAD '-'

// loaded holds the entries that the simulator has not heard of.
static struct buffer loaded;

// The JVM prepares a class just before it initializes it.
static void on_class_prepare(void *environment, void *jni, void *thread, void *class) {
	char *signature = NULL;
	(void)environment, (void)jni, (void)thread;
	if (GetClassSignature(tool, class, &signature, NULL) != 0)
		return;
	if (!strchr(signature, '.')) { // A hidden class, such as that of a lambda, has no name to load it by.
		char mark = source_of_class(class, signature) ? ONLY_LOAD : INITIALIZE;
		append(&loaded, &mark, 1);
		append(&loaded, signature + 1, strlen(signature + 1));
	}
	Deallocate(tool, signature);
}

static void learn(void) {
	enum { FIRST_EVENT = 50, CLASS_PREPARE = 56, ENABLE = 1 };
	void *callbacks[] = {[CLASS_PREPARE - FIRST_EVENT] = on_class_prepare};
	if (SetEventCallbacks(tool, callbacks, sizeof callbacks) == 0) // Otherwise the list stays empty, which only costs time.
		SetEventNotificationMode(tool, ENABLE, CLASS_PREPARE, NULL);
}

void add_loaded_classes(void) {
	if (loaded.size == 0)
		return;
	append(&loaded, "", 1);
	add_json(",");
	add_string("text", loaded.data);
	loaded.size = 0;
}

// load skips the classes that the context class loader does not find, such as generated ones.
static void load(void *jni, char *list) {
	enum { FEW_REFERENCES = 8 };
	JNI(int, PushLocalFrame, FEW_REFERENCES);
	void *thread_class = JNI(void *, FindClass, "java/lang/Thread"), *class_class = JNI(void *, FindClass, "java/lang/Class");
	void *current_thread = JNI(void *, GetStaticMethodID, thread_class, "currentThread", "()Ljava/lang/Thread;");
	void *get_loader = JNI(void *, GetMethodID, thread_class, "getContextClassLoader", "()Ljava/lang/ClassLoader;");
	void *for_name = JNI(void *, GetStaticMethodID, class_class, "forName", "(Ljava/lang/String;ZLjava/lang/ClassLoader;)Ljava/lang/Class;");
	void *thread = JNI(void *, CallStaticObjectMethod, thread_class, current_thread);
	void *loader = JNI(void *, CallObjectMethod, thread, get_loader);
	for (char *entry = list, *end; (end = strchr(entry, ';')); entry = end + 1) {
		*end = 0;
		for (char *c = entry; (c = strchr(c, '/'));)
			*c = '.';
		JNI(int, PushLocalFrame, FEW_REFERENCES);
		void *name = JNI(void *, NewStringUTF, entry + 1);
		JNI(void *, CallStaticObjectMethod, class_class, for_name, name, *entry == INITIALIZE, loader);
		JNI(void, ExceptionClear);
		JNI(void *, PopLocalFrame, NULL);
	}
	JNI(void *, PopLocalFrame, NULL);
}

void preload_classes(void) {
	static bool asked;
	void *jni = NULL;
	if (asked || !tool || GetEnv(vm, &jni, JNI_VERSION) != 0)
		return;
	asked = true;
	begin_request("preload");
	send_request();
	if (answer_field("learn"))
		learn();
	struct buffer list = {0};
	take_bytes("data", &list);
	if (list.size == 0)
		return;
	append(&list, "", 1);
	int64_t polls = current->polls;
	current->polls = INT64_MIN / 2; // It takes no time, however often a class loader reads the clock.
	load(jni, list.data);
	current->polls = polls;
	deallocate(list.data);
}
