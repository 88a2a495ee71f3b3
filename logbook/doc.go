// Package logbook reads application logs about a lock and checks them for violations.
//
// A log has a record for the end of each operation, and ideally one for its start:
//
//	{"time":"2026-01-31T02:13:07.100Z","process":"w3","type":"invoke","f":"acquire","lock":"invoices"}
//	{"time":"2026-01-31T02:13:07.104Z","process":"w3","type":"ok","f":"acquire","lock":"invoices","term":"30s"}
//
// The fields are those of Jepsen histories. docs/reference/log-format.md lists them, with the file
// formats, field names and time formats that are recognized.
//
// [Read] parses logs, and [Log.Check] gives the answer of simrun check: pass, fail or inconclusive,
// with the reasons. [CheckTrace] does the same for a simulator trace.
//
// The steps of a check are exported too. [Log.History] interprets a log under one [Reading], [Judge]
// gives the verdicts, and [Incidents] groups what they found. For a long log, [Log.Events], [JudgeRecord]
// and [IncidentsOf] give the same results in a fraction of the memory. Clean verdicts under one reading
// are not yet a pass: another may find a violation, and the log may be [Log.Unreliable] or have
// [Log.Anomalies].
package logbook
