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
}

func (s *snapshot) position() string { return fmt.Sprintf("%d-%s", s.Revision, s.Version) }
func (s *snapshot) tree() *node      { return newNode("", s.Settings, s.Spellings) }
func (s *snapshot) isComplete() bool { return s.Version != "" && s.Settings != nil }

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
	Secrets  []string
	Question *question
}

// mayHaveSecrets is also true for a server that does not say which keys are secret.
func (a *answer) mayHaveSecrets() bool { return a.Secrets == nil || len(a.Secrets) > 0 }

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
