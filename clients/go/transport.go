package concord

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"net"
	"net/http"
	"net/url"
	"os"
	"strconv"
	"strings"
	"sync/atomic"
	"time"
	"unicode"
)

// errStale comes with the answer of a member that has no leader.
var errStale = errors.New("the member has no leader")

// transport sends JSON requests, with failover between endpoints.
type transport struct {
	endpoints []string
	preferred atomic.Int64
	token     func(context.Context) (string, error)
	timeout   time.Duration
	http      *http.Transport          // not a Client, which would follow redirects
	renewals  atomic.Pointer[renewals] // those of the one lease that polls renew
}

type call struct {
	method  string
	path    string
	query   url.Values
	body    any
	wait    time.Duration // how long the server may hold the request
	timeout time.Duration // replaces the client's
	onSpace func()        // runs for each space before an answer
}

func newTransport(c config) (*transport, error) {
	var err error
	if c.tls == nil {
		if c.tls, err = tlsFromEnvironment(); err != nil {
			return nil, err
		}
	}
	if len(c.endpoints) == 0 {
		c.endpoints = strings.Split(cmp.Or(os.Getenv("CONCORD_ENDPOINTS"), "localhost"), ",")
	}
	if c.timeout < 0 {
		return nil, errors.New("the timeout must be positive")
	}
	t := &transport{token: c.token, timeout: cmp.Or(c.timeout, 10*time.Second)}
	for _, text := range c.endpoints {
		endpoint, err := parseEndpoint(strings.TrimSpace(text), c.tls != nil)
		if err != nil {
			return nil, err
		}
		t.endpoints = append(t.endpoints, endpoint)
	}
	t.preferred.Store(rand.Int64N(int64(len(t.endpoints)))) // Spreads a fleet over the members.
	settings := c.tls.Clone()
	if settings != nil {
		settings.NextProtos = nil // One frozen HTTP/2 connection would hold up all later requests.
	}
	t.http = &http.Transport{
		Proxy:               http.ProxyFromEnvironment,
		DialContext:         (&net.Dialer{Timeout: t.timeout}).DialContext,
		TLSClientConfig:     settings,
		TLSHandshakeTimeout: t.timeout,
		MaxIdleConnsPerHost: 256,
		IdleConnTimeout:     30 * time.Second,
	}
	return t, nil
}

// do tries each endpoint, and decodes the answer into result.
func (t *transport) do(ctx context.Context, c call, result any) error {
	authorization, err := t.authorization(ctx)
	if err != nil {
		return fmt.Errorf("concord: cannot get the token: %w", err)
	}
	var body []byte
	if c.body != nil {
		if body, err = json.Marshal(c.body); err != nil {
			return err
		}
	}
	var failures []error
	var stale []byte
	count, first := int64(len(t.endpoints)), t.preferred.Load()
	for offset := range t.attempts() {
		index := (first + offset) % count
		answer, err := t.send(ctx, t.endpoints[index], c, authorization, body)
		if errors.Is(err, errStale) && stale == nil {
			stale = answer
		}
		if err == nil && result != nil {
			err = decode(answer, result)
		}
		var refusal *Error
		if err == nil || errors.As(err, &refusal) && refusal.isFinal() {
			return err
		}
		if errors.Is(ctx.Err(), context.Canceled) {
			return ctx.Err()
		}
		// Not only after a success: the caller's deadline may leave no time for the next endpoint.
		t.preferred.CompareAndSwap(index, (index+1)%count)
		failures = append(failures[:min(offset, count-1)], fmt.Errorf("%s: %w", t.endpoints[index], err))
		if ctx.Err() != nil {
			break
		}
	}
	if stale != nil && result != nil && decode(stale, result) == nil { // It is better than no answer.
		return nil
	}
	return fmt.Errorf("%w: %w", ErrUnavailable, errors.Join(failures...))
}

// attempts is at least 2: a single endpoint may be a load balancer, which has other members.
func (t *transport) attempts() int64 { return max(int64(len(t.endpoints)), 2) }

func (t *transport) send(ctx context.Context, endpoint string, c call, auth string, body []byte) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, cmp.Or(c.timeout, t.timeout)+c.wait)
	defer cancel()
	target := endpoint + "/v1/" + c.path + "?" + c.query.Encode()
	request, err := http.NewRequestWithContext(ctx, c.method, target, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	request.Header = http.Header{"User-Agent": {"concord-go"}, "Content-Type": {"application/json"}}
	if auth != "" {
		request.Header.Set("Authorization", auth)
	}
	response, err := t.http.RoundTrip(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	answer, err := readAnswer(response, c.onSpace)
	if err == nil && response.StatusCode == http.StatusOK && response.Header.Get("Concord-Stale") != "" {
		return answer, errStale
	}
	if err != nil || response.StatusCode == http.StatusOK || response.StatusCode == http.StatusNoContent {
		return answer, err
	}
	// Anything but a refusal by Concord, such as the error page of a proxy, counts as an outage.
	var problem struct {
		Code, Detail string
		Remedy       *string
	}
	if json.Unmarshal(answer, &problem) != nil || problem.Remedy == nil {
		return nil, fmt.Errorf("HTTP %s", response.Status)
	}
	return nil, &Error{response.StatusCode, problem.Code, problem.Detail, *problem.Remedy}
}

func readAnswer(response *http.Response, onSpace func()) ([]byte, error) {
	if onSpace == nil || response.StatusCode != http.StatusOK {
		return io.ReadAll(response.Body)
	}
	body := bufio.NewReader(response.Body)
	for {
		next, err := body.ReadByte()
		if err != nil {
			return nil, err
		}
		if next != ' ' {
			rest, err := io.ReadAll(body)
			return append([]byte{next}, rest...), err
		}
		onSpace()
	}
}

// waiting returns the call as a long poll.
func (c call) waiting(wait time.Duration) call {
	c.wait, c.query = wait, maps.Clone(c.query)
	c.query.Set("wait", strconv.Itoa(int(wait.Seconds())))
	return c
}

// decode keeps numbers as they were written. Its error quotes nothing, because the text has secrets.
func decode(text []byte, result any) error {
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.UseNumber()
	if !json.Valid(text) || decoder.Decode(result) != nil {
		return errors.New("not the JSON that Concord writes")
	}
	return nil
}

// authorization runs for each request, because tokens are rotated.
func (t *transport) authorization(ctx context.Context) (string, error) {
	source := t.token
	if source == nil {
		source = tokenFromEnvironment
	}
	ctx, cancel := context.WithTimeout(ctx, t.timeout)
	defer cancel()
	token, err := source(ctx)
	if err != nil {
		return "", err
	}
	if token = strings.TrimSpace(token); strings.ContainsFunc(token, unicode.IsControl) {
		return "", errors.New("it has a line break or a control character")
	}
	if token != "" {
		return "Bearer " + token, nil
	}
	user := os.Getenv("CONCORD_USER")
	if user == "" {
		return "", nil
	}
	if password := os.Getenv("CONCORD_PASSWORD"); password != "" {
		user += ":" + password
	}
	return "Basic " + base64.StdEncoding.EncodeToString([]byte(user)), nil
}

func tokenFromEnvironment(context.Context) (string, error) {
	token, file := os.Getenv("CONCORD_TOKEN"), os.Getenv("CONCORD_TOKEN_FILE")
	if token != "" || file == "" {
		return token, nil
	}
	content, err := os.ReadFile(file)
	return strings.TrimPrefix(string(content), "\ufeff"), err
}

func parseEndpoint(text string, hasTLS bool) (string, error) {
	if !strings.Contains(text, "://") {
		scheme := "http://"
		if hasTLS {
			scheme = "https://"
		}
		text = scheme + text
	}
	u, err := url.Parse(text)
	if err != nil || !isHTTP(u.Scheme) || u.Hostname() == "" || u.User != nil {
		// The text may have a password.
		return "", errors.New("write each endpoint as http://HOST:PORT or https://HOST:PORT")
	}
	host := net.JoinHostPort(u.Hostname(), cmp.Or(u.Port(), "2379"))
	return u.Scheme + "://" + host + strings.TrimRight(u.EscapedPath(), "/"), nil
}

func isHTTP(scheme string) bool { return scheme == "http" || scheme == "https" }

func tlsFromEnvironment() (*tls.Config, error) {
	authority, certificate := os.Getenv("CONCORD_CACERT"), os.Getenv("CONCORD_CERT")
	if authority == "" && certificate == "" {
		return nil, nil
	}
	settings := &tls.Config{}
	if authority != "" {
		content, err := os.ReadFile(authority)
		if err != nil {
			return nil, fmt.Errorf("CONCORD_CACERT: %w", err)
		}
		settings.RootCAs = x509.NewCertPool()
		if !settings.RootCAs.AppendCertsFromPEM(content) {
			return nil, fmt.Errorf("CONCORD_CACERT: %s has no certificate in PEM format", authority)
		}
	}
	if certificate != "" {
		pair, err := tls.LoadX509KeyPair(certificate, cmp.Or(os.Getenv("CONCORD_KEY"), certificate))
		if err != nil {
			return nil, fmt.Errorf("CONCORD_CERT and CONCORD_KEY: %w", err)
		}
		settings.Certificates = []tls.Certificate{pair}
	}
	return settings, nil
}
