package httpfile

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Each format first lists all requests of a file, even those with a problem, and placeholders count positions in that
// list. Then settle removes and reorders requests, and renumbers the placeholders.

// Skipped is a request of a file that is not sent.
type Skipped struct {
	// Request is the method and the target, without the query.
	Request, Reason string
	// Foreign means that it is no operation of the service: it goes to another host, or is an asset or a preflight.
	Foreign bool
}

// foreign is the problem of a request that is no operation of the service.
type foreign string

func (f foreign) Error() string { return string(f) }

var (
	errRepeat = errors.New("it repeats an earlier request")
	errCycle  = errors.New("it needs a response that cannot come before it: want the value in --env")
	// opaque matches a part of a path that may be a credential, as in the address of a webhook.
	opaque   = regexp.MustCompile(`[A-Za-z0-9]{20,}[^/]*`)
	userInfo = regexp.MustCompile(`^[^/]*@`)
)

// unsendable returns what stands for a request that could not be read.
func unsendable(method, address string, problem error) *request {
	q := &request{method: method, problem: problem}
	q.target = userInfo.ReplaceAllString(scheme.ReplaceAllString(address, ""), "")
	if host, path, _ := strings.Cut(q.target, "/"); scheme.MatchString(address) && !strings.ContainsAny(host, "{?") {
		q.host, q.target = host, "/"+path
	}
	return q
}

// route returns the target without its query.
func (q *request) route() string {
	path, _, _ := strings.Cut(q.target, "?")
	return path
}

func (s *source) title(q *request) string {
	path := s.Secrets.Text(placeholder.ReplaceAllLiteralString(q.route(), "..."))
	return fmt.Sprintf("%.20s %.120s", q.method, opaque.ReplaceAllLiteralString(path, "..."))
}

// rewrite changes each text of a request that can have a placeholder.
func (q *request) rewrite(change func(string) string) {
	q.target, q.user, q.body = change(q.target), change(q.user), change(q.body)
	for i, h := range q.headers {
		q.headers[i].value = change(h.value)
	}
}

// needs returns the positions of the requests whose responses it uses.
func (q *request) needs() []int { return responsesIn(q.wire()) }

// settle leaves those of the source's requests that can be sent, each after those that it needs.
func (s *source) settle() error {
	order := s.sendingOrder()
	var firstProblem, firstForeign error
	listed := map[string]bool{}
	for _, q := range s.requests[s.first:] {
		if q.problem == nil || errors.Is(q.problem, errRepeat) {
			continue
		}
		_, isForeign := errors.AsType[foreign](q.problem)
		skipped := Skipped{s.title(q), s.Secrets.Text(q.problem.Error()), isForeign}
		problem := fmt.Errorf("%s: %s", skipped.Request, skipped.Reason)
		if isForeign {
			firstForeign = cmp.Or(firstForeign, problem)
		} else {
			firstProblem = cmp.Or(firstProblem, problem)
		}
		isDistinct := !slices.Contains(s.Skipped, skipped) || !isForeign && !listed[q.wire()]
		if s.Collecting && isDistinct {
			s.Skipped, listed[q.wire()] = append(s.Skipped, skipped), true
		}
	}
	switch {
	case len(s.requests) == s.first:
		return errors.New("there is no request in it")
	case len(order) == 0:
		return fmt.Errorf("no request can be sent; the first is %w", cmp.Or(firstProblem, firstForeign))
	case !s.Collecting && firstProblem != nil:
		return firstProblem
	case !s.Collecting && firstForeign != nil:
		s.note("what is no operation of the service is left out, such as %v", firstForeign)
	}
	s.renumber(order)
	return nil
}

// sendingOrder returns the positions of the requests without a problem, and passes problems on to those that depend on them.
// A request waits for a later one that it needs. Moving that one up instead would put a login before its registration.
func (s *source) sendingOrder() (order []int) {
	decided, waiting := map[int]bool{}, map[int][]int{}
	for next := s.first; next < len(s.requests); next++ {
		for ready := []int{next}; len(ready) > 0; ready = ready[1:] {
			position := ready[0]
			q := s.requests[position]
			needs := q.needs()
			if i := slices.IndexFunc(needs, func(n int) bool { return n < 0 || n >= s.first && !decided[n] }); i >= 0 && q.problem == nil {
				waiting[needs[i]] = append(waiting[needs[i]], position)
				continue
			}
			for _, n := range needs {
				if q.problem == nil && s.requests[n].problem != nil {
					q.problem = fmt.Errorf("it needs the response to %s, which is skipped", s.title(s.requests[n]))
				}
			}
			if q.problem == nil {
				order = append(order, position)
			}
			decided[position], ready = true, append(ready, waiting[position]...)
			slices.Sort(ready[1:])
		}
	}
	for i, q := range s.requests[s.first:] {
		if !decided[s.first+i] {
			q.problem = errCycle
		}
	}
	return order
}

var responsePosition = regexp.MustCompile(`\{\{%?\$response:\d+`)

// renumber keeps the source's requests at some positions, in that order.
func (s *source) renumber(order []int) {
	kept, moved := slices.Clone(s.requests[:s.first]), map[int]int{}
	for position := range kept {
		moved[position] = position
	}
	for _, position := range order {
		moved[position] = len(kept)
		kept = append(kept, s.requests[position])
	}
	isGone := func(position int) bool { return s.requests[position].problem != nil }
	renumbered := func(text string) string {
		return responsePosition.ReplaceAllStringFunc(text, func(match string) string {
			start, digits, _ := strings.Cut(match, ":")
			position, err := strconv.Atoi(digits)
			if err != nil {
				return match
			}
			return start + ":" + strconv.Itoa(moved[position])
		})
	}
	for _, q := range kept[s.first:] {
		q.rewrite(renumbered)
	}
	for name, position := range s.names {
		s.names[name] = moved[position]
		if isGone(position) {
			delete(s.names, name)
		}
	}
	for name, value := range s.scripted {
		value.unreadable = value.unreadable || slices.ContainsFunc(responsesIn(value.text), isGone)
		value.text = renumbered(value.text)
		s.scripted[name] = value
	}
	s.requests = kept
}
