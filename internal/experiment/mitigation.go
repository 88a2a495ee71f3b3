package experiment

import (
	"fmt"
	"reflect"

	"locksim/models"
	"locksim/models/option"
)

// Harm is what went wrong in some runs. Shard files store it as JSON.
type Harm struct {
	TwoHolders, Damaged bool
	// Repeated means that an effect happened twice that the user has declared to happen at most once.
	Repeated bool `json:",omitempty"`
}

// Any reports whether anything did.
func (h Harm) Any() bool { return h.TwoHolders || h.Damaged || h.Repeated }

// Or returns the harm of both sets of runs.
func (h Harm) Or(other Harm) Harm {
	return Harm{h.TwoHolders || other.TwoHolders, h.Damaged || other.Damaged, h.Repeated || other.Repeated}
}

// Effect is what a mitigation does about one fault.
type Effect string

// The effects of a mitigation.
const (
	Prevented Effect = "prevented"
	DataSafe  Effect = "data-safe"
	NoHelp    Effect = "no-help"
	NotTested Effect = "not-tested"
)

// EffectOf compares the harm that a fault does with the harm that remains under a mitigation.
func EffectOf(harm, remaining Harm) Effect {
	switch {
	case !remaining.Any():
		return Prevented
	case harm.Damaged && !remaining.Damaged:
		return DataSafe
	}
	return NoHelp
}

// Symbol returns the cell for e in the mitigation matrix.
func (e Effect) Symbol() string {
	switch e {
	case Prevented:
		return "✓"
	case NotTested:
		return "?"
	case DataSafe:
		return "d"
	}
	return "·"
}

// Setting is a mitigation that changes one option of a lock system.
type Setting struct {
	// Name describes it on the real system, such as "appendfsync always".
	Name          string
	Option, Value string
}

// Settings returns the mitigations that the tags of a system's options declare, except those that
// are set already. A system that is not a pointer to a struct has none.
func Settings(system models.System) []Setting {
	if v := reflect.ValueOf(system); v.Kind() != reflect.Pointer || v.Elem().Kind() != reflect.Struct {
		return nil
	}
	var settings []Setting
	for _, f := range option.Flags(system) {
		for _, cure := range f.Cures {
			if cure.Value != f.Value {
				settings = append(settings, Setting{Name: cure.Means, Option: f.Name, Value: cure.Value})
			}
		}
	}
	return settings
}

// Flag returns the setting as the command line has it.
func (s Setting) Flag() string { return fmt.Sprintf("--%s %s", s.Option, s.Value) }

// Apply returns a pointer to a changed copy of a system. The error says what is allowed.
func (s Setting) Apply(system models.System) (models.System, error) {
	original := reflect.Indirect(reflect.ValueOf(system))
	changed := reflect.New(original.Type())
	changed.Elem().Set(original)
	return changed.Interface().(models.System), option.Set(changed.Interface(), s.Option, s.Value)
}
