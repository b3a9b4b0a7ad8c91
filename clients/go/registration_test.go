package concord

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"
	"unicode/utf16"
)

const (
	granted = `{"generation": 1, "ttlSeconds": 900}`
	expired = `{"code": "expired", "remedy": ""}`
)

var noDrain = WithDrainTime(0)

func register(t *testing.T, endpoint string, options ...RegisterOption) *Registration {
	registration, err := connect(t, endpoint).Register(ctx, "stock", Instance{URL: "http://a"}, options...)
	equal(t, err, nil)
	return registration
}

func TestARegistrationThatHasExpiredIsMadeAgain(t *testing.T) {
	m := newMember(t, `{"generation": 1, "ttlSeconds": 1}`, expired)
	registration, err := connect(t, m.url, WithHost("a")).Register(ctx, "stock", Instance{URL: "https://a"}, noDrain)
	equal(t, err, nil)
	m.await("POST /v1/services/stock/instances/a-443/renew?generation=1")
	m.await("PUT ")
	m.answers <- `{"generation": 2, "ttlSeconds": 1}`
	m.await("renew?generation=2")
	m.answers <- granted
	equal(t, registration.Close(), nil)
	m.await("DELETE /v1/services/stock/instances/a-443?generation=2")
}

func TestAnInstanceRegistersAllEndpointsInThePlaceOfItsClient(t *testing.T) {
	t.Setenv("CONCORD_REGION", "eu")
	m := newMember(t, granted)
	instance := Instance{URL: "http://a", Endpoints: []Endpoint{{"rpc", "grpc", "a", 82}}, State: StateStarting}

	_, err := connect(t, m.url, WithZone("eu-1")).Register(ctx, "stock", instance, noDrain)

	equal(t, err, nil)
	contains(t, <-m.requests, `{"endpoints":[{"scheme":"http","host":"a","port":80},`+
		`{"name":"rpc","scheme":"grpc","host":"a","port":82}],"zone":"eu-1","region":"eu","state":"starting",`)
}

func TestTheStateFollowsTheHealthCheckFromTheStart(t *testing.T) {
	m, checks := newMember(t, granted), 0
	register(t, m.url, noDrain, WithHealthInterval(time.Millisecond), WithHealthCheck(func(context.Context) error {
		if checks++; checks == 1 {
			return errors.New("no\ndatabase")
		}
		return nil
	}))

	contains(t, <-m.requests, `"state":"critical","reason":"no database"`)
	contains(t, <-m.requests, `/state? {"state":"passing","generation":1}`)
}

func TestAHealthCheckThatPanicsOrHangsIsCritical(t *testing.T) {
	check := healthCheck{timeout: time.Minute, call: func(context.Context) error { panic("boom") }}
	equal(t, check.run(ctx), status{StateCritical, "panic: boom"})

	var calls atomic.Int64
	release := make(chan error)
	check = healthCheck{timeout: time.Millisecond, call: func(context.Context) error {
		calls.Add(1)
		return <-release
	}}
	for range 3 {
		equal(t, check.run(ctx).state, StateCritical)
	}
	release <- nil
	equal(t, calls.Load(), 1)

	for calls.Load() == 1 { // The late success does not count.
		equal(t, check.run(ctx).state, StateCritical)
	}
	close(release)
	eventually(t, func() bool { return check.run(ctx).state == StatePassing })
}

func TestANoteIsCutToWhatTheServerTakes(t *testing.T) {
	for text, units := range map[string]int{strings.Repeat("é", 600): 512, "a" + strings.Repeat("😀", 600): 511} {
		equal(t, len(utf16.Encode([]rune(newStatus(StateCritical, text).note))), units)
	}
}

func TestAStateAndADrainSurviveANewRegistration(t *testing.T) {
	const brief = `{"generation": 1, "ttlSeconds": 3}`
	m := newMember(t, brief)
	registration := register(t, m.url, noDrain)
	m.await("PUT ")
	equal(t, registration.SetState("fine", "") != nil, true)

	equal(t, registration.SetState(StateWarning, "slow"), nil)
	m.answers <- expired
	m.answers <- brief
	contains(t, m.await(`"endpoints"`), `"state":"warning","reason":"slow"`)

	registration.beginDrain()
	equal(t, registration.SetState(StatePassing, ""), nil)
	m.answers <- expired
	m.answers <- granted
	contains(t, m.await(`"endpoints"`), `"state":"draining"`)
}

func TestCloseDrainsForTheDrainTimeBeforeItDeregisters(t *testing.T) {
	const drainTime = 100 * time.Millisecond
	m := newMember(t, granted)
	client := connect(t, m.url)
	_, err := client.Register(ctx, "stock", Instance{URL: "http://a"}, WithDrainTime(drainTime))
	equal(t, err, nil)
	<-m.requests
	start := time.Now()

	equal(t, client.Close(), nil)

	equal(t, time.Since(start) >= drainTime, true)
	contains(t, <-m.requests, `/state? {"state":"draining","generation":1}`)
	contains(t, <-m.requests, "DELETE ")
}

func TestCloseDoesNotRepeatADrain(t *testing.T) {
	m := newMember(t, granted)
	registration := register(t, m.url, WithDrainTime(time.Millisecond))
	equal(t, registration.Drain(ctx), nil)
	m.await("draining")
	registration.drainTime = time.Hour

	equal(t, registration.Close(), nil)

	contains(t, <-m.requests, "DELETE ")
}

func TestAnInstanceThatNobodyKnowsClosesWithoutADrain(t *testing.T) {
	equal(t, register(t, outage(t), WithDrainTime(time.Hour)).Close(), nil)
}

func TestADrainEndsWhileTheServersHang(t *testing.T) {
	hanging, recovery := make(chan struct{}, 100), make(chan struct{})
	defer close(recovery)
	endpoint := serve(t, func(w http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, "/state") {
			hanging <- struct{}{}
			<-recovery
		}
		fmt.Fprint(w, granted)
	})
	client := connect(t, endpoint, WithTimeout(time.Hour))
	registration, err := client.Register(ctx, "stock", Instance{URL: "http://a"}, noDrain)
	equal(t, err, nil)
	registration.announceTime = time.Millisecond
	equal(t, registration.SetState(StateWarning, ""), nil)
	<-hanging

	is(t, registration.Drain(ctx), ErrUnavailable)
}

func TestASupersededInstanceDoesNotTakeItsIDBack(t *testing.T) {
	m := newMember(t, `{"generation": 1, "ttlSeconds": 1}`, `{"code": "superseded", "remedy": ""}`, granted)
	register(t, m.url, noDrain)
	m.await("/renew")

	contains(t, <-m.requests, "/renew")
}

func TestAStateIsSentAgainAfterARequestThatMayHaveBeenApplied(t *testing.T) {
	var registration atomic.Pointer[Registration]
	var isPassing atomic.Bool
	registration.Store(register(t, serve(t, func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		isPassing.Store(strings.Contains(string(body), "passing"))
		if strings.Contains(string(body), "critical") {
			registration.Load().setStatus(status{state: StatePassing})
			w.WriteHeader(http.StatusGatewayTimeout)
		}
		fmt.Fprint(w, granted)
	}), noDrain))
	isPassing.Store(false)

	equal(t, registration.Load().SetState(StateCritical, ""), nil)

	eventually(t, isPassing.Load)
}

func TestAClientStaysOpenWhileItDrains(t *testing.T) {
	var client atomic.Pointer[Client]
	duringDrain := make(chan error, 100)
	client.Store(connect(t, serve(t, func(w http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, "/state") {
			duringDrain <- client.Load().checkOpen()
		}
		fmt.Fprint(w, granted)
	})))
	_, err := client.Load().Register(ctx, "stock", Instance{URL: "http://a"}, noDrain)
	equal(t, err, nil)

	equal(t, client.Load().Close(), nil)

	equal(t, <-duringDrain, nil)
}
