// The caller in a Python process, from guest/python/native.py, through the stable interface of CPython 3.10 and later.
#include "callers.h"

static void ask_for_caller(void *function) {
	IMPORT(void *, PyObject_CallNoArgs, void *function);
	IMPORT(const char *, PyBytes_AsString, void *bytes);
	IMPORT(void, Py_DecRef, void *object);
	void *result = PyObject_CallNoArgs(function);
	const char *text = result ? PyBytes_AsString(result) : "\n"; // It can fail at the recursion limit.
	describe_caller(text, strlen(text));
	Py_DecRef(result);
}

// walk_frames is for an interpreter that a server such as uWSGI embeds, where native.py does not run.
static void walk_frames(struct caller *c) {
	IMPORT(void *, PyEval_GetFrame, void);
	IMPORT(void *, PyFrame_GetBack, void *frame);
	IMPORT(void *, PyFrame_GetCode, void *frame);
	IMPORT(int, PyFrame_GetLineNumber, void *frame);
	IMPORT(void *, PyObject_GetAttrString, void *object, const char *name);
	IMPORT(const char *, PyUnicode_AsUTF8AndSize, void *text, ssize_t *size);
	IMPORT(void, Py_IncRef, void *object);
	IMPORT(void, Py_DecRef, void *object);
	void *frame = PyEval_GetFrame();
	Py_IncRef(frame);
	while (frame) {
		void *code = PyFrame_GetCode(frame), *file = PyObject_GetAttrString(code, "co_filename"), *outer = PyFrame_GetBack(frame);
		if (file)
			add_script_site(c, PyUnicode_AsUTF8AndSize(file, NULL), PyFrame_GetLineNumber(frame));
		Py_DecRef(file);
		Py_DecRef(code);
		Py_DecRef(frame);
		frame = outer;
	}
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
	IMPORT(void *, PySys_GetObject, const char *name);
	if (occasion == ON_THREAD_START || !Py_IsInitialized() || !PyGILState_GetThisThreadState())
		return;
	int state = PyGILState_Ensure();
	void *type = NULL, *value = NULL, *traceback = NULL;
	PyErr_Fetch(&type, &value, &traceback);
	if (occasion == ON_PRINT)
		note_exception();
	void *describe = PySys_GetObject("_locksim_caller");
	if (describe)
		ask_for_caller(describe);
	else
		walk_frames(c);
	PyErr_Restore(type, value, traceback);
	PyGILState_Release(state);
}
