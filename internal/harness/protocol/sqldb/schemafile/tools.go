package schemafile

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"regexp"
	"slices"
	"strings"

	"locksim/internal/base/textfile"
)

// A name means different things to different tools: V2__slim_down.sql is a migration, and 2_slim.down.sql takes one back.
// So a folder is read by the rules of one tool.

// naming is the rule of a tool that knows its migrations by their names.
type naming struct {
	tool, example string
	// Any file that sign matches shows that the folder is the tool's. Undo goes before migration.
	sign, migration, undo *regexp.Regexp
	order                 order
}

func newNaming(tool, example, sign, migration, undo string, o order) naming {
	return naming{tool, example, regexp.MustCompile(sign), regexp.MustCompile(migration), regexp.MustCompile(undo), o}
}

const noFile = `^$`

var (
	namings = []naming{
		// Postgrator starts at version 0, and so never applies that.
		newNaming("Postgrator", "001.do.init.sql", `^\d+\.do\.`, `^0*[1-9]\d*\.do(\.[^/]*)?\.sql$`, `^\d+\.undo\.`, byNumber),
		newNaming("golang-migrate", "1_init.up.sql", `^\d+_[^/]*\.up\.sql$`, `^\d+_[^/]*\.up\.sql$`, `\.down\.sql$`, byNumber),
		newNaming("Prisma", "0_init/migration.sql", `^[^/]+/migration\.sql$`, `^[^/]+/migration\.sql$`, `/down\.sql$`, byText(collated)),
		newNaming("Diesel", "1_init/up.sql", `^[^/]+/up\.sql$`, `^[^/]+/up\.sql$`, `/down\.sql$`, byText(dieselVersion)),
		// This is its folder sqls. The one above has the scripts that load these files, and is refused.
		newNaming("db-migrate", "20260101120000-init-up.sql", `^\d{14}-[^/]*-up\.sql$`, `^\d+-[^/]*-up\.sql$`, `-down\.sql$`, byText(topName)),
		yoyo,
	}
	yoyo   = newNaming("yoyo", "0001.init.sql", `^[^/]+\.rollback\.sql$`, `^[^/]+\.sql$`, `\.rollback\.sql$`, byDependencies)
	goose  = newNaming("goose", "001_init.sql", noFile, `^0*[1-9]\d*_[^/]*\.sql$`, noFile, byNumber)
	dbmate = newNaming("dbmate", "001_init.sql", noFile, `^\d[^/]*\.sql$`, noFile, byText(topName))
	tern   = newNaming("tern", "001_init.sql", noFile, `^\d+_[^/]+\.sql$`, noFile, byNumber)

	sqlMigrate    = newNaming("sql-migrate", "1_init.sql", noFile, `^[^/]+\.sql$`, noFile, byNumberThenText)
	nodePgMigrate = newNaming("node-pg-migrate", "1767268800000_init.sql", noFile, `^[^/]+\.sql$`, noFile, byTimestamp)

	// inPairs matches twins such as 1-init-up.sql and 1-init-down.sql.
	inPairs = regexp.MustCompile(`([._-])(up|down)\.sql$`)
	// numbered matches a file that most tools would apply.
	numbered = regexp.MustCompile(`^\d[^/]*$`)
	mayUndo  = regexp.MustCompile(`(?i)(^|[^a-z])(down|downgrade|undo|rollback|revert)s?[^a-z]|(^|/)U\d[\d._]*__`)
)

// choose recognizes the folder's tool, and returns the scripts that it applies. The tool is "" if nothing tells it.
func (f folder) choose() (tool string, scripts []string, err error) {
	tool, scripts, err = f.byName()
	if err != nil {
		return "", nil, err
	}
	if tool != "" {
		return f.confirm(tool, scripts)
	}
	if inner, nested := f.onlySubfolder(); nested {
		tool, scripts, err = inner.choose()
		for i := range scripts {
			scripts[i] = topOf(f.scripts[0]) + scripts[i]
		}
		return tool, scripts, err
	}
	return f.byContent()
}

// confirm checks a tool that the names suggest. Those run whole files, so a down part shows that the folder is another's.
func (f folder) confirm(tool string, scripts []string) (string, []string, error) {
	for _, script := range scripts {
		text, err := f.content(script)
		if err != nil {
			return "", nil, err
		}
		if !hasDownPart(text) {
			continue
		}
		if n := dividedFor(text); n != nil && n != &nodePgMigrate && len(scripts) == len(f.scripts) && n.migration.MatchString(script) {
			scripts, err = f.asDivided(*n)
			return n.tool, scripts, err
		}
		return "", nil, fmt.Errorf("%s would run the down part of %s, and other tools would not: %s", tool, f.path(script), useSetup)
	}
	return tool, scripts, nil
}

// byName returns the tool that the names of the files show, or "".
func (f folder) byName() (tool string, scripts []string, err error) {
	if slices.ContainsFunc(f.scripts, versioned.MatchString) {
		scripts, err = f.asFlyway()
		return "Flyway", scripts, err
	}
	if scripts, err := f.asDrizzle(); !errors.Is(err, fs.ErrNotExist) {
		return "Drizzle", scripts, err
	}
	for _, n := range namings {
		if slices.ContainsFunc(f.scripts, n.sign.MatchString) {
			scripts, err = f.as(n)
			return n.tool, scripts, err
		}
	}
	return "", nil, nil
}

// topOf returns the first folder of a path with its slash, or "".
func topOf(script string) string { return script[:strings.Index(script, "/")+1] }

// onlySubfolder returns the folder that has all scripts, as prisma/migrations does for prisma.
func (f folder) onlySubfolder() (inner folder, found bool) {
	for _, script := range f.scripts {
		top := topOf(script)
		if top == "" || top != topOf(f.scripts[0]) {
			return inner, false
		}
		inner = folder{f.Reader, f.path(top), append(inner.scripts, script[len(top):])}
	}
	return inner, len(inner.scripts) > 0
}

func (f folder) as(n naming) (scripts []string, err error) {
	for _, script := range f.scripts {
		switch {
		case n.undo.MatchString(script):
		case n.migration.MatchString(script):
			scripts = append(scripts, script)
		case numbered.MatchString(script):
			return nil, fmt.Errorf("%s would leave out %s, and other tools would not: %s", n.tool, f.path(script), useSetup)
		default:
			f.skip(script, n.tool, n.example)
		}
	}
	return n.order(f, scripts)
}

// asDivided is as for a tool that only comments show. A file without them may be an undo that is run by hand.
func (f folder) asDivided(n naming) ([]string, error) {
	scripts, err := f.as(n)
	if err != nil {
		return nil, err
	}
	for _, script := range scripts {
		text, err := f.content(script)
		if err != nil {
			return nil, err
		}
		if mayUndo.MatchString(script) && upPart(text) == text {
			return nil, fmt.Errorf("%s may take a migration back, and lacks the comments of %s: %s", f.path(script), n.tool, useSetup)
		}
	}
	return scripts, nil
}

// asDrizzle follows the folder's journal, or fails with fs.ErrNotExist.
func (f folder) asDrizzle() (scripts []string, err error) {
	path := f.path("meta/_journal.json")
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	var journal struct{ Entries []struct{ Tag string } }
	if err := json.Unmarshal(text, &journal); err != nil {
		return nil, fmt.Errorf("%s: %w: want it as Drizzle wrote it", path, err)
	}
	for _, entry := range journal.Entries {
		scripts = append(scripts, entry.Tag+".sql")
	}
	for _, script := range f.scripts {
		if !slices.Contains(scripts, script) {
			f.Skipped(f.path(script), "it is not in Drizzle's journal; repeat the flag to add it")
		}
	}
	return scripts, nil
}

func (f folder) content(script string) (string, error) {
	return textfile.ReadFileWith(f.path(script), f.Decode)
}

// byContent reads a folder whose names fit no tool in particular.
func (f folder) byContent() (tool string, scripts []string, err error) {
	for _, script := range f.scripts {
		text, err := f.content(script)
		if err != nil {
			return "", nil, err
		}
		if n := dividedFor(text); n != nil && (numbered.MatchString(script) || n.migration.MatchString(script)) {
			scripts, err = f.asDivided(*n)
			return n.tool, scripts, err
		}
		// Anyone may write such a comment, but only yoyo's names a migration without its extension.
		if slices.ContainsFunc(dependencies(text), func(file string) bool { return slices.Contains(f.scripts, file) }) {
			scripts, err = f.as(yoyo)
			return yoyo.tool, scripts, err
		}
	}
	scripts, err = f.withoutTool()
	return "", scripts, err
}

// withoutTool returns all scripts but the down twins, unless another may hold an undo.
func (f folder) withoutTool() (scripts []string, err error) {
	refuse := func(where string) error {
		return fmt.Errorf("%s may take a migration back, and the folder's tool is not known: %s; or repeat the flag for each file",
			where, useSetup)
	}
	for _, script := range f.scripts {
		text, err := f.content(script)
		if err != nil {
			return nil, err
		}
		line := unknownDivider(text)
		up := inPairs.ReplaceAllString(script, "${1}up.sql")
		switch {
		case up != script && slices.Contains(f.scripts, up):
		case mayUndo.MatchString(script):
			return nil, refuse(f.path(script))
		case line > 0:
			return nil, refuse(fmt.Sprintf("what follows %s:%d", f.path(script), line))
		default:
			scripts = append(scripts, script)
		}
	}
	return scripts, nil
}
