package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"locksim/internal/simulator/linearizability"
	"locksim/models"
	"locksim/models/catalog"
	"locksim/models/option"
	"locksim/models/redis"
	"locksim/models/resource"
	"locksim/report"
	"locksim/search"
	"locksim/trial"
)

// breaks is the command that finds out what breaks a lock. Each lock system is a command of
// its own below it, whose flags are the options of the system.
func (a *app) breaks() *cobra.Command {
	h := hunt{app: a, format: text}
	p := &h.pictures
	var locks []string
	for _, e := range catalog.Systems() {
		locks = append(locks, e.Name)
	}
	c := &cobra.Command{
		Use:     "break [LOCK|FILE]",
		Short:   "Inject faults into a lock and test mitigations",
		Long:    "Inject faults into a lock and test mitigations. With a scenario FILE, search its fault schedules. With no argument, compare all locks: " + strings.Join(locks, ", ") + ". simrun list --systems describes each.",
		Example: "  simrun break\n  simrun break redis --ttl 30s --renew 10s\n  simrun break redlock --help\n  simrun break mine.txt --profile crashes",
		Args: func(c *cobra.Command, args []string) error {
			switch {
			case len(args) > 1:
				return usage("break %s: want one lock, or one file", strings.Join(args, " "))
			case len(args) == 0 && c.Flags().Changed("profile"):
				return usage("--profile %s: requires a scenario file, such as simrun break mine.txt", h.Profile)
			case len(args) == 0 && p.wanted():
				return usage("--html, --svg and --porcupine: require a lock, such as simrun break redis --html redis.html; simrun page DIR draws all locks")
			case len(args) == 0 || strings.ContainsAny(args[0], "./"):
				return nil
			}
			_, err := catalog.New(catalog.Systems(), "lock", args[0])
			return usage("%v, or a file such as mine.txt", err)
		},
		RunE: func(c *cobra.Command, args []string) error {
			if len(args) > 0 {
				return h.file(c.Context(), args[0])
			}
			if h.out != "" {
				a.warn("%s is not written: only the search of a scenario file has shards", h.out)
			}
			return a.locks(c.Context(), h.format)
		},
	}
	h.flags(c.Flags(), "with a file")
	p.flags(c.Flags())
	c.Flags().Var(&h.format, "format", "text or json")
	for _, e := range catalog.Systems() {
		c.AddCommand(a.breakOne(e))
	}
	return c
}

// compareLocks searches every lock system in its usual configuration. If ctx is cancelled, it
// returns the tables that are complete.
func (a *app) compareLocks(ctx context.Context) (names []string, tables []*search.Table, err error) {
	var systems []models.System
	for _, e := range catalog.Systems() {
		names, systems = append(names, e.Name), append(systems, e.Usual())
	}
	bar := newBar(a.err, 100)
	tables, err = search.Compare(ctx, systems, func(done float64) { bar.show(int(100 * done)) })
	bar.clear()
	if err != nil && !errors.Is(err, context.Canceled) {
		return nil, nil, failed("%v", err)
	}
	return names, tables, confirm(tables...)
}

// locks prints the comparison of all lock systems.
func (a *app) locks(ctx context.Context, as format) error {
	names, tables, err := a.compareLocks(ctx)
	if err != nil {
		return err
	}
	if as == json {
		err = report.LocksJSON(a.out, names, tables)
	} else {
		err = report.Locks(a.out, names, tables, a.layout())
	}
	if err != nil {
		return wrote(err)
	}
	return interrupted(ctx.Err())
}

// confirm replays the counterexample of each harmful fault and has porcupine check its verdict.
func confirm(tables ...*search.Table) error {
	for _, t := range tables {
		for _, answer := range t.Answers {
			if !answer.Harmful() {
				continue
			}
			r, err := trial.Run(answer.Worst.Spec)
			if err == nil {
				_, err = linearizability.Check(r.History, r.Promise.Status)
			}
			if err != nil {
				return failed("the simulator failed on fault %q: %v", answer.Name, err)
			}
		}
	}
	return nil
}

// breakOne asks about one lock system.
func (a *app) breakOne(e catalog.Entry[models.System]) *cobra.Command {
	q := question{Use: search.Use{System: e.Usual(), Store: resource.Plain("doc")}, about: e.About, format: text}
	u := &q.Use
	c := &cobra.Command{
		Use: e.Name,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) > 0 {
				return usage("break %s %s: only flags may follow %s", e.Name, strings.Join(args, " "), e.Name)
			}
			return nil
		},
		Short:   "Inject faults into " + e.Name,
		Example: "  simrun break " + e.Name + "\n  simrun break " + e.Name + " --show 1",
		Long:    "Inject faults into " + e.Name + " and test mitigations. The service's guarantee assumes: " + e.About.Assumes + ".",
	}
	f := c.Flags()
	f.SortFlags = false
	for _, o := range option.Flags(u.System) {
		if o.Help != "" {
			offer(f, u.System, o)
		}
	}
	f.DurationVar(&u.Renew, "renew", 0, "renewal interval; 0s: no renewal, unless the lock renews itself")
	f.BoolVar(&u.Stops, "stops", false, "the holder stops working when a renewal gets no reply")
	f.IntVar(&u.Repeats, "repeats", 0, "how many times the client library retries a request that got no reply")
	f.DurationVar(&u.Work, "work", 0, "duration of the critical section; 0s: chosen to expose each fault")
	f.DurationVar(&u.Away, "restart-delay", 0, "how long a crashed server stays down before it restarts")
	q.flags(f)
	f.Var(&q.format, "format", "text or json")
	c.RunE = func(c *cobra.Command, _ []string) error {
		opposite(u.System)
		q.about.Client = remainingAssumptions(e.About, f.Changed)
		return a.ask(c, &q)
	}
	return c
}

// remainingAssumptions returns the assumptions about the client that no given flag replaces.
func remainingAssumptions(about models.About, given func(flag string) bool) string {
	clauses := strings.Split(about.Client, ", ")
	for flag, phrase := range about.Overrides {
		if given(flag) {
			clauses = slices.DeleteFunc(clauses, func(clause string) bool { return strings.Contains(clause, phrase) })
		}
	}
	return strings.Join(clauses, ", ")
}

// opposite lets the other client of a Redlock ask the nodes the other way round, however many
// there are.
func opposite(system models.System) {
	r, ok := system.(*redis.Redlock)
	if !ok || r.Nodes < 1 || r.Nodes > 99 { // out of bounds is refused later
		return
	}
	var order []string
	for i := r.Nodes; i > 0; i-- {
		order = append(order, fmt.Sprintf("r%d", i))
	}
	r.Order = map[string][]string{"c2": order}
}
