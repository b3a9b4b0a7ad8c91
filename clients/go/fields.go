package concord

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"
)

// Structs that were written for other libraries have these tags.
var foreignTags = []string{"yaml", "mapstructure", "toml", "koanf"}

// field is a field of a struct that gets settings.
type field struct {
	reflect.StructField
	path       string // its key, such as max-size or pool.size
	alias      string // another key that it gets, or nothing
	option     string // of the tag concord
	isInline   bool   // Its fields count as those of the struct around it.
	isRequired bool
}

func fieldsOf(structType reflect.Type) []field {
	var fields []field
	for i := range structType.NumField() {
		if f, ok := newField(structType.Field(i)); ok {
			fields = append(fields, f)
		}
	}
	return fields
}

func newField(declared reflect.StructField) (_ field, getsSettings bool) {
	own, hasOwn := declared.Tag.Lookup("concord")
	name, option, _ := strings.Cut(own, ",")
	if name == "" {
		name, _, _ = strings.Cut(declared.Tag.Get("json"), ",")
		if hasOwn && name == "-" { // Programs use json:"-" to keep a password out of their own output.
			name = ""
		}
	}
	if name == "-" {
		return field{}, false
	}

	f := field{StructField: declared, option: option, isRequired: option == "required"}
	isInline := declared.Anonymous
	if name == "" {
		var isSquashed bool
		name, isSquashed = foreignName(declared.Tag)
		isInline = isInline || isSquashed
		if name != "" && canonical(name) != canonical(declared.Name) {
			f.alias = declared.Name // The tag may describe another document than the settings.
		}
	}
	f.path = cmp.Or(name, declared.Name)
	f.isInline = isInline && name == "" && indirect(declared.Type).Kind() == reflect.Struct
	return f, declared.IsExported() || hasOwn || declared.Anonymous && indirect(declared.Type).Kind() == reflect.Struct
}

func foreignName(tag reflect.StructTag) (name string, isInline bool) {
	for _, library := range foreignTags {
		parts := strings.Split(tag.Get(library), ",")
		isInline = slices.Contains(parts[1:], "inline") || slices.Contains(parts[1:], "squash")
		if isInline || parts[0] != "" && parts[0] != "-" {
			return parts[0], isInline
		}
	}
	return "", false
}

// in returns the field of an addressable struct, in a form that can be set and whose methods can be called.
func (f field) in(parent reflect.Value) reflect.Value {
	value := parent.FieldByIndex(f.Index)
	if f.Anonymous && !f.IsExported() { // reflect would hide its SetDefaults and Validate.
		return reflect.NewAt(f.Type, value.Addr().UnsafePointer()).Elem()
	}
	return value
}

func indirect(t reflect.Type) reflect.Type {
	for t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	return t
}

// checkBindable fails for a type with a part that no settings can fill. Otherwise that part would stay zero, or the
// first release with its key would be rejected.
func checkBindable[T any]() error {
	t := reflect.TypeFor[T]()
	if err := (typeChecker{}).check(t, cmp.Or(indirect(t).Name(), "settings")); err != nil {
		return fmt.Errorf("%w: %w", ErrRejected, err)
	}
	return nil
}

// typeChecker has the types that it has seen, because types may be recursive.
type typeChecker map[reflect.Type]bool

func (seen typeChecker) check(t reflect.Type, name string) error {
	if seen[t] || parsesText(t) || parsesJSON(t) {
		return nil
	}
	seen[t] = true
	switch t.Kind() {
	case reflect.Pointer, reflect.Slice, reflect.Array:
		return seen.check(t.Elem(), name)
	case reflect.Map:
		if parsesText(t.Key()) || t.Key() == reflect.TypeFor[any]() {
			return seen.check(t.Elem(), name)
		}
	case reflect.Interface:
		if t.NumMethod() == 0 {
			return nil
		}
	case reflect.Struct:
		if !isOpaque(t) {
			return seen.checkFields(t, name)
		}
	}
	return fmt.Errorf("nothing can be bound to %s, which is a %s; skip it with the tag `concord:\"-\"`", name, t)
}

func (seen typeChecker) checkFields(structType reflect.Type, parent string) error {
	for _, f := range fieldsOf(structType) {
		var err error
		switch name := parent + "." + f.Name; {
		case f.option != "" && !f.isRequired:
			err = fmt.Errorf("the tag of %s has the unknown option %q", name, f.option)
		case !f.IsExported() && (!f.Anonymous || f.Type.Kind() == reflect.Pointer):
			err = fmt.Errorf("nothing can be bound to %s, because it is not exported", name)
		case f.isInline && isOpaque(indirect(f.Type)): // It is embedded for its methods, like a sync.Mutex.
		default:
			err = seen.check(f.Type, name)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// isOpaque reports whether a struct has fields, but only private ones.
func isOpaque(structType reflect.Type) bool {
	hasFields := structType.NumField() > 0
	return hasFields && len(fieldsOf(structType)) == 0 &&
		!slices.ContainsFunc(reflect.VisibleFields(structType), reflect.StructField.IsExported)
}
