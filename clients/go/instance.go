package concord

import (
	"cmp"
	"errors"
	"net"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Instance is an instance of a service. Only URL is needed to register one.
type Instance struct {
	URL         string            `json:"-"`            // SCHEME://HOST:PORT of its first endpoint
	Endpoints   []Endpoint        `json:"endpoints"`    // all its addresses; Register adds that of URL as the first
	ID          string            `json:"id,omitempty"` // by default HOST-PORT
	Environment string            `json:"environment,omitempty"`
	Zone        string            `json:"zone,omitempty"`   // by default that of the client
	Region      string            `json:"region,omitempty"` // by default that of the client
	Version     string            `json:"version,omitempty"`
	Weight      int               `json:"weight,omitempty"` // its share of the calls; 0 registers the server's default
	Tags        []string          `json:"tags,omitempty"`
	Metadata    map[string]string `json:"metadata,omitempty"`
	State       State             `json:"state,omitempty"` // for Register: its first state; by default passing
	TTL         time.Duration     `json:"-"`               // how long it outlives a crash; by default 15 s
}

// Endpoint returns the first endpoint that has this name, or else the first that has it as its scheme.
func (i Instance) Endpoint(nameOrScheme string) (_ Endpoint, found bool) {
	index := slices.IndexFunc(i.Endpoints, func(e Endpoint) bool { return e.Name == nameOrScheme })
	if index < 0 {
		index = slices.IndexFunc(i.Endpoints, func(e Endpoint) bool { return e.Scheme == nameOrScheme })
	}
	if index < 0 {
		return Endpoint{}, false
	}
	return i.Endpoints[index], true
}

// allEndpoints returns the endpoints to register.
func (i Instance) allEndpoints() ([]Endpoint, error) {
	if i.URL == "" && len(i.Endpoints) > 0 {
		return i.Endpoints, nil
	}
	first, err := endpointOf(i.URL)
	if err != nil {
		return nil, err
	}
	if len(i.Endpoints) > 0 && i.Endpoints[0].URL() == first.URL() {
		return i.Endpoints, nil
	}
	return append([]Endpoint{first}, i.Endpoints...), nil
}

// Endpoint is one address of an instance.
type Endpoint struct {
	Name   string `json:"name,omitempty"` // optional, such as grpc or metrics
	Scheme string `json:"scheme"`
	Host   string `json:"host"`
	Port   int    `json:"port"`
}

// Address returns HOST:PORT, as [net.Dial] and gRPC take it.
func (e Endpoint) Address() string {
	return net.JoinHostPort(strings.Trim(e.Host, "[]"), strconv.Itoa(e.Port))
}

// URL returns SCHEME://HOST:PORT.
func (e Endpoint) URL() string { return e.Scheme + "://" + e.Address() }

func endpointOf(text string) (Endpoint, error) {
	if u, err := url.Parse(text); err == nil && u.Scheme != "" && u.Hostname() != "" {
		usual := map[string]string{"http": "80", "https": "443"}[u.Scheme]
		if port, err := strconv.Atoi(cmp.Or(u.Port(), usual)); err == nil {
			return Endpoint{Scheme: u.Scheme, Host: u.Hostname(), Port: port}, nil
		}
	}
	return Endpoint{}, errors.New("concord: write the URL of the instance as SCHEME://HOST:PORT")
}

func instancesPath(service string) string {
	return "services/" + url.PathEscape(service) + "/instances"
}
