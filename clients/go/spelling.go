package concord

import (
	"strconv"
	"strings"
)

// spelledBool is a value such as True in a format without types. A string gets this text, and an any gets a bool.
type spelledBool string

func (b spelledBool) value() bool { return strings.EqualFold(strings.TrimSpace(string(b)), "true") }

// spelled returns the settings to bind.
func (s *snapshot) spelled() map[string]any { return spellGroup(s.Settings, "", s.Spellings) }

func spellGroup(group map[string]any, prefix string, spellings map[string]string) map[string]any {
	result := make(map[string]any, len(group))
	for name, child := range group {
		result[name] = spell(child, prefix+name, spellings)
	}
	return result
}

func spell(node any, key string, spellings map[string]string) any {
	switch node := node.(type) {
	case map[string]any:
		return spellGroup(node, key+":", spellings)
	case []any:
		list := make([]any, len(node))
		for i, child := range node {
			list[i] = spell(child, key+":"+strconv.Itoa(i), spellings)
		}
		return list
	case bool:
		if text, ok := spellings[key]; ok {
			return spelledBool(text)
		}
	}
	return node
}
