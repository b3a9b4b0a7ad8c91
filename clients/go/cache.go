package concord

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
)

const cacheFormat = 1

type snapshot struct {
	Version  string         `json:"version"`
	Release  int64          `json:"release"`
	Revision int64          `json:"revision"`
	Settings map[string]any `json:"settings"`
	// The texts of booleans that are written otherwise, such as True, by their keys.
	Spellings map[string]string `json:"spellings,omitempty"`
}

func (s *snapshot) position() string { return fmt.Sprintf("%d-%s", s.Revision, s.Version) }

// cacheFile has the last known good settings. Only its owner can read it, because they include secrets.
type cacheFile struct {
	path, view string
	saved      string // the position of what was last written
}

type cacheContent struct {
	Format int    `json:"format"`
	View   string `json:"view"`
	snapshot
}

func (f *cacheFile) load() (*snapshot, error) {
	text, err := os.ReadFile(f.path)
	if err != nil {
		return nil, err
	}
	var content cacheContent
	if err := decode(text, &content); err != nil {
		return nil, err
	}
	if content.Format != cacheFormat || content.View != f.view {
		return nil, errors.New("it is of another view or format")
	}
	if content.Version == "" || content.Settings == nil {
		return nil, errors.New("it is incomplete")
	}
	return &content.snapshot, nil
}

func (f *cacheFile) save(s *snapshot) error {
	if f.saved == s.position() {
		return nil
	}
	text, err := json.Marshal(cacheContent{cacheFormat, f.view, *s})
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(f.path), 0o700); err != nil {
		return err
	}
	file, err := os.CreateTemp(filepath.Dir(f.path), filepath.Base(f.path)+".")
	if err != nil {
		return err
	}
	defer os.Remove(file.Name())
	_, err = file.Write(text)
	if err = errors.Join(err, file.Sync(), file.Close()); err != nil {
		return err
	}
	if err := os.Rename(file.Name(), f.path); err != nil {
		return err
	}
	f.saved = s.position()
	return nil
}
