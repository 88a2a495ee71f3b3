package discover

import (
	"slices"
	"strings"
	"time"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/runner"
)

// Operation is something that can happen beside another: some HTTP requests of one caller, or else a whole process.
type Operation struct {
	// Program is the title of its program in a joint profile with several, and otherwise "".
	Program string
	// Positions holds those of its requests, its logins included. It is empty for a process.
	Positions []int
	// Alone is a run in which c1 does it, and c2 at most its prelude. In Beside, the other caller is one of c1's too.
	Alone, Beside *runner.Run
	// Rival is a run in which c2 does it, or else Alone.
	Rival *runner.Run
	// Group is the same for those that are raced against each other.
	Group int
	// Only holds the positions of the requests that it is raced against, or is nil for all.
	Only []int
	// Apart holds those of them that the plan lets it meet only in another copy.
	Apart []int
}

// Meets reports whether two operations are raced against each other. Two processes of one program meet only in its role.
func (o Operation) Meets(other Operation) bool {
	if o.Only != nil {
		return slices.Contains(o.Only, other.Positions[0])
	}
	return o.Group == other.Group && (o.Program == "" || o.Program != other.Program || len(o.Positions) > 0)
}

// Is reports whether two operations are asked to do the same.
func (o Operation) Is(other Operation) bool {
	return o.Program == other.Program && slices.Equal(o.Positions, other.Positions)
}

// Title is what a report calls it.
func (o Operation) Title() string {
	if len(o.Positions) == 0 {
		return o.Program
	}
	var titles []string
	for _, x := range o.Alone.Exchanges {
		if !x.Login {
			titles = append(titles, x.Text)
		}
	}
	return strings.Join(titles, ", then ")
}

// slotMargin keeps operations in series apart.
const slotMargin = 20 * runner.Hop

func slotAround(length time.Duration) time.Duration { return length + length/2 + slotMargin }

// newSeries sizes the serial runs by the longest operation of some solo runs.
func (d *discovery) newSeries(start time.Duration, solos ...*runner.Run) {
	var longest, response time.Duration
	for _, r := range solos {
		if !d.Baseline.Spec.IsService(r.Processes[0].Program) {
			longest, response = max(longest, d.lengthOf(r)), max(response, d.lengthOf(r))
			continue
		}
		for _, o := range d.Baseline.Spec.Trace(r.Log).Operations {
			longest, response = max(longest, runner.EndOf(o)-o.Exchange.Sent.At), max(response, o.Ended().At-o.Exchange.Sent.At)
		}
	}
	tail := d.Tail
	if len(solos[0].Exchanges) > 0 && !d.SharesBoots() { // A run's horizon counts from the start of a process.
		tail += solos[0].Exchanges[0].Sent.At
	}
	d.Series = runner.NewSeries(d.Target, start, slotAround(longest), tail)
	d.Series.Prompt = slotAround(response)
}

// lengthOf returns how long the process of a solo run needs to itself.
func (d *discovery) lengthOf(solo *runner.Run) time.Duration {
	begin := slices.Max(solo.Case.Starts) + d.Program.After + d.TriggerDelay
	worker := d.Titled(solo.Processes[0].Program)
	if d.Joint && len(worker.Jobs) > 0 {
		for _, q := range slices.Backward(solo.Requests) {
			if worker.IsWork(q) && q.Has(evidence.Write) {
				return 2 * (q.Executed.At - begin) // A second job may be waiting.
			}
		}
	}
	end, _ := solo.Finish()
	if d.Joint {
		end, _ = endOfWork(solo, &worker)
	}
	return end - begin
}

// findOperations sets up the races of a program with itself. Those of its requests that work without the others are raced too.
func (d *discovery) findOperations(solo *runner.Run) {
	d.newSeries(solo.Case.Starts[0], solo, d.Contenders[0])
	if !d.Baseline.Spec.Serves {
		d.Operations = []Operation{{Alone: solo, Rival: d.Contenders[0]}}
		return
	}
	if d.raced {
		return
	}
	var all, logins []int
	for _, x := range solo.Exchanges {
		all = append(all, x.Position)
		if x.Login || d.Template(x.Position).Used && len(logins) == len(all)-1 {
			logins = append(logins, x.Position)
		}
	}
	d.Operations = []Operation{d.observeOperation("", all, solo)}
	if len(all)-len(logins) < 2 || !d.Baseline.Spec.Finite() {
		return
	}
	var independent []Operation
	for _, x := range solo.Exchanges {
		if slices.Contains(logins, x.Position) {
			continue
		}
		before := slices.DeleteFunc(slices.Clone(logins), func(position int) bool { return position > x.Position })
		if o := d.observeOperation("", append(before, x.Position), nil); worksAlone(o, x) {
			o.Group, independent = 1, append(independent, o)
		}
	}
	if len(independent) > 1 {
		d.Operations = append(d.Operations, independent...)
		d.studyPairs(independent)
	}
}

// worksAlone reports whether the last request of an operation is accepted and reaches a server, or fares as it does after the others.
func worksAlone(o Operation, inSequence *evidence.Exchange) bool {
	r := o.Alone
	if !r.IsWhole() || len(r.Exchanges) != len(o.Positions) {
		return false
	}
	x := r.Exchanges[len(r.Exchanges)-1]
	reaches := slices.ContainsFunc(r.Requests, func(q *evidence.Request) bool { return x.Spans(q) && len(q.Effects) > 0 })
	return reaches && (x.Accepted() || x.Status == inSequence.Status && !x.Failed())
}

// StepsOn returns the operation as the work of a copy.
func (o Operation) StepsOn(client int) (steps []runner.Step) {
	if len(o.Positions) == 0 {
		return []runner.Step{{Client: client, Program: o.Program}}
	}
	for _, position := range o.Positions {
		steps = append(steps, runner.Step{Client: client, Position: position, Program: o.Program})
	}
	return steps
}

// observeOperation runs some requests of a program alone, unless a solo run has just those.
func (d *discovery) observeOperation(program string, positions []int, solo *runner.Run) Operation {
	o := Operation{Program: program, Positions: positions}
	c := d.Series.Case(o.StepsOn(0), 0)
	c.Horizon += time.Duration(len(positions)) * d.Series.Slot
	if solo != nil && d.Program.Prelude == 0 {
		scene := *solo
		scene.Case.Turns = c.Turns
		return Operation{Positions: positions, Alone: &scene, Beside: &scene, Rival: &scene}
	}
	o.Alone = d.Simulate(&d.Target, d.Series.WithCaller(c, d.Program.Title, 1, 0), runner.MaxEvents)
	o.Beside, o.Rival = o.Alone, o.Alone
	if d.Titled(program).Prelude > 0 {
		o.Beside = d.Simulate(&d.Target, d.Series.WithCaller(c, program, 0, 1), runner.MaxEvents)
	}
	return o
}

// studyPairs adds to the baseline what some operations do alone, and each after each other.
func (d *discovery) studyPairs(operations []Operation) {
	var serials []*runner.Run
	for _, first := range operations {
		d.samples.Solo = append(d.samples.Solo, first.Alone.Log)
		for _, second := range operations {
			if d.raced && first.Is(second) {
				continue // Its role has that run.
			}
			c := d.Series.Case(slices.Concat(first.StepsOn(0), second.StepsOn(1)), d.Series.Slot)
			if r := d.Series.Run(d.Runner, c); r.IsWhole() {
				serials = append(serials, r)
			}
		}
	}
	d.studySerials(serials)
}

// studySerials adds some serial runs to the baseline, and has them judged.
func (d *discovery) studySerials(serials []*runner.Run) {
	d.learnSerials(serials)
	for _, r := range serials {
		d.assess(r)
	}
}

func (d *discovery) learnSerials(serials []*runner.Run) {
	for _, r := range serials {
		d.samples.Serial = append(d.samples.Serial, r.Log)
		d.varySerial(r)
		d.learnLaterWrites(r)
	}
	d.learnReference(d.samples)
}
