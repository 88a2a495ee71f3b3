package testreport

import (
	"io"
	"net/url"
	"slices"
	"strings"

	"locksim/internal/harness/guest"
	"locksim/internal/harness/rules"
	"locksim/tell"
)

// The types below are the parts of SARIF 2.1.0 that a result needs.

type sarifText struct {
	Text string `json:"text"`
}

type sarifRule struct {
	ID      string    `json:"id"`
	Short   sarifText `json:"shortDescription"`
	Full    sarifText `json:"fullDescription"`
	Help    sarifText `json:"help"`
	Default struct {
		Level rules.Level `json:"level"`
	} `json:"defaultConfiguration"`
}

type sarifLocation struct {
	Physical struct {
		Artifact struct {
			URI string `json:"uri"`
		} `json:"artifactLocation"`
		Region struct {
			StartLine int `json:"startLine"`
		} `json:"region"`
	} `json:"physicalLocation"`
	Message sarifText `json:"message,omitzero"`
}

type sarifSuppression struct {
	Kind          string `json:"kind"`
	Justification string `json:"justification"`
}

type sarifResult struct {
	RuleID       string             `json:"ruleId"`
	RuleIndex    int                `json:"ruleIndex"`
	Level        string             `json:"level"`
	Message      sarifText          `json:"message"`
	Locations    []sarifLocation    `json:"locations"`
	Related      []sarifLocation    `json:"relatedLocations,omitempty"`
	Suppressions []sarifSuppression `json:"suppressions,omitempty"`
}

type sarifNotification struct {
	Level   string    `json:"level"`
	Message sarifText `json:"message"`
}

type sarifInvocation struct {
	Successful    bool                `json:"executionSuccessful"`
	Notifications []sarifNotification `json:"toolExecutionNotifications,omitempty"`
}

type sarifRun struct {
	Tool struct {
		Driver struct {
			Name  string      `json:"name"`
			Rules []sarifRule `json:"rules"`
		} `json:"driver"`
	} `json:"tool"`
	Invocations []sarifInvocation `json:"invocations"`
	Results     []sarifResult     `json:"results"`
}

// WriteSARIF writes the findings for code scanning. What was not tested is a notification, and an
// inconclusive test is an unsuccessful run, so that an empty list is not taken for a pass.
func (r *Result) WriteSARIF(w io.Writer) error { return Suite{{Result: r}}.WriteSARIF(w) }

func newSARIFRun() *sarifRun {
	run := &sarifRun{Results: []sarifResult{}, Invocations: []sarifInvocation{{Successful: true}}}
	run.Tool.Driver.Name = "locksim"
	for _, rule := range rules.All() {
		described := sarifRule{ID: rule.Name, Short: literal(rule.Summary), Full: literal(rule.Doc), Help: literal("Fix: " + rule.Fix)}
		described.Default.Level = rule.Level
		run.Tool.Driver.Rules = append(run.Tool.Driver.Rules, described)
	}
	return run
}

func (run *sarifRun) add(m Member) {
	invocation := &run.Invocations[0]
	notify := func(level, text string) {
		if m.Name != "" {
			text = m.Name + ": " + text
		}
		invocation.Notifications = append(invocation.Notifications, sarifNotification{level, message(text + ".")})
	}
	if m.Result == nil {
		invocation.Successful = false
		notify("error", "Not tested: "+m.Error)
		return
	}
	for i := range m.Findings {
		result := m.Findings[i].sarif(m)
		result.RuleIndex = slices.IndexFunc(run.Tool.Driver.Rules, func(rule sarifRule) bool { return rule.ID == result.RuleID })
		run.Results = append(run.Results, result)
	}
	invocation.Successful = invocation.Successful && m.Status != Inconclusive
	for _, gap := range m.NotTested {
		notify(map[bool]string{true: "error", false: "note"}[gap.Blocking], "Not tested: "+gap.What+": "+gap.Reason)
	}
	if m.Unmet != "" {
		notify("error", "--require data-safe is not met: "+m.Unmet)
	}
}

func (run *sarifRun) write(w io.Writer) error {
	return writeJSON(w, struct {
		Version string      `json:"version"`
		Schema  string      `json:"$schema"`
		Runs    []*sarifRun `json:"runs"`
	}{"2.1.0", "https://json.schemastore.org/sarif-2.1.0.json", []*sarifRun{run}})
}

func (f *Finding) sarif(of Member) sarifResult {
	var timeline strings.Builder
	screen{tell.NewPage(&timeline, tell.Options{})}.timeline(f.Timeline, briefSteps)
	if f.Race != nil {
		screen{tell.NewPage(&timeline, tell.Options{})}.race(f.Race, false)
	}
	result := sarifResult{RuleID: f.Rule, Level: string(f.Level), Locations: []sarifLocation{of.sarifLocation(f.Site, "")},
		Message: message(f.Detail + "\n\n" + timeline.String() + "\nFix: " + f.Fix + "\nReplay: " + f.Replay)}
	// GitHub ignores suppressions, so only the level keeps an allowed finding from failing a pull request.
	if f.inherent || f.Allowed {
		result.Level = "note"
	}
	if f.Related != nil {
		result.Related = []sarifLocation{of.sarifLocation(f.Related.Site, f.Related.Role)}
	}
	if f.Allowed {
		result.Suppressions = []sarifSuppression{{"external", "--allow " + f.Rule}}
	}
	return result
}

// message keeps a user's text from being read as a link.
func message(text string) sarifText {
	return literal(strings.NewReplacer("[", `\[`, "]", `\]`).Replace(text))
}

// literal keeps braces from being read as placeholders (SARIF 3.11.5).
func literal(text string) sarifText {
	return sarifText{strings.NewReplacer("{", "{{", "}", "}}").Replace(text)}
}

// sarifLocation gives a site without a line the first, because GitHub requires one.
func (m Member) sarifLocation(site guest.Site, role string) (l sarifLocation) {
	l.Physical.Artifact.URI, l.Physical.Region.StartLine = (&url.URL{Path: m.locate(site.File)}).String(), max(site.Line, 1)
	l.Message = message(role)
	return l
}
