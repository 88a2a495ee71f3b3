package dialect

import (
	"regexp"
	"strings"
)

// driverQuery matches the statements with which Connector/J reads the server's variables. The program's own are left
// alone, since they would fail on this server in production too.
var driverQuery = regexp.MustCompile(`(?i)^(/\* mysql-connector-java-|SELECT @@session\.tx_(isolation|read_only)$)`)

// removedVariables puts what MySQL 8.0 has renamed under its new name, and turns the query cache off, as it is by default in 5.7.
var removedVariables = strings.NewReplacer(
	"@@query_cache_size", "0", "@@query_cache_type", "'OFF'", "@@tx_isolation", "@@transaction_isolation",
	"@@session.tx_isolation", "@@session.transaction_isolation", "@@session.tx_read_only", "@@session.transaction_read_only",
)

// ForOldDrivers rewrites the statements in which Connector/J 5.1 and early 8.0 read variables that MySQL has removed.
func ForOldDrivers(sql string) string {
	if !driverQuery.MatchString(sql) {
		return sql
	}
	return removedVariables.Replace(sql)
}
