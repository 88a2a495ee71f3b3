package report

import (
	"embed"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"text/template"

	"locksim/picture"
	"locksim/scenarios"
	"locksim/web"
)

// prose is the fixed text of the pages, as templates.
//
//go:embed prose
var prose embed.FS

// Pages are the files that simrun report writes, by their paths from the root: REPORT.md, for
// each point docs/runs/ID.md with all that was run for it, and docs/pictures/NAME.svg for each
// run that one of them shows, or byHand, the text of all pages that people write. locks is the
// text of [LocksMarkdown] or of [Locks].
func Pages(points []Point, locks, byHand string) (map[string]string, error) {
	if !strings.HasPrefix(locks, "#") {
		locks = "```\n" + locks + "```\n"
	}
	b := book{points}
	t, err := template.New("").Funcs(b.words(locks)).ParseFS(prose, "prose/*.md")
	if err != nil {
		return nil, err
	}
	files := map[string]string{}
	write := func(path, name string, of any) error {
		var text strings.Builder
		err := t.ExecuteTemplate(&text, name, of)
		files[path] = text.String()
		return err
	}
	if err := write("REPORT.md", "report.md", nil); err != nil {
		return nil, err
	}
	for i := range points {
		if err := write("docs/runs/"+points[i].ID+".md", "runs.md", &points[i]); err != nil {
			return nil, err
		}
	}
	texts := slices.Collect(maps.Values(files))
	for _, shown := range embedded.FindAllStringSubmatch(byHand+strings.Join(texts, ""), -1) {
		r, err := b.shown(shown[1])
		if err != nil {
			return nil, err
		}
		files["docs/pictures/"+shown[1]+".svg"] = r.Picture.SVG(picture.PageWidth)
	}
	return files, nil
}

// embedded is a picture in a page, with the name of its run.
var embedded = regexp.MustCompile(`\]\([./a-z]*pictures/([a-z0-9-]+)\.svg\)`)

// book is all that the pages tell.
type book struct{ points []Point }

// words are what the templates can say.
func (b *book) words(locks string) template.FuncMap {
	return template.FuncMap{
		"essays":  func() []Point { return b.of(false) },
		"beyond":  func() []Point { return b.of(true) },
		"cases":   b.cases,
		"locks":   func() string { return locks },
		"shown":   b.shown,
		"anchor":  anchor,
		"first":   first,
		"links":   links,
		"manual":  manual,
		"because": (*Evidence).because,
		"outcome": (*Run).outcome,
	}
}

// of are the points of the two essays, or those beyond.
func (b *book) of(beyond bool) []Point {
	return slices.DeleteFunc(slices.Clone(b.points), func(t Point) bool { return t.Beyond != beyond })
}

// cases are the failures from the field.
func (b *book) cases() []*scenarios.Scenario {
	var list []*scenarios.Scenario
	for i := range b.points {
		for _, e := range b.points[i].Runs {
			if e.Scenario.Case != nil {
				list = append(list, e.Scenario)
			}
		}
	}
	return list
}

// shown is the run called name, with its picture.
func (b *book) shown(name string) (web.Run, error) {
	for i := range b.points {
		if e := b.points[i].run(name); e != nil {
			return e.Shown(""), nil
		}
	}
	return web.Run{}, fmt.Errorf("a page shows the picture of %q, and no scenario is called so", name)
}

// anchor is what GitHub calls a heading.
func anchor(heading string) string {
	return strings.Map(func(r rune) rune {
		switch {
		case r == ' ':
			return '-'
		case r >= 'a' && r <= 'z', r >= '0' && r <= '9', r == '-':
			return r
		}
		return -1
	}, strings.ToLower(heading))
}

// first is the first sentence of a text.
func first(text string) string {
	sentence, _, _ := strings.Cut(text, ". ")
	return strings.TrimSuffix(sentence, ".") + "."
}

// links makes a link of each issue, such as redis/redis#416.
func links(text string) string {
	return issue.ReplaceAllString(text, "[$0](https://github.com/$1/issues/$2)")
}

// manual makes a link of each page of the manual, such as docs/guide/etcd.md#heading. root leads to the repository's root.
func manual(root, text string) string {
	return manualPage.ReplaceAllString(text, "[$1]("+root+"$0)")
}

var manualPage = regexp.MustCompile(`(docs/(?:guide|reference)/[a-z-]+\.md)(#[\w-]+)?`)

var issue = regexp.MustCompile(`([\w.-]+/[\w.-]+)#(\d+)`)
