package redislua

import (
	"errors"
	"regexp"

	lua "github.com/yuin/gopher-lua"

	"locksim/internal/simulator/redistap"
)

// gopher-lua words its errors otherwise than Lua 5.1. Such a text is reported when the client gets it, or the script uses it.

// wording holds the text of each error of a run, with whether Redis has the same.
type wording map[lua.LString]bool

// note is for an error that was caught, or has ended the script. Of two notes, the first counts.
func (w wording) note(raised lua.LValue, isExact bool) {
	text, isText := raised.(lua.LString)
	if _, known := w[text]; isText && !known {
		w[text] = isExact
	}
}

// checkWording is for a value that the script uses as text.
func (s Server) checkWording(value lua.LValue) {
	text, isText := value.(lua.LString)
	if isExact, isError := s.wording[text]; isText && isError && !isExact {
		s.Deviates(redistap.ErrorWording)
	}
}

// raise fails with a message that Redis has too.
func (s Server) raise(l *lua.LState, message string) {
	s.wording.note(lua.LString(l.Where(1)+" "+message), true)
	l.RaiseError("%s", message)
}

// catching calls a function that catches the errors of all that it calls.
func (s Server) catching(l *lua.LState, catcher lua.LGFunction) int {
	*s.catchers++
	defer func() { *s.catchers-- }()
	return catcher(l)
}

// observeErrors notes the errors that a script raises and catches, and makes pcall return that of a command as a string.
func observeErrors(l *lua.LState, server Server) {
	globals := l.G.Global
	wrap(l, globals, "error", func(l *lua.LState, raise lua.LGFunction) int {
		server.checkWording(l.Get(1))
		switch text, isText := l.Get(1).(lua.LString); {
		case isText && l.OptInt(2, 1) == 0:
			server.wording.note(text, true)
		case isText && l.OptInt(2, 1) == 1:
			server.raise(l, string(text))
		}
		return raise(l)
	})
	wrap(l, globals, "assert", func(l *lua.LState, assert lua.LGFunction) int {
		if !l.ToBool(1) {
			server.checkWording(l.Get(2))
			server.raise(l, l.OptString(2, "assertion failed!"))
		}
		return assert(l)
	})
	catch := func(l *lua.LState, original lua.LGFunction) int {
		results := server.catching(l, original)
		if results > 1 && l.Get(-results) == lua.LFalse {
			server.wording.note(l.Get(-1), false)
		}
		return results
	}
	wrap(l, l.GetGlobal("coroutine").(*lua.LTable), "resume", catch)
	wrap(l, globals, "pcall", func(l *lua.LState, pcall lua.LGFunction) int {
		results := catch(l, pcall)
		if text, isReply := errorText(l.Get(-1)); isReply && l.Get(-results) == lua.LFalse {
			l.Replace(-1, lua.LString(text))
		}
		return results
	})
	wrap(l, globals, "xpcall", func(l *lua.LState, xpcall lua.LGFunction) int {
		handler := l.CheckFunction(2)
		l.Replace(2, l.NewFunction(func(l *lua.LState) int {
			server.wording.note(l.Get(1), false)
			l.Insert(handler, 1)
			l.Call(1, 1)
			return 1
		}))
		return server.catching(l, xpcall)
	})
}

// innermostLine finds the place of an error in a stack trace.
var innermostLine = regexp.MustCompile(`\t(` + chunkName + `:\d+):`)

// abort returns the reply for the error that has ended a script.
func (s *Script) abort(server Server, err error) string {
	server.Aborts()
	raised, ok := errors.AsType[*lua.ApiError](err)
	if !ok {
		raised = &lua.ApiError{Object: lua.LString(err.Error())}
	}
	server.checkError(raised.Object)
	text, isReply := errorText(raised.Object)
	if !isReply && raised.Object.Type() == lua.LTTable { // Its address would differ between runs.
		text = "ERR unknown error"
	} else if !isReply {
		text = "ERR " + raised.Object.String()
	}
	message, _ := raised.Object.(lua.LString)
	place := innermostLine.FindStringSubmatch(raised.StackTrace)
	isOld := server.Version.Before(redistap.Version{7, 0})
	if !isReply && (!server.wording[message] || isOld) {
		server.Deviates(redistap.ErrorWording)
	}
	if isReply {
		server.checkWording(lua.LString(text))
	}
	switch {
	case place != nil && !isOld && server.corrects(redistap.ErrorPlace):
		text += " script: " + s.Digest + ", on @" + place[1] + "."
	case !isReply:
		text += " script: " + s.Digest
	}
	return "-" + oneLine(text) + "\r\n"
}
