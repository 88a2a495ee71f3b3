package postgres

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"unicode/utf8"

	"locksim/internal/base/textfile"
	"locksim/internal/harness/protocol/sqldb/schemafile"
)

var setsEncoding = regexp.MustCompile(`(?im)^(?:SET\s+client_encoding\s*(?:=|TO)|\\encoding)\s*'?([\w-]+)'?;?`)

// decode returns SQL for a script in any encoding, or for an archive in pg_dump's custom or tar format.
func decode(content string) (script string, err error) {
	if strings.HasPrefix(content, "PGDMP") || strings.HasPrefix(content, "toc.dat\x00") {
		if content, err = restore(content); err != nil {
			return "", err
		}
	}
	declared := setsEncoding.FindStringSubmatch(content)
	if declared == nil || utf8.ValidString(content) {
		return content, nil
	}
	switch strings.ToUpper(declared[1]) {
	case "UTF8", "UTF-8", "UNICODE", "SQL_ASCII": // These say nothing about other bytes.
	default:
		if content, err = schemafile.Recode(content, declared[1]); err != nil {
			return "", err
		}
	}
	return setsEncoding.ReplaceAllString(content, ""), nil
}

func restore(archive string) (string, error) {
	binaries, err := recipe.Binaries()
	if err != nil {
		return "", err
	}
	var messages strings.Builder
	cmd := exec.Command(filepath.Join(binaries, "pg_restore"), "--no-owner", "--no-acl", "--file=-")
	cmd.Env, cmd.Stdin, cmd.Stderr = []string{"PATH=" + os.Getenv("PATH")}, strings.NewReader(archive), &messages
	output, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		return "", fmt.Errorf("this is an archive of pg_dump, which needs pg_restore beside the server: %w", err)
	}
	script, tooLarge := textfile.ReadLimited(output)
	if tooLarge != nil {
		output.Close() // That ends pg_restore.
	}
	if err := cmd.Wait(); err != nil && tooLarge == nil {
		return "", fmt.Errorf("this archive of pg_dump cannot be read: %.500s", strings.TrimSpace(messages.String()))
	}
	return script, tooLarge
}
