package findings_test

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/findings"
	"locksim/internal/harness/rules"
)

func TestFixSuitsTheLockOfTheBlamedRequest(t *testing.T) {
	hold := func(key, fix string) *evidence.Hold {
		traits := evidence.Traits{Fixes: map[string]string{rules.ReleasesForeignLock: fix}}
		return &evidence.Hold{Claims: []*evidence.Claim{{Key: key, Traits: traits}}}
	}
	holds := []*evidence.Hold{hold("object", "use If-Match"), hold("key", ""), hold("lease", "store a token in the row")}
	for key, want := range map[string]string{"lease": "store a token in the row", "key": "", "data": "use If-Match"} {
		v := rules.Violation{Rule: rules.Rule{Name: rules.ReleasesForeignLock}, Request: &evidence.Request{Keys: []string{key}}}
		require.Equal(t, want, findings.FixFor(v, holds, holds), key)
	}
}

// Every kind of lock without advice of its own gets the rule's.
func TestUsualFixOfALockNamesNoCommandOfOneServer(t *testing.T) {
	for _, name := range []string{"never-expires", "overlap-without-fault", rules.ReleasesForeignLock, "renews-foreign-lock"} {
		i := slices.IndexFunc(rules.All(), func(rule rules.Rule) bool { return rule.Name == name })
		require.NotRegexp(t, "Redis|Lua|SET", rules.All()[i].Fix)
	}
}
