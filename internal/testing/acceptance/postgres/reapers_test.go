package postgres

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/runner"
	"locksim/internal/harness/testreport"
	"locksim/internal/simulator/database"
	"locksim/internal/testing/pinned"
)

const (
	requeueOldJobs = "UPDATE jobs SET state = 'queued', worker = NULL WHERE state IN ('running', 'saving') AND taken < now() - interval '30s'"
	markJobDone    = "UPDATE jobs SET state = 'done' WHERE id = 7"
	countJob       = "UPDATE tally SET n = n + 1 WHERE id = 1"
)

// reapingWorker takes only jobs that wait. Its reaper runs between all steps, as a timer in the same process may.
type reapingWorker struct {
	reaper string
	polls  bool
	takes  time.Duration
	work   func(s *session, ifMine string)
}

func (w reapingWorker) target(t *testing.T) runner.Target {
	db := database.Postgres{Schema: `CREATE TABLE jobs (id int PRIMARY KEY, state text, worker text, taken timestamptz, task text);
		INSERT INTO jobs VALUES (7, 'queued', NULL, NULL); CREATE TABLE tally (id int PRIMARY KEY, n int); INSERT INTO tally VALUES (1, 0)`}
	return deployed(t, targetOf(t, func(s *session) {
		for {
			s.do("%s", w.reaper)
			if s.do("UPDATE jobs SET state = 'running', worker = '%s', taken = now() "+
				"WHERE id = (SELECT id FROM jobs WHERE state = 'queued' LIMIT 1 FOR UPDATE SKIP LOCKED) RETURNING id", s.Name()) == "7" {
				s.Sleep(time.Second + w.takes)
				s.do("%s", w.reaper)
				w.work(s, " AND worker = '"+s.Name()+"'")
			}
			if !w.polls {
				return
			}
			s.Sleep(20 * time.Second)
		}
	}), db)
}

func countAnd(finish string) func(*session, string) {
	return func(s *session, ifMine string) {
		s.do(countJob)
		s.do("%s", finish+ifMine)
	}
}

func (r result) fault(t *testing.T, id string) testreport.Fault {
	i := slices.IndexFunc(r.Faults, func(f testreport.Fault) bool { return f.ID == id })
	require.GreaterOrEqual(t, i, 0, "%s was not tested", id)
	return r.Faults[i]
}

// Each delivers its job at least once. So a pause beyond the timeout counts it twice, and so does a reset just before it is finished.
func TestJobThatAReaperTakesBackIsCountedTwice(t *testing.T) {
	t.Parallel()
	for name, work := range map[string]func(*session, string){
		"keeps its token": countAnd(markJobDone),
		"deletes":         countAnd("DELETE FROM jobs WHERE id = 7"),
		"has stages": func(s *session, ifMine string) {
			s.do("%s", "UPDATE jobs SET state = 'saving' WHERE id = 7"+ifMine)
			countAnd("UPDATE jobs SET state = 'done', worker = NULL, taken = NULL WHERE id = 7")(s, ifMine)
		},
	} {
		t.Run(name, func(t *testing.T) {
			if name == "deletes" {
				pinned.Only(t)
			}
			w := reapingWorker{reaper: requeueOldJobs, work: work}
			r := test(t, w.target(t), "pauses")
			require.Equal(t, []string{"lease:jobs/7"}, r.Lock.Keys)
			require.Equal(t, "overwritten", r.outcomes()["pause"])
			if name == "has stages" { // It is told that the job is no longer its own.
				r.requireRules(t, "ignores-lost-lock")
				return
			}
			r.requireRules(t)
			require.Equal(t, evidence.HalfDone, requireCorrect(t, w.target(t), "everyday").fault(t, "reset").Bound)
		})
	}
}

func TestJobThatIsFinishedWithItsWorkIsCountedOnce(t *testing.T) {
	pinned.Only(t)
	t.Parallel()
	longReaper := "/* " + strings.Repeat("tracing ", 40) + "*/ WITH old AS (SELECT id FROM jobs WHERE state = 'running' " +
		"AND taken < now() - interval '30s') UPDATE jobs SET state = 'queued', worker = NULL FROM old WHERE jobs.id = old.id"
	w := reapingWorker{reaper: longReaper, work: func(s *session, ifMine string) {
		s.do("BEGIN")
		s.do(countJob)
		if strings.HasSuffix(s.do("%s", markJobDone+ifMine), " 1") {
			s.do("COMMIT")
		}
	}}
	pause := requireCorrect(t, w.target(t), "pauses").fault(t, "pause")
	require.True(t, pause.TwoHolders)
	require.NotEqual(t, "overwritten", pause.Data)
	require.Empty(t, requireCorrect(t, w.target(t), "everyday").fault(t, "reset").Bound)
}

func TestFinishThatChecksItsTimeIsNoReaper(t *testing.T) {
	t.Parallel()
	finish := countAnd(markJobDone + " AND taken > now() - interval '30s'")
	w := reapingWorker{reaper: requeueOldJobs, work: func(s *session, _ string) { finish(s, "") }}
	r := requireCorrect(t, w.target(t), "everyday")
	require.Empty(t, r.Findings)
	require.False(t, slices.ContainsFunc(r.NotTested, func(g runner.Gap) bool { return strings.Contains(g.What, "release") }))
}

func TestPollerThatFinishesARivalsJobGetsAWarning(t *testing.T) {
	pinned.Only(t) // TestWorkerThatDeletesItsLeasedJobPasses has that warning too.
	t.Parallel()
	w := reapingWorker{reaper: requeueOldJobs, polls: true, work: func(s *session, _ string) { countAnd(markJobDone)(s, "") }}
	r := requireCorrect(t, w.target(t), "pauses")
	require.Len(t, r.Findings, 1)
	require.Contains(t, r.Findings[0].Detail, "both do the work")
	require.Equal(t, "overwritten", r.outcomes()["pause"])
}

func TestJobThatOutlastsItsReaperFails(t *testing.T) {
	t.Parallel()
	w := reapingWorker{reaper: requeueOldJobs, takes: 40 * time.Second, work: countAnd(markJobDone)}
	r := firstBug(t, w.target(t), "everyday", unlimited)
	r.requireErrors(t, "overlap-without-fault")
	require.Contains(t, r.errors()[0].Detail, "A reaper takes the job back")
}

func TestPurgeOfFinishedJobsIsNoReaper(t *testing.T) {
	t.Parallel()
	w := reapingWorker{reaper: "DELETE FROM jobs WHERE state = 'done' AND taken < now() - interval '30s'", work: countAnd(markJobDone)}
	require.Empty(t, test(t, w.target(t), "everyday").Lock.Keys)
}

// Its two times are all the state that a job has. The worker looks for a second job during the first, and after a lost reply
// it reports a failure, which resets what its own finish has stored.
func TestJobWithoutAStateOrATokenIsALease(t *testing.T) {
	pinned.Only(t)
	t.Parallel()
	db := database.Postgres{Schema: `CREATE TABLE jobs (id int PRIMARY KEY, started timestamptz, done timestamptz, took int);
		INSERT INTO jobs VALUES (1); CREATE TABLE tally (id int PRIMARY KEY, n int); INSERT INTO tally VALUES (1, 0)`}
	target := deployed(t, targetOf(t, func(s *session) {
		take := func() bool {
			return strings.HasPrefix(s.do("UPDATE jobs SET started = now(), took = NULL WHERE id = (SELECT id FROM jobs "+
				"WHERE started IS NULL AND done IS NULL LIMIT 1 FOR UPDATE SKIP LOCKED) RETURNING id, took"), "1")
		}
		s.do("UPDATE jobs SET started = NULL WHERE done IS NULL AND started < now() - interval '30s'")
		if !take() {
			return
		}
		s.Sleep(time.Second)
		take()
		s.Sleep(time.Second)
		s.do(countJob)
		if strings.HasPrefix(s.try("UPDATE jobs SET done = now(), took = 2 WHERE id = 1"), "error") {
			s.connect()
			s.do("UPDATE jobs SET started = NULL, done = NULL, took = 0 WHERE id = 1 AND done IS NOT NULL")
		}
	}), db)
	r := requireCorrect(t, target, "pauses")
	require.Equal(t, []string{"lease:jobs/1"}, r.Lock.Keys)
	require.Equal(t, []string{"tally/1"}, r.Lock.Data)
	require.Equal(t, "overwritten", r.outcomes()["pause"])
}

// Any number of copies may be active at once. One that reads the state first is refused, and so has a lease.
func TestPresenceThatExpiresIsNoLease(t *testing.T) {
	t.Parallel()
	db := database.Postgres{Schema: `CREATE TABLE rooms (id int PRIMARY KEY, state text, seen timestamptz);
		INSERT INTO rooms VALUES (7, 'idle', NULL); CREATE TABLE tally (id int PRIMARY KEY, n int); INSERT INTO tally VALUES (1, 0)`}
	for looks, want := range map[bool][]string{false: nil, true: {"lease:rooms/7"}} {
		r := firstBug(t, deployed(t, targetOf(t, func(s *session) {
			s.do("UPDATE rooms SET state = 'idle' WHERE state = 'active' AND seen < now() - interval '30s'")
			if looks && s.do("SELECT id FROM rooms WHERE state = 'idle'") != "7" {
				return
			}
			s.do("UPDATE rooms SET state = 'active', seen = now() WHERE id = 7")
			s.do(countJob)
			s.do("UPDATE rooms SET state = 'left' WHERE id = 7")
		}), db), "everyday", unlimited)
		require.Equal(t, want, r.Lock.Keys)
		require.Equal(t, looks, r.Status == testreport.Fail)
	}
}

func TestLeaseThatIsTakenOverAndDeletedIsNoFinishedJob(t *testing.T) {
	t.Parallel()
	for seed, want := range map[string]bool{"": false, "INSERT INTO turns VALUES (1, '2001-01-01')": true} {
		db := database.Postgres{Schema: "CREATE TABLE turns (id int PRIMARY KEY, until timestamptz); " + seed}
		target := deployed(t, targetOf(t, func(s *session) {
			s.do("INSERT INTO turns VALUES (1, now() + '30s') ON CONFLICT (id) DO UPDATE SET until = now() + '30s' WHERE turns.until < now()")
			if s.Name() == "c2" {
				s.do("DELETE FROM turns WHERE id = 1")
			}
		}), db)
		target.Program.Lock, target.Program.Unmarked = evidence.Patterns{"lease:turns/1"}, true
		log, _ := observe(t, target, []time.Duration{0, time.Minute})
		require.Len(t, log.Holds, 2)
		require.Equal(t, want, log.Holds[1].Claims[0].Finished, seed)
	}
}

// Housekeeping has a 1 in it, as the job's ID has. Only a refused renewal tells a worker that its job is gone.
func TestOnlyAStatementForItsJobTellsAWorkerOfTheLoss(t *testing.T) {
	pinned.Only(t)
	t.Parallel()
	db := database.Postgres{Schema: `CREATE TABLE jobs (id int PRIMARY KEY, state text, worker text, taken timestamptz);
		INSERT INTO jobs VALUES (1, 'queued'); CREATE TABLE tally (id int PRIMARY KEY, n int); INSERT INTO tally VALUES (1, 0)`}
	for statement, want := range map[string][]string{
		"UPDATE jobs SET state = 'queued' WHERE state = 'retry' AND worker <> '%s' AND EXISTS (SELECT 1 FROM tally)": nil,
		"UPDATE jobs SET taken = now() WHERE id = ANY('{1}') AND worker = '%s'":                                      {"ignores-lost-lock"},
	} {
		test(t, deployed(t, targetOf(t, func(s *session) {
			for ; ; s.Sleep(2 * time.Minute) {
				began := s.Wall()
				s.do(requeueOldJobs)
				s.do("BEGIN")
				isFree := s.do("SELECT id FROM jobs WHERE state = 'queued' FOR UPDATE SKIP LOCKED") == "1"
				if isFree {
					s.do("UPDATE jobs SET state = 'running', worker = '%s', taken = now() WHERE id = 1", s.Name())
				}
				s.do("COMMIT")
				if isFree {
					s.Sleep(time.Second)
					if isRenewal := want != nil; isRenewal || s.Wall() > began+20*time.Second { // Housekeeping comes by a timer.
						s.do(statement, s.Name())
					}
					s.Sleep(time.Second)
					countAnd("UPDATE jobs SET state = 'done' WHERE id = 1")(s, "")
				}
			}
		}), db), "pauses").requireRules(t, want...)
	}
}

func TestReaperThatSchedulesARetryIsNoAcquire(t *testing.T) {
	t.Parallel()
	db := database.Postgres{Schema: `CREATE TABLE jobs (id int PRIMARY KEY, state text, taken timestamptz, due timestamptz);
		INSERT INTO jobs VALUES (7, 'queued'); CREATE TABLE tally (id int PRIMARY KEY, n int); INSERT INTO tally VALUES (1, 0)`}
	tidy := func(s *session) {
		s.do("UPDATE jobs SET state = 'retry', due = now() WHERE state = 'running' AND taken < now() - interval '30s'")
		s.do("UPDATE jobs SET state = 'queued' WHERE state = 'retry' AND due <= now()")
	}
	r := firstBug(t, deployed(t, targetOf(t, func(s *session) {
		tidy(s)
		s.do("BEGIN")
		if s.do("SELECT id FROM jobs WHERE state = 'queued' FOR UPDATE SKIP LOCKED") != "7" {
			return
		}
		s.do("UPDATE jobs SET state = 'running', taken = now() WHERE id = 7")
		s.do("COMMIT")
		s.Sleep(40 * time.Second)
		tidy(s)
		s.Sleep(10 * time.Second)
		countAnd(markJobDone)(s, "")
	}), db), "everyday", unlimited)
	require.Equal(t, []string{"lease:jobs/7"}, r.Lock.Keys)
	require.Equal(t, []string{"tally/1"}, r.Lock.Data)
	require.Equal(t, testreport.Fail, r.Status)
	require.Subset(t, []string{"overlap-without-fault", "releases-foreign-lock"}, []string{r.errors()[0].Rule})
}

// An ORM saves every column with the acquire and with the finish. A total that only the finish changes is the job's work.
func TestColumnThatAnAcquireOnlyRewritesIsData(t *testing.T) {
	t.Parallel()
	db := database.Postgres{Schema: `CREATE TABLE jobs (id int PRIMARY KEY, state text, taken timestamptz, total int);
		INSERT INTO jobs VALUES (7, 'queued', NULL, 5)`}
	r := test(t, deployed(t, targetOf(t, func(s *session) {
		s.do("UPDATE jobs SET state = 'queued' WHERE state = 'running' AND taken < now() - interval '30s'")
		total := s.do("SELECT total FROM jobs WHERE id = 7")
		if s.do("UPDATE jobs SET state = 'running', taken = now(), total = %s WHERE id = 7 AND state = 'queued'", total) == "UPDATE 1" {
			total = s.do("SELECT total FROM jobs WHERE id = 7")
			s.Sleep(time.Second)
			s.do("UPDATE jobs SET state = 'done', total = %s + 1 WHERE id = 7", total)
		}
	}), db), "everyday")
	require.Equal(t, []string{"lease:jobs/7"}, r.Lock.Keys)
	require.Equal(t, []string{"jobs/7"}, r.Lock.Data)
}

// What a reaper removes is not blamed on it, so a wrong comparison has to show as two holders.
func TestReaperThatFreesNewJobsFails(t *testing.T) {
	t.Parallel()
	w := reapingWorker{reaper: strings.Replace(requeueOldJobs, "taken <", "taken >", 1), work: countAnd(markJobDone)}
	require.Equal(t, testreport.Fail, firstBug(t, w.target(t), "everyday", unlimited).Status)
}

// A worker that loads its job after a pause gets another owner with it, and need not look there. One that asks for its own has been told.
func TestLoadingTheRowOfALeaseIsNoRefusal(t *testing.T) {
	pinned.Only(t)
	t.Parallel()
	for query, want := range map[string][]string{
		"SELECT * FROM jobs WHERE id = 7":                   nil,
		"SELECT * FROM jobs WHERE id = 7 AND worker = 'me'": {"ignores-lost-lock"},
		"SELECT worker FROM jobs WHERE id = 7":              {"ignores-lost-lock"},
	} {
		w := reapingWorker{reaper: requeueOldJobs, work: func(s *session, ifMine string) {
			s.do("%s", strings.Replace(query, "'me'", "'"+s.Name()+"'", 1))
			s.Sleep(time.Second)
			s.do("UPDATE tally SET n = 1 WHERE id = 1")
			s.do("%s", markJobDone+ifMine)
		}}
		test(t, w.target(t), "pauses").requireRules(t, want...)
	}
}
