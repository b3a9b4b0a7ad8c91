package concord

import (
	"cmp"
	"encoding"
	"encoding/json"
	"fmt"
	"math"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// bindError names a key, and never its value, which may be a secret.
type bindError struct{ key, problem string }

func (e *bindError) Error() string {
	return cmp.Or(strings.TrimPrefix(e.key, ":"), "settings") + ": " + e.problem
}

// build makes a valid T that shares no memory with the settings, and passes it to accept, which may be nil.
func build[T any](settings map[string]any, accept func(T) error) (value T, err error) {
	defer func() {
		if cause := recover(); cause != nil { // One release must not crash a whole fleet.
			err = fmt.Errorf("panic: %v", cause)
		}
	}()
	target := reflect.ValueOf(&value).Elem()
	if target.Kind() == reflect.Pointer {
		target.Set(reflect.New(target.Type().Elem()))
		target = target.Elem()
	}
	if defaults, ok := target.Addr().Interface().(interface{ SetDefaults() }); ok {
		defaults.SetDefaults()
	}
	err = bind(settings, target, "")
	if validator, ok := target.Addr().Interface().(interface{ Validate() error }); ok && err == nil {
		err = validator.Validate()
	}
	if accept != nil && err == nil {
		err = accept(value)
	}
	return value, err
}

func bind(node any, target reflect.Value, key string) error {
	kind := target.Kind()
	if node == nil {
		if kind != reflect.Pointer && kind != reflect.Map && kind != reflect.Slice && kind != reflect.Interface {
			return &bindError{key, "must not be null"}
		}
		target.SetZero()
		return nil
	}
	if parser, ok := target.Addr().Interface().(encoding.TextUnmarshaler); ok {
		if text, ok := textOf(node); !ok || parser.UnmarshalText([]byte(text)) != nil {
			return &bindError{key, "must be a valid " + target.Type().String()}
		}
		return nil
	}
	switch kind {
	case reflect.Pointer:
		return bind(node, pointee(target), key)
	case reflect.Interface:
		return bindAny(node, target, key)
	case reflect.Slice:
		return bindList(node, target, key)
	case reflect.Struct, reflect.Map:
		group, ok := node.(map[string]any)
		if !ok {
			return &bindError{key, "must be a group of settings"}
		}
		if kind == reflect.Map {
			return bindMap(group, target, key)
		}
		return bindStruct(group, target, key)
	default:
		if expected, ok := bindScalar(node, target); !ok {
			return &bindError{key, "must be " + expected}
		}
		return nil
	}
}

// pointee returns a new copy of what the pointer refers to, because a default may be shared.
func pointee(pointer reflect.Value) reflect.Value {
	fresh := reflect.New(pointer.Type().Elem())
	if !pointer.IsNil() {
		fresh.Elem().Set(pointer.Elem())
	}
	pointer.Set(fresh)
	return fresh.Elem()
}

func bindAny(node any, target reflect.Value, key string) error {
	if spelled, ok := node.(spelledBool); ok {
		node = spelled.value()
	}
	value := reflect.ValueOf(node)
	if !value.Type().AssignableTo(target.Type()) {
		return &bindError{key, "cannot be bound to " + target.Type().String()}
	}
	if _, isScalar := textOf(node); !isScalar {
		value = reflect.New(value.Type()).Elem()
		if err := bind(node, value, key); err != nil {
			return err
		}
	}
	target.Set(value)
	return nil
}

func bindList(node any, target reflect.Value, key string) error {
	list, ok := node.([]any)
	if !ok {
		return &bindError{key, "must be a list"}
	}
	target.Set(reflect.MakeSlice(target.Type(), len(list), len(list)))
	for i, child := range list {
		if err := bind(child, target.Index(i), key+":"+strconv.Itoa(i)); err != nil {
			return err
		}
	}
	return nil
}

func bindMap(group map[string]any, target reflect.Value, key string) error {
	target.Set(reflect.MakeMapWithSize(target.Type(), len(group)))
	names := make([]string, 0, len(group))
	for name := range group {
		names = append(names, name)
	}
	slices.Sort(names) // The same settings must always be rejected for the same reason.
	for _, name := range names {
		index, value := reflect.New(target.Type().Key()).Elem(), reflect.New(target.Type().Elem()).Elem()
		if err := cmp.Or(bind(name, index, key+":"+name), bind(group[name], value, key+":"+name)); err != nil {
			return err
		}
		target.SetMapIndex(index, value)
	}
	return nil
}

func bindStruct(group map[string]any, target reflect.Value, key string) error {
	for i := range target.NumField() {
		field, value := target.Type().Field(i), target.Field(i)
		name, option, _ := strings.Cut(field.Tag.Get("concord"), ",")
		if name == "" {
			name, _, _ = strings.Cut(field.Tag.Get("json"), ",")
		}
		isInline := field.Anonymous && name == ""
		if isInline && value.Kind() == reflect.Pointer && value.CanSet() {
			value = pointee(value)
		}
		written, child, found := lookUp(group, cmp.Or(name, field.Name))
		var err error
		switch {
		case isInline && value.Kind() == reflect.Struct:
			err = bindStruct(group, value, key)
		case name == "-" || !field.IsExported():
		case found:
			err = bind(child, value, key+":"+written)
		case option == "required":
			err = &bindError{key + ":" + written, "is required"}
		case value.Kind() == reflect.Struct: // It may have required fields.
			err = bindStruct(nil, value, key+":"+written)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// lookUp ignores letter case, as the server does. It returns the name as the group has it.
func lookUp(group map[string]any, name string) (string, any, bool) {
	if child, ok := group[name]; ok {
		return name, child, true
	}
	for written, child := range group {
		if strings.EqualFold(written, name) {
			return written, child, true
		}
	}
	return name, nil, false
}

func textOf(node any) (string, bool) {
	switch node := node.(type) {
	case string:
		return node, true
	case spelledBool:
		return string(node), true
	case json.Number:
		return node.String(), true
	case bool:
		return strconv.FormatBool(node), true
	default:
		return "", false
	}
}

// bindScalar parses the text of a value, because formats such as .properties have only strings.
func bindScalar(node any, target reflect.Value) (expected string, ok bool) {
	raw, isScalar := textOf(node)
	text := strings.TrimSpace(raw)
	switch {
	case target.Type() == reflect.TypeFor[time.Duration]():
		duration, err := parseDuration(text)
		target.SetInt(int64(duration))
		return "a duration, such as 1m30s", err == nil
	case target.Kind() == reflect.String:
		target.SetString(raw)
		return "a string", isScalar
	case target.Kind() == reflect.Bool:
		target.SetBool(strings.EqualFold(text, "true"))
		return "true or false", target.Bool() || strings.EqualFold(text, "false")
	case target.CanInt():
		number, err := strconv.ParseInt(withoutZeroFraction(text), 10, target.Type().Bits())
		target.SetInt(number)
		return "an integer that fits into " + target.Kind().String(), err == nil
	case target.CanUint():
		number, err := strconv.ParseUint(withoutZeroFraction(text), 10, target.Type().Bits())
		target.SetUint(number)
		return "an integer that fits into " + target.Kind().String(), err == nil
	case target.CanFloat():
		number, err := strconv.ParseFloat(text, target.Type().Bits())
		target.SetFloat(number)
		return "a number", err == nil && !math.IsNaN(number) && !math.IsInf(number, 0)
	default:
		return "absent, because nothing can be bound to " + target.Type().String(), false
	}
}

func withoutZeroFraction(text string) string {
	if whole, fraction, _ := strings.Cut(text, "."); strings.Trim(fraction, "0") == "" {
		return whole
	}
	return text
}

// Services in .NET and Java may share the settings. Both patterns capture days, hours, minutes and seconds.
var otherDurations = []*regexp.Regexp{
	regexp.MustCompile(`^(?:(\d{1,6})\.)?([01]?\d|2[0-3]):([0-5]\d):([0-5]\d(?:\.\d+)?)$`),
	regexp.MustCompile(`^(?i)P(?:(\d{1,6})D)?(?:T(?:(\d+)H)?(?:(\d+)M)?(?:(\d+(?:\.\d+)?)S)?)?$`),
}

// Go has no unit for days.
var leadingDays = regexp.MustCompile(`^(-?)(\d+(?:\.\d+)?)d(.*)$`)

func parseDuration(text string) (time.Duration, error) {
	for _, pattern := range otherDurations {
		if parts := pattern.FindStringSubmatch(text); parts != nil && strings.Join(parts[1:], "") != "" {
			days, err := strconv.Atoi("0" + parts[1])
			if err != nil {
				return 0, err
			}
			return time.ParseDuration(fmt.Sprintf("%dh0%sh0%sm0%ss", 24*days, parts[2], parts[3], parts[4]))
		}
	}
	if parts := leadingDays.FindStringSubmatch(text); parts != nil {
		days, err := strconv.ParseFloat(parts[2], 64)
		if err != nil {
			return 0, err
		}
		text = fmt.Sprintf("%s%.12fh%s", parts[1], 24*days, parts[3])
	}
	return time.ParseDuration(text)
}
