package concord

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"
)

func TestCacheFileIsReadWholeOrNotAtAll(t *testing.T) {
	random := rand.New(rand.NewPCG(3, 3))
	file := &cacheFile{path: filepath.Join(t.TempDir(), "new", "shop.json"), view: "shop/prod/@"}
	for i := range 50 {
		want := &snapshot{fmt.Sprint("v", i), random.Int64(), random.Int64(), randomGroup(random, 3), nil}
		equal(t, file.save(want), nil)
		got, err := file.load()
		equal(t, err, nil)
		equal(t, got, want)
		if _, err := (&cacheFile{path: file.path, view: "shop/dev/@"}).load(); err == nil {
			t.Fatal("read the file of another view")
		}

		text, err := os.ReadFile(file.path)
		equal(t, err, nil)
		for _, damaged := range []string{string(text[:random.IntN(len(text))]), string(text) + "}", "null"} {
			equal(t, os.WriteFile(file.path, []byte(damaged), 0o600), nil)
			if _, err := file.load(); err == nil {
				t.Fatalf("read %q", damaged)
			}
		}
	}
	entries, err := os.ReadDir(filepath.Dir(file.path))
	equal(t, err, nil)
	equal(t, len(entries), 1)
}
