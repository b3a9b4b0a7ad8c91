package concord

import (
	"errors"
	"fmt"
)

// snapshot has the settings of one release.
type snapshot struct {
	Version  string         `json:"version"`
	Release  int64          `json:"release"`
	Revision int64          `json:"revision"`
	Settings map[string]any `json:"settings"`
	// The texts of booleans that are written otherwise, such as True, by their keys.
	Spellings map[string]string `json:"spellings,omitempty"`
	Secrets   []string          `json:"secrets"` // their keys; nil if the server or the file does not tell
}

func (s *snapshot) tree() *node          { return newNode("", s.Settings, s.Spellings) }
func (s *snapshot) isComplete() bool     { return s.Version != "" && s.Settings != nil }
func (s *snapshot) mayHaveSecrets() bool { return s.Secrets == nil || len(s.Secrets) > 0 }

// position has no version if the secrets are unknown. The server then sends the settings again, and names them.
func (s *snapshot) position() string {
	if s.Secrets == nil {
		return fmt.Sprint(s.Revision)
	}
	return fmt.Sprintf("%d-%s", s.Revision, s.Version)
}

// savedSettings is the content of a last known good file. The clients of all languages share its format.
type savedSettings struct {
	cacheHeader
	snapshot
}

// answer is the answer to a poll. It has no settings if they have not changed.
type answer struct {
	snapshot
	ID       string
	Staged   bool
	Retry    int64
	Problems []string
	Question *question
	Patch    []change
}

// UnmarshalJSON fails for JSON that is no answer, so that the next endpoint is tried.
func (a *answer) UnmarshalJSON(text []byte) error {
	type plain answer
	*a = answer{}
	if err := decode(text, (*plain)(a)); err != nil {
		return err
	}
	if a.ID == "" {
		return errors.New("the answer has no id")
	}
	return nil
}
