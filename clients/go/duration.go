package concord

import (
	"cmp"
	"errors"
	"math/big"
	"regexp"
	"strings"
	"time"
)

// Services in other languages may share the settings, so all clients read the same three forms.
var (
	durationPart  = regexp.MustCompile(`(\d+\.?\d*|\.\d+)(ns|us|µs|μs|ms|s|m|h|d)`)
	unitsDuration = regexp.MustCompile(`^(?:` + durationPart.String() + `)+$`)

	// These capture days, hours, minutes and seconds.
	isoDuration   = regexp.MustCompile(`^(?i)P(?:(\d+)D)?(?:T(?:(\d+)H)?(?:(\d+)M)?(?:(\d+(?:\.\d+)?)S)?)?$`)
	clockDuration = regexp.MustCompile(`^(?:(\d+)\.)?([01]?\d|2[0-3]):([0-5]\d):([0-5]\d(?:\.\d+)?)$`)
)

var durationUnits = map[string]time.Duration{
	"ns": time.Nanosecond, "us": time.Microsecond, "µs": time.Microsecond, "μs": time.Microsecond,
	"ms": time.Millisecond, "s": time.Second, "m": time.Minute, "h": time.Hour, "d": 24 * time.Hour,
}

var errNoDuration = errors.New("not a duration")

func parseDuration(text string) (time.Duration, error) {
	text, isNegative := strings.CutPrefix(text, "-")
	if !isNegative {
		text = strings.TrimPrefix(text, "+")
	}
	if text = withUnits(text); !unitsDuration.MatchString(text) {
		return 0, errNoDuration
	}
	sum := new(big.Rat) // A float64 would round nanoseconds, and an int64 would overflow unnoticed.
	for _, part := range durationPart.FindAllStringSubmatch(text, -1) {
		count, ok := new(big.Rat).SetString(part[1])
		if !ok {
			return 0, errNoDuration
		}
		sum.Add(sum, count.Mul(count, big.NewRat(int64(durationUnits[part[2]]), 1)))
	}
	if isNegative {
		sum.Neg(sum)
	}
	nanoseconds := new(big.Int).Quo(sum.Num(), sum.Denom())
	if !nanoseconds.IsInt64() {
		return 0, errNoDuration
	}
	return time.Duration(nanoseconds.Int64()), nil
}

// withUnits rewrites PT1M30S and 00:01:30 in the form 1m30s. Other texts stay as they are.
func withUnits(text string) string {
	if text == "0" {
		return "0s"
	}
	parts := clockDuration.FindStringSubmatch(text)
	if parts == nil && strings.TrimRight(text, "PTpt") == text { // P and T each need a part after them.
		parts = isoDuration.FindStringSubmatch(text)
	}
	if parts == nil {
		return text
	}
	text = ""
	for i, unit := range []string{"d", "h", "m", "s"} {
		text += cmp.Or(parts[i+1], "0") + unit
	}
	return text
}
