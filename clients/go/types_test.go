package concord

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"net"
	"net/mail"
	"net/url"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

type standard struct {
	URL     *url.URL
	Mode    fs.FileMode
	Zone    *time.Location
	Network net.IPNet
	IP      net.IP
	MAC     net.HardwareAddr
	Sender  mail.Address
	Pattern *regexp.Regexp
	Since   time.Time
	Level   slog.Level
	Key     []byte
	Raw     json.RawMessage
	Corner  [2]int
	Climate climate
}

type climate string

func (c *climate) UnmarshalJSON(text []byte) error {
	if string(text) != `"frozen"` {
		return errors.New("unknown climate " + string(text))
	}
	*c = "FROZEN"
	return nil
}

func TestStandardTypesAndOwnUnmarshallersBind(t *testing.T) {
	got, err := bound[standard](t, `{"url": "https://a/b", "mode": "0640", "zone": "UTC", "network": "10.0.0.0/8",
		"ip": "::1", "mac": "00:00:5e:00:53:01", "sender": "A <a@example.org>", "pattern": "a+", "level": "warn",
		"since": "2020-01-02T03:04:05Z", "key": "aGk=", "raw": {"a": [1.50]}, "corner": [1, 2], "climate": "frozen"}`)
	equal(t, err, nil)
	equal(t, fmt.Sprintln(got.URL, got.Mode, got.Zone, &got.Network, got.IP, got.MAC, got.Sender.Address, got.Pattern),
		"https://a/b -rw-r----- UTC 10.0.0.0/8 ::1 00:00:5e:00:53:01 a@example.org a+\n")
	equal(t, fmt.Sprintln(got.Since.Unix(), got.Level, string(got.Key), string(got.Raw), got.Corner, got.Climate),
		`1577934245 WARN hi {"a":[1.50]} [1 2] FROZEN`+"\n")
}

func TestTheseTypesRejectWrongValuesWithoutQuotingThem(t *testing.T) {
	for _, key := range strings.Fields("url mode zone network ip mac sender pattern since level key corner climate") {
		for _, value := range []string{`"(hunter2%:"`, `{"hunter2": 1}`} {
			_, err := bound[standard](t, fmt.Sprintf(`{%q: %s}`, key, value))
			text := fmt.Sprint(err)
			if !strings.HasPrefix(text, key+": must be ") || strings.Contains(text, "hunter2") {
				t.Errorf("%s = %s: %v", key, value, err)
			}
		}
	}
	_, err := bound[standard](t, `{"mode": 640}`)
	equal(t, fmt.Sprint(err), "mode: must be permissions, such as 0640")
	_, err = bound[standard](t, `{"corner": [1]}`)
	equal(t, fmt.Sprint(err), "corner: must be a list of length 2")
}

func TestWhatCannotBeBoundIsAnErrorAtTheStart(t *testing.T) {
	for part, err := range map[string]error{
		"settings.Hook, which is a func()":    checkBindable[struct{ Hook func() }](),
		"settings.Out, which is a io.Writer":  checkBindable[*struct{ Out []io.Writer }](),
		"settings.N, which is a atomic.Int64": checkBindable[struct{ N atomic.Int64 }](),
		"settings, which is a map[":           checkBindable[map[shop]int](),
		"settings.common, because it is not":  checkBindable[struct{ *common }](),
		"settings.port, because it is not": checkBindable[struct {
			port int `concord:"port"`
		}](),
		`unknown option "requird"`: checkBindable[struct {
			Port int `concord:",requird"`
		}](),
	} {
		is(t, err, ErrRejected)
		contains(t, err.Error(), part)
	}
	equal(t, checkBindable[struct {
		sync.Mutex
		Hook func() `concord:"-"`
		done chan int
	}](), nil)

	client := connect(t, outage(t))
	_, err := Subscribe[chan int](ctx, client, "shop/prod")
	is(t, err, ErrRejected)
	_, err = Get[chan int](ctx, client, "shop/prod")
	is(t, err, ErrRejected)
}
