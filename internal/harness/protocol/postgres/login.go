package postgres

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"locksim/internal/harness/protocol/declared"
	"locksim/internal/harness/protocol/postgres/wire"
)

// Every session runs as the role that owns the tables, and that the observing policies apply to. One that logs in as another
// role of the schema gets that role's settings as options, so that they outlast RESET, and yield to the client's own.

// roleSettingsQuery returns each other role with the settings in which it may differ. One that only the programs' role has
// goes back to the database's value, or else to that which the observer has begun with.
const roleSettingsQuery = `WITH s AS (SELECT setrole, setdatabase, key, substr(pair, length(key) + 2) AS value
		FROM pg_db_role_setting, unnest(setconfig) pair, split_part(pair, '=', 1) key)
	SELECT DISTINCT rolname, key, coalesce((SELECT value FROM s own WHERE own.key = s.key AND own.setrole IN (0, r.oid)
		ORDER BY own.setrole DESC, own.setdatabase DESC LIMIT 1), reset_val, '')
	FROM pg_roles r JOIN s ON setrole IN (r.oid, 'app'::regrole) LEFT JOIN pg_settings ON lower(name) = lower(key)
	WHERE rolname <> 'app' AND (rolcanlogin AND rolname <> 'postgres' OR r.oid IN (SELECT setrole FROM s))
		AND (context = 'user' OR context IS NULL AND key LIKE '%.%') ORDER BY 1, 2`

func (db *instance) loadRoles() error {
	rows, err := db.query(roleSettingsQuery)
	db.roleOptions = map[string]string{}
	for _, row := range rows {
		db.roleOptions[row[0]] += "-c " + strings.NewReplacer(`\`, `\\`, " ", `\ `).Replace(row[1]+"="+row[2]) + " "
	}
	return err
}

// loginParameters returns what the server gets for the parameters of a startup message, and the role whose settings apply.
func (c *conn) loginParameters(body wire.Reader) (parameters []string, user string) {
	parameters = []string{"user", role, "database", machine}
	var options string
	for name := body.Text(); name != ""; name = body.Text() {
		switch value := body.Text(); {
		case name == "user":
			user = value
		case name == "database":
			c.database = value
		case c.server.Pooler != "" && !c.server.Building && pooledParameters.Support(name) == declared.Listed:
			pooledParameters.Check(declared.Use{Client: c.client}, name)
		case name == "options":
			options = value
		default:
			parameters = append(parameters, name, value)
		}
	}
	c.user, c.database = user, cmp.Or(c.database, user)
	roles := c.server.Instance().(*instance).roleOptions
	if all := roles[user] + options; all != "" {
		parameters = append(parameters, "options", all)
	}
	if roles[user] != "" {
		return parameters, user
	}
	if len(roles) > 0 {
		behaviours.Check(declared.Use{Client: c.client}, "the settings of the role "+strings.Join(slices.Sorted(maps.Keys(roles)), " or "))
	}
	return parameters, role
}
