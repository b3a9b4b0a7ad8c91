package concord

import (
	"cmp"
	"encoding/json"
	"reflect"
	"strconv"
	"strings"
)

// bindError names a key, and never its value, which may be a secret.
type bindError struct {
	key, problem string
	cause        error // Its text may quote the value.
}

func (e *bindError) Error() string { return cmp.Or(e.key, "settings") + ": " + e.problem }
func (e *bindError) Unwrap() error { return e.cause }

func mustBe(n *node, expected string) error {
	return &bindError{key: n.key, problem: "must be " + expected}
}

// build makes a valid T that shares no memory with the settings. T must have passed checkBindable.
func build[T any](settings *node) (T, *keyUsage, error) {
	var value T
	var b binder
	target := reflect.ValueOf(&value).Elem()
	err := recovered(func() error {
		setDefaults(target)
		if err := b.bind(settings, target); err != nil {
			return err
		}
		return validate(target)
	})
	return value, &b.usage, err
}

// binder fills values, and notes which keys they take.
type binder struct{ usage keyUsage }

// bind fills an addressable target that has its defaults.
func (b *binder) bind(n *node, target reflect.Value) error {
	t := target.Type()
	if n.kind == nullNode || isWhole(t) || isBytes(t) && n.kind == scalarNode {
		b.usage.read(n)
		return bindWhole(n, target)
	}
	if t.Kind() == reflect.Pointer {
		return b.bind(n, detach(target))
	}
	if len(n.children) == 0 { // An empty list or group is a key of its own.
		b.usage.read(n)
	}
	switch t.Kind() {
	case reflect.Struct:
		return b.bindStruct(n, target)
	case reflect.Map:
		return b.bindMap(n, target)
	default:
		return b.bindList(n, target)
	}
}

// isWhole reports whether a value of this type is made in one step, not field by field or item by item.
func isWhole(t reflect.Type) bool {
	return parsesText(t) || parsesJSON(t) || t.Kind() == reflect.Interface
}

func bindWhole(n *node, target reflect.Value) error {
	switch t := target.Type(); {
	case n.kind == nullNode:
		return bindNull(n, target)
	case parsesText(t) && (n.kind == scalarNode || !parsesJSON(t)):
		return bindText(n, target)
	case parsesJSON(t):
		return bindJSON(n, target)
	case isBytes(t):
		return bindBase64(n, target)
	default:
		target.Set(reflect.ValueOf(n.plain()))
		return nil
	}
}

func bindNull(n *node, target reflect.Value) error {
	switch target.Kind() {
	case reflect.Pointer, reflect.Map, reflect.Slice, reflect.Interface:
		target.SetZero()
		return nil
	default:
		return &bindError{key: n.key, problem: "must not be null"}
	}
}

// detach points a pointer at a new value, and returns that. The old value may be a default that others share.
func detach(pointer reflect.Value) reflect.Value {
	fresh := reflect.New(pointer.Type().Elem())
	if pointer.IsNil() {
		setDefaults(fresh.Elem())
	} else {
		fresh.Elem().Set(pointer.Elem())
	}
	pointer.Set(fresh)
	return fresh.Elem()
}

func bindJSON(n *node, target reflect.Value) error {
	text, err := json.Marshal(n.plain())
	if err == nil {
		err = json.Unmarshal(text, target.Addr().Interface())
	}
	if err != nil {
		return &bindError{n.key, "must be a valid " + target.Type().String(), err}
	}
	return nil
}

func (b *binder) bindList(n *node, target reflect.Value) error {
	items, err := itemsOf(n)
	switch {
	case err != nil:
		return err
	case target.Kind() == reflect.Slice:
		target.Set(reflect.MakeSlice(target.Type(), len(items), len(items)))
	case len(items) != target.Len():
		return mustBe(n, "a list of length "+strconv.Itoa(target.Len()))
	default:
		target.SetZero()
	}
	for i, item := range items {
		setDefaults(target.Index(i))
		if err := b.bind(item, target.Index(i)); err != nil {
			return err
		}
	}
	return nil
}

// itemsOf also takes a group whose names are the indexes from 0, as hosts.0 and hosts.1 make one.
func itemsOf(n *node) ([]*node, error) {
	var items []*node
	if n.kind == listNode {
		for _, child := range n.children {
			items = append(items, child.node)
		}
		return items, nil
	}
	for remaining := len(n.children); remaining > 0 || items == nil; {
		matches := n.find(strconv.Itoa(len(items)))
		if len(matches) == 0 {
			return nil, mustBe(n, "a list")
		}
		item, err := merge(matches, false)
		if err != nil {
			return nil, err
		}
		items, remaining = append(items, item), remaining-len(matches)
	}
	return items, nil
}

func (b *binder) bindMap(n *node, target reflect.Value) error {
	if n.kind != groupNode {
		return mustBe(n, "a group of settings")
	}
	t, entries := target.Type(), n.children
	if takesSingle(t.Elem()) && !parsesJSON(indirect(t.Elem())) {
		entries = withDottedNames("", entries)
	}
	target.Set(reflect.MakeMapWithSize(t, len(entries)))
	taken := make(map[any]*node, len(entries))
	for _, one := range entries {
		index, value := reflect.New(t.Key()).Elem(), reflect.New(t.Elem()).Elem()
		name := &node{kind: scalarNode, key: one.key, value: one.name, text: one.name}
		if err := new(binder).bind(name, index); err != nil {
			return err
		}
		if other, ok := taken[index.Interface()]; ok {
			return conflict(other, one.node)
		}
		taken[index.Interface()] = one.node
		setDefaults(value)
		if err := b.bind(one.node, value); err != nil {
			return err
		}
		target.SetMapIndex(index, value)
	}
	return nil
}

// withDottedNames restores names such as org.example, which a .properties file turns into nested groups.
func withDottedNames(prefix string, entries []entry) []entry {
	var flat []entry
	for _, one := range entries {
		if one.kind == groupNode && len(one.children) > 0 {
			flat = append(flat, withDottedNames(prefix+one.name+".", one.children)...)
		} else {
			flat = append(flat, entry{prefix + one.name, one.node})
		}
	}
	return flat
}

func (b *binder) bindStruct(n *node, target reflect.Value) error {
	if n.kind != groupNode {
		return mustBe(n, "a group of settings")
	}
	for _, f := range fieldsOf(target.Type()) {
		if err := b.bindField(n, f, f.in(target)); err != nil {
			return err
		}
	}
	return nil
}

func (b *binder) bindField(group *node, f field, target reflect.Value) error {
	if f.isInline {
		for target.Kind() == reflect.Pointer {
			target = detach(target)
		}
		return b.bindStruct(group, target)
	}
	matches := group.find(f.path)
	if f.alias != "" {
		matches = append(matches, group.find(f.alias)...)
	}
	if len(matches) > 0 {
		n, err := merge(matches, takesSingle(f.Type))
		if err != nil {
			return err
		}
		return b.bind(n, target)
	}

	key := joinKey(group.key, strings.ReplaceAll(f.path, ".", ":"))
	switch {
	case f.isRequired:
		return &bindError{key: key, problem: "is required"}
	case f.Type.Kind() == reflect.Struct && !isWhole(f.Type): // It may have required fields.
		return b.bindStruct(&node{kind: groupNode, key: key}, target)
	default:
		b.usage.Missing = append(b.usage.Missing, key)
		return nil
	}
}

// takesSingle reports whether a value of this type is written as a single setting, not as a group or a list.
func takesSingle(t reflect.Type) bool {
	if parsesText(t) || isBytes(t) && !parsesJSON(t) {
		return true
	}
	return t.Kind() == reflect.Pointer && takesSingle(t.Elem())
}

func parsesJSON(t reflect.Type) bool {
	return reflect.PointerTo(t).Implements(reflect.TypeFor[json.Unmarshaler]())
}
