package rules_test

import (
	"strings"
	"time"

	"locksim/internal/base/resp"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/recipe"
)

var renewsAfterReleaseCases = cases{
	bugs: map[string]example{
		"leaked renewal": program{needsMarkers: true, job: recipe.Job{After: func(p proc) {
			p.Sleep(3 * time.Second)
			p.Redis("EVAL", recipe.ExpireIfOwner, 1, recipe.Key, p.Name(), 10000) // BUG leaked renewal
		}}},
		"endless renewal after an error": blaming{"ExpireIfOwner", program{main: lingering(-1)}},
	},
	twins: map[string]example{
		"renewal while the release is unanswered": program{profile: "everyday", main: renewsUntilReleased},
		"renewal during a logged release":         program{profile: "anything", main: renewsDuringRelease},
		"bounded renewal after an error":          program{main: lingering(10)},
		"leader that campaigns with its renewal":  program{profile: "everyday", main: stepsDownAfterError},
	},
}

// stepsDownAfterError releases when its work has failed. Its next renewal makes it the leader again, long before more work is due.
func stepsDownAfterError(p proc) {
	const keepOrTake = `local holder = redis.call("get", KEYS[1])
		if holder and holder ~= ARGV[1] then return 0 end
		redis.call("set", KEYS[1], ARGV[1], "PX", 10000) return 1`
	recipe.SetNX(p)
	for round := 1; ; round++ {
		p.Sleep(time.Second)
		if p.Redis("EVAL", keepOrTake, 1, recipe.Key, p.Name()) == "1" && round%3 == 0 && strings.Contains(p.Post("doc"), "503") {
			recipe.Unlock(p)
		}
	}
}

// renewsUntilReleased logs no markers, and stops renewing when its release has been answered.
func renewsUntilReleased(p proc) {
	if !recipe.SetNX(p) {
		return
	}
	for range 3 {
		p.Sleep(time.Second)
		recipe.Renew(p)
		if p.Redis("EVAL", recipe.DeleteIfOwner, 1, recipe.Key, p.Name()) != guesttest.Failed {
			return
		}
	}
}

// renewsDuringRelease logs no end of its release, and renews once more before it reads the reply to that.
func renewsDuringRelease(p proc) {
	if !recipe.SetNX(p) {
		return
	}
	p.Log("lock: acquired doc")
	releasing := p.Dial("r1:6379")
	for round := range 2 {
		p.Sleep(time.Second)
		recipe.Renew(p)
		if round == 0 {
			p.Log("lock: release doc")
			unlock := resp.Strings("EVAL", recipe.DeleteIfOwner, "1", recipe.Key, p.Name())
			if releasing.Write([]byte(unlock), p.Caller()) != nil {
				return
			}
		}
	}
}

// lingering returns a job that goes on renewing when its write has failed, so many
// times or for ever if that is -1.
func lingering(renewals int) guesttest.Program {
	return recipe.Job{Work: func(p proc) {
		if strings.Contains(p.Post("doc"), "503") {
			for i := 0; i != renewals && recipe.Renew(p); i++ {
				p.Sleep(3 * time.Second)
			}
		}
	}}.Run
}
