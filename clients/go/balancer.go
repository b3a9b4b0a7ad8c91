package concord

import (
	"errors"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strings"
)

const connectAttemptsMax = 3

// RoundTripper returns a transport that sends each request for http://SERVICE/… to a healthy instance, at random by
// weight. If it cannot connect, it tries up to two others. https://SERVICE/… uses only endpoints with https.
//
// All requests go through next, which is [http.DefaultTransport] if nil. Those for other hosts pass unchanged, so the
// transports of several services can be chained.
func (d *Discovery) RoundTripper(next http.RoundTripper) http.RoundTripper {
	if next == nil {
		next = http.DefaultTransport
	}
	return &balancer{d, next}
}

type balancer struct {
	discovery *Discovery
	next      http.RoundTripper
}

func (b *balancer) RoundTrip(request *http.Request) (*http.Response, error) {
	if !strings.EqualFold(request.URL.Host, b.discovery.service) {
		return b.next.RoundTrip(request)
	}
	body := &replayableBody{source: request.Body, reopen: request.GetBody}
	defer body.release()

	err := fmt.Errorf("%w of %s for %s", ErrNoInstance, b.discovery.service, request.URL.Scheme)
	for tried := []Endpoint{}; len(tried) < connectAttemptsMax; {
		target, found := b.choose(request.URL.Scheme, tried)
		if !found {
			break
		}
		attempt := request.Clone(request.Context())
		attempt.URL.Scheme, attempt.URL.Host = target.Scheme, target.Address()
		if attempt.Host == request.URL.Host {
			attempt.Host = ""
		}
		var bodyErr error
		if attempt.Body, bodyErr = body.next(); bodyErr != nil {
			return nil, errors.Join(err, bodyErr)
		}
		var response *http.Response
		if response, err = b.next.RoundTrip(attempt); !wasNeverSent(err) || request.Context().Err() != nil {
			return response, err
		}
		tried = append(tried, target)
	}
	return nil, err
}

// wasNeverSent reports whether a request is safe to repeat.
func wasNeverSent(err error) bool {
	var failure *net.OpError
	return errors.As(err, &failure) && failure.Op == "dial"
}

func (b *balancer) choose(scheme string, tried []Endpoint) (_ Endpoint, found bool) {
	fits := func(e Endpoint) bool {
		return (e.Scheme == scheme || e.Scheme == "https") && !slices.Contains(tried, e)
	}
	chosen := b.discovery.pick(func(one *Instance) bool { return slices.ContainsFunc(one.Endpoints, fits) })
	if chosen == nil {
		return Endpoint{}, false
	}
	return chosen.Endpoints[slices.IndexFunc(chosen.Endpoints, fits)], true
}
