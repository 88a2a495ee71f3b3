package guest

// Need is something that a program uses and that is not simulated.
type Need struct {
	Kind NeedKind
	// What names it in a sentence, and Remedy is the way around it, or "".
	What, Remedy string
	// Name is the address or the path by which --ignore-data knows it, or "".
	Name string
}

// NeedKind says how far a failure may reach.
type NeedKind uint8

const (
	// Store is a server, or anything else that may keep data or locks. A program that finds it down may leave out later work.
	Store NeedKind = iota
	// Tool is a part of the machine, such as a subprocess. Libraries try these to learn where they run.
	Tool
	// Setting only tunes a connection, so no work can consist of it.
	Setting
)

// FileAccess is a step in the use of a file. A runtime that lets a program write files gives each process its own.
type FileAccess string

// A file that is only written from start to end, as a log is, has no access but its opening.
const (
	// Replaces means that the process has created or emptied the file, and not to append to it.
	Replaces FileAccess = "replaces"
	// Updates means that it has changed a file that it has read or tried to read.
	Updates FileAccess = "updates"
	// Rereads means that it has read a file that it has written.
	Rereads FileAccess = "rereads"
	// Discards means that it has removed or renamed a file of its own making.
	Discards FileAccess = "discards"
)
