package rules_test

import (
	"fmt"

	"locksim/internal/testing/recipe"
)

var rerunsPeriodicJobCases = cases{
	bugs:  map[string]example{"released": program{profile: "everyday", main: dailyMail(true)}},
	twins: map[string]example{"left to expire": program{profile: "everyday", main: dailyMail(false)}},
}

func dailyMail(release bool) func(proc) {
	return func(p proc) {
		key := fmt.Sprint("digest:", int(p.Wall().Hours()/24))
		if p.Redis("SET", key, p.Name(), "NX", "EX", 86400) != "OK" {
			return
		}
		if p.Post("mail"); release {
			p.Redis("EVAL", recipe.DeleteIfOwner, 1, key, p.Name()) // BUG released
		}
	}
}
