package concord

import (
	"bytes"
	"fmt"
	"io/fs"
	"log/slog"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
)

func filesIn(t *testing.T, dir string) []string {
	files, err := filepath.Glob(filepath.Join(dir, "*"))
	equal(t, err, nil)
	return files
}

// subscribeOnce starts a service, and returns its first settings.
func subscribeOnce(t *testing.T, endpoint string, options ...Option) (shop, error) {
	client := connect(t, endpoint, options...)
	defer client.Close()
	settings, err := Subscribe[shop](ctx, client, "shop/prod")
	if err != nil {
		return shop{}, err
	}
	return settings.Value(), nil
}

func TestCacheFileIsReadWholeOrNotAtAll(t *testing.T) {
	random := rand.New(rand.NewPCG(3, 3))
	c := &cache{dir: filepath.Join(t.TempDir(), "new"), log: slog.Default}
	file := c.file("shop", "shop/prod/@")
	for i := range 50 {
		want := snapshot{fmt.Sprint("v", i), random.Int64(), random.Int64(), randomGroup(random, 3), nil, []string{}}
		file.save(&savedSettings{file.header, want})
		var got snapshot
		equal(t, file.load(&got), true)
		equal(t, got, want)
		equal(t, c.fileAt(file.path, "shop/dev/@").load(&snapshot{}), false)

		text, err := os.ReadFile(file.path)
		equal(t, err, nil)
		for _, damaged := range []string{string(text[:random.IntN(len(text))]), string(text) + "}", "null"} {
			equal(t, os.WriteFile(file.path, []byte(damaged), 0o600), nil)
			equal(t, file.load(&snapshot{}), false)
		}
	}
	equal(t, filesIn(t, c.dir), []string{file.path})
}

func TestSettingsAreSavedPrivatelyByDefaultForEachCluster(t *testing.T) {
	home := t.TempDir()
	t.Setenv("HOME", home)
	t.Setenv("XDG_DATA_HOME", "")
	t.Setenv("CONCORD_CACHE_DIR", "")
	down := outage(t)
	var once sync.Once
	up := serve(t, func(w http.ResponseWriter, _ *http.Request) { once.Do(func() { fmt.Fprint(w, release(4)) }) })
	_, err := subscribeOnce(t, up, WithEndpoints(up, down))
	equal(t, err, nil)

	files := filesIn(t, filepath.Join(home, ".local/share/concord/clients/*"))
	equal(t, len(files), 1)
	contains(t, files[0], "/shop-prod-")
	for path, mode := range map[string]fs.FileMode{files[0]: 0o600, filepath.Dir(files[0]): 0o700} {
		info, err := os.Stat(path)
		equal(t, err, nil)
		equal(t, info.Mode().Perm(), mode)
	}

	got, err := subscribeOnce(t, up, WithEndpoints(down, up))
	equal(t, err, nil)
	equal(t, got, shop{4})
	_, err = subscribeOnce(t, down)
	is(t, err, ErrUnavailable)
}

func TestSecretsAreSavedOnlyOnRequest(t *testing.T) {
	for name, secrets := range map[string]string{"named": `"secrets": ["size"], `, "unknown": ""} {
		t.Run(name, func(t *testing.T) {
			var log bytes.Buffer
			dir, answer := t.TempDir(), strings.Replace(release(2), `"secrets": [], `, secrets, 1)
			_, err := subscribeOnce(t, newMember(t, answer).url, WithCacheDir(dir), WithCacheSecrets(true))
			equal(t, err, nil)
			equal(t, len(filesIn(t, dir)), 1)

			m := newMember(t, answer, `{"id": "3-v2", "version": "v2", "release": 3}`)
			settings, err := Subscribe[shop](ctx, connect(t, m.url, WithCacheDir(dir), logTo(&log)), "shop/prod")
			equal(t, err, nil)
			m.await("from=3-v2")
			equal(t, settings.Close(), nil)

			equal(t, filesIn(t, dir), nil)
			equal(t, strings.Count(log.String(), "CONCORD_CACHE_SECRETS"), 1)
		})
	}
}

func TestAServiceRunsWithOneWarningIfNothingCanBeSaved(t *testing.T) {
	t.Setenv("HOME", "")
	t.Setenv("XDG_DATA_HOME", "")
	t.Setenv("CONCORD_CACHE_DIR", "")
	for _, dir := range []string{"", filepath.Join(os.Args[0], "below-a-file")} {
		var log bytes.Buffer
		m := newMember(t, release(1), release(2))
		settings, err := Subscribe[shop](ctx, connect(t, m.url, WithCacheDir(dir), logTo(&log)), "shop/prod")
		equal(t, err, nil)
		m.await("from=2-v2")
		equal(t, settings.Close(), nil)

		equal(t, strings.Count(log.String(), "level=WARN"), 1)
	}
}

func TestAFileWithSecretsIsDeletedAlsoAfterAStartFromIt(t *testing.T) {
	const unchanged = `{"id": "3-v2", "version": "v2", "release": 2}`
	named := strings.Replace(release(2), `"secrets": []`, `"secrets": ["size"]`, 1)
	for _, test := range []struct{ saved, from, answer string }{
		{named, "from=0-v2&", unchanged},
		{strings.Replace(release(2), `"secrets": [], `, "", 1), "from=0&", named},
	} {
		dir := t.TempDir()
		_, err := subscribeOnce(t, newMember(t, test.saved).url, WithCacheDir(dir), WithCacheSecrets(true))
		equal(t, err, nil)

		m := newMember(t, "<html>", "<html>", test.answer, `{"id": "4-v2", "version": "v2", "release": 2}`)
		_, err = Subscribe[shop](ctx, connect(t, m.url, WithCacheDir(dir)), "shop/prod")
		equal(t, err, nil)

		contains(t, m.await("wait=10"), test.from)
		m.await("from=4-v2")
		equal(t, filesIn(t, dir), nil)
	}
}
