package concord

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
)

// A SettingsOption configures [Get], [Subscribe] or [Client.Flags].
type SettingsOption func(*settingsOptions)

type settingsOptions struct {
	names     []string
	labels    []string
	cacheFile string
	onChange  any
}

// WithNames names the configurations to stack. The default is "application".
func WithNames(names ...string) SettingsOption {
	return func(o *settingsOptions) { o.names = slices.Clone(names) }
}

// WithLabel adds a label. Labels select overlays and rollout steps.
func WithLabel(name, value string) SettingsOption {
	return func(o *settingsOptions) { o.labels = append(o.labels, name+"="+value) }
}

// WithCacheFile keeps the last known good settings of a subscription in this file, not in the cache directory.
// Settings with secrets also need [WithCacheSecrets].
func WithCacheFile(path string) SettingsOption {
	return func(o *settingsOptions) { o.cacheFile = path }
}

// OnChange makes [Subscribe] call apply with each value after the first, before it becomes current. An error or a
// panic rejects the release. Calls do not overlap. They should end within 10 s, and may call Close.
func OnChange[T any](apply func(T) error) SettingsOption {
	return func(o *settingsOptions) { o.onChange = apply }
}

func collect(options []SettingsOption) settingsOptions {
	var o settingsOptions
	for _, option := range options {
		option(&o)
	}
	slices.Sort(o.labels)
	return o
}

// view is the settings that a reader asks for.
type view struct {
	settingsOptions
	scope, path string
}

func newView(scope string, options []SettingsOption) (view, error) {
	application, environment, _ := strings.Cut(scope, "/")
	if application == "" || environment == "" || strings.Contains(environment, "/") {
		return view{}, fmt.Errorf("concord: %q is not APPLICATION/ENVIRONMENT, such as orders/prod", scope)
	}
	path := "apps/" + url.PathEscape(application) + "/" + url.PathEscape(environment) + "/effective/"
	return view{collect(options), scope, path}, nil
}

// key identifies the view in a last known good file.
func (v view) key() string {
	return v.scope + "/" + strings.Join(v.names, "+") + "@" + strings.Join(v.labels, ",")
}

func (v view) poll() call {
	query := url.Values{"name": v.names, "label": v.labels, "values": {"typed"}}
	return call{method: http.MethodPost, path: v.path + "poll", query: query}
}

// Get reads the settings of "APPLICATION/ENVIRONMENT" once, and binds them to a T. It uses no saved settings.
//
// A field gets the key that equals its name or its tag, apart from letter case, "-" and "_". The tags are `concord`
// and `json`, or else `yaml`, `mapstructure`, `toml` and `koanf`. A dotted key such as pool.size is a nested one.
// The tag `concord:",required"` rejects settings without that key, and `concord:"-"` skips a field. Keys without a
// field are ignored.
//
// Strings are parsed for numbers, booleans, durations, URLs and each [encoding.TextUnmarshaler]. A type with
// UnmarshalJSON gets its settings as JSON. In an any, a number is a json.Number. A value that does not fit its field,
// two keys for one field, and a field of a type that nothing fits are an [ErrRejected].
//
// If T or a part of it has the method SetDefaults(), that runs before the binding. If it has Validate() error, that
// runs afterwards. Both must have no side effects: they may run more than once, and a subscription also calls them
// for settings that are not published.
func Get[T any](ctx context.Context, client *Client, scope string, options ...SettingsOption) (T, error) {
	var zero T
	v, err := newView(scope, options)
	if err = errors.Join(err, client.checkOpen(), checkBindable[T]()); err != nil {
		return zero, err
	}
	if v.cacheFile != "" || v.onChange != nil {
		return zero, errors.New("concord: WithCacheFile and OnChange are options of Subscribe")
	}
	var a answer
	if err := client.transport.do(ctx, v.poll().waiting(0), &a); err != nil {
		return zero, err
	}
	value, _, err := build[T](a.tree())
	if err != nil {
		return zero, &rejection{scope, a.Release, err}
	}
	return value, nil
}
