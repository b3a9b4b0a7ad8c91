package concord

import (
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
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
	body, hasBody := request.Body, request.Body != nil && request.Body != http.NoBody
	var tried []endpoint
	target, found := b.choose(request.URL.Scheme, nil)
	if !found {
		if hasBody {
			body.Close()
		}
		return nil, fmt.Errorf("%w of %s for %s", ErrNoInstance, b.discovery.service, request.URL.Scheme)
	}
	for {
		attempt := request.Clone(request.Context())
		attempt.URL.Scheme, attempt.URL.Host, attempt.Body = target.Scheme, target.address(), body
		if attempt.Host == request.URL.Host {
			attempt.Host = ""
		}
		response, err := b.next.RoundTrip(attempt)

		// Only a request that was never sent is safe to repeat.
		var failure *net.OpError
		if !errors.As(err, &failure) || failure.Op != "dial" || request.Context().Err() != nil {
			return response, err
		}
		tried = append(tried, target)
		target, found = b.choose(request.URL.Scheme, tried)
		if !found || len(tried) == connectAttemptsMax || hasBody && request.GetBody == nil {
			return nil, err
		}
		if hasBody {
			if body, err = request.GetBody(); err != nil {
				return nil, err
			}
		}
	}
}

// choose draws an exponential time for each instance, with its weight as the rate, and takes the earliest.
func (b *balancer) choose(scheme string, tried []endpoint) (chosen endpoint, found bool) {
	fits := func(e endpoint) bool {
		return (e.Scheme == scheme || e.Scheme == "https") && !slices.Contains(tried, e)
	}
	earliest := math.Inf(1)
	for _, entry := range *b.discovery.entries.Load() {
		if i := slices.IndexFunc(entry.Endpoints, fits); i >= 0 && entry.Weight > 0 {
			if draw := rand.ExpFloat64() / float64(entry.Weight); draw < earliest {
				chosen, found, earliest = entry.Endpoints[i], true, draw
			}
		}
	}
	return chosen, found
}
