package concord

import (
	"encoding"
	"encoding/base64"
	"io/fs"
	"math"
	"net"
	"net/mail"
	"net/url"
	"reflect"
	"strconv"
	"strings"
	"time"
)

// textParser makes a value from the text of a setting. Formats such as .properties have nothing but texts.
type textParser struct {
	expected string // ends the sentence "KEY must be …"
	parse    func(text string, target reflect.Value) error
}

// standardParsers are for the types of the standard library that have no UnmarshalText.
var standardParsers = map[reflect.Type]textParser{
	reflect.TypeFor[time.Duration]():    parserOf("a duration, such as 1m30s", parseDuration),
	reflect.TypeFor[fs.FileMode]():      parserOf("permissions, such as 0640", parseFileMode),
	reflect.TypeFor[net.HardwareAddr](): parserOf("a MAC address", net.ParseMAC),
	reflect.TypeFor[url.URL]():          parserOf("a URL", dereferenced(url.Parse)),
	reflect.TypeFor[mail.Address]():     parserOf("an email address", dereferenced(mail.ParseAddress)),
	reflect.TypeFor[net.IPNet]():        parserOf("a network, such as 10.0.0.0/8", dereferenced(parseNetwork)),
	reflect.TypeFor[*time.Location]():   parserOf("a time zone, such as Europe/Paris", time.LoadLocation),
}

func parserOf[T any](expected string, parse func(string) (T, error)) textParser {
	return textParser{expected, func(text string, target reflect.Value) error {
		value, err := parse(strings.TrimSpace(text))
		target.Set(reflect.ValueOf(value))
		return err
	}}
}

func dereferenced[T any](parse func(string) (*T, error)) func(string) (T, error) {
	return func(text string) (value T, err error) {
		pointer, err := parse(text)
		if err != nil {
			return value, err
		}
		return *pointer, nil
	}
}

// parseFileMode reads a number as Go does. Its nine bits are too few for most modes that lack the leading zero.
func parseFileMode(text string) (fs.FileMode, error) {
	mode, err := strconv.ParseUint(text, 0, 9)
	return fs.FileMode(mode), err
}

func parseNetwork(text string) (*net.IPNet, error) {
	_, network, err := net.ParseCIDR(text)
	return network, err
}

// parsesText reports whether bindText takes this type.
func parsesText(t reflect.Type) bool {
	_, ok := parserFor(t)
	return ok
}

func parserFor(t reflect.Type) (textParser, bool) {
	if parser, ok := standardParsers[t]; ok {
		return parser, true
	}
	if reflect.PointerTo(t).Implements(reflect.TypeFor[encoding.TextUnmarshaler]()) {
		return textParser{"a valid " + t.String(), unmarshalText}, true
	}
	switch kind := t.Kind(); {
	case parsesJSON(t): // Its own method must not be bypassed.
		return textParser{}, false
	case kind == reflect.String:
		return textParser{"a string", setString}, true
	case kind == reflect.Bool:
		return textParser{"true or false", setBool}, true
	case reflect.Int <= kind && kind <= reflect.Uintptr:
		return textParser{"an integer that fits into " + kind.String(), setInteger}, true
	case kind == reflect.Float32 || kind == reflect.Float64:
		return textParser{"a number", setFloat}, true
	default:
		return textParser{}, false
	}
}

func bindText(n *node, target reflect.Value) error {
	parser, _ := parserFor(target.Type())
	if n.kind != scalarNode {
		return mustBe(n, parser.expected)
	}
	if err := parser.parse(n.text, target); err != nil {
		return &bindError{n.key, "must be " + parser.expected, err}
	}
	return nil
}

func unmarshalText(text string, target reflect.Value) error {
	switch target.Kind() {
	case reflect.Map: // The method may add to it, so it must be neither nil nor a default that others share.
		target.Set(reflect.MakeMap(target.Type()))
	case reflect.Slice:
		target.SetZero()
	}
	return target.Addr().Interface().(encoding.TextUnmarshaler).UnmarshalText([]byte(text))
}

func setString(text string, target reflect.Value) error {
	target.SetString(text)
	return nil
}

func setBool(text string, target reflect.Value) error {
	word := strings.ToLower(strings.TrimSpace(text))
	if word != "true" && word != "false" {
		return strconv.ErrSyntax
	}
	target.SetBool(word == "true")
	return nil
}

func setInteger(text string, target reflect.Value) error {
	text = strings.TrimSpace(text)
	if whole, fraction, _ := strings.Cut(text, "."); strings.Trim(fraction, "0") == "" {
		text = whole
	}
	if target.CanUint() {
		number, err := strconv.ParseUint(text, 10, target.Type().Bits())
		target.SetUint(number)
		return err
	}
	number, err := strconv.ParseInt(text, 10, target.Type().Bits())
	target.SetInt(number)
	return err
}

func setFloat(text string, target reflect.Value) error {
	number, err := strconv.ParseFloat(strings.TrimSpace(text), target.Type().Bits())
	if math.IsNaN(number) || math.IsInf(number, 0) {
		return strconv.ErrRange
	}
	target.SetFloat(number)
	return err
}

func isBytes(t reflect.Type) bool {
	return t.Kind() == reflect.Slice && t.Elem() == reflect.TypeFor[byte]()
}

// bindBase64 reads bytes as encoding/json, .NET and Jackson do.
func bindBase64(n *node, target reflect.Value) error {
	content, err := base64.StdEncoding.DecodeString(n.text)
	if err != nil {
		return &bindError{n.key, "must be bytes in base64", err}
	}
	target.SetBytes(content)
	return nil
}
