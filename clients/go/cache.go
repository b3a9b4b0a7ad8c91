package concord

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
)

const cacheFormat = 1

// cache is the directory with the last known good files. Several processes may share it.
type cache struct {
	dir          string // empty if there is none
	problem      error  // why there is none, unless it is switched off
	savesSecrets bool
	log          logger
	warning      sync.Once
}

func newCache(c config, endpoints []string, log logger) *cache {
	result := &cache{savesSecrets: c.cacheSecrets, log: log}
	switch dir := cmp.Or(c.cacheDir, os.Getenv("CONCORD_CACHE_DIR")); dir {
	case "off":
	case "":
		result.dir, result.problem = defaultCacheDir(endpoints)
	default:
		result.dir, result.problem = filepath.Abs(dir)
	}
	return result
}

// defaultCacheDir differs for each cluster, so that a service never starts with the settings of another one.
func defaultCacheDir(endpoints []string) (string, error) {
	data := os.Getenv("XDG_DATA_HOME")
	if !filepath.IsAbs(data) {
		home, err := os.UserHomeDir()
		if err != nil {
			return "", err
		}
		data = filepath.Join(home, ".local", "share")
	}
	endpoints = slices.Clone(endpoints)
	slices.Sort(endpoints)
	return filepath.Join(data, "concord", "clients", shortHash(strings.Join(endpoints, ","))), nil
}

func shortHash(text string) string {
	sum := sha256.Sum256([]byte(text))
	return fmt.Sprintf("%x", sum[:8])
}

var unsafeInFileNames = regexp.MustCompile(`[^A-Za-z0-9]+`)

// file returns the file for a view, which is what a subscription or a discovery asks for. The name is for people.
func (c *cache) file(name, view string) *cacheFile {
	if c.problem != nil {
		c.warn(c.problem)
	}
	if c.dir == "" {
		return &cacheFile{}
	}
	name = fmt.Sprintf("%.60s-%s.json", unsafeInFileNames.ReplaceAllString(name, "-"), shortHash(view))
	return c.fileAt(filepath.Join(c.dir, name), view)
}

func (c *cache) fileAt(path, view string) *cacheFile {
	return &cacheFile{cache: c, path: path, header: cacheHeader{cacheFormat, view}}
}

// warn logs only once, because a directory that is read-only fails for each file and each change.
func (c *cache) warn(err error) {
	c.warning.Do(func() {
		c.log().Warn("concord: cannot save last known good files, so a start during an outage may fail; "+
			"set CONCORD_CACHE_DIR to a writable directory, or to off", "error", err)
	})
}

// cacheFile is one JSON file, which only its owner can read. The zero value has nothing and keeps nothing.
// A service can run without the file, so failures are only logged.
type cacheFile struct {
	cache  *cache
	path   string
	header cacheHeader
	saved  []byte
}

// cacheHeader is a part of each file.
type cacheHeader struct {
	Format int    `json:"format"`
	View   string `json:"view"`
}

type cacheContent interface{ isComplete() bool }

// load reports whether it has filled content.
func (f *cacheFile) load(content cacheContent) bool {
	if f.path == "" {
		return false
	}
	text, err := os.ReadFile(f.path)
	if err != nil {
		if !errors.Is(err, fs.ErrNotExist) {
			f.cache.warn(err)
		}
		return false
	}
	var header cacheHeader
	if decode(text, &header) != nil || header != f.header || decode(text, content) != nil || !content.isComplete() {
		f.cache.log().Warn("concord: ignoring a last known good file that is damaged, or of another view or format",
			"path", f.path)
		return false
	}
	return true
}

// save takes content that embeds the header.
func (f *cacheFile) save(content cacheContent) {
	if f.path == "" {
		return
	}
	text, err := json.Marshal(content)
	if err == nil && !bytes.Equal(text, f.saved) {
		err = writeAtomically(f.path, text)
	}
	if err != nil {
		f.cache.warn(err)
		return
	}
	f.saved = text
}

func (f *cacheFile) remove() {
	f.saved = nil
	if err := os.Remove(f.path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		f.cache.warn(err)
	}
}

func writeAtomically(path string, content []byte) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	file, err := os.CreateTemp(filepath.Dir(path), filepath.Base(path)+".")
	if err != nil {
		return err
	}
	defer os.Remove(file.Name())
	_, err = file.Write(content)
	if err = errors.Join(err, file.Sync(), file.Close()); err != nil {
		return err
	}
	return os.Rename(file.Name(), path)
}
