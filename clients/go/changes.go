package concord

import (
	"slices"
	"strconv"
)

const changedBytesMax = 65536 // The server reads no more.

// changedKeys returns the keys whose values differ, in the server's ':' form.
func changedKeys(before, after map[string]any) []string {
	old, current := map[string]any{}, map[string]any{}
	flatten(before, "", old)
	flatten(after, "", current)
	var keys []string
	for key, value := range current {
		if previous, ok := old[key]; !ok || previous != value {
			keys = append(keys, key)
		}
		delete(old, key)
	}
	for key := range old {
		keys = append(keys, key)
	}
	slices.Sort(keys)
	size := 0
	for i, key := range keys {
		if size += len(key) + 1; size > changedBytesMax {
			return keys[:i]
		}
	}
	return keys
}

func flatten(node any, prefix string, flat map[string]any) {
	switch node := node.(type) {
	case map[string]any:
		for name, child := range node {
			flatten(child, prefix+name+":", flat)
		}
	case []any:
		for i, child := range node {
			flatten(child, prefix+strconv.Itoa(i)+":", flat)
		}
	default:
		flat[prefix[:len(prefix)-1]] = node
	}
}
