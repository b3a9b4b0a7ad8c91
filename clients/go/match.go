package concord

import "strings"

const keySeparators = ".:"

var withoutWordSeparators = strings.NewReplacer("-", "", "_", "")

// canonical is the same for max-pool-size, max_pool_size and MaxPoolSize.
func canonical(name string) string { return strings.ToLower(withoutWordSeparators.Replace(name)) }

// find returns the nodes at a path such as pool.size, in all spellings. A dotted name counts as nested names.
func (n *node) find(path string) []*node {
	name, rest, isNested := cutKey(path)
	name = canonical(name)
	var found []*node
	for _, child := range n.children {
		first, others, isDotted := cutKey(child.name)
		if canonical(first) != name {
			continue
		}
		match := child.node
		if isDotted {
			key := strings.TrimSuffix(child.key, child.name[len(first):])
			match = &node{kind: groupNode, key: key, children: []entry{{others, child.node}}}
		}
		if isNested {
			found = append(found, match.find(rest)...)
		} else {
			found = append(found, match)
		}
	}
	return found
}

func cutKey(key string) (first, rest string, found bool) {
	if i := strings.IndexAny(key, keySeparators); i >= 0 {
		return key[:i], key[i+1:], true
	}
	return key, "", false
}

// merge returns the one node that the matches of a field amount to. Groups are joined. A field that takes a single
// value ignores groups beside that value, because log=info and log.file=a.txt may belong to two fields.
func merge(matches []*node, takesSingle bool) (*node, error) {
	var single *node
	joined := &node{kind: groupNode, key: matches[0].key}
	for _, match := range matches {
		switch {
		case match.kind == groupNode:
			joined.children = append(joined.children, match.children...)
		case single != nil:
			return nil, conflict(single, match)
		default:
			single = match
		}
	}
	switch {
	case single == nil:
		return joined, nil
	case takesSingle || len(joined.children) == 0:
		return single, nil
	default:
		return nil, conflict(single, joined.children[0].node)
	}
}

func conflict(a, b *node) error {
	return &bindError{key: a.key, problem: "sets the same field as " + b.key + "; remove one of them"}
}
