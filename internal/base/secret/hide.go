package secret

import "reflect"

// Hide returns a value without the secrets in any string that its exported fields lead to. The original stays as it is,
// and shares with the result whatever has no secret.
func Hide[T any](s *Set, value T) T {
	if len(s.values) > 0 {
		h := hider{set: s, open: map[any]bool{}}
		h.hide(reflect.ValueOf(&value).Elem())
	}
	return value
}

type hider struct {
	set *Set
	// open holds the pointers that lead to the current value, which ends a cycle.
	open map[any]bool
}

// copied is hide for a value that others can see.
func (h hider) copied(v reflect.Value) (hidden reflect.Value, changed bool) {
	hidden = reflect.New(v.Type()).Elem()
	hidden.Set(v)
	return hidden, h.hide(hidden)
}

// hide changes a variable, but nothing that it refers to.
func (h hider) hide(v reflect.Value) (changed bool) {
	if v.Kind() == reflect.Struct { // That includes an embedded one whose type is not exported.
		for i := range v.NumField() {
			changed = h.hide(v.Field(i)) || changed
		}
		return changed
	}
	if !v.CanSet() || v.IsZero() {
		return false
	}
	hidden := v
	switch v.Kind() {
	case reflect.String:
		text := h.set.Text(v.String())
		hidden, changed = reflect.ValueOf(text).Convert(v.Type()), text != v.String()
	case reflect.Interface:
		hidden, changed = h.copied(v.Elem())
	case reflect.Pointer:
		if pointer := v.Interface(); !h.open[pointer] {
			h.open[pointer] = true
			hidden, changed = h.copied(v.Elem())
			hidden = hidden.Addr()
			delete(h.open, pointer)
		}
	case reflect.Slice, reflect.Array:
		if v.Kind() == reflect.Slice {
			hidden = reflect.AppendSlice(reflect.Zero(v.Type()), v)
		}
		for i := range hidden.Len() {
			changed = h.hide(hidden.Index(i)) || changed
		}
	case reflect.Map:
		hidden = reflect.MakeMap(v.Type())
		for key, element := range v.Seq2() {
			key, inKey := h.copied(key)
			element, inElement := h.copied(element)
			hidden.SetMapIndex(key, element)
			changed = changed || inKey || inElement
		}
	}
	if changed {
		v.Set(hidden)
	}
	return changed
}
