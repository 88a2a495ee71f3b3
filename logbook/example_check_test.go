package logbook_test

import (
	"fmt"
	"log"
	"strings"
	"time"

	"locksim/logbook"
)

func ExampleLog_Check() {
	const night = `
time=2026-01-31T02:13:00.1Z process=w1 event=lock_acquired lock=invoices
time=2026-01-31T02:13:31.2Z process=w2 event=lock_acquired lock=invoices
time=2026-01-31T02:13:33.3Z process=w2 event=lock_released lock=invoices
time=2026-01-31T02:13:40.4Z process=w1 event=lock_release_failed lock=invoices
`
	records, err := logbook.Read(strings.NewReader(night))
	if err != nil {
		log.Fatal(err)
	}
	result, err := records.Check(logbook.CheckOptions{Term: 30 * time.Second})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Printf("%s: %s\n", result.Outcome, result.Summary)
	for _, incident := range result.Incidents {
		fmt.Println(incident.Lock, incident.Kinds, incident.Processes, incident.To-incident.From)
	}
	// Output:
	// fail: 1 incident
	// invoices [overlap] [w1 w2] 2.1s
}
