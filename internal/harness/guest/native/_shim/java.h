// The JVM's native interface (JNI) and its tool interface, through which the shim looks into a Java program.
#pragma once
#include "shim.h"

// The interfaces are tables of functions. These are the positions in their specifications, so that no JDK is needed to build.
#define FUNCTION(object, index, ...) ((int (*)(void *, __VA_ARGS__))(*(void ***)(object))[index])
#define GetEnv FUNCTION(vm, 6, void **, int)
#define DeleteLocalRef(jni) FUNCTION(jni, 23, void *)
#define TOOL(position, ...) FUNCTION(tool, position - 1, __VA_ARGS__)
#define Deallocate TOOL(47, void *)
#define GetClassSignature TOOL(48, void *, char **, char **)
#define GetSourceFileName TOOL(50, void *, char **)
#define GetMethodDeclaringClass TOOL(65, void *, void **)
#define GetLineNumberTable TOOL(70, void *, int *, struct line_entry **)
#define GetThreadLocalStorage TOOL(102, void *, struct actor **)
#define SetThreadLocalStorage TOOL(103, void *, struct actor *)
#define GetStackTrace TOOL(104, void *, int, int, struct frame *, int *)
#define AddCapabilities TOOL(142, const uint32_t *)

enum { JNI_VERSION = 0x10008 };

// java.c

// vm and tool are NULL in a process that is no JVM.
extern void *vm, *tool;
// source_of_class returns NULL for a class of a library.
const char *source_of_class(void *class, const char *signature);

// classes.c

// preload_classes is called before a process listens.
void preload_classes(void);
// add_loaded_classes adds to a request what the simulator has asked preload_classes to learn.
void add_loaded_classes(void);
