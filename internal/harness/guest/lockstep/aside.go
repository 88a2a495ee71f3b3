package lockstep

import (
	"bufio"
	"os"
	"strings"
	"time"
)

// asidePrefix begins a line that is no request, but a question for an [Aside].
const asidePrefix = "?"

// Aside does work for the processes of a program that must leave no trace in them, such as filling a cache. Its questions
// are no part of a dialogue, so an answer must depend only on the question and the program's files. It is safe for concurrent use.
type Aside interface {
	// Answer gets and returns one line.
	Answer(question string) (string, error)
	Close() error
}

// readRequest is readLine for a process that may first ask questions, whose answers go to a file. Aside may be nil.
func (a *allowance) readRequest(file *os.File, lines *bufio.Reader, aside Aside, answers *os.File) (string, error) {
	for {
		line, err := a.readLine(file, lines)
		question, asks := strings.CutPrefix(line, asidePrefix)
		if err != nil || !asks || aside == nil {
			return line, err
		}
		began := time.Now()
		answer, err := aside.Answer(question)
		if err != nil {
			return "", err
		}
		a.checked = a.checked.Add(time.Since(began)) // That work is not the process's.
		if _, err := answers.WriteString(answer + "\n"); err != nil {
			return "", errHungUp
		}
	}
}
