package concord

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
)

type database struct {
	ReadPool struct{ MaxOpenConns int }
	Conns    int `concord:"read-pool.max-open-conns"`
}

func TestAFieldGetsItsKeyInAnySpelling(t *testing.T) {
	random := rand.New(rand.NewPCG(4, 4))
	spell := func(words ...string) string {
		for i, word := range words {
			words[i] = []string{word, strings.ToUpper(word), strings.ToUpper(word[:1]) + word[1:]}[random.IntN(3)]
		}
		return strings.Join(words, []string{"", "-", "_"}[random.IntN(3)])
	}
	for i := range 500 {
		format := []string{`{"%s": {"%s": %d}}`, `{"%s.%s": %d}`, `{"%s:%s": %d}`}[random.IntN(3)]
		got, err := bound[database](t, fmt.Sprintf(format, spell("read", "pool"), spell("max", "open", "conns"), i))
		equal(t, err, nil)
		equal(t, [2]int{got.ReadPool.MaxOpenConns, got.Conns}, [2]int{i, i})
	}
}

func TestTwoKeysForOneFieldAreRejected(t *testing.T) {
	for text, keys := range map[string][2]string{
		`{"readPool": {"max-open-conns": 1, "MaxOpenConns": 1}}`: {"readPool:MaxOpenConns", "readPool:max-open-conns"},
		`{"readPool": {"maxOpenConns": 1}, "read_pool.maxOpenConns": 2}`: {
			"readPool:maxOpenConns", "read_pool.maxOpenConns",
		},
	} {
		_, err := bound[database](t, text)
		equal(t, fmt.Sprint(err), keys[0]+": sets the same field as "+keys[1]+"; remove one of them")
	}
	_, err := bound[struct{ Ports map[int]bool }](t, `{"ports": {"1": true, "01": false}}`)
	contains(t, fmt.Sprint(err), "sets the same field")
}

func TestAValueAndAGroupWithOneNameFillTwoFields(t *testing.T) {
	type settings struct {
		Log  string
		File string `concord:"log.file"`
	}
	got, err := bound[settings](t, `{"log": "info", "log.file": "a.txt"}`)
	equal(t, err, nil)
	equal(t, got, settings{"info", "a.txt"})
}

func TestTheKeysOfAMapStayAsTheyAreWritten(t *testing.T) {
	type settings struct {
		Level map[string]string
		Shops map[string]shop
	}
	got, err := bound[settings](t, `{"level": {"Root_1": "a", "org": {"example": "b"}}, "level.x.y": "c",
		"shops": {"example.org": {"size": 1}}}`)
	equal(t, err, nil)
	equal(t, got.Level, map[string]string{"Root_1": "a", "org.example": "b", "x.y": "c"})
	equal(t, got.Shops, map[string]shop{"example.org": {1}})
}

func TestIndexesMakeAListUnlessTheyLeaveAGap(t *testing.T) {
	type settings struct{ Shops []shop }
	got, err := bound[settings](t, `{"shops": {"1": {"size": 2}}, "shops.0.size": 1}`)
	equal(t, err, nil)
	equal(t, got.Shops, []shop{{1}, {2}})

	_, err = bound[settings](t, `{"shops.0.size": 1, "shops.2.size": 2}`)
	equal(t, fmt.Sprint(err), "shops: must be a list")
}

func TestTheTagsOfOtherLibrariesNameKeys(t *testing.T) {
	type settings struct {
		A, B int  `yaml:"first,omitempty"`
		C    int  `mapstructure:"third"`
		Shop shop `mapstructure:",squash"`
	}
	got, err := bound[settings](t, `{"first": 1, "c": 3, "size": 4}`)
	equal(t, err, nil)
	equal(t, got, settings{1, 1, 3, shop{4}})
}
