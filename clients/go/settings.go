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

// A SettingsOption configures [Get] or [Subscribe].
type SettingsOption func(*view)

// WithNames names the configurations to stack. The default is "application".
func WithNames(names ...string) SettingsOption {
	return func(v *view) { v.names = slices.Clone(names) }
}

// WithLabel adds a label. Labels select overlays and rollout steps.
func WithLabel(name, value string) SettingsOption {
	return func(v *view) { v.labels = append(v.labels, name+"="+value) }
}

// WithCacheFile makes [Subscribe] keep the last known good settings in a file. The service then also starts while no
// server answers, or while the newest release is invalid. The file holds secrets unencrypted, with mode 0600.
func WithCacheFile(path string) SettingsOption { return func(v *view) { v.cacheFile = path } }

// OnChange makes [Subscribe] call apply with each value after the first, before it becomes current. An error or a
// panic rejects the release. Calls do not overlap. They should end within 10 s, and may call Close.
func OnChange[T any](apply func(T) error) SettingsOption { return func(v *view) { v.onChange = apply } }

type view struct {
	path      string
	names     []string
	labels    []string
	cacheFile string
	onChange  any
}

func newView(scope string, options []SettingsOption) (view, error) {
	application, environment, _ := strings.Cut(scope, "/")
	if application == "" || environment == "" || strings.Contains(environment, "/") {
		return view{}, fmt.Errorf("concord: %q is not APPLICATION/ENVIRONMENT, such as orders/prod", scope)
	}
	v := view{path: "apps/" + url.PathEscape(application) + "/" + url.PathEscape(environment) + "/effective/"}
	for _, option := range options {
		option(&v)
	}
	slices.Sort(v.labels)
	return v, nil
}

func (v view) poll() call {
	query := url.Values{"name": v.names, "label": v.labels, "values": {"typed"}}
	return call{method: http.MethodPost, path: v.path + "poll", query: query}
}

type answer struct {
	snapshot
	ID       string
	Staged   bool
	Retry    int64
	Problems []string
	Question *question
}

// UnmarshalJSON fails for JSON that is no answer, so that the next endpoint is tried.
func (a *answer) UnmarshalJSON(text []byte) error {
	type plain answer
	*a = answer{}
	if err := decode(text, (*plain)(a)); err != nil {
		return err
	}
	if a.ID == "" {
		return errors.New("the answer has no id")
	}
	return nil
}

// Get reads the settings of "APPLICATION/ENVIRONMENT" once, and binds them to a T.
//
// A field gets the key with its name in any letter case, or the key that its tag `concord` or `json` names. The tag
// `concord:",required"` rejects settings without that key. Keys without a field are ignored. A value that does not
// fit its field is an [ErrRejected]. Strings are parsed for numbers, booleans, durations and each
// [encoding.TextUnmarshaler]. In an any, a number is a json.Number.
//
// If T has the method SetDefaults(), it runs before the binding. If it has Validate() error, that runs afterwards.
// Both must have no side effects, because a subscription also calls them for settings that are not published.
func Get[T any](ctx context.Context, client *Client, scope string, options ...SettingsOption) (T, error) {
	var zero T
	v, err := newView(scope, options)
	if err = errors.Join(err, client.checkOpen()); err != nil {
		return zero, err
	}
	if v.cacheFile != "" || v.onChange != nil {
		return zero, errors.New("concord: WithCacheFile and OnChange are options of Subscribe")
	}
	var a answer
	if err := client.transport.do(ctx, v.poll().waiting(0), &a); err != nil {
		return zero, err
	}
	value, err := build[T](a.spelled(), nil)
	if err != nil {
		return zero, &rejection{scope, a.Release, err}
	}
	return value, nil
}
