// Package checkout_test tests the client with files of the repository that are outside its module.
package checkout_test

import (
	"encoding/json"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"concord"
)

const root = "../../../.."

func read(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(root, path))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestDurationsAreThoseOfAllClients(t *testing.T) {
	var table struct {
		Valid   map[string]int64
		Invalid []string
	}
	if err := json.Unmarshal([]byte(read(t, "clients/scenarios/durations.json")), &table); err != nil {
		t.Fatal(err)
	}
	type settings struct{ Wait time.Duration }
	for text, milliseconds := range table.Valid {
		fake, err := concord.NewFakeSubscription[settings](map[string]any{"wait": text})
		if err != nil || fake.Value().Wait != time.Duration(milliseconds)*time.Millisecond {
			t.Errorf("%q is not %d ms: %v", text, milliseconds, err)
		}
	}
	for _, text := range table.Invalid {
		_, err := concord.NewFakeSubscription[settings](map[string]any{"wait": text})
		if !errors.Is(err, concord.ErrRejected) {
			t.Errorf("%q is not rejected", text)
		}
	}
}

// The examples are compiled and run, so a block that is a part of one works.
func TestTheCodeOfTheManualIsInTheExamples(t *testing.T) {
	words := func(text string) string { return strings.Join(strings.Fields(text), " ") }
	examples := words(read(t, "clients/go/example_test.go"))
	manual := read(t, "docs/connect/go.md") + read(t, "docs/reference/go.md")
	blocks := regexp.MustCompile("(?s)```go\n(.*?)```").FindAllStringSubmatch(manual, -1)
	if len(blocks) == 0 {
		t.Fatal("the manual has no code")
	}
	for _, block := range blocks {
		if !strings.Contains(examples, words(block[1])) {
			t.Errorf("example_test.go lacks:\n%s", block[1])
		}
	}
}

func TestGoGetFindsTheTagOfARelease(t *testing.T) {
	const url, module = "https://github.com/example/concord", "github.com/example/concord/clients/go"
	const script = `
		git init -q repository && cd repository
		mkdir clients && cp -r "$CHECKOUT/clients/go" clients
		git add . && git commit -qm Release && git tag v0.6.0
		"$CHECKOUT/eng/go-tag.sh" ` + url + ` v0.6.0
		git diff --quiet HEAD

		mkdir ../service && cd ../service
		go mod init service
		go get ` + module + `@v0.6.0
		echo 'package main; import "` + module + `"; func main() { println(concord.ErrClosed.Error()) }' > main.go
		go run .`
	checkout, err := filepath.Abs(root)
	if err != nil {
		t.Fatal(err)
	}
	command := exec.Command("bash", "-ec", script)
	command.Dir = t.TempDir()

	// Git takes the local repository for the URL, and may use no network.
	settings := "[url \"file://" + command.Dir + "/repository\"]\ninsteadOf = " + url +
		"\n[user]\nname = test\nemail = test@example.org\n"
	if err := os.WriteFile(filepath.Join(command.Dir, "gitconfig"), []byte(settings), 0o600); err != nil {
		t.Fatal(err)
	}
	command.Env = append(os.Environ(), "CHECKOUT="+checkout, "GIT_CONFIG_GLOBAL="+command.Dir+"/gitconfig",
		"GIT_ALLOW_PROTOCOL=file", "GOPROXY=direct", "GOSUMDB=off", "GOWORK=off", "GOTOOLCHAIN=local",
		"GOMODCACHE="+command.Dir+"/modules", "GOFLAGS=-modcacherw")

	output, err := command.CombinedOutput()

	if err != nil || !strings.Contains(string(output), concord.ErrClosed.Error()) {
		t.Fatal(err, string(output))
	}
}
