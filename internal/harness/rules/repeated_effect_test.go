package rules_test

import (
	"locksim/internal/testing/recipe"
)

var repeatedEffectCases = cases{
	bugs: map[string]example{
		"recorded too late":  blaming{`p.Post("mail")`, program{profile: "everyday", main: mailsThenRecords}},
		"declared with once": blaming{`p.Post("mail")`, program{profile: "everyday", main: mailsThenRecords, once: []string{"mail"}}},
	},
	twins: map[string]example{
		"claimed first": program{profile: "everyday", once: []string{"*"}, main: func(p proc) {
			if p.Redis("SETNX", "sent", 1) == "1" {
				p.Post("mail")
			}
		}},
		"idempotency key": program{profile: "everyday", once: []string{"*"}, job: recipe.Job{Work: func(p proc) {
			p.Post("mail", "Idempotency-Key: 7\r\n")
		}}},
	},
}

func mailsThenRecords(p proc) {
	if p.Redis("EXISTS", "sent") == "0" {
		p.Post("mail")
		p.Redis("SET", "sent", 1)
	}
}
