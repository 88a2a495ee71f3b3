package sqldb

import (
	"regexp"
	"strings"
)

// uuidOrULID captures the version of a UUID.
var uuidOrULID = regexp.MustCompile(`(?i)^(?:[\da-f]{8}-?[\da-f]{4}-?([1-8])[\da-f]{3}-?[\da-f]{4}-?[\da-f]{12}|0[\dA-HJKMNP-TV-Z]{25})$`)

// appendsWithUUID leaves out version 7 from the server, which has a fraction of the millisecond and only one clock.
func (c *Call) appendsWithUUID(t *tableWrites) bool {
	query := t.newest[c.Client]
	return c.sharesWorkWith(query) && c.hasChanged(t, func(ch change) bool {
		column := query.newestBy()
		match := uuidOrULID.FindStringSubmatch(ch.New.text(column))
		if ch.Old != nil || match == nil {
			return false
		}
		isSent := strings.Contains(c.identity, match[0]) || strings.Contains(c.identity, strings.ReplaceAll(match[0], "-", ""))
		return isSent || match[1] != "7"
	})
}
