package concord

import (
	"errors"
	"fmt"
	"testing"
)

type shelf struct{ Slots, Width int }

func (s *shelf) SetDefaults() { s.Slots, s.Width = 12, 1 }

func (s *shelf) Validate() error {
	if s.Slots < 1 {
		return errors.New("slots: must be positive")
	}
	return nil
}

type depot struct {
	// Both have Validate, so neither is promoted.
	shelf
	shop
	Top, Bottom     shelf
	Spare, Optional *shelf
	List            []shelf
	Pair            [1]shelf
	Named           map[string]*shelf
}

func (d *depot) SetDefaults() { d.Top.Slots = 50 }

func TestDefaultsApplyAtEveryDepthAndOuterOnesWin(t *testing.T) {
	got, err := bound[depot](t, `{"top": {"width": 2}, "spare": {}, "list": [{}, {"slots": 3}], "named": {"a": {}}}`)
	equal(t, err, nil)
	usual := shelf{12, 1}
	equal(t, got, depot{
		shelf: usual, Top: shelf{50, 2}, Bottom: usual, Spare: &usual, Pair: [1]shelf{usual},
		List: []shelf{usual, {3, 1}}, Named: map[string]*shelf{"a": &usual},
	})
}

func TestValidateRunsAtEveryDepth(t *testing.T) {
	for text, key := range map[string]string{
		`{"slots": 0}`:                   "",
		`{"top": {"slots": 0}}`:          "Top: ",
		`{"spare": {"slots": 0}}`:        "Spare: ",
		`{"list": [{}, {"slots": 0}]}`:   "List:1: ",
		`{"pair": [{"slots": 0}]}`:       "Pair:0: ",
		`{"named": {"a": {"slots": 0}}}`: "Named:a: ",
	} {
		_, err := bound[depot](t, text)
		equal(t, fmt.Sprint(err), key+"slots: must be positive")
	}
	_, err := bound[depot](t, `{"size": 13}`)
	is(t, err, errUnlucky)
}

var sharedShelf = &shelf{Slots: 0}

type sharing struct {
	Shelf *shelf
	Self  *sharing
}

func (s *sharing) SetDefaults() { s.Shelf, s.Self = sharedShelf, s }

func TestADefaultIsValidatedButNeverChanged(t *testing.T) {
	_, err := bound[sharing](t, `{}`)
	equal(t, fmt.Sprint(err), "Shelf: slots: must be positive")

	got, err := bound[sharing](t, `{"shelf": {"slots": 5}}`)
	equal(t, err, nil)
	equal(t, [2]int{got.Shelf.Slots, sharedShelf.Slots}, [2]int{5, 0})
}
