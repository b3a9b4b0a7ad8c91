package concord

import (
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"
)

// recovered turns a panic of the program's own code into an error. One release must not crash a whole fleet.
func recovered(call func() error) (err error) {
	defer func() {
		if cause := recover(); cause != nil {
			err = fmt.Errorf("panic: %v", cause)
		}
	}()
	return call()
}

// setDefaults calls each SetDefaults in a new value. The inner ones come first, so that outer ones can override them.
func setDefaults(value reflect.Value) {
	if value.Kind() == reflect.Struct && !isWhole(value.Type()) {
		for _, f := range fieldsOf(value.Type()) {
			if f.isInline && f.Type.Kind() == reflect.Pointer { // A promoted method would find it nil.
				detach(f.in(value))
			} else {
				setDefaults(f.in(value))
			}
		}
	}
	if value.Kind() == reflect.Array {
		for i := range value.Len() {
			setDefaults(value.Index(i))
		}
	}
	if defaults, ok := value.Addr().Interface().(interface{ SetDefaults() }); ok {
		defaults.SetDefaults()
	}
}

// validate calls each Validate in a value, also in its defaults. The inner ones come first, so that outer ones can
// rely on valid parts.
func validate(value reflect.Value) error { return validation{}.visit(value, "") }

// validation has the pointers that it is following, because defaults and unmarshallers may make cycles.
type validation map[any]bool

func (v validation) visit(value reflect.Value, key string) error {
	if err := v.visitParts(value, key); err != nil {
		return err
	}
	validator, ok := value.Addr().Interface().(interface{ Validate() error })
	if !ok {
		return nil
	}
	err := validator.Validate()
	if err != nil && key != "" {
		return fmt.Errorf("%s: %w", key, err)
	}
	return err
}

func (v validation) visitParts(value reflect.Value, key string) error {
	switch value.Kind() {
	case reflect.Pointer:
		if pointer := value.Interface(); !value.IsNil() && !v[pointer] {
			v[pointer] = true
			defer delete(v, pointer)
			return v.visit(value.Elem(), key)
		}
	case reflect.Struct:
		return v.visitFields(value, key)
	case reflect.Map:
		return v.visitEntries(value, key)
	case reflect.Slice, reflect.Array:
		for i := range value.Len() {
			if err := v.visit(value.Index(i), joinKey(key, strconv.Itoa(i))); err != nil {
				return err
			}
		}
	}
	return nil
}

func (v validation) visitFields(value reflect.Value, parent string) error {
	for _, f := range fieldsOf(value.Type()) {
		key := parent
		if !f.isInline {
			key = joinKey(parent, f.path)
		}
		if err := v.visit(f.in(value), key); err != nil {
			return err
		}
	}
	return nil
}

func (v validation) visitEntries(value reflect.Value, parent string) error {
	indexes := value.MapKeys()
	// The same settings must always be rejected for the same reason.
	slices.SortFunc(indexes, func(a, b reflect.Value) int { return strings.Compare(fmt.Sprint(a), fmt.Sprint(b)) })
	for _, index := range indexes {
		for _, part := range []reflect.Value{index, value.MapIndex(index)} {
			addressable := reflect.New(part.Type()).Elem()
			addressable.Set(part)
			if err := v.visit(addressable, joinKey(parent, fmt.Sprint(index))); err != nil {
				return err
			}
		}
	}
	return nil
}
