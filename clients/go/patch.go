package concord

import (
	"errors"
	"maps"
)

// change replaces one value of the settings.
type change struct {
	Path  []string
	Value any
}

// patchBase has the settings that a server has sent last, even if they were rejected.
type patchBase struct {
	version  string
	settings map[string]any
}

// complete gives settings to an answer that has a patch. After an error, the next poll asks for no patch.
func (b *patchBase) complete(a *answer) (err error) {
	if a.Patch != nil {
		a.Settings = b.settings
		*b = patchBase{}
		for _, one := range a.Patch {
			if a.Settings, err = replaced(a.Settings, one.Path, one.Value); err != nil {
				return err
			}
		}
	}
	if a.Settings != nil {
		*b = patchBase{a.Version, a.Settings}
	}
	return nil
}

// replaced leaves the group as it is, because earlier snapshots share it.
func replaced(group map[string]any, path []string, value any) (_ map[string]any, err error) {
	if group == nil || len(path) == 0 {
		return nil, errors.New("concord: the patch does not fit the settings")
	}
	if len(path) > 1 {
		inner, _ := group[path[0]].(map[string]any)
		if value, err = replaced(inner, path[1:], value); err != nil {
			return nil, err
		}
	}
	group = maps.Clone(group)
	group[path[0]] = value
	return group, nil
}
