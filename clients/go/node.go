package concord

import (
	"encoding/json"
	"slices"
	"strconv"
	"strings"
)

type nodeKind int

const (
	nullNode nodeKind = iota
	scalarNode
	listNode
	groupNode
)

// node is a part of the settings. It never changes.
type node struct {
	kind     nodeKind
	key      string  // the whole key as the server writes it, such as db:hosts:0
	value    any     // of a scalar: a string, a bool or a json.Number
	text     string  // of a scalar: the value as the document has it
	children []entry // of a list, or of a group in the order of their names
}

type entry struct {
	name string
	*node
}

// newNode takes decoded JSON. spellings has the texts of booleans such as True, by their keys.
func newNode(key string, value any, spellings map[string]string) *node {
	n := &node{key: key}
	add := func(name string, child any) {
		n.children = append(n.children, entry{name, newNode(joinKey(key, name), child, spellings)})
	}
	switch value := value.(type) {
	case map[string]any:
		n.kind = groupNode
		for name, child := range value {
			add(name, child)
		}
		// The same settings must always be rejected for the same reason.
		slices.SortFunc(n.children, func(a, b entry) int { return strings.Compare(a.name, b.name) })
	case []any:
		n.kind = listNode
		for i, child := range value {
			add(strconv.Itoa(i), child)
		}
	case string:
		n.kind, n.value, n.text = scalarNode, value, value
	case json.Number:
		n.kind, n.value, n.text = scalarNode, value, value.String()
	case bool:
		n.kind, n.value, n.text = scalarNode, value, strconv.FormatBool(value)
		if spelling, ok := spellings[key]; ok {
			n.text = spelling
		}
	}
	return n
}

func joinKey(parent, name string) string {
	if parent == "" {
		return name
	}
	return parent + ":" + name
}

// get returns the child with this name in any letter case, or else a null.
func (n *node) get(name string) *node {
	for _, child := range n.children {
		if strings.EqualFold(child.name, name) {
			return child.node
		}
	}
	return &node{key: joinKey(n.key, name)}
}

// plain returns a new copy of the decoded JSON.
func (n *node) plain() any {
	switch n.kind {
	case groupNode:
		group := make(map[string]any, len(n.children))
		for _, child := range n.children {
			group[child.name] = child.plain()
		}
		return group
	case listNode:
		list := make([]any, len(n.children))
		for i, child := range n.children {
			list[i] = child.plain()
		}
		return list
	default:
		return n.value
	}
}

// eachLeaf visits the nodes without children. The server lists an empty list or group as a key too.
func (n *node) eachLeaf(visit func(*node)) {
	if len(n.children) == 0 && n.key != "" {
		visit(n)
	}
	for _, child := range n.children {
		child.eachLeaf(visit)
	}
}
