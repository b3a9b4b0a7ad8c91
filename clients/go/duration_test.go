package concord

import (
	"fmt"
	"math"
	"math/rand/v2"
	"testing"
	"time"
)

func TestAllFormsOfADurationAgree(t *testing.T) {
	random := rand.New(rand.NewPCG(5, 5))
	for range 500 {
		d, h, m, s, ms := random.IntN(9999), random.IntN(24), random.IntN(60), random.IntN(60), random.IntN(1000)
		want := time.Duration((((d*24+h)*60+m)*60+s)*1000+ms) * time.Millisecond
		for _, format := range []string{"%dd%dh%dm%ds%dms", "P%dDT%dH%dM%d.%03dS", "%d.%02d:%02d:%02d.%03d"} {
			for sign, want := range map[string]time.Duration{"": want, "-": -want} {
				got, err := parseDuration(sign + fmt.Sprintf(format, d, h, m, s, ms))
				equal(t, err, nil)
				equal(t, got, want)
			}
		}
	}
}

func TestDurationsWithoutDaysAreThoseOfGo(t *testing.T) {
	random := rand.New(rand.NewPCG(6, 6))
	tokens := []string{"0", "1", "25", "010", ".5", ".", "-", "+", "ns", "µs", "ms", "s", "m", "h", " ", "e", "9999999"}
	texts := []string{time.Duration(math.MaxInt64).String(), time.Duration(math.MinInt64).String()}
	for range 20000 {
		text := ""
		for range random.IntN(6) {
			text += tokens[random.IntN(len(tokens))]
		}
		texts = append(texts, text)
	}
	for _, text := range texts {
		got, err := parseDuration(text)
		want, wantErr := time.ParseDuration(text)
		if (got-want).Abs() > 1 || (err == nil) != (wantErr == nil) { // Go rounds fractions with floats.
			t.Fatalf("%q: got %v, %v; want %v, %v", text, got, err, want, wantErr)
		}
	}
}
