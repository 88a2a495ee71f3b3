// The stack of a Python thread, through the stable interface of CPython 3.10 and later.
#include "callers.h"

// An installer writes such a script for each command of a package.
static bool is_console_script(const char *path) {
	const char *name = strrchr(path, '/');
	return name && name - path >= 4 && has_prefix(name - 4, "/bin/") && !strstr(name, ".py");
}

static void add_frame(struct stack *s, void *frame) {
	IMPORT(void *, PyFrame_GetCode, void *frame);
	IMPORT(int, PyFrame_GetLineNumber, void *frame);
	IMPORT(void *, PyObject_GetAttrString, void *object, const char *name);
	IMPORT(const char *, PyUnicode_AsUTF8AndSize, void *string, long *size);
	IMPORT(void, Py_DecRef, void *object);
	void *code = PyFrame_GetCode(frame), *file = PyObject_GetAttrString(code, "co_filename");
	const char *path = file ? PyUnicode_AsUTF8AndSize(file, NULL) : NULL;
	if (path && !is_console_script(path))
		add_script_site(s, path, PyFrame_GetLineNumber(frame));
	Py_DecRef(file);
	Py_DecRef(code);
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
	IMPORT(void *, PyThreadState_GetFrame, void *thread);
	IMPORT(void *, PyFrame_GetBack, void *frame);
	IMPORT(void, PyErr_Fetch, void **type, void **value, void **traceback);
	IMPORT(void, PyErr_Restore, void *type, void *value, void *traceback);
	IMPORT(void, Py_DecRef, void *object);
	if (!Py_IsInitialized() || !PyGILState_GetThisThreadState())
		return;
	int state = PyGILState_Ensure();
	void *type = NULL, *value = NULL, *traceback = NULL;
	PyErr_Fetch(&type, &value, &traceback);
	if (occasion == ON_PRINT)
		note_exception();
	for (void *frame = PyThreadState_GetFrame(PyGILState_GetThisThreadState()), *outer; frame; frame = outer) {
		add_frame(&c->stack, frame);
		outer = PyFrame_GetBack(frame);
		Py_DecRef(frame);
	}
	PyErr_Restore(type, value, traceback);
	PyGILState_Release(state);
}
