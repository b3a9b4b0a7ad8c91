package concord

import (
	"cmp"
	"fmt"
	"net/mail"
	"slices"
	"strconv"
	"strings"
	"time"
)

// ruleReader reads the values in the rules of a flag, and keeps the first error.
type ruleReader struct{ err error }

func (r *ruleReader) fail(err error) { r.err = cmp.Or(r.err, err) }

// word returns one of the allowed words, of which the first is the default.
func (r *ruleReader) word(n *node, allowed ...string) string {
	word := cmp.Or(strings.ToLower(strings.TrimSpace(n.text)), allowed[0])
	if !slices.Contains(allowed, word) {
		r.fail(fmt.Errorf("%s must be %s", n.key, strings.Join(allowed, " or ")))
	}
	return word
}

func (r *ruleReader) number(n *node) float64 {
	number, err := strconv.ParseFloat(cmp.Or(strings.TrimSpace(n.text), "0"), 64)
	if err != nil {
		r.fail(fmt.Errorf("%s must be a number", n.key))
	}
	return number
}

func (r *ruleReader) percent(n *node) float64 {
	percent := r.number(n)
	if isValid := 0 <= percent && percent <= 100; !isValid {
		r.fail(fmt.Errorf("%s must be between 0 and 100", n.key))
	}
	return percent
}

var isoLayouts = []string{
	"2006-01-02T15:04:05Z07:00", "2006-01-02T15:04:05Z0700", "2006-01-02T15:04Z07:00",
	"2006-01-02T15:04:05", "2006-01-02T15:04", time.DateOnly,
}

// time reads ISO 8601 or RFC 1123. As in .NET, a time without an offset is local.
func (r *ruleReader) time(n *node) (_ time.Time, isSet bool) {
	text := strings.TrimSpace(n.text)
	if text == "" {
		return time.Time{}, false
	}
	for _, layout := range isoLayouts {
		if moment, err := time.ParseInLocation(layout, strings.Replace(text, " ", "T", 1), time.Local); err == nil {
			return moment, true
		}
	}
	moment, err := mail.ParseDate(text)
	if err != nil {
		r.fail(fmt.Errorf("%s must be a time in ISO 8601 or RFC 1123", n.key))
	}
	return moment, true
}

type textSet map[string]bool

func textsOf(list *node) textSet {
	texts := make(textSet, len(list.children))
	for _, item := range list.children {
		texts[item.text] = true
	}
	return texts
}

func (s textSet) hasAny(texts []string) bool {
	return slices.ContainsFunc(texts, func(text string) bool { return s[text] })
}
