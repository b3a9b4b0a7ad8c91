package concord

import (
	"context"
	"crypto/tls"
	"log/slog"
	"time"
)

// An Option configures a [Client].
type Option func(*config)

type config struct {
	endpoints []string
	token     func(context.Context) (string, error)
	tls       *tls.Config
	timeout   time.Duration
	host      string
	log       *slog.Logger

	zone, region string
	cacheDir     string
	cacheSecrets bool
}

// WithEndpoints names the members, or their load balancer. The default is CONCORD_ENDPOINTS, or localhost:2379.
func WithEndpoints(urls ...string) Option { return func(c *config) { c.endpoints = urls } }

// WithToken sets the token. The default is CONCORD_TOKEN, CONCORD_TOKEN_FILE, or CONCORD_USER with CONCORD_PASSWORD.
func WithToken(token string) Option {
	return WithTokenSource(func(context.Context) (string, error) { return token, nil })
}

// WithTokenSource sets a function that returns the current token. It is called for each request. It must return
// when its context ends, which is after the timeout at the latest, and must not call Close.
func WithTokenSource(source func(context.Context) (string, error)) Option {
	return func(c *config) { c.token = source }
}

// WithTLS sets the TLS configuration. The default is made from CONCORD_CACERT, CONCORD_CERT and CONCORD_KEY.
func WithTLS(settings *tls.Config) Option { return func(c *config) { c.tls = settings } }

// WithTimeout sets the time until the next endpoint is tried. The default is 10 s, because a member without a quorum
// may need 7 s for a read.
func WithTimeout(timeout time.Duration) Option { return func(c *config) { c.timeout = timeout } }

// WithHost sets the name of this machine in the console. The default is [os.Hostname].
func WithHost(name string) Option { return func(c *config) { c.host = name } }

// WithLogger sets the logger. The default is whatever [slog.Default] returns at the time of a message.
func WithLogger(log *slog.Logger) Option { return func(c *config) { c.log = log } }

// WithZone names the zone of this process. Routing rules prefer instances there, and instances register there. The
// default is CONCORD_ZONE.
func WithZone(zone string) Option { return func(c *config) { c.zone = zone } }

// WithRegion names the region of this process, as [WithZone] names its zone. The default is CONCORD_REGION.
func WithRegion(region string) Option { return func(c *config) { c.region = region } }

// WithCacheDir names the directory for the last known good settings, flags and instances, with which a service starts
// while no server answers. With "off", the client saves nothing. The default is CONCORD_CACHE_DIR, or else a directory
// below ~/.local/share/concord/clients.
func WithCacheDir(path string) Option { return func(c *config) { c.cacheDir = path } }

// WithCacheSecrets sets whether settings with secrets are saved too, unencrypted. The default is false, unless
// CONCORD_CACHE_SECRETS is true.
func WithCacheSecrets(save bool) Option { return func(c *config) { c.cacheSecrets = save } }
