// The caller in a Python process, from guest/python/native.py, through the stable interface of CPython 3.10 and later.
#include "callers.h"

static void ask_for_caller(void) {
	IMPORT(void *, PySys_GetObject, const char *name);
	IMPORT(void *, PyObject_CallNoArgs, void *function);
	IMPORT(const char *, PyBytes_AsString, void *bytes);
	IMPORT(void, Py_DecRef, void *object);
	void *function = PySys_GetObject("_locksim_caller"), *result = function ? PyObject_CallNoArgs(function) : NULL;
	const char *text = result ? PyBytes_AsString(result) : "\n"; // It can fail at the recursion limit.
	describe_caller(text, strlen(text));
	Py_DecRef(result);
}

static bool raised;

// The interpreter sets sys.last_value before it prints an uncaught exception.
static void note_exception(void) {
	IMPORT(void *, PySys_GetObject, const char *name);
	raised = raised || PySys_GetObject("last_value");
}

bool python_crashed(int status) { return status == 1 && raised; }

void walk_python(struct caller *c, enum occasion occasion) {
	IMPORT(int, Py_IsInitialized, void);
	IMPORT(void *, PyGILState_GetThisThreadState, void);
	IMPORT(int, PyGILState_Ensure, void);
	IMPORT(void, PyGILState_Release, int state);
	IMPORT(void, PyErr_Fetch, void **type, void **value, void **traceback);
	IMPORT(void, PyErr_Restore, void *type, void *value, void *traceback);
	(void)c;
	if (occasion == ON_THREAD_START || !Py_IsInitialized() || !PyGILState_GetThisThreadState())
		return;
	int state = PyGILState_Ensure();
	void *type = NULL, *value = NULL, *traceback = NULL;
	PyErr_Fetch(&type, &value, &traceback);
	if (occasion == ON_PRINT)
		note_exception();
	ask_for_caller();
	PyErr_Restore(type, value, traceback);
	PyGILState_Release(state);
}
