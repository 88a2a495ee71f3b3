// Package postgres tests simrun against a real PostgreSQL server, with real
// drivers. .ci/steps/postgres installs what it needs and runs it.
package postgres
