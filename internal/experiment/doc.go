// Package experiment is what the two planners share: package search, behind "simrun break", and
// package explore, behind "simrun test". A planner decides where and when to inject a fault. This
// package has everything else:
//
//   - the catalogue of fault classes, and the profiles that select from it
//   - coverage: which runs count as a test, and why the others do not
//   - the worker pool, and the shards of a search
//   - the minimization of a counterexample
//   - mitigations and their effects
//   - the fault table, from which text, JSON and HTML are made
package experiment
