package concord

import (
	"fmt"
	"slices"
)

const keyBytesMax = 64 << 10 // The server keeps no more of the changed keys, and no more of the usage.

// report tells the server what an instance has done with its settings.
type report struct {
	Applied  *verdict  `json:"applied,omitempty"`
	Rejected *verdict  `json:"rejected,omitempty"`
	Changed  []string  `json:"changed,omitempty"` // The schema may say that some of them are read only at start.
	Usage    *keyUsage `json:"usage,omitempty"`
	Answer   *reply    `json:"answer,omitempty"`
}

type verdict struct {
	Version string `json:"version"`
	Release int64  `json:"release"`
	Reason  string `json:"reason,omitempty"`
}

// reasonOf is the same for a release and for a question, because the server compares them. It keeps no longer text.
func reasonOf(cause error) string { return fmt.Sprintf("%.2000v", cause) }

// keyUsage has the keys that fields have taken, and those that fields lack.
type keyUsage struct {
	Live    []string `json:"live,omitempty"`
	Missing []string `json:"missing,omitempty"`
	Partial bool     `json:"partial,omitempty"` // Keys outside Live may be in use too.
}

func (u *keyUsage) read(n *node) {
	n.eachLeaf(func(leaf *node) { u.Live = append(u.Live, leaf.key) })
}

// trimmed returns as much of the usage as the server keeps.
func (u *keyUsage) trimmed() *keyUsage {
	live, room := fitting(u.Live, keyBytesMax)
	missing, _ := fitting(u.Missing, room)
	return &keyUsage{Live: live, Missing: missing, Partial: room < 0}
}

// changedKeys returns the keys whose values differ.
func changedKeys(before, after *node) []string {
	old := map[string]*node{}
	before.eachLeaf(func(leaf *node) { old[leaf.key] = leaf })
	var keys []string
	after.eachLeaf(func(leaf *node) {
		if was, ok := old[leaf.key]; !ok || was.kind != leaf.kind || was.value != leaf.value || was.text != leaf.text {
			keys = append(keys, leaf.key)
		}
		delete(old, leaf.key)
	})
	for key := range old {
		keys = append(keys, key)
	}
	keys, _ = fitting(keys, keyBytesMax)
	return keys
}

// fitting sorts keys, and returns those that fit into room bytes. The room that is left is negative if some did not.
func fitting(keys []string, room int) (_ []string, left int) {
	keys = slices.Clone(keys)
	slices.Sort(keys)
	keys = slices.Compact(keys)
	for i, key := range keys {
		if room -= len(key) + 1; room < 0 {
			return keys[:i], room
		}
	}
	return keys, room
}
