package rules_test

import (
	"cmp"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"locksim/internal/harness/guest"
	"locksim/internal/harness/rules"
	"locksim/internal/testing/thorough"
)

// casesByRule lists the cases in the test file of each rule.
var casesByRule = map[string]cases{
	"works-without-lock":           worksWithoutLockCases,
	"overlap-without-fault":        overlapWithoutFaultCases,
	"releases-foreign-lock":        releasesForeignLockCases,
	"renews-foreign-lock":          renewsForeignLockCases,
	"never-expires":                neverExpiresCases,
	"ignores-lost-lock":            ignoresLostLockCases,
	"outlives-lease":               outlivesLeaseCases,
	"shared-session":               sharedSessionCases,
	"release-not-sent":             releaseNotSentCases,
	"renews-after-release":         renewsAfterReleaseCases,
	"releases-on-wrong-connection": releasesOnWrongConnectionCases,
	"works-after-reconnect":        worksAfterReconnectCases,
	"expires-by-client-clock":      expiresByClientClockCases,
	"lost-update":                  lostUpdateCases,
	"breaks-invariant":             breaksInvariantCases,
	"expired-on-arrival":           expiredOnArrivalCases,
	"implausible-ttl":              implausibleTTLCases,
	"extra-writes":                 extraWritesCases,
	"repeated-effect":              repeatedEffectCases,
	"reruns-periodic-job":          rerunsPeriodicJobCases,
	"stranded-lock":                strandedLockCases,
	"refused-by-own-lock":          refusedByOwnLockCases,
	"no-recovery":                  noRecoveryCases,
	"stalled-waiter":               stalledWaiterCases,
	"crashes-after-release":        crashesAfterReleaseCases,
	"releases-without-lock":        releasesWithoutLockCases,
	"deadlock":                     deadlockCases,
	"token-before-grant":           tokenBeforeGrantCases,
	"overlap-after-fault":          overlapAfterFaultCases,
	"accepts-twice":                acceptsTwiceCases,
	"not-serializable":             notSerializableCases,
	"fails-under-contention":       failsUnderContentionCases,
	"stale-write":                  staleWriteCases,
}

// cases holds the examples for one rule, by name.
type cases struct {
	// bugs break the rule, and no other rule that fails a test. The first finding
	// is at the line with the comment "BUG" and the example's name.
	bugs map[string]example
	// twins are as close to a bug as correct code gets.
	twins map[string]example
}

// example is a [program] or a [recording].
type example interface {
	// judge returns the findings, in the order in which they are reported.
	judge(t *testing.T) []finding
}

type finding struct {
	rule  string
	level rules.Level
	guest.Site
}

// blaming is a bug whose line is in shared code, and so has no comment.
type blaming struct {
	// line is a part of that line.
	line string
	example
}

func TestEveryRuleIsDocumentedAndHasCases(t *testing.T) {
	t.Parallel()
	var names []string
	for _, rule := range rules.All() {
		names = append(names, rule.Name)
		assert.Contains(t, []rules.Level{rules.Error, rules.Warning}, rule.Level, rule.Name)
		assert.NotEmpty(t, rule.Summary, "%s has no Summary", rule.Name)
		assert.NotEmpty(t, rule.Doc, "%s has no Doc", rule.Name)
		assert.NotEmpty(t, rule.Causes, "%s has no Causes", rule.Name)
		assert.NotEmpty(t, rule.Fix, "%s has no Fix", rule.Name)
		assert.NotEmpty(t, casesByRule[rule.Name].bugs, "%s has no planted bug", rule.Name)
		assert.NotEmpty(t, casesByRule[rule.Name].twins, "%s has no correct twin", rule.Name)
	}
	assert.ElementsMatch(t, names, slices.Collect(maps.Keys(casesByRule)))
}

func TestPlantedBugsAreFoundAtTheirLines(t *testing.T) {
	t.Parallel()
	for rule, c := range casesByRule {
		for name, bug := range sample(c.bugs) {
			t.Run(rule+"/"+name, func(t *testing.T) {
				found := relevantTo(rule, bug.judge(t))
				require.NotEmpty(t, found)
				for _, f := range found {
					require.Equal(t, rule, f.rule)
				}
				shared, _ := bug.(blaming)
				require.Contains(t, sourceLine(t, found[0].Site), cmp.Or(shared.line, "BUG "+name))
			})
		}
	}
}

func TestPlantedBugsAreFoundWithoutMarkers(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	for rule, c := range casesByRule {
		for name, bug := range c.bugs {
			if p, ok := bug.(program); ok && p.main == nil && !p.needsMarkers {
				t.Run(rule+"/"+name, func(t *testing.T) {
					p.job.Unmarked = true
					found := relevantTo(rule, p.judge(t))
					require.NotEmpty(t, found)
					require.Equal(t, rule, found[0].rule)
				})
			}
		}
	}
}

func TestTwinsPass(t *testing.T) {
	t.Parallel()
	for rule, c := range casesByRule {
		for name, twin := range sample(c.twins) {
			t.Run(rule+"/"+name, func(t *testing.T) { require.Empty(t, relevantTo(rule, twin.judge(t))) })
		}
	}
}

// sample returns one of some examples, or all in a thorough test.
func sample(all map[string]example) map[string]example {
	if thorough.On() {
		return all
	}
	first := slices.Min(slices.Collect(maps.Keys(all)))
	return map[string]example{first: all[first]}
}

// relevantTo leaves out the warnings of other rules.
func relevantTo(rule string, all []finding) []finding {
	return slices.DeleteFunc(all, func(f finding) bool { return f.level == rules.Warning && f.rule != rule })
}

func sourceLine(t *testing.T, at guest.Site) string {
	source, err := os.ReadFile(at.File)
	require.NoError(t, err)
	return strings.Split(string(source), "\n")[at.Line-1]
}
